/** Assigns replicas to new partitions, automatically or as the client specified, and builds the partition records. */
import type { LeaderEpoch, NodeId } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { PartitionRecord } from '../metadata/records.ts'
import type { SuccessorsDraft } from '../metadata/successors.ts'
import { type DecisionInputs, failure, itemError, type ItemResult } from './decision.ts'
import { leaderRules } from './leader-rules.ts'
import { initialIsr } from './leader-isr-updates.ts'
import type { TopicName } from './partition-change.ts'
import { placeReplicas } from './placement.ts'
import type { ItemError } from './item-error.ts'
import { firstLeaderCandidate, brokerStateOf, isCordoned } from './broker-state.ts'
import { mapSteps, type Steps } from '../../common/steps.ts'

/** The inputs of a decision that places partitions. */
export interface PlacementInputs extends DecisionInputs {
  /** The successors in the image, and in the partitions that this decision has placed so far. */
  readonly successors: SuccessorsDraft
}

/** Places the replicas of `partitions` new partitions. */
export function* placePartitions(
  image: MetadataImage,
  { random, successors }: PlacementInputs,
  partitions: number,
  replicationFactor: number,
): Steps<ItemResult<NodeId[][]>> {
  const brokers = [...image.brokers.values()].filter(({ brokerId }) => !isCordoned(image, brokerId))
  const best = brokers.some((broker) => brokerStateOf(broker) === 'active') ? 'active' : 'diskFull'
  const candidates = brokers.map((broker) => ({ ...broker, fenced: brokerStateOf(broker) !== best }))
  const unable = `Unable to replicate the partition ${replicationFactor} time(s): `
  if (candidates.length < replicationFactor) {
    const message = `${unable}The target replication factor of ${replicationFactor} cannot be reached because only ${candidates.length} broker(s) are registered${brokers.length < image.brokers.size ? ' and not cordoned' : ''}.`
    return failure('INVALID_REPLICATION_FACTOR', message)
  }
  if (candidates.every(({ fenced }) => fenced))
    return failure('INVALID_REPLICATION_FACTOR', `${unable}All brokers are currently fenced.`)
  const start = random.below(candidates.length)
  return { value: yield* placeReplicas(candidates, partitions, replicationFactor, start, successors) }
}

const wrong = (message: string): ItemError =>
  itemError('INVALID_REPLICA_ASSIGNMENT', `The manual partition assignment ${message}`)

/**
 * Validates a replica list from a client, and returns the error if it is invalid. `current` lists the partition's
 * existing replicas, which may stay on cordoned brokers.
 */
export function replicaListProblem(
  image: MetadataImage,
  replicas: readonly NodeId[],
  current: readonly NodeId[] = [],
): ItemError | undefined {
  if (replicas.length === 0) return wrong('includes an empty replica list.')
  const seen = new Set<NodeId>()
  for (const replica of replicas) {
    if (!image.brokers.has(replica)) return wrong(`includes broker ${replica}, but no such broker is registered.`)
    if (seen.has(replica)) return wrong(`includes the broker ${replica} more than once.`)
    if (isCordoned(image, replica) && !current.includes(replica))
      return wrong(`includes broker ${replica}, but all its log directories are cordoned.`)
    seen.add(replica)
  }
  return undefined
}

/**
 * Validates the replicas that a client assigned to a new partition. `expected` is the replication factor of the other
 * partitions.
 */
export function assignmentProblem(
  image: MetadataImage,
  partition: number,
  replicas: readonly NodeId[],
  expected: number | undefined,
): ItemError | undefined {
  const problem = replicaListProblem(image, replicas)
  if (problem !== undefined) return problem
  if (expected !== undefined && replicas.length !== expected) {
    return wrong(
      `includes a partition with ${replicas.length} replica(s), but this is not consistent with previous partitions, which have ${expected} replica(s).`,
    )
  }
  if (firstLeaderCandidate(replicas, (id) => brokerStateOf(image.brokers.get(id))) !== undefined) return undefined
  const message = `All brokers specified in the manual partition assignment for partition ${partition} are fenced or in controlled shutdown.`
  return itemError('INVALID_REPLICA_ASSIGNMENT', message)
}

/** The topic that new partitions belong to. `minInSync` is its min.insync.replicas if that is not in the image yet. */
export interface GrowingTopic extends TopicName {
  readonly minInSync?: number | undefined
}

/**
 * Returns the records that create partitions. Leader epochs start at the end offset of the metadata log, which is
 * higher than any leader epoch of a deleted topic with the same name. Clients such as librdkafka cache those old epochs
 * indefinitely, and would otherwise ignore the new leader.
 */
export function partitionRecords(
  image: MetadataImage,
  { config }: DecisionInputs,
  { topicId, name, minInSync }: GrowingTopic,
  first: number,
  assignments: readonly (readonly NodeId[])[],
): Steps<PartitionRecord[]> {
  const leaderEpoch: LeaderEpoch = Number(image.endOffset)
  const rules = leaderRules(image, config)
  return mapSteps(assignments.entries(), ([i, replicas]) => {
    const isr = initialIsr(rules, replicas)
    // Nothing can be committed while the ISR is below its minimum size, so the other replicas are complete too. Putting
    // them in the ELR keeps the partition available if the leader loses its disk.
    const isFrozen = rules.hasElr && isr.length < Math.min(minInSync ?? rules.minInSync(name), replicas.length)
    return {
      type: 'partition',
      topicId,
      partition: first + i,
      replicas,
      isr,
      leader: isr.find((id) => !rules.isInMaintenance(id)) ?? isr[0] ?? -1,
      leaderEpoch,
      partitionEpoch: 0,
      elr: isFrozen ? replicas.filter((id) => !isr.includes(id)) : [],
      lastKnownElr: [],
      addingReplicas: [],
      removingReplicas: [],
    }
  })
}
