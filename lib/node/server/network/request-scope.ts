/**
 * Classifies requests by the state that they rely on. A broker without a lease relays the requests that rely on the
 * cluster's metadata. If it is cut off, it closes their connections, because a disconnect is the only signal on which
 * all clients try another broker in every API.
 */
import type { Millis } from '../../../common/ids.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import type { metadata } from '../../../protocol/schemas/03-metadata.ts'
import type { describeConfigs } from '../../../protocol/schemas/32-describe-configs.ts'

const scopes = ['node', 'partitions', 'cluster'] as const

/** The state that a request relies on: this node's own, the partitions that it leads, or the cluster's metadata. */
export type Scope = (typeof scopes)[number]

/** The scope that a broker that is cut off serves, and the time since which it has done so. */
export interface ScopeLimit {
  readonly scope: Exclude<Scope, 'cluster'>
  readonly since: Millis
}

/**
 * Returns the scope for a connection. Earlier connections get the usual errors from leaders and coordinators. A client
 * that reconnects must not stay connected, because it would ask this broker for metadata again.
 */
export function scopeFor(openedAt: Millis, { scope, since }: ScopeLimit): Scope {
  return openedAt < since ? 'partitions' : scope
}

/** The APIs that connect, find other brokers, or inspect this node. No other broker could respond in its place. */
const ofNode = `ApiVersions SaslHandshake SaslAuthenticate DescribeCluster DescribeQuorum DescribeLogDirs ListGroups
  ListTransactions InjectFaults InterceptRequests DumpLog VerifyLog DescribeThrottledClients DescribeQuarantine
  RemoveQuarantine DescribeStalledReplicas DescribeStore DescribeTraffic DescribeHealth DescribeNode DescribeTrends
  DescribeGroupActivity DescribeClients BackupCut AlterReplicaLogDirs`

/** The APIs of leaders and coordinators, for which `Partition.servingError` decides. */
const ofPartitions = `Produce Fetch ListOffsets OffsetForLeaderEpoch DeleteRecords DescribeProducers BackupRead
  OffsetCommit OffsetFetch JoinGroup Heartbeat LeaveGroup SyncGroup DescribeGroups ConsumerGroupHeartbeat
  ConsumerGroupDescribe InitProducerId AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit ShareGroupHeartbeat
  ShareFetch ShareAcknowledge WriteTxnMarkers DescribeTransactions DeleteGroups OffsetDelete ShareGroupDescribe
  InitializeShareGroupState ReadShareGroupState WriteShareGroupState DeleteShareGroupState ReadShareGroupStateSummary
  DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets RestoreRecords SchemaRegistry
  StreamsGroupHeartbeat StreamsGroupDescribe StreamsGroupTopologyDescriptionUpdate`

/** All other APIs have the scope `cluster`. */
const scopeByApi = new Map<string, Scope>([
  ...ofNode.split(/\s+/).map((name) => [name, 'node'] as const),
  ...ofPartitions.split(/\s+/).map((name) => [name, 'partitions'] as const),
])

const configApis: readonly string[] = ['DescribeConfigs', 'AlterConfigs', 'IncrementalAlterConfigs']
/** Kafka's resource types for the configs and the loggers of a broker. */
const loggerResource = 8
const brokerResources: readonly number[] = [4, loggerResource]

/** Whether a broker that serves `scope` may handle every request of an API. */
export function isApiWithin(scope: Scope, api: string): boolean {
  return scopes.indexOf(scopeByApi.get(api) ?? 'cluster') <= scopes.indexOf(scope)
}

/** Whether a broker that serves `scope` may handle a request. */
export function isRequestWithin(scope: Scope, api: string, version: number, request: unknown): boolean {
  if (isApiWithin(scope, api)) return true
  // Java's share consumer keeps its leader after a disconnect, until it gets an error or the broker is fenced.
  if (api === 'ShareFetch' || api === 'ShareAcknowledge') return true
  // A client that knows only this broker needs the addresses of the others. In version 0, no topics means all topics.
  if (api === 'Metadata') return version > 0 && (request as RequestOf<typeof metadata>).topics?.length === 0
  return api === 'DescribeConfigs' && resourcesOf(request).every(isOfOneBroker)
}

/** Whether any other broker could handle a request in place of the one that has received it. */
export function isRelayable(api: string, request: unknown): boolean {
  return !scopeByApi.has(api) && !(configApis.includes(api) && resourcesOf(request).some(isOfOneBroker))
}

/** Whether an audited request is one that the controller decides. */
export function isClusterChange(api: string, request: unknown): boolean {
  if (configApis.includes(api)) return resourcesOf(request).some(({ resourceType }) => resourceType !== loggerResource)
  return !scopeByApi.has(api) && api !== 'BackupMetadata'
}

type Resource = RequestOf<typeof describeConfigs>['resources'][number]

function resourcesOf(request: unknown): readonly Resource[] {
  return (request as RequestOf<typeof describeConfigs>).resources
}

function isOfOneBroker({ resourceType, resourceName }: Resource): boolean {
  return brokerResources.includes(resourceType) && resourceName !== ''
}
