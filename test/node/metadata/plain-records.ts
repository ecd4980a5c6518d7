/** Default fields of metadata records and images. A test adds the fields that matter to it. */
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'

/** The fields of a broker that is neither fenced nor shutting down, without its id and its epoch. */
export const healthyBroker = {
  incarnationId: 'i',
  directoryId: 'd',
  endpoints: [],
  rack: undefined,
  fenced: false,
  isDiskFull: false,
  isShuttingDown: false,
} as const

/** The fields of a partition that has no eligible replicas, and is not being reassigned. */
export const settledPartition = { elr: [], lastKnownElr: [], addingReplicas: [], removingReplicas: [] } as const

/** A change of the metadata that affects nothing. */
export const emptyDelta = { brokers: new Set(), topics: new Set(), deletedTopics: [], configs: new Set() } as const

/** Returns the registration of a healthy broker, whose epoch is the offset of the record. */
export function brokerRecord(brokerId: number, fields: object = {}): MetadataRecord {
  const ids = { incarnationId: `incarnation-${brokerId}`, directoryId: `directory-${brokerId}` }
  return { ...healthyBroker, ...ids, type: 'registerBroker', brokerId, brokerEpoch: undefined, ...fields }
}

/** Returns the record of a partition whose replicas are all in sync, and whose first replica leads. */
export function partitionRecord(topicId: string, partition: number, replicas: number[], leaderEpoch: number) {
  const state = { ...settledPartition, replicas, isr: replicas, leader: replicas[0], leaderEpoch, partitionEpoch: 0 }
  return { ...state, type: 'partition', topicId, partition } as const
}
