/**
 * AlterPartitionReassignments (KIP-455): assigns new replicas to partitions. Each partition is handled independently,
 * and repeating a request has no further effect. If the new replicas are already in sync, the reassignment completes
 * immediately. Otherwise it completes with a later ISR change (`completeReassignment`).
 */
import type { NodeId } from '../../common/ids.ts'
import { isManagedTopic } from '../../config/internal-topics.ts'
import { configKey, type MetadataImage, type PartitionImage } from '../metadata/image.ts'
import type { ConfigRecord, PartitionChangeReason, PartitionChangeRecord } from '../metadata/records.ts'
import { replicaListProblem } from './assignments.ts'
import { corruptionProblem } from './corrupt-replicas.ts'
import { type Decision, type DecisionInputs, failure, itemError, type ItemResult } from './decision.ts'
import { leaderRules } from './leader-rules.ts'
import { partitionChange } from './partition-change.ts'
import {
  isReassigning,
  originalReplicas,
  type ReassignmentChange,
  startReassignment,
  cancelReassignment,
  completeReassignment,
  targetReplicas,
} from './reassignment.ts'
import type { ItemError } from './item-error.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import { isUnfenced } from './broker-state.ts'
import { mapSteps, type Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'alterPartitionReassignments' }>
type RequestedReassignment = Request['partitions'][number]

/**
 * Processes the reassignments that a client requested. Changing the replication factor of an internal topic also
 * disables the automatic increase of that factor.
 */
export function* alterPartitionReassignments(
  image: MetadataImage,
  { partitions, allowReplicationFactorChange }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['alterPartitionReassignments']>> {
  const decision = yield* decideReassignments(image, partitions, allowReplicationFactorChange, inputs)
  const { response } = decision
  const resized = partitions
    .filter((requested, i) => response.partitions[i]?.failed === undefined && isResized(image, requested))
    .map(({ topic }) => topic)
  return {
    ...decision,
    records: [...[...new Set(resized)].flatMap((topic) => disableRaise(image, topic)), ...decision.records],
  }
}

function isResized(image: MetadataImage, { topic, partition: index, replicas }: RequestedReassignment): boolean {
  const partition = image.topicsByName.get(topic)?.partitions[index]
  if (!isManagedTopic(topic) || partition === undefined) return false
  const original = originalReplicas(partition).length
  return replicas === null ? targetReplicas(partition).length !== original : replicas.length !== original
}

function disableRaise(image: MetadataImage, resourceName: string): readonly ConfigRecord[] {
  const name = 'samsa.raise.replicas'
  if (image.configs.get(configKey('topic', resourceName))?.get(name) === 'false') return []
  return [{ type: 'config', resourceType: 'topic', resourceName, name, value: 'false' }]
}

/** Starts, changes and cancels reassignments, for clients and for the controller itself. */
export function* decideReassignments(
  image: MetadataImage,
  partitions: readonly RequestedReassignment[],
  allowReplicationFactorChange: boolean,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['alterPartitionReassignments']>> {
  const records: PartitionChangeRecord[] = []
  const seen = new Set<string>()
  const results = yield* mapSteps(partitions, (requested) => {
    const { topic, partition } = requested
    const name = `${topic}-${partition}`
    const change = seen.has(name)
      ? failure('INVALID_REQUEST', `Partition ${name} is listed more than once.`)
      : decideReassignment(image, requested, allowReplicationFactorChange, inputs)
    seen.add(name)
    if (change.failed === undefined && change.value !== undefined) records.push(change.value)
    return { topic, partition, failed: change.failed }
  })
  return { records, atomic: false, response: { partitions: results } }
}

/** Returns the record for one reassignment, or undefined if nothing changes. */
function decideReassignment(
  image: MetadataImage,
  { topic: name, partition: index, replicas }: RequestedReassignment,
  allowReplicationFactorChange: boolean,
  inputs: DecisionInputs,
): ItemResult<PartitionChangeRecord | undefined> {
  const topic = image.topicsByName.get(name)
  if (topic === undefined) return failure('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find a topic named ${name}.`)
  const partition = topic.partitions[index]
  if (partition === undefined)
    return failure('UNKNOWN_TOPIC_OR_PARTITION', `Unable to find partition ${name}:${index}.`)
  const mayLead = (id: NodeId): boolean => isUnfenced(image, id)
  const rules = leaderRules(image, inputs.config)
  const record = (
    { isr, replicas: all, addingReplicas, removingReplicas }: ReassignmentChange,
    reason: PartitionChangeReason,
  ): ItemResult<PartitionChangeRecord> => {
    const target = { isr, replicas: all, addingReplicas, removingReplicas }
    const risk = corruptionProblem(inputs.isCorrupt, topic.topicId, partition, target)
    return risk === undefined
      ? { value: partitionChange(rules, topic, partition, target, { reason }) }
      : failure('INVALID_REPLICA_ASSIGNMENT', `No replica of ${name}:${index} can be removed now: ${risk}.`)
  }
  if (replicas === null) {
    if (!isReassigning(partition))
      return failure('NO_REASSIGNMENT_IN_PROGRESS', 'No partition reassignment is in progress.')
    const change = cancelReassignment(partition, mayLead)
    return change === undefined
      ? failure('INVALID_REPLICA_ASSIGNMENT', dataLossMessage(name, partition, 'cancelled'))
      : record(change, 'reassignmentCancelled')
  }
  const problem =
    replicaListProblem(image, replicas, partition.replicas) ??
    (allowReplicationFactorChange ? undefined : validateReplicationFactor(partition, replicas))
  if (problem !== undefined) return { failed: problem }
  const begun = startReassignment(partition, replicas, mayLead)
  if (begun === undefined) return failure('INVALID_REPLICA_ASSIGNMENT', dataLossMessage(name, partition, 'changed'))
  const after: PartitionImage = { ...partition, ...begun, leader: begun.leader ?? partition.leader }
  const ended = completeReassignment(after, begun.isr, rules.minInSync(name), mayLead)
  const change = ended === undefined ? begun : { ...ended, leader: ended.leader ?? begun.leader }
  return isSame(partition, change) ? { value: undefined } : record(change, 'reassignment')
}

function validateReplicationFactor(partition: PartitionImage, replicas: readonly NodeId[]): ItemError | undefined {
  const before = originalReplicas(partition).length
  return before === replicas.length
    ? undefined
    : itemError('INVALID_REPLICATION_FACTOR', `The replication factor is changed from ${before} to ${replicas.length}`)
}

function dataLossMessage(
  topic: string,
  { partition, isr, elr, lastKnownElr, addingReplicas }: PartitionImage,
  action: string,
): string {
  const added = addingReplicas.filter((id) => [...isr, ...elr, ...lastKnownElr].includes(id)).join(', ')
  return `The reassignment of ${topic}:${partition} cannot be ${action} now: only replicas that it added (${added}) have all records or can lead, so records would be lost.`
}

const lists = ['isr', 'elr', 'lastKnownElr', 'addingReplicas', 'removingReplicas'] as const

/** Whether the change has no effect. Only the order of `replicas` matters, not the order of the other lists. */
function isSame(partition: PartitionImage, change: ReassignmentChange): boolean {
  if (change.leader !== undefined || change.replicas.join() !== partition.replicas.join()) return false
  return lists.every(
    (name) =>
      change[name].length === partition[name].length && change[name].every((id) => partition[name].includes(id)),
  )
}
