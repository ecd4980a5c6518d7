/** The memory used by requests to groups with random, unused ids, of which clients can send any number. */
import t from 'tap'
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import type { GroupRequest, RequestKind } from '../../../lib/node/coordinator/groups/requests.ts'
import { createShard } from '../../../lib/node/coordinator/groups/shard.ts'
import type { Shard, CoordinatorResult, ShardContext } from '../../../lib/node/coordinator/groups/shard-types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { collectGarbage } from '../../support/memory.ts'
import { plainCommit, plainHeartbeat, plainJoin, plainTxnCommit } from './plain-requests.ts'
import { defaultSettings, ShardWorld } from './shard-world.ts'

const protocols = [{ name: 'range', metadata: Buffer.alloc(100) }]
const joining = { ...plainJoin, kind: 'joinGroup', protocols, requiresKnownMemberId: true } as const
const subscribing = { rebalanceTimeoutMs: 1000, subscribedTopicNames: ['a'], topicPartitions: [] }
const beating = { ...plainHeartbeat, ...subscribing, kind: 'consumerGroupHeartbeat' } as const
const committing = { ...plainCommit, kind: 'offsetCommit' } as const
const pending = { ...plainTxnCommit, kind: 'txnOffsetCommit', producerId: 1 } as const
const offset = { topicId: zeroUuid, topic: 'a', partition: 0, offset: 1, leaderEpoch: -1, metadata: 'm' }
const member = { memberId: 'nobody', groupInstanceId: null }

/** Requests to an unknown group. JoinGroup creates a pending member. */
const requests: { readonly [K in RequestKind]: (groupId: string) => readonly GroupRequest<K>[] } = {
  syncGroup: (groupId) => [
    { kind: 'syncGroup', groupId, ...member, generationId: 1, protocolType: null, protocolName: null, assignments: [] },
  ],
  heartbeat: (groupId) => [{ kind: 'heartbeat', groupId, ...member, generationId: 1 }],
  leaveGroup: (groupId) => [
    {
      kind: 'leaveGroup',
      groupId,
      members: [
        { ...member, reason: null },
        { memberId: '', groupInstanceId: 'i', reason: null },
      ],
    },
  ],
  consumerGroupHeartbeat: (groupId) => [
    { ...beating, groupId, memberId: 'nobody', memberEpoch: 3 },
    { ...beating, groupId, memberId: 'nobody', memberEpoch: -1 },
    { ...beating, groupId, memberId: 'nobody', memberEpoch: -2, instanceId: 'i' },
    { ...beating, groupId, memberId: '', memberEpoch: 0 },
    { ...beating, groupId, memberId: 'nobody', memberEpoch: 0, subscribedTopicRegex: `a[${groupId}` },
    { ...beating, groupId, memberId: 'nobody', memberEpoch: 0, serverAssignor: groupId },
  ],
  offsetCommit: (groupId) => [
    { ...committing, groupId, memberId: 'nobody', generationIdOrMemberEpoch: 4, offsets: [offset] },
    { ...committing, groupId, offsets: [{ ...offset, metadata: 'm'.repeat(5000) }] },
    { ...committing, groupId, memberId: '', generationIdOrMemberEpoch: -1, offsets: [] },
  ],
  txnOffsetCommit: (groupId) => [
    { ...pending, groupId, memberId: 'nobody', generationIdOrMemberEpoch: 4, offsets: [offset] },
    { ...pending, groupId, offsets: [{ ...offset, metadata: 'm'.repeat(5000) }] },
  ],
  offsetFetch: (groupId) => [
    { kind: 'offsetFetch', groupId, memberId: null, memberEpoch: -1, topics: undefined, requireStable: true },
    {
      kind: 'offsetFetch',
      groupId,
      memberId: 'nobody',
      memberEpoch: 2,
      topics: [{ topic: groupId, partitions: [0] }],
      requireStable: true,
    },
  ],
  offsetDelete: (groupId) => [{ kind: 'offsetDelete', groupId, partitions: [{ topic: 'a', partition: 0 }] }],
  deleteGroup: (groupId) => [{ kind: 'deleteGroup', groupId }],
  describeGroup: (groupId) => [{ kind: 'describeGroup', groupId }],
  describeConsumerGroup: (groupId) => [{ kind: 'describeConsumerGroup', groupId }],
  joinGroup: (groupId) => [
    { ...joining, groupId },
    { ...joining, groupId, memberId: 'nobody' },
    { ...joining, groupId, sessionTimeoutMs: 1 },
    { ...joining, groupId, protocols: [] },
    { ...joining, groupId, memberId: 'nobody', groupInstanceId: 'i' },
  ],
}

/** A shard without the bookkeeping of ShardWorld, which would distort the memory measurement. */
class Plain {
  readonly shard: Shard = createShard({ protocol: consumerProtocol, matchTopics: () => ({ error: 'none' }) })
  records = 0
  #nowMs = 1_000_000
  #tokens = 0

