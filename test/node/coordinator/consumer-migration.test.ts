/** Online migration between the classic and the consumer protocol. */
import t from 'tap'
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, parts } from './consumer-members.ts'
import { plainOffsetFetch, plainSync } from './plain-requests.ts'

const topic = (partitions: readonly number[]) => [{ topic: 'a', partitions }]

/** A classic group with one member, which owns all partitions of `a`. */
function classicGroup(
  settings: ConstructorParameters<typeof Coordinator>[1] = {},
  instanceId: string | null = null,
): { c: Coordinator; id: string } {
  const c = new Coordinator({ a: 4 }, { consumerAssignmentIntervalMs: 0, ...settings })
  const token = c.classicJoin('', ['a'], { groupInstanceId: instanceId })
  c.pass(0)
  const joined = c.joined(token)
  if (joined?.error !== 'NONE') throw new Error(`not joined: ${joined?.error}`)
  const id = joined.memberId
  const synced = c.classicSync(id, 1, { [id]: topic([0, 1, 2, 3]) })
  if (typeof c.synced(synced) === 'string') throw new Error(`not synced: ${JSON.stringify(c.synced(synced))}`)
  return { c, id }
}

const kinds = (c: Coordinator): string =>
  c.shard
    .list()
    .map((group) => `${group.groupId} ${group.type} ${group.state}`)
    .join()

t.test(
  'a classic group is upgraded when a consumer joins, and the classic member revokes half of its partitions',
  (t) => {
    const { c, id } = classicGroup()
    t.equal(kinds(c), 'g classic Stable')
    const response = c.join('new', ['a'])
    assertMatch(
      t,
      response,
      { error: 'NONE', memberEpoch: 2, assignment: [] },
      'the classic member still owns everything',
    )
    t.equal(kinds(c), 'g consumer Reconciling')
    t.strictSame(
      c.describe().members.map((m) => [m.memberId, m.memberEpoch, m.memberType, m.targetAssignment]),
      [
        [id, 1, 0, parts({ a: [0, 1] })],
        ['new', 2, 1, parts({ a: [2, 3] })],
      ],
    )
    t.equal(c.classicBeat(id, 1), 'REBALANCE_IN_PROGRESS')
    const revoking = c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1, 2, 3]) }))
    assertMatch(t, revoking, {
      error: 'NONE',
      generationId: 1,
      protocolType: 'consumer',
      protocolName: 'range',
      leader: '',
      memberId: id,
      members: [],
    })
    t.strictSame(c.synced(c.classicSync(id, 1)), topic([0, 1]), 'the partitions that it keeps')
    assertMatch(t, c.beat('new', 2), { assignment: undefined }, 'the revocation is not confirmed yet')
    t.equal(c.classicBeat(id, 1), 'REBALANCE_IN_PROGRESS', 'the member has to confirm its revocation')
    c.reload(true)
    assertMatch(t, c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) })), { error: 'NONE', generationId: 2 })
    t.strictSame(c.synced(c.classicSync(id, 2)), topic([0, 1]))
    t.equal(c.classicBeat(id, 2), 'NONE')
    assertMatch(t, c.beat('new', 2), { assignment: parts({ a: [2, 3] }) })
    t.equal(kinds(c), 'g consumer Stable')
    t.end()
  },
)

t.test('upgrading a classic group to a consumer group keeps its offsets and completes pending requests', (t) => {
  const { c, id } = classicGroup()
  const commit = (memberId: string, epoch: number) => c.commit(memberId, epoch, 8)[0]
  t.equal(commit(id, 1), 'NONE')
  const waiting = c.classicJoin('', ['a'])
  t.equal(c.joined(waiting), undefined, 'it waits for the first member to rejoin')
  c.join('new', ['a'])
  assertMatch(t, c.joined(waiting), { error: 'REBALANCE_IN_PROGRESS' })
  t.equal(commit(id, 1), 'NONE', 'classic members commit with their generation')
  t.equal(commit(id, 9), 'ILLEGAL_GENERATION')
  const [fetched] = c.request({ ...plainOffsetFetch, kind: 'offsetFetch' }).topics
  assertMatch(t, fetched, { topic: 'a', partitions: [{ partition: 0, offset: 7 }] })
  t.end()
})

