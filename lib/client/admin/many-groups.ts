/** Reads the members and offsets of many groups with a few batched requests per coordinator. */
import type { Millis, NodeId } from '../../common/ids.ts'
import { errorName } from '../../common/errors.ts'
import { addTo } from '../../common/lists.ts'
import { offsetFetch } from '../../protocol/schemas/09-offset-fetch.ts'
import { findCoordinator } from '../../protocol/schemas/10-find-coordinator.ts'
import { describeGroups } from '../../protocol/schemas/15-describe-groups.ts'
import { consumerGroupDescribe } from '../../protocol/schemas/69-consumer-group-describe.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { withTimeLimit } from '../time-limit.ts'
import { fetchedOffsets, type OffsetsView } from './group-offsets.ts'
import { classicDescription, consumerDescription, type GroupDescription } from './groups.ts'

/** A group with its committed offsets. */
export interface GroupState extends OffsetsView {
  readonly group: GroupDescription
}

/** The first API versions that accept multiple groups in one request. */
const firstBatchedVersion = { findCoordinator: 4, offsetFetch: 8 } as const
/** Later versions of OffsetFetch have topic ids instead of names. */
const offsetsByName = 9
/** Batches are kept small, because a large one would delay the other requests on the connection. */
const groupsPerRequest = 50
/** After this timeout, the caller queries the remaining groups individually, which finds their new coordinator. */
const maxWaitMs: Millis = 3000

/**
 * Returns the state of each group, keyed by id. Does not throw: a group that hits any error, such as a coordinator
 * change or an ACL denial, is omitted, and the caller must query it individually.
 */
export async function readManyGroups(
  cluster: Cluster,
  groupIds: readonly string[],
): Promise<ReadonlyMap<string, GroupState>> {
  const states = new Map<string, GroupState>()
  if (groupIds.length < 2) return states
  try {
    const coordinators = await coordinatorsOf(await cluster.anyBroker(), groupIds)
    const reading = Promise.all(Array.from(coordinators, ([id, ids]) => readFrom(cluster, id, ids, states)))
    await withTimeLimit(cluster.deps.clock, maxWaitMs, 'A coordinator is not responding.', reading)
  } catch {
    // The caller's individual queries will report the error.
  }
  return states
}

async function coordinatorsOf(
  connection: Connection,
  groupIds: readonly string[],
): Promise<ReadonlyMap<NodeId, readonly string[]>> {
  const groups = new Map<NodeId, string[]>()
  if (!connection.supports(findCoordinator, firstBatchedVersion.findCoordinator)) return groups
  const { coordinators } = await connection.request(findCoordinator, {
    key: '',
    keyType: 0,
    coordinatorKeys: [...groupIds],
  })
  for (const { key, nodeId, errorCode } of coordinators) if (errorCode === 0) addTo(groups, nodeId, key)
  return groups
}

async function readFrom(
  cluster: Cluster,
  coordinator: NodeId,
  groupIds: readonly string[],
  states: Map<string, GroupState>,
): Promise<void> {
  const connection = await cluster.broker(coordinator)
  if (!connection.supports(offsetFetch, firstBatchedVersion.offsetFetch)) return
  for (let start = 0; start < groupIds.length; start += groupsPerRequest) {
    const ids = groupIds.slice(start, start + groupsPerRequest)
    const [descriptions, offsets] = await Promise.all([describe(connection, coordinator, ids), fetch(connection, ids)])
    for (const id of ids) {
      const [group, view] = [descriptions.get(id), offsets.get(id)]
      if (group !== undefined && view !== undefined) states.set(id, { group, ...view })
    }
  }
}

async function describe(
  connection: Connection,
  coordinator: NodeId,
  groupIds: readonly string[],
): Promise<ReadonlyMap<string, GroupDescription>> {
  const descriptions = new Map<string, GroupDescription>()
  const consumers = connection.supports(consumerGroupDescribe)
    ? (await connection.request(consumerGroupDescribe, { groupIds: [...groupIds], includeAuthorizedOperations: false }))
        .groups
    : []
  for (const group of consumers)
    if (group.errorCode === 0) descriptions.set(group.groupId, consumerDescription(group, coordinator))
  const others = groupIds.filter((id) => !descriptions.has(id))
  if (others.length === 0) return descriptions
  const { groups } = await connection.request(describeGroups, { groups: others })
  for (const group of groups)
    if (group.errorCode === 0 && group.groupState !== 'Dead')
      descriptions.set(group.groupId, classicDescription(group, coordinator))
  return descriptions
}

async function fetch(connection: Connection, groupIds: readonly string[]): Promise<ReadonlyMap<string, OffsetsView>> {
  const { groups } = await connection.request(
    offsetFetch,
    { groups: groupIds.map((groupId) => ({ groupId, topics: null })), requireStable: false, includeHidden: true },
    { maxVersion: offsetsByName },
  )
  const offsetsByGroup = new Map<string, OffsetsView>()
  for (const { groupId, errorCode, topics, hiddenTopics } of groups) {
    const offsets = fetchedOffsets(topics)
    const isWhole = errorCode === 0 && offsets.every((offset) => ignored.has(errorName(offset.errorCode)))
    if (isWhole)
      offsetsByGroup.set(groupId, {
        hiddenTopics,
        committed: offsets.flatMap(({ errorCode: _, ...entry }) => (entry.offset < 0 ? [] : [entry])),
      })
  }
  return offsetsByGroup
}

const ignored: ReadonlySet<string> = new Set(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
