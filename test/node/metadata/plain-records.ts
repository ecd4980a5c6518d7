/** Default fields of metadata records and images. A test adds the fields that matter to it. */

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
