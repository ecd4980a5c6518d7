/** CreateTopics: validates names, partition counts, configs and assignments. Each topic is handled independently. */
import type { NodeId, TopicId } from '../../common/ids.ts'
import { repeatedIn } from '../../common/lists.ts'
import { collidingTopic, topicNameProblem } from '../../common/topic-names.ts'
import { topicConfigProblem } from '../../config/changes.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { SuccessorsDraft } from '../metadata/successors.ts'
import { assignmentProblem, partitionRecords, type PlacementInputs, placePartitions } from './assignments.ts'
import {
  checkPartitionLimit,
  type Decision,
  type DecisionInputs,
  failure,
  itemError,
  type ItemResult,
} from './decision.ts'
import type { ItemError } from './item-error.ts'
import type { DecidedRequest, ControllerResponses, CreatedTopic, TopicToCreate } from './requests.ts'
import type { Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'createTopics' }>

/** Creates topics. Throws ApiError POLICY_VIOLATION if the request has too many partitions. */
export function* createTopics(
  image: MetadataImage,
  { topics, validateOnly }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['createTopics']>> {
  checkPartitionLimit(topics.reduce((sum, topic) => sum + partitionCount(topic, inputs), 0))
  const repeated = repeatedIn(topics.map(({ name }) => name))
  const records: MetadataRecord[] = []
  const parts: number[] = []
  const results: CreatedTopic[] = []
  const fresh: CreatedSoFar = { names: new Set(), ids: new Set() }
  const placement = { ...inputs, successors: new SuccessorsDraft(image.successors) }
  for (const topic of topics) {
    yield
    const { name } = topic
    const isRepeated = repeated.has(name)
    const before = createdBefore(image, topic)
    if (before !== undefined && !isRepeated) {
      results.push(before)
      continue
    }
    const failed = isRepeated
      ? itemError('INVALID_REQUEST', 'Duplicate topic name.')
      : (validateNameAndId(image, topic, fresh) ?? validateConfigs(topic))
    const assignments = failed === undefined ? yield* assignmentsOf(image, topic, placement) : { failed }
    if (assignments.failed !== undefined) {
      results.push({ name, failed: assignments.failed })
      continue
    }
    const topicId = topic.topicId ?? freshTopicId(image, inputs)
    fresh.names.add(name)
    fresh.ids.add(topicId)
    parts.push(records.length)
    records.push(...(yield* topicRecords(image, inputs, topic, topicId, assignments.value)))
    results.push({
      name,
      topicId,
      partitions: assignments.value.length,
      replicationFactor: assignments.value[0]?.length ?? 0,
    })
  }
  return {
    records: validateOnly ? [] : records,
    atomic: true,
    parts: validateOnly ? [] : parts,
    response: { topics: results },
  }
}

function partitionCount({ partitions, assignments }: TopicToCreate, { config }: DecisionInputs): number {
  return assignments.length || (partitions === -1 ? config['num.partitions'] : Math.max(0, partitions))
}

/** The topics that this request has created so far. */
interface CreatedSoFar {
  readonly names: Set<string>
  readonly ids: Set<TopicId>
}

/** Returns the response for a topic that an earlier attempt of the same request has created, or else undefined. */
export function createdBefore(image: MetadataImage, { name, topicId }: TopicToCreate): CreatedTopic | undefined {
  const topic = image.topicsByName.get(name)
  if (topic === undefined || topic.topicId !== topicId) return undefined
  const { partitions } = topic
  return { name, topicId, partitions: partitions.length, replicationFactor: partitions[0]?.replicas.length ?? 0 }
}

function validateNameAndId(
  image: MetadataImage,
  { name, topicId }: TopicToCreate,
  fresh: CreatedSoFar,
): ItemError | undefined {
  const problem = topicNameProblem(name)
  if (problem !== undefined) return itemError('INVALID_TOPIC_EXCEPTION', problem)
  if (image.topicsByName.has(name)) return itemError('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`)
  const colliding = collidingTopic(image.topicsByName, name) ?? collidingTopic(fresh.names, name)
  if (colliding !== undefined)
    return itemError('INVALID_TOPIC_EXCEPTION', `Topic '${name}' collides with existing topic: ${colliding}`)
  if (topicId === undefined || !(image.topicsById.has(topicId) || fresh.ids.has(topicId))) return undefined
  return itemError('INVALID_REQUEST', `Topic id ${topicId} belongs to another topic.`)
}

function validateConfigs({ configs }: TopicToCreate): ItemError | undefined {
  const texts = new Map<string, string>()
  for (const { name, value } of configs) {
    if (value === null) return itemError('INVALID_CONFIG', `Null value not supported for topic configs: ${name}`)
    if (texts.has(name)) return itemError('INVALID_CONFIG', `Topic config ${name} is specified more than once`)
    texts.set(name, value)
  }
  const problem = topicConfigProblem(texts)
  return problem === undefined ? undefined : itemError('INVALID_CONFIG', problem)
}

function* assignmentsOf(
  image: MetadataImage,
  topic: TopicToCreate,
  inputs: PlacementInputs,
): Steps<ItemResult<readonly (readonly NodeId[])[]>> {
  const { partitions, replicationFactor, assignments } = topic
  if (assignments.length > 0) return yield* manualAssignments(image, topic)
  if (replicationFactor < -1 || replicationFactor === 0)
    return failure(
      'INVALID_REPLICATION_FACTOR',
      'Replication factor must be larger than 0, or -1 to use the default value.',
    )
  if (partitions < -1 || partitions === 0)
    return failure('INVALID_PARTITIONS', 'Number of partitions was set to an invalid non-positive value.')
  const { config } = inputs
  const count = partitions === -1 ? config['num.partitions'] : partitions
  return yield* placePartitions(
    image,
    inputs,
    count,
    replicationFactor === -1 ? config['default.replication.factor'] : replicationFactor,
  )
}

function* manualAssignments(
  image: MetadataImage,
  { partitions, replicationFactor, assignments }: TopicToCreate,
): Steps<ItemResult<readonly (readonly NodeId[])[]>> {
  const both = 'A manual partition assignment was specified, but '
  if (replicationFactor !== -1) return failure('INVALID_REQUEST', `${both}replication factor was not set to -1.`)
  if (partitions !== -1) return failure('INVALID_REQUEST', `${both}numPartitions was not set to -1.`)
  const wrong = (message: string): ItemResult<never> => failure('INVALID_REPLICA_ASSIGNMENT', message)
  const byPartition: (readonly NodeId[])[] = []
  const expected = assignments[0]?.replicas.length
  for (const { partition, replicas } of [...assignments].sort((a, b) => a.partition - b.partition)) {
    if (partition === byPartition.length - 1)
      return wrong(`Found multiple manual partition assignments for partition ${partition}`)
    if (partition !== byPartition.length) return wrong('partitions should be a consecutive 0-based integer sequence')
    const failed = assignmentProblem(image, partition, replicas, expected)
    if (failed !== undefined) return { failed }
    byPartition.push(replicas)
    yield
  }
  return { value: byPartition }
}

function freshTopicId(image: MetadataImage, { random }: DecisionInputs): TopicId {
  for (;;) {
    const topicId = random.uuid()
    if (!image.topicsById.has(topicId)) return topicId
  }
}

function* topicRecords(
  image: MetadataImage,
  inputs: DecisionInputs,
  { name, configs }: TopicToCreate,
  topicId: TopicId,
  assignments: readonly (readonly NodeId[])[],
): Steps<MetadataRecord[]> {
  const own = configs.findLast((config) => config.name === 'min.insync.replicas' && config.value !== null)
  const topic = { topicId, name, minInSync: own && Number(own.value) }
  const records: MetadataRecord[] = [
    { type: 'topic', topicId, name },
    ...(yield* partitionRecords(image, inputs, topic, 0, assignments)),
  ]
  for (const { name: key, value } of configs)
    if (value !== null) records.push({ type: 'config', resourceType: 'topic', resourceName: name, name: key, value })
  return records
}
