/** CreatePartitions: adds partitions to existing topics. */
import type { NodeId } from '../../common/ids.ts'
import { repeatedIn } from '../../common/lists.ts'
import type { MetadataImage, TopicImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { assignmentProblem, partitionRecords, placePartitions } from './assignments.ts'
import { checkPartitionLimit, type Decision, type DecisionInputs, failure, type ItemResult } from './decision.ts'
import { targetReplicas } from './reassignment.ts'
import type { ControllerResponses, DecidedRequest } from './requests.ts'

type Request = Extract<DecidedRequest, { kind: 'createPartitions' }>

/** Adds partitions. Throws ApiError POLICY_VIOLATION if the request has too many of them. */
export function createPartitions(
  image: MetadataImage,
  { topics, validateOnly }: Request,
  inputs: DecisionInputs,
): Decision<ControllerResponses['createPartitions']> {
  const partitionsOf = (name: string): number => image.topicsByName.get(name)?.partitions.length ?? 0
  checkPartitionLimit(topics.reduce((sum, { name, count }) => sum + Math.max(0, count - partitionsOf(name)), 0))
  const repeated = repeatedIn(topics.map(({ name }) => name))
  const records: MetadataRecord[] = []
  const results = topics.map((requested) => {
    const { name } = requested
    if (repeated.has(name)) return { name, ...failure('INVALID_REQUEST', 'Duplicate topic name.') }
    const topic = image.topicsByName.get(name)
    if (topic === undefined)
      return { name, ...failure('UNKNOWN_TOPIC_OR_PARTITION', 'This server does not host this topic-partition.') }
    const assignments = addedAssignments(image, topic, requested, inputs)
    if (assignments.failed !== undefined) return { name, failed: assignments.failed }
    records.push(...partitionRecords(image, inputs, topic, topic.partitions.length, assignments.value))
    return { name, failed: undefined }
  })
  return { records: validateOnly ? [] : records, atomic: true, response: { topics: results } }
}

function addedAssignments(
  image: MetadataImage,
  topic: TopicImage,
  { name, count, assignments }: Request['topics'][number],
  inputs: DecisionInputs,
): ItemResult<readonly (readonly NodeId[])[]> {
  const before = topic.partitions.length
  if (count === before) return failure('INVALID_PARTITIONS', `Topic already has ${before} partition(s).`)
  if (count < before)
    return failure(
      'INVALID_PARTITIONS',
      `The topic ${name} currently has ${before} partition(s); ${count} would not be an increase.`,
    )
  const [first] = topic.partitions
  const replicationFactor = first === undefined ? 1 : targetReplicas(first).length
  if (assignments === null) return placePartitions(image, inputs, count - before, replicationFactor)
  if (assignments.length !== count - before) {
    const message = `Attempted to add ${count - before} additional partition(s), but only ${assignments.length} assignment(s) were specified.`
    return failure('INVALID_REPLICA_ASSIGNMENT', message)
  }
  for (const [i, replicas] of assignments.entries()) {
    const failed = assignmentProblem(image, before + i, replicas, replicationFactor)
    if (failed !== undefined) return { failed }
  }
  return { value: assignments }
}