t.test('a non-empty group is upgraded only if the policy, the protocol type and the size limit allow it', (t) => {
  for (const policy of ['disabled', 'downgrade'] as const) {
    const { c } = classicGroup({ consumerMigrationPolicy: policy })
    assertMatch(t, c.join('new', ['a']), {
      error: 'GROUP_ID_NOT_FOUND',
      errorMessage: 'Group g is not a consumer group.',
    })
    t.equal(kinds(c), 'g classic Stable')
  }
  assertMatch(t, classicGroup({ consumerMaxSize: 1 }).c.join('new', ['a']), { error: 'GROUP_MAX_SIZE_REACHED' })
  const other = new Coordinator({ a: 1 })
  other.classicJoin('', ['a'], { protocolType: 'connect' })
  assertMatch(t, other.join('new', ['a']), { error: 'GROUP_ID_NOT_FOUND' })
  const { c, id } = classicGroup({ consumerMigrationPolicy: 'disabled' })
  c.classicLeave(id)
  assertMatch(t, c.join('new', ['a']), { error: 'NONE', memberEpoch: 2 })
  t.equal(kinds(c), 'g consumer Stable')
  c.reload(true)
  t.equal(kinds(c), 'g consumer Stable')
  t.end()
})

const commit = (c: Coordinator, memberId: string, epoch: number) => c.commit(memberId, epoch)[0]

t.test('a group that was migrated and deleted does not reappear after a coordinator failover', (t) => {
  for (const isCompacted of [false, true]) {
    for (const last of ['consumer', 'classic'] as const) {
      const { c, id } = classicGroup()
      c.join('new', ['a'])
      t.equal(commit(c, id, 1), 'NONE')
      if (last === 'consumer') c.classicLeave(id)
      c.beat('new', -1)
      if (last === 'classic') c.classicLeave(id)
      t.equal(kinds(c), `g ${last} Empty`)
      assertMatch(t, c.request({ kind: 'deleteGroup', groupId: 'g' }), { error: 'NONE' })
      c.reload(isCompacted)
      t.equal(kinds(c), '')
      assertMatch(t, c.request({ ...plainOffsetFetch, kind: 'offsetFetch' }).topics, { length: 0 })
    }
  }
  t.end()
})

t.test('a coordinator failover during a protocol migration leaves an empty group with its offsets', (t) => {
  const c = new Coordinator({ a: 1 })
  c.join('new', ['a'])
  t.equal(commit(c, 'new', 2), 'NONE')
  c.beat('new', -1)
  t.equal(kinds(c), 'g consumer Empty')
  assertMatch(t, c.joined(c.classicJoin('', ['a'], { requiresKnownMemberId: true })), { error: 'MEMBER_ID_REQUIRED' })
  t.equal(kinds(c), 'g classic Empty')
  c.reload()
  t.equal(kinds(c), 'g classic Empty', 'its offsets expire and can be deleted')
  assertMatch(t, c.request({ kind: 'offsetDelete', groupId: 'g', partitions: [{ topic: 'a', partition: 0 }] }), {
    error: 'NONE',
    errors: ['NONE'],
  })
  t.end()
})

t.test('classic members of a consumer group are assigned new partitions without a group leader', (t) => {
  const { c, id } = classicGroup({ consumerMigrationPolicy: 'upgrade' })
  c.join('new', ['a'])
  c.classicSync(id, c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) }))?.generationId ?? -1)
  c.beat('new', -1)
  t.equal(c.classicBeat(id, 2), 'REBALANCE_IN_PROGRESS')
  const back = c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) }))?.generationId ?? -1
  t.strictSame(c.synced(c.classicSync(id, back)), topic([0, 1, 2, 3]))
  t.equal(c.classicBeat(id, back), 'NONE')
  c.setTopic('a', 6)
  t.equal(c.classicBeat(id, back), 'REBALANCE_IN_PROGRESS')
  const grown = c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1, 2, 3]) }))?.generationId ?? -1
  t.strictSame(c.synced(c.classicSync(id, grown)), topic([0, 1, 2, 3, 4, 5]))
  t.equal(kinds(c), 'g consumer Stable')
  t.end()
})

