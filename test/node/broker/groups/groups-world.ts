/** A three-broker cluster with group coordinators, and helpers that send requests to them. */
import { offsetsTopic } from '../../../../lib/node/broker/groups/group-coordinator.ts'
import type { LogConfig } from '../../../../lib/node/broker/log-config.ts'
import { ApiError, type ErrorName } from '../../../../lib/common/errors.ts'
import { type NodeId, type TopicPartition, zeroUuid } from '../../../../lib/common/ids.ts'
import type {
  Caller,
  GroupRequest,
  GroupResponse,
  RequestKind,
} from '../../../../lib/node/coordinator/groups/requests.ts'
import { plainCommit, plainJoin } from '../../coordinator/plain-requests.ts'
import { type World, world } from '../broker-world.ts'
import { turns } from '../fixture.ts'
import type { WorldOptions } from '../world-options.ts'

let requests = 0
const neverAborted = new AbortController().signal
export const settled = (): Promise<void> => turns(30)

/** Sends a request, and returns the response or the error name. */
export async function request<K extends RequestKind>(
  w: World,
  id: NodeId,
  kind: K,
  request: Omit<GroupRequest<K>, 'kind'>,
  signal = neverAborted,
): Promise<GroupResponse<K> | ErrorName> {
  const groups = w.brokers.get(id)?.groups
  if (groups === undefined) throw new Error(`node ${id} is down`)
  const caller: Caller = { clientId: 'client', clientHost: '/127.0.0.1', randomId: `id${requests++}`.padEnd(22, 'A') }
  try {
    return await groups.handle(kind, { ...request, kind } as GroupRequest<K>, caller, signal)
  } catch (error) {
    if (error instanceof ApiError) return error.error
    throw error
  }
}

/** Commits one offset of a group without members, and returns the error. */
export async function commit(w: World, id: NodeId, groupId: string, offset: number, metadata = ''): Promise<ErrorName> {
  const offsets = [{ topicId: zeroUuid, topic: 'read', partition: 0, offset, leaderEpoch: -1, metadata }]
  const plain = { ...plainCommit, groupId }
  const answer = await request(w, id, 'offsetCommit', { ...plain, offsets })
  return typeof answer === 'string' ? answer : (answer.errors[0] ?? 'UNKNOWN_SERVER_ERROR')
}

/** Returns the committed offset of a group, or an error. */
export async function committed(w: World, id: NodeId, groupId: string): Promise<number | ErrorName | undefined> {
  const answer = await request(w, id, 'offsetFetch', {
    groupId,
    memberId: null,
    memberEpoch: -1,
    topics: [{ topic: 'read', partitions: [0] }],
    requireStable: true,
  })
  return typeof answer === 'string' ? answer : answer.topics[0]?.partitions[0]?.offset
}

const protocols = [{ name: 'range', metadata: Buffer.from([0, 1]) }]
const { groupId: _, ...anyJoin } = plainJoin
export const joining = { ...anyJoin, sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 60_000, protocols }

/** Creates a stable group with one member, and returns the last error. */
export async function join(w: World, id: NodeId, groupId: string): Promise<ErrorName> {
  const joined = request(w, id, 'joinGroup', { groupId, ...joining })
  await advance(w, 200)
  const answer = await joined
  if (typeof answer === 'string') return answer
  const { memberId, generationId, protocolName } = answer
  const assignments = [{ memberId, assignment: Buffer.from([7]) }]
  const synced = await request(w, id, 'syncGroup', {
    groupId,
    memberId,
    generationId,
    protocolName,
    protocolType: 'consumer',
    groupInstanceId: null,
    assignments,
  })
  return typeof synced === 'string' ? synced : synced.error
}

export async function advance(w: World, ms: number): Promise<void> {
  for (let i = 0; i < ms; i += 200) {
    w.clock.advance(200)
    await turns(3)
  }
}

/** Starts three brokers, of which broker 1 coordinates all groups. */
export async function groupsWorld(
  config: Partial<LogConfig> = {},
  options: WorldOptions = {},
): Promise<{ readonly w: World; readonly log: TopicPartition }> {
  const w = await world(3, options)
  await w.topic('read')
  const log = await w.topic(offsetsTopic, { compacted: true, deletes: false, ...config })
  await settled()
  return { w, log }
}
