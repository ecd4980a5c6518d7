/** The activity that a node tracks for group members, and its memory usage. */
import t from 'tap'
import { errorCode, type ErrorName } from '../../../../lib/common/errors.ts'
import type { ApiSchema } from '../../../../lib/protocol/schema.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { joinGroup } from '../../../../lib/protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../../lib/protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../../lib/protocol/schemas/13-leave-group.ts'
import { consumerGroupHeartbeat } from '../../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { GroupActivity } from '../../../../lib/node/server/monitoring/group-activity.ts'
import type { ApiHandler, RequestContext } from '../../../../lib/node/server/handler.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { collectGarbage } from '../../../support/memory.ts'
import { until } from '../../../support/waiting.ts'
import { testNode } from '../node.ts'

class Node {
  now = 0
  readonly activity = new GroupActivity(
    { now: () => 0, monotonic: () => this.now, after: () => ({ cancel: () => undefined }) },
    silentLogger,
  )
  readonly #apis = new Map<number, ApiHandler>()

  /** Simulates a client request and the node's response. */
  send(schema: ApiSchema, request: object, response: object, connection: AbortSignal, clientId = 'worker'): void {
    let answer = response
    const handler = this.#apis.get(schema.key)
    const api = handler ?? this.activity.wrap({ schema, handle: () => answer } as unknown as ApiHandler)
    const context = {
      signal: connection,
      clientId,
      host: '10.0.0.7',
      principal: 'User:app',
    } as unknown as RequestContext
    api.handle(request, context)
    answer = {}
  }

  known(groupId: string) {
    const { members, ended } = this.activity.describe(groupId, [])
    return {
      members: members.map(({ memberId, seenMs }) => `${memberId} seen at ${seenMs}`),
      ended: ended.map(({ memberId, joinedMs, endedMs, how }) => `${memberId} ${how} ${joinedMs}-${endedMs}`),
    }
  }
}

const ok = { errorCode: 0 }
const failed = (error: ErrorName): object => ({ errorCode: errorCode(error) })

t.test('records when members were last seen, and whether they left or were removed', (t) => {
  const node = new Node()
  const [first, second] = [new AbortController(), new AbortController()]
  const of = (memberId: string) => ({ groupId: 'g', memberId })
  node.send(joinGroup, of(''), { ...ok, memberId: 'a' }, first.signal)
  node.send(joinGroup, of(''), { ...failed('MEMBER_ID_REQUIRED'), memberId: 'b' }, second.signal)
  node.now = 1
  node.send(joinGroup, of('b'), { ...ok, memberId: 'b' }, second.signal)
  node.now = 2
  node.send(heartbeat, of('a'), ok, first.signal)
  t.strictSame(node.known('g').members, ['a seen at 2', 'b seen at 1'])
  const again = new AbortController()
  node.send(heartbeat, of('a'), ok, again.signal)
  first.abort()
  t.strictSame(node.known('g').members.length, 2, 'it has another connection')
  node.now = 3
  again.abort()
  node.now = 4
  node.send(heartbeat, of('b'), failed('UNKNOWN_MEMBER_ID'), second.signal)
  t.strictSame(node.known('g'), { members: [], ended: ['a disconnected 0-3', 'b expired 1-4'] })

  const third = new AbortController()
  node.send(consumerGroupHeartbeat, { ...of(''), memberEpoch: 0 }, { ...ok, memberId: 'c' }, third.signal)
  node.now = 5
  node.send(consumerGroupHeartbeat, { ...of('c'), memberEpoch: -1 }, { ...ok, memberId: 'c' }, third.signal)
  node.send(joinGroup, of(''), { ...ok, memberId: 'd' }, third.signal)
  node.send(
    leaveGroup,
    { groupId: 'g', memberId: '', members: [{ memberId: 'd', reason: 'poll timeout' }] },
    ok,
    third.signal,
  )
  assertMatch(t, node.known('g').ended, [/a/, /b/, 'c left 4-5', 'd left 5-5'])
  assertMatch(t, node.activity.describe('g', []).ended.at(-1), { reason: 'poll timeout' })
  t.strictSame(node.known('other'), { members: [], ended: [] })
  t.end()
})

t.test('many members can share one connection', async (t) => {
  const warnings: Error[] = []
  const warned = (warning: Error): unknown => warnings.push(warning)
  process.on('warning', warned)
  t.teardown(() => process.off('warning', warned))
  const node = await testNode(t)
  const wire = await node.wire()
  await wire.request(findCoordinator, 4, { key: '', keyType: 0, coordinatorKeys: ['group-0'] }) // creates the offsets topic
  const empty = { topicPartitions: [], subscribedTopicNames: [], rebalanceTimeoutMs: 1000, memberEpoch: 0 }
  for (let i = 0; i < 12; i++) {
    const join = { ...empty, groupId: `group-${i}`, memberId: `member-${i}` }
    await until('it has joined', async () => (await wire.request(consumerGroupHeartbeat, 1, join)).errorCode === 0)
  }
  t.strictSame(warnings, [])
})

t.test('tracking 10,000 groups uses less than 20 MB', (t) => {
  const usedBytes = (): number => {
    collectGarbage()
    return process.memoryUsage().heapUsed
  }
  const node = new Node()
  // Add the abort listeners before measuring, because every connection of a real node already has one.
  const connections = Array.from({ length: 10_000 }, () => new AbortController())
  for (const { signal } of connections) signal.addEventListener('abort', () => undefined)
  const before = usedBytes()
  for (const [i, connection] of connections.entries())
    for (const life of [1, 2, 3, 4, 5]) {
      const { signal } = life < 5 ? new AbortController() : connection
      const memberId = `member-${i}-${life}`
      node.send(joinGroup, { groupId: `group-${i}`, memberId }, { ...ok, memberId }, signal)
      if (life < 5) node.send(leaveGroup, { groupId: `group-${i}`, memberId, members: [] }, ok, signal)
    }
  const megabytes = (usedBytes() - before) / 1e6
  t.comment(`${megabytes.toFixed(1)} MB`)
  t.ok(megabytes < 20)
  t.equal(node.known('group-7').ended.length, 4)
  t.end()
})