t.test(
  'a group is downgraded when its last consumer-protocol member leaves, and a classic member becomes leader',
  (t) => {
    const { c, id } = classicGroup()
    c.join('new', ['a'])
    c.classicSync(id, c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) }))?.generationId ?? -1)
    c.beat('new', 2)
    t.equal(kinds(c), 'g consumer Stable')
    assertMatch(t, c.beat('new', -1), { error: 'NONE', memberEpoch: -1 })
    t.equal(kinds(c), 'g classic PreparingRebalance')
    t.notOk(c.log.slice(-1)[0]?.kind !== 'groupMetadata')
    c.reload(true)
    t.equal(kinds(c), 'g classic PreparingRebalance', 'a new coordinator also starts with a rebalance')
    t.equal(c.classicBeat(id, 2), 'REBALANCE_IN_PROGRESS')
    const token = c.classicJoin(id, ['a'], { owned: topic([0, 1]) })
    c.pass(0)
    assertMatch(t, c.joined(token), { error: 'NONE', generationId: 3, leader: id, members: [{ memberId: id }] })
    t.strictSame(c.synced(c.classicSync(id, 3, { [id]: topic([0, 1, 2, 3]) })), topic([0, 1, 2, 3]))
    t.end()
  },
)

t.test('a session timeout also downgrades a consumer group, unless the migration policy forbids it', (t) => {
  const { c, id } = classicGroup()
  c.join('new', ['a'])
  const revoked = c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) }))
  c.classicSync(id, revoked?.generationId ?? -1)
  for (let passed = 0; passed < 45_000; passed += 5000) {
    c.pass(5000)
    c.classicBeat(id, 2)
  }
  t.equal(kinds(c), 'g classic PreparingRebalance')
  t.equal(c.classicBeat(id, 2), 'REBALANCE_IN_PROGRESS')

  const kept = classicGroup({ consumerMigrationPolicy: 'upgrade' })
  kept.c.join('new', ['a'])
  kept.c.beat('new', -1)
  t.equal(kinds(kept.c), 'g consumer Assigning')
  t.equal(kept.c.classicBeat(kept.id, 1), 'REBALANCE_IN_PROGRESS')
  assertMatch(t, kept.c.joined(kept.c.classicJoin(kept.id, ['a'], { owned: topic([0, 1, 2, 3]) })), { generationId: 3 })
  t.strictSame(kept.c.synced(kept.c.classicSync(kept.id, 3)), topic([0, 1, 2, 3]))
  t.end()
})

t.test('a classic member is removed if it does not sync, rejoin or send heartbeats in time', (t) => {
  const c = new Coordinator({ a: 4 }, { consumerAssignmentIntervalMs: 0 })
  c.join('new', ['a'], { rebalanceTimeoutMs: 600_000 })
  const alive = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 1000) {
      c.pass(1000)
      for (const m of c.describe().members) if (m.memberType === 0) c.classicBeat(m.memberId, m.memberEpoch)
    }
    c.beat('new', c.describe().members.find((m) => m.memberId === 'new')?.memberEpoch ?? -9)
  }
  const join = (): string => {
    const joined = c.joined(c.classicJoin('', ['a']))
    assertMatch(t, joined, { error: 'NONE', members: [], leader: '' })
    return joined?.memberId ?? ''
  }
  const isIn = (id: string): boolean => c.describe().members.some((m) => m.memberId === id)
  const unsynced = join()
  assertMatch(t, unsynced, /^old-fresh-/)
  alive(19_000)
  t.ok(isIn(unsynced))
  alive(1000)
  t.notOk(isIn(unsynced), 'it never sent SyncGroup')

  const silent = join()
  c.classicSync(silent, c.describe().members.find((m) => m.memberId === silent)?.memberEpoch ?? -9)
  c.pass(9999)
  t.ok(isIn(silent))
  c.pass(1)
  t.notOk(isIn(silent), 'its own session timeout applies')
  t.equal(c.classicBeat(silent, 1), 'UNKNOWN_MEMBER_ID')

  const staying = join()
  const epoch = c.describe().members.find((m) => m.memberId === staying)?.memberEpoch ?? -9
  c.classicSync(staying, epoch)
  c.setTopic('a', 6)
  alive(1000)
  t.equal(c.classicBeat(staying, epoch), 'REBALANCE_IN_PROGRESS')
  alive(18_000)
  t.ok(isIn(staying))
  alive(3000)
  t.notOk(isIn(staying), 'it did not rejoin')
  t.end()
})

