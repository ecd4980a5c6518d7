/** Converts an image to the records of a snapshot, and validates images. */
import type { NodeId } from '../../common/ids.ts'
import { emptyImage, type MetadataImage, type PartitionImage, producerIdBlock } from './image.ts'
import type { ConfigResourceType, MetadataRecord } from './records.ts'
import { lossMarkRecord } from './record-loss.ts'
import { securityRecords } from './security-image.ts'
import type { Steps } from '../../common/steps.ts'
import { retryRecord } from './retried-calls.ts'

/** Yields the records that recreate `image`, except for its end offset and epoch. */
export function* snapshotRecords(image: MetadataImage): Generator<MetadataRecord> {
  const { offset, voters } = image.voters
  if (offset !== emptyImage.voters.offset) yield { type: 'voters', voters, offset }
  for (const [name, level] of image.features) yield { type: 'featureLevel', name, level }
  // Repeating an allocation restores `firstIdAfterLoss` with a record that all releases know.
  if (image.firstIdAfterLoss !== undefined)
    yield { type: 'producerIds', brokerId: 0, nextProducerId: image.firstIdAfterLoss + producerIdBlock }
  if (image.nextProducerId > 0) yield { type: 'producerIds', brokerId: -1, nextProducerId: image.nextProducerId }
  for (const broker of image.brokers.values()) yield { type: 'registerBroker', ...broker }
  for (const { topicId, name, partitions } of image.topicsById.values()) {
    yield { type: 'topic', topicId, name }
    for (const { lossEpoch, ...state } of partitions) {
      yield { type: 'partition', topicId, ...state }
      if (lossEpoch !== undefined) yield lossMarkRecord({ topicId, partition: state.partition, lossEpoch })
    }
  }
  for (const [key, values] of image.configs) {
    const slash = key.indexOf('/')
    // See `configKey`.
    const resourceType = key.slice(0, slash) as ConfigResourceType
    for (const [name, value] of values)
      yield { type: 'config', resourceType, resourceName: key.slice(slash + 1), name, value }
  }
  yield* securityRecords(image.security)
  for (const [id, attempt] of image.retriedCalls) yield retryRecord({ id, attempt })
}

/** Validates an image and returns its inconsistencies. The result is empty if the image is valid. */
export function* imageProblems(image: MetadataImage): Steps<string[]> {
  const problems: string[] = []
  if (image.topicsById.size !== image.topicsByName.size)
    problems.push(`${image.topicsById.size} topics by id, ${image.topicsByName.size} by name`)
  for (const [topicId, topic] of image.topicsById) {
    if (topic.topicId !== topicId || image.topicsByName.get(topic.name) !== topic)
      problems.push(`topic ${topic.name} differs between the lookup by id and the lookup by name`)
    if (topic.partitions.length === 0) problems.push(`topic ${topic.name} has no partition`)
    for (const [index, partition] of topic.partitions.entries()) {
      if (partition.partition !== index)
        problems.push(`${topic.name}-${index} has partition index ${partition.partition}`)
      problems.push(...partitionProblems(partition).map((problem) => `${topic.name}-${index} ${problem}`))
      yield
    }
  }
  for (const [brokerId, broker] of image.brokers) {
    if (broker.brokerId !== brokerId) problems.push(`the entry for broker ${brokerId} has broker id ${broker.brokerId}`)
    if (broker.brokerEpoch >= image.endOffset)
      problems.push(`broker ${brokerId} has epoch ${broker.brokerEpoch} in a log that ends at ${image.endOffset}`)
  }
  const { offset, voters } = image.voters
  if (offset >= image.endOffset && offset !== emptyImage.voters.offset)
    problems.push(`the voter set has offset ${offset} in a log that ends at ${image.endOffset}`)
  if (new Set(voters.map(({ id }) => id)).size !== voters.length)
    problems.push(`voters [${voters.map(({ id }) => id).join()}] include a duplicate id`)
  for (const [key, values] of image.configs) if (values.size === 0) problems.push(`${key} has an empty map of configs`)
  return problems
}

function partitionProblems(partition: PartitionImage): string[] {
  const { replicas, isr, elr, lastKnownElr, addingReplicas, removingReplicas, leader, leaderEpoch, partitionEpoch } =
    partition
  const problems: string[] = []
  const all = replicas.join()
  if (replicas.length === 0 || hasTwice(replicas)) problems.push(`has replicas [${all}]`)
  const lists = {
    ISR: isr,
    ELR: elr,
    'last known ELR': lastKnownElr,
    'replicas to add': addingReplicas,
    'replicas to remove': removingReplicas,
  }
  for (const [name, ids] of Object.entries(lists)) {
    if (hasTwice(ids) || ids.some((id) => !replicas.includes(id)))
      problems.push(`has ${name} [${ids.join()}] of [${all}]`)
  }
  if (elr.some((id) => isr.includes(id))) problems.push(`has ISR [${isr.join()}] that overlaps ELR [${elr.join()}]`)
  if (leader !== -1 && !isr.includes(leader)) problems.push(`is led by ${leader}, which is not in [${isr.join()}]`)
  if (leaderEpoch < 0 || partitionEpoch < 0)
    problems.push(`has leader epoch ${leaderEpoch}, partition epoch ${partitionEpoch}`)
  return problems
}

const hasTwice = (ids: readonly NodeId[]): boolean => new Set(ids).size !== ids.length
