/** Validation of StreamsGroupHeartbeat and its topology, before any group is involved. */
import { ApiError } from '../../../../common/errors.ts'
import { byCodeUnits, repeatedIn } from '../../../../common/lists.ts'
import { inputsOf } from '../../../../common/streams-groups.ts'
import { maxTopicNameLength, topicNameProblem } from '../../../../common/topic-names.ts'
import { checkIdentity, checkLengths } from '../consumer/validate-heartbeat.ts'
import type { InternalTopic, Subtopology, Topology } from '../records.ts'
import type { StreamsHeartbeatRequest } from '../requests.ts'
import { deriveCounts, topicsOf } from './topology.ts'

const maxSubtopologies = 1000
const maxTopics = 10_000
const reservedTopics: readonly string[] = ['__consumer_offsets', '__transaction_state', '__share_group_state']

const invalid = (message: string): ApiError => new ApiError('INVALID_REQUEST', message)
const invalidTopology = (message: string): ApiError => new ApiError('STREAMS_INVALID_TOPOLOGY', message)

/** Throws INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY. */
export function validateStreamsHeartbeat(request: StreamsHeartbeatRequest): void {
  const { memberEpoch, topology, rebalanceTimeoutMs } = request
  checkIdentity({ ...request, bringsMemberId: true })
  checkLengths({ ...request, subscribedTopicNames: null })
  const lists = [request.activeTasks, request.standbyTasks, request.warmupTasks]
  if (lists.includes(null) && lists.some((tasks) => tasks !== null))
    throw invalid('ActiveTasks, StandbyTasks and WarmupTasks must be sent together.')
  if (memberEpoch !== 0) {
    if (topology !== null) throw invalid('Topology can be sent only when joining.')
    return
  }
  if (rebalanceTimeoutMs === -1) throw invalid('RebalanceTimeoutMs must be sent when joining.')
  if (lists.some((tasks) => tasks?.length !== 0)) throw invalid('All lists of tasks must be empty when joining.')
  if (topology === null) throw invalid('Topology must be sent when joining.')
  validateTopology(topology)
}

function validateTopology(topology: Topology): void {
  const { subtopologies } = topology
  if (subtopologies.length > maxSubtopologies)
    throw invalidTopology(`A topology can have at most ${maxSubtopologies} subtopologies.`)
  const topics = topicsOf(topology)
  if (topics.size > maxTopics) throw invalidTopology(`A topology can have at most ${maxTopics} topics.`)
  for (const name of topics) {
    const problem = reservedTopics.includes(name) ? `Topic ${name} is reserved.` : topicNameProblem(name)
    if (problem !== undefined) throw invalidTopology(problem.slice(0, 1000))
  }
  for (const part of subtopologies) validateSubtopology(part)
  const [repeatedId] = repeatedIn(subtopologies.map(({ subtopologyId }) => subtopologyId))
  if (repeatedId !== undefined) throw invalidTopology(`Two subtopologies have the id ${repeatedId}.`)
  // Two readers would overwrite each other's offsets. This rule also limits the tasks to the number of partitions.
  const inputs = subtopologies.flatMap(inputsOf)
  const [shared] = repeatedIn(inputs)
  if (shared !== undefined) throw invalidTopology(`Topic ${shared} is read more than once.`)
  const counts = deriveCounts(topology, () => 1)
  const unknown = inputs.find((name) => !counts.has(name))
  if (unknown !== undefined)
    throw invalidTopology(`The partition count of ${unknown} cannot be derived, because no source topic leads to it.`)
}

function validateSubtopology(part: Subtopology): void {
  const id = part.subtopologyId
  if (id.length > maxTopicNameLength)
    throw invalidTopology(`A subtopology id can have at most ${maxTopicNameLength} characters.`)
  if (part.sourceTopicRegex.length > 0) throw invalid('Streams groups do not support patterns for source topics.')
  if (inputsOf(part).length === 0) throw invalidTopology(`Subtopology ${id} reads no topic.`)
  for (const { name, partitions } of part.stateChangelogTopics)
    if (partitions !== 0) throw invalidTopology(`Changelog topic ${name} must not have a partition count.`)
  for (const { name, partitions } of part.repartitionSourceTopics)
    if (partitions < 0) throw invalidTopology(`Repartition topic ${name} has a negative partition count.`)
  for (const group of part.copartitionGroups)
    for (const list of ['sourceTopics', 'repartitionSourceTopics'] as const)
      if (group[list].some((index) => part[list][index] === undefined))
        throw invalidTopology(`A copartition group of subtopology ${id} refers to a topic that it does not read.`)
}

/** Whether two topologies are equal, apart from the order of their subtopologies, configs and copartition groups. */
export function isSameTopology(a: Topology, b: Topology): boolean {
  return canonical(a) === canonical(b)
}

function canonical({ subtopologies }: Topology): string {
  const unordered = (items: readonly unknown[]): string =>
    items
      .map((item) => JSON.stringify(item))
      .sort(byCodeUnits)
      .join()
  const internal = ({ name, partitions, replicationFactor, topicConfigs }: InternalTopic): unknown => [
    name,
    partitions,
    replicationFactor,
    unordered(topicConfigs.map(({ key, value }) => [key, value])),
  ]
  return unordered(
    subtopologies.map((part) => [
      part.subtopologyId,
      part.sourceTopics,
      part.repartitionSinkTopics,
      part.repartitionSourceTopics.map(internal),
      part.stateChangelogTopics.map(internal),
      unordered(
        part.copartitionGroups.map((group) => [
          unordered(group.sourceTopics),
          unordered(group.repartitionSourceTopics),
        ]),
      ),
    ]),
  )
}