t.test('invalid requests from classic members of a consumer group get the classic error codes', (t) => {
  const { c, id } = classicGroup()
  c.join('new', ['a'])
  const refused = (more: Parameters<Coordinator['classicJoin']>[2], memberId = '') =>
    c.joined(c.classicJoin(memberId, ['a'], more))?.error
  t.equal(refused({ sessionTimeoutMs: 5999 }), 'INVALID_SESSION_TIMEOUT')
  t.equal(refused({ protocolType: 'connect' }), 'INCONSISTENT_GROUP_PROTOCOL')
  t.equal(refused({ protocols: [] }), 'INCONSISTENT_GROUP_PROTOCOL')
  t.equal(
    refused({ protocols: [{ name: 'range', metadata: Buffer.from('no subscription') }] }),
    'INCONSISTENT_GROUP_PROTOCOL',
  )
  t.equal(refused({}, 'nobody'), 'UNKNOWN_MEMBER_ID')
  t.equal(c.classicBeat('new', 2), 'UNKNOWN_MEMBER_ID', 'a consumer sends no classic heartbeats')
  t.equal(c.classicBeat(id, 7), 'ILLEGAL_GENERATION')
  t.equal(c.synced(c.classicSync(id, 7)), 'ILLEGAL_GENERATION')
  t.equal(c.synced(c.classicSync(id, 1)), 'REBALANCE_IN_PROGRESS', 'there is a newer epoch')
  t.equal(c.synced(c.classicSync('nobody', 1)), 'UNKNOWN_MEMBER_ID')
  assertMatch(t, c.classicLeave('nobody'), {
    error: 'NONE',
    members: [{ memberId: 'nobody', error: 'UNKNOWN_MEMBER_ID' }],
  })
  assertMatch(t, c.classicLeave(id), { error: 'NONE', members: [{ memberId: id, error: 'NONE' }] })
  t.strictSame(
    c.describe().members.map((m) => m.memberId),
    ['new'],
  )
  t.end()
})

t.test('a static member can switch protocols, and an administrator can remove it by instance id', (t) => {
  const { c, id } = classicGroup({}, 'i1')
  assertMatch(
    t,
    c.join('up', ['a'], { instanceId: 'i1' }),
    { error: 'NONE', memberEpoch: 2, assignment: parts({ a: [0, 1, 2, 3] }) },
    'it keeps its partitions',
  )
  t.strictSame(
    c.describe().members.map((m) => m.memberId),
    ['up'],
  )
  assertMatch(t, c.classicLeave(id, 'i1'), { members: [{ error: 'FENCED_INSTANCE_ID' }] })
  t.strictSame(c.shard.list()[0]?.state, 'Stable')
  const token = c.classicJoin('', ['a'], { groupInstanceId: 'i1' })
  c.pass(0)
  assertMatch(
    t,
    c.joined(token),
    { error: 'NONE', leader: c.joined(token)?.memberId },
    'the last consumer becomes classic, and so does the group',
  )
  t.equal(kinds(c), 'g classic CompletingRebalance')

  const mixed = new Coordinator({ a: 4 }, { consumerAssignmentIntervalMs: 0 })
  mixed.join('s', ['a'], { instanceId: 'i1' })
  mixed.join('d', ['a'])
  const down = mixed.joined(mixed.classicJoin('', ['a'], { groupInstanceId: 'i1' }))
  assertMatch(t, down, { error: 'NONE', memberId: /^i1-fresh-/ })
  t.strictSame(
    mixed.describe().members.map((m) => [m.memberId, m.memberType]),
    [
      ['d', 1],
      [down?.memberId, 0],
    ],
  )
  t.equal(mixed.joined(mixed.classicJoin('s', ['a'], { groupInstanceId: 'i1' }))?.error, 'FENCED_INSTANCE_ID')
  assertMatch(t, mixed.classicLeave('', 'i9'), { members: [{ error: 'UNKNOWN_MEMBER_ID' }] })
  assertMatch(t, mixed.classicLeave('', 'i1'), { members: [{ error: 'NONE' }] })
  t.end()
})

