/** CreatePartitions: adds partitions to existing topics. */
import type { NodeId } from '../../common/ids.ts'
import { repeatedIn } from '../../common/lists.ts'
import type { MetadataImage, TopicImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { SuccessorsDraft } from '../metadata/successors.ts'
import { assignmentProblem, partitionRecords, type PlacementInputs, placePartitions } from './assignments.ts'
import { checkPartitionLimit, type Decision, type DecisionInputs, failure, type ItemResult } from './decision.ts'
import { targetReplicas } from './reassignment.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'
import type { Steps } from '../../common/steps.ts'

type Request = Extract<DecidedRequest, { kind: 'createPartitions' }>

/** Adds partitions. Throws ApiError POLICY_VIOLATION if the request has too many of them. */
export function* createPartitions(
  image: MetadataImage,
  { topics, validateOnly }: Request,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses['createPartitions']>> {
  const partitionsOf = (name: string): number => image.topicsByName.get(name)?.partitions.length ?? 0
  checkPartitionLimit(topics.reduce((sum, { name, count }) => sum + Math.max(0, count - partitionsOf(name)), 0))
  const repeated = repeatedIn(topics.map(({ name }) => name))
  const records: MetadataRecord[] = []
  const results: ControllerResponses['createPartitions']['topics'][number][] = []
  const placement = { ...inputs, successors: new SuccessorsDraft(image.successors) }
  for (const requested of topics) {
    const { name } = requested
    const added = repeated.has(name)
      ? failure('INVALID_REQUEST', 'Duplicate topic name.')
      : yield* addedPartitions(image, requested, placement)
    if (added.failed === undefined) records.push(...added.value)
    results.push({ name, failed: added.failed })
    yield
  }
  return { records: validateOnly ? [] : records, atomic: true, response: { topics: results } }
}

function* addedPartitions(
  image: MetadataImage,
  requested: Request['topics'][number],
  inputs: PlacementInputs,
): Steps<ItemResult<readonly MetadataRecord[]>> {
  const topic = image.topicsByName.get(requested.name)
  if (topic === undefined)
    return failure('UNKNOWN_TOPIC_OR_PARTITION', 'This server does not host this topic-partition.')
  const assignments = yield* addedAssignments(image, topic, requested, inputs)
  if (assignments.failed !== undefined) return assignments
  return { value: yield* partitionRecords(image, inputs, topic, topic.partitions.length, assignments.value) }
}

function* addedAssignments(
  image: MetadataImage,
  topic: TopicImage,
  { name, count, assignments }: Request['topics'][number],
  inputs: PlacementInputs,
): Steps<ItemResult<readonly (readonly NodeId[])[]>> {
  const before = topic.partitions.length
  if (count === before) return failure('INVALID_PARTITIONS', `Topic already has ${before} partition(s).`)
  if (count < before)
    return failure(
      'INVALID_PARTITIONS',
      `The topic ${name} currently has ${before} partition(s); ${count} would not be an increase.`,
    )
  const [first] = topic.partitions
  const replicationFactor = first === undefined ? 1 : targetReplicas(first).length
  if (assignments === null) return yield* placePartitions(image, inputs, count - before, replicationFactor)
  if (assignments.length !== count - before) {
    const message = `Attempted to add ${count - before} additional partition(s), but only ${assignments.length} assignment(s) were specified.`
    return failure('INVALID_REPLICA_ASSIGNMENT', message)
  }
  for (const [i, replicas] of assignments.entries()) {
    const failed = assignmentProblem(image, before + i, replicas, replicationFactor)
    if (failed !== undefined) return { failed }
    yield
  }
  return { value: assignments }
}
