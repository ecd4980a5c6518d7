/** Raises leader epochs past the epochs that a replica has from before a restore of the metadata. */
import { partitionKey } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { PartitionChangeRecord } from '../metadata/records.ts'
import { registeredBroker } from './brokers.ts'
import type { Decision } from './decision.ts'
import type { DecidedRequest } from './requests.ts'

/** The maximum number of records for one request. The broker repeats its request until all epochs are high enough. */
const maxRecords = 5000

const unchanged = {
  isr: undefined,
  replicas: undefined,
  elr: undefined,
  lastKnownElr: undefined,
  addingReplicas: undefined,
  removingReplicas: undefined,
  reason: undefined,
  because: undefined,
  election: undefined,
}

/**
 * Reelects each leader until its partition has the requested epoch. Every release can replay these records, whereas a
 * record that sets an epoch would prevent a rollback. Throws ApiError for a stale broker epoch.
 */
export function raiseLeaderEpochs(
  image: MetadataImage,
  { brokerId, brokerEpoch, partitions }: Extract<DecidedRequest, { kind: 'raiseLeaderEpochs' }>,
): Decision<object> {
  registeredBroker(image, brokerId, brokerEpoch)
  const records: PartitionChangeRecord[] = []
  for (const { topicId, partition, leaderEpoch } of new Map(
    partitions.map((one) => [partitionKey(one), one]),
  ).values()) {
    const current = image.topicsById.get(topicId)?.partitions[partition]
    if (current?.replicas.includes(brokerId) !== true) continue
    for (let epoch = current.leaderEpoch; epoch < leaderEpoch && records.length < maxRecords; epoch++)
      records.push({ type: 'partitionChange', topicId, partition, leader: current.leader, ...unchanged })
  }
  return { records, atomic: false, response: {} }
}
