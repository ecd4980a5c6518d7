/** Default fields of requests to the controller. A test adds the fields that matter to it. */

/** The heartbeat of a healthy broker, without its id, its epoch and its offset. */
export const plainBrokerHeartbeat = {
  kind: 'brokerHeartbeat',
  wantFence: false,
  wantShutDown: false,
  isDiskFull: false,
} as const

/** The registration of a broker that has kept its logs, without its ids. */
export const plainRegistration = {
  kind: 'registerBroker',
  endpoints: [],
  rack: undefined,
  keptLogs: true,
  isOutdated: false,
} as const

/** An incremental change of configs, without its resources. */
export const incrementalChange = { kind: 'alterConfigs', replace: false, validateOnly: false } as const

/** A topic to create with the defaults of the cluster, without its name. */
export const plainTopic = {
  topicId: undefined,
  partitions: -1,
  replicationFactor: -1,
  assignments: [],
  configs: [],
} as const

/** Returns a request that reassigns partitions, or cancels their reassignments. */
export function reassignmentOf<Move>(partitions: readonly Move[], allowReplicationFactorChange = true) {
  return { kind: 'alterPartitionReassignments', partitions, allowReplicationFactorChange } as const
}