t.test('an empty consumer group becomes a classic group when a classic member joins', (t) => {
  const c = new Coordinator({ a: 1 })
  c.join('x', ['a'])
  c.beat('x', -1)
  const token = c.classicJoin('', ['a'])
  c.pass(0)
  assertMatch(t, c.joined(token), { error: 'NONE', generationId: 1 })
  t.equal(kinds(c), 'g classic CompletingRebalance')
  t.end()
})

t.test('classic members rejoin only once a new target assignment can be computed', (t) => {
  const { c, id } = classicGroup({ consumerAssignmentIntervalMs: 1000 })
  c.join('new', ['a'])
  c.classicSync(id, c.joined(c.classicJoin(id, ['a'], { owned: topic([0, 1]) }))?.generationId ?? -1)
  c.join('newer', ['a'])
  t.equal(c.describe().groupState, 'Assigning')
  t.equal(c.classicBeat(id, 2), 'NONE')
  c.pass(1000)
  t.equal(c.classicBeat(id, 2), 'REBALANCE_IN_PROGRESS')
  t.end()
})

t.test('a group whose custom assignor sends user data is not upgraded', async (t) => {
  const userData = Buffer.from('tasks')
  const metadata = consumerProtocol.writeSubscription({ version: 1, topics: ['a'], userData })
  const plain = consumerProtocol.writeAssignment(topic([0]), 1)
  const withTasks = Buffer.concat([plain.subarray(0, -4), Buffer.from([0, 0, 0, userData.length]), userData])
  const refused = { error: 'GROUP_ID_NOT_FOUND', errorMessage: /custom assignor with user data/ }
  for (const [name, assignment, expected] of [
    ['stream', withTasks, refused],
    ['stream', undefined, refused],
    ['custom', plain, { error: 'NONE' }],
    ['cooperative-sticky', withTasks, { error: 'NONE' }],
  ]) {
    const c = new Coordinator({ a: 1 })
    const token = c.classicJoin('', ['a'], { protocols: [{ name, metadata }] })
    c.pass(0)
    const { memberId } = c.joined(token)
    if (assignment)
      c.send({
        ...plainSync,
        kind: 'syncGroup',
        protocolName: name,
        memberId,
        generationId: 1,
        assignments: [{ memberId, assignment }],
      })
    assertMatch(t, c.join('new', ['a']), expected, name)
    if (expected === refused) assertMatch(t, kinds(c), /^g classic/)
  }
})

t.test('with migration disabled, only the existing classic members of a consumer group may join', async (t) => {
  const { c, id } = classicGroup({}, 'static')
  c.join('new', ['a'])
  c.settings = { ...c.settings, consumerMigrationPolicy: 'disabled' }
  const join = (memberId: string, groupInstanceId: string | null) =>
    c.joined(c.classicJoin(memberId, ['a'], { groupInstanceId })).error
  t.strictSame(
    { added: join('', null), rejoined: join(id, 'static'), restarted: join('', 'static') },
    { added: 'INCONSISTENT_GROUP_PROTOCOL', rejoined: 'NONE', restarted: 'NONE' },
  )
})

t.test('with migration disabled, a classic member cannot replace the only static consumer', async (t) => {
  const c = new Coordinator({ a: 1 }, { consumerMigrationPolicy: 'disabled' })
  c.join('new', ['a'], { instanceId: 'static' })
  t.equal(c.joined(c.classicJoin('', ['a'], { groupInstanceId: 'static' }))?.error, 'INCONSISTENT_GROUP_PROTOCOL')
})
