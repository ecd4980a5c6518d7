/**
 * ElectLeaders (KIP-183, KIP-460): elects preferred replicas, or the best live replica for partitions without a leader.
 */
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { rankLiveReplicas } from './best-replica.ts'
import { hasComplaint } from './broker-verdicts.ts'
import { type Decision, type DecisionInputs, failure, type ItemResult } from './decision.ts'
import { leaderRules, type LeaderRules } from './leader-rules.ts'
import { partitionChange } from './partition-change.ts'
import type { ControllerResponses, DecidedRequest, ElectionType, PartitionElection } from './requests.ts'
import type { Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'electLeaders' }>

/**
 * Elects a leader for each partition independently. If the request is for all partitions, the response omits the
 * partitions that need no election.
 */
export function* electLeaders(
  image: MetadataImage,
  { election, partitions }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['electLeaders']>> {
  const rules = leaderRules(image, inputs.config)
  const records: MetadataRecord[] = []
  const elected = new Set<string>()
  const results: PartitionElection[] = []
  for (const { topic, partition } of partitions ?? everyPartition(image)) {
    const name = `${topic}-${partition}`
    const change = elected.has(name) ? notNeeded : elect(image, rules, { topic, partition }, election, inputs)
    if (change.failed === undefined) {
      elected.add(name)
      records.push(change.value)
    }
    if (partitions !== null || change.failed?.error !== 'ELECTION_NOT_NEEDED')
      results.push({ topic, partition, failed: change.failed })
    yield
  }
  return { records, atomic: false, response: { partitions: results } }
}

function* everyPartition(image: MetadataImage): Generator<{ readonly topic: string; readonly partition: number }> {
  for (const { name, partitions } of image.topicsById.values())
    for (const { partition } of partitions) yield { topic: name, partition }
}

const notNeeded = failure('ELECTION_NOT_NEEDED', 'Leader election not needed for topic partition.')

function elect(
  image: MetadataImage,
  rules: LeaderRules,
  { topic: name, partition: index }: { readonly topic: string; readonly partition: number },
  election: ElectionType,
  { reportsOf, verdictsOf, demoted = [], isCorrupt }: DecisionInputs,
): ItemResult<MetadataRecord> {
  const topic = image.topicsByName.get(name)
  if (topic === undefined) return failure('UNKNOWN_TOPIC_OR_PARTITION', `No such topic as ${name}`)
  const partition = topic.partitions[index]
  if (partition === undefined) return failure('UNKNOWN_TOPIC_OR_PARTITION', `No such partition as ${name}-${index}`)
  const { replicas, isr, leader } = partition
  if (election === 'preferred') {
    const [first = -1] = replicas
    if (leader === first) return notNeeded
    if (rules.isInMaintenance(first))
      return failure('PREFERRED_LEADER_NOT_AVAILABLE', 'The preferred leader is in maintenance mode.')
    if (!isr.includes(first) || rules.brokerState(first) !== 'active')
      return failure('PREFERRED_LEADER_NOT_AVAILABLE', 'The preferred leader was not available.')
    if (demoted.includes(first) || hasComplaint(verdictsOf?.(first), isr))
      return failure('PREFERRED_LEADER_NOT_AVAILABLE', 'The preferred leader is slow, or has a slow link to a replica.')
    if (isCorrupt?.(first, topic.topicId, index) === true)
      return failure('PREFERRED_LEADER_NOT_AVAILABLE', 'The log of the preferred leader is corrupt.')
    return {
      value: partitionChange(
        rules,
        topic,
        partition,
        { leader: first },
        { reason: 'preferredElection', because: first },
      ),
    }
  }
  if (leader !== -1) return notNeeded
  // A leader from outside the ISR becomes the only ISR member, and any records that it is missing are lost.
  const [id] = rankLiveReplicas(rules, partition, reportsOf(image, { topicId: topic.topicId, partition: index }))
  if (id === undefined)
    return failure('ELIGIBLE_LEADERS_NOT_AVAILABLE', 'Eligible topic partition leaders are not available.')
  const best = { id, election: 'unclean' } as const
  return { value: partitionChange(rules, topic, partition, { best }, { reason: 'uncleanElection' }) }
}