  constructor() {
    this.#take(this.shard.loaded(this.#context))
  }

  get #context(): ShardContext {
    const topics = {
      version: 1,
      topicId: () => undefined,
      topicName: () => undefined,
      leaderEpoch: () => undefined,
      partitionCount: () => undefined,
      names: () => [],
    }
    return { now: { wallMs: this.#nowMs, monotonicMs: this.#nowMs }, settingsOf: () => defaultSettings, topics }
  }

  #take(step: CoordinatorResult): number {
    this.records += step.records.length
    return step.replies.length
  }

  request(request: GroupRequest): number {
    const token = ++this.#tokens
    return this.#take(
      this.shard.handle(
        request,
        { clientId: 'client', clientHost: '/127.0.0.1', randomId: String(token).padStart(22, '0') },
        token,
        this.#context,
      ),
    )
  }

  pass(ms: number): void {
    const end = this.#nowMs + ms
    for (let next = this.shard.nextDeadlineMs ?? Infinity; next <= end; next = this.shard.nextDeadlineMs ?? Infinity) {
      this.#nowMs = Math.max(this.#nowMs, next)
      this.#take(this.shard.tick(this.#context))
    }
    this.#nowMs = end
  }
}

t.test('requests to unknown groups retain no memory once their pending members time out', (t) => {
  const used = (): number => {
    collectGarbage()
    return process.memoryUsage().heapUsed
  }
  const plain = new Plain()
  const kinds = Object.values(requests)
  const round = (name: string): number =>
    kinds
      .flatMap((make) => make(name) as readonly GroupRequest[])
      .map((request) => plain.request(request))
      .filter((replies) => replies === 1).length
  const names = Math.ceil(50_000 / round('first'))
  const cycle = (): void => {
    plain.pass(30_000)
    t.strictSame(plain.shard.list(), [], 'pending members are removed after their session timeout, without a cleanup')
    const before = used()
    let answered = 0
    for (let index = 0; index < names; index++) answered += round(`made-up-${index}`)
    t.ok(answered >= 50_000 && answered % names === 0, `all ${answered} requests got an immediate response`)
    const perName = (used() - before) / names
    t.comment(`${perName.toFixed(0)} bytes for each of ${names} names`)
    t.ok(perName < 4000, 'pending members need little memory, other requests none')
    plain.pass(29_999)
    t.equal(plain.shard.list().length, names, 'pending members stay for their session timeout')
    plain.pass(1)
  }
  cycle()
  // The JavaScript engine's own memory grows only in some cycles, whereas a leak would grow in all of them.
  const left = [1, 2, 3].map(() => {
    const before = used()
    cycle()
    return (used() - before) / names
  })
  t.strictSame(plain.shard.list(), [])
  t.equal(plain.records, 0)
  t.ok(Math.min(...left) < 100, `${left.map((bytes) => bytes.toFixed(0)).join(', ')} bytes per group id are retained`)
  t.end()
})

t.test('a group is deleted when its last pending member leaves, unless it has persisted state', (t) => {
  const world = new ShardWorld()
  world.topic('a', 1)
  const giveOut = (groupId: string): string => world.request('joinGroup', { ...joining, groupId }).memberId
  const leave = (groupId: string, memberId: string) =>
    world.request('leaveGroup', { groupId, members: [{ memberId, groupInstanceId: null, reason: null }] }).members
  const listed = (): readonly string[] => world.shard.list().map(({ groupId }) => groupId)
  const [one, two] = [giveOut('g'), giveOut('g')]
  assertMatch(t, leave('g', one), [{ error: 'NONE' }])
  t.strictSame(listed(), ['g'], 'another pending member is left')
  assertMatch(t, leave('g', two), [{ error: 'NONE' }])
  t.strictSame(listed(), [])
  assertMatch(t, leave('g', two), [{ error: 'UNKNOWN_MEMBER_ID' }])

  const deleted = giveOut('deleted')
  assertMatch(t, world.request('deleteGroup', { groupId: 'deleted' }), { error: 'NONE' })
  assertMatch(t, leave('deleted', deleted), [{ error: 'UNKNOWN_MEMBER_ID' }])
  t.strictSame(listed(), [])
  t.ok((world.shard.nextDeadlineMs ?? 0) > world.nowMs + 30_000, 'its timer is cancelled')

  world.request('offsetCommit', { ...committing, groupId: 'offsets', offsets: [offset] })
  leave('offsets', giveOut('offsets'))
  t.strictSame(listed(), ['offsets'], 'a group with offsets stays')

  const token = world.send('joinGroup', { ...joining, groupId: 'members', memberId: giveOut('members') })
  world.pass(3000)
  const { memberId = '' } = world.answer('joinGroup', token) ?? {}
  leave('members', memberId)
  giveOut('members')
  world.pass(30_000)
  t.strictSame(listed(), ['offsets', 'members'], 'a stored group also stays, until the next cleanup')
  t.end()
})
