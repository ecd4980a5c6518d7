/** Committed offsets: commits, fetches, deletion, expiration. */
import t from 'tap'
import { zeroUuid } from '../../../lib/common/ids.ts'
import type { OffsetCommitPartition, OffsetCommitRequest } from '../../../lib/node/coordinator/groups/requests.ts'
import { encodeRecords } from '../../../lib/node/broker/shards/pending-batch.ts'
import { groupFormat } from '../../../lib/node/broker/groups/group-format.ts'
import { decodeRecord } from '../../../lib/node/broker/groups/record-codec.ts'
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import { assertMatch, between } from '../../support/assertions.ts'
import { collectGarbage } from '../../support/memory.ts'
import { range } from '../../support/range.ts'
import { plainCommit, plainJoin, plainOffsetFetch, plainSubscription } from './plain-requests.ts'
import { ShardWorld } from './shard-world.ts'

const minute = 60_000
const day = 24 * 60 * minute

function offset(
  topic: string,
  partition: number,
  value: number,
  more: Partial<OffsetCommitPartition> = {},
): OffsetCommitPartition {
  return { topicId: zeroUuid, topic, partition, offset: value, leaderEpoch: -1, metadata: '', ...more }
}

const allPartitions = (topic: string, count: number) => range(count).map((partition) => offset(topic, partition, 1))

function commit(
  world: ShardWorld,
  groupId: string,
  offsets: readonly OffsetCommitPartition[],
  more: Partial<OffsetCommitRequest> = {},
) {
  return world.request('offsetCommit', { ...plainCommit, groupId, offsets, apiVersion: 10, ...more }).errors
}

/** All offsets of a group as `topic/partition=offset`. */
function all(world: ShardWorld, groupId: string): readonly string[] {
  const { topics } = world.request('offsetFetch', { ...plainOffsetFetch, groupId })
  return topics
    .flatMap(({ topic, partitions }) => partitions.map((entry) => `${topic}/${entry.partition}=${entry.offset}`))
    .sort()
}

function remove(world: ShardWorld, groupId: string, topic: string, ...partitions: number[]) {
  return world.request('offsetDelete', { groupId, partitions: partitions.map((partition) => ({ topic, partition })) })
}

/** Creates a stable classic group with one member. */
function join(world: ShardWorld, groupId: string, topics: readonly string[], protocolType = 'consumer') {
  const metadata = consumerProtocol.writeSubscription({ ...plainSubscription, topics })
  const token = world.send('joinGroup', {
    ...plainJoin,
    groupId,
    protocolType,
    protocols: [{ name: 'range', metadata }],
  })
  world.pass(3000)
  const joined = world.answer('joinGroup', token)
  const memberId = joined?.memberId ?? ''
  const generationId = joined?.generationId ?? -1
  world.request('syncGroup', {
    groupId,
    generationId,
    memberId,
    groupInstanceId: null,
    protocolType,
    protocolName: 'range',
    assignments: [{ memberId, assignment: Buffer.from([1]) }],
  })
  return { memberId, generationIdOrMemberEpoch: generationId }
}

function leave(world: ShardWorld, groupId: string, memberId: string): void {
  world.request('leaveGroup', { groupId, members: [{ memberId, groupInstanceId: null, reason: null }] })
}

t.test('an offset commit without group membership creates an empty classic group (a simple group)', async (t) => {
  const world = new ShardWorld()
  const id = world.topic('a', 3)
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 12, { metadata: 'm', leaderEpoch: 4 }), offset('a', 2, 7, { metadata: null })]),
    ['NONE', 'NONE'],
  )
  t.strictSame(
    world.request('offsetFetch', {
      ...plainOffsetFetch,
      requireStable: true,
      topics: [
        { topic: 'a', partitions: [0, 1, 2] },
        { topic: 'b', partitions: [0] },
      ],
    }),
    {
      error: 'NONE',
      topics: [
        {
          topic: 'a',
          partitions: [
            { partition: 0, offset: 12, leaderEpoch: 4, metadata: 'm', error: 'NONE' },
            { partition: 1, offset: -1, leaderEpoch: -1, metadata: '', error: 'NONE' },
            { partition: 2, offset: 7, leaderEpoch: -1, metadata: '', error: 'NONE' },
          ],
        },
        { topic: 'b', partitions: [{ partition: 0, offset: -1, leaderEpoch: -1, metadata: '', error: 'NONE' }] },
      ],
    },
  )
  t.strictSame(all(world, 'g'), ['a/0=12', 'a/2=7'])
  t.strictSame(all(world, 'nobody'), [], 'an unknown group has no offsets')
  t.strictSame(world.shard.list(), [{ groupId: 'g', protocolType: '', state: 'Empty', type: 'classic' }])
  const stored = world.log.map(({ key, value }) => decodeRecord(key, value))
  assertMatch(t, stored, [
    { record: { value: { offset: 12, topicId: id, expireTimestamp: -1, commitTimestamp: world.wallMs } } },
    { record: { partition: 2 } },
  ])
  world.reload()
  t.strictSame(all(world, 'g'), ['a/0=12', 'a/2=7'], 'a new coordinator has them')
  t.strictSame(world.shard.list(), [{ groupId: 'g', protocolType: '', state: 'Empty', type: 'classic' }])
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 3)], { memberId: 'x' }),
    ['NONE'],
    'the member id is ignored if there is no generation',
  )
  t.strictSame(commit(world, 'g', [offset('a', 1, -1)]), ['NONE'], '-1 is allowed, as in Kafka')
  t.strictSame(all(world, 'g'), ['a/0=3', 'a/1=-1', 'a/2=7'], 'an offset can move backwards')
})

t.test('committing offsets with a generation to an unknown group returns a version-dependent error', async (t) => {
  const world = new ShardWorld()
  world.topic('a', 1)
  const asMember = { memberId: 'x', generationIdOrMemberEpoch: 3 }
  t.strictSame(commit(world, 'g', [offset('a', 0, 1)], { ...asMember, apiVersion: 8 }), ['ILLEGAL_GENERATION'])
  t.strictSame(commit(world, 'g', [offset('a', 0, 1), offset('a', 0, 2)], { ...asMember, apiVersion: 9 }), [
    'GROUP_ID_NOT_FOUND',
    'GROUP_ID_NOT_FOUND',
  ])
  t.strictSame(world.log, [])
  t.strictSame(world.shard.list(), [])
})

t.test('a commit rejects only the partitions whose metadata is too large', async (t) => {
  const world = new ShardWorld({ offsetMetadataMaxBytes: 4096 })
  world.topic('a', 3)
  const offsets = [
    offset('a', 0, 1, { metadata: 'm'.repeat(4097) }),
    offset('a', 1, 1, { metadata: 'm'.repeat(4096) }),
    offset('a', 2, 1),
  ]
  t.strictSame(commit(world, 'g', offsets), ['OFFSET_METADATA_TOO_LARGE', 'NONE', 'NONE'])
  t.strictSame(all(world, 'g'), ['a/1=1', 'a/2=1'])
  world.settings = { ...world.settings, offsetMetadataMaxBytes: 1_000_000 }
  t.strictSame(commit(world, 'g', [offset('a', 0, 1, { metadata: '\u20ac'.repeat(40_000) })]), ['NONE'])
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 2, { metadata: '\u20ac'.repeat(10_923) })], { retentionTimeMs: 1 }),
    ['OFFSET_METADATA_TOO_LARGE'],
    'the metadata limit is lower for offsets with an expiry time',
  )
  t.strictSame(commit(world, 'g', [offset('a', 0, 2, { metadata: '\u20ac'.repeat(10_922) })], { retentionTimeMs: 1 }), [
    'NONE',
  ])
})

t.test('commits from classic group members are validated against the generation', async (t) => {
  const world = new ShardWorld()
  world.topic('a', 1)
  const member = join(world, 'g', ['a'])
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 1)]),
    ['UNKNOWN_MEMBER_ID'],
    'a commit without a member needs an empty group',
  )
  t.strictSame(commit(world, 'g', [offset('a', 0, 2)], member), ['NONE'])
  t.strictSame(commit(world, 'g', [offset('a', 0, 3)], { ...member, generationIdOrMemberEpoch: 2 }), [
    'ILLEGAL_GENERATION',
  ])
  t.strictSame(commit(world, 'g', [offset('a', 0, 3)], { ...member, memberId: 'nobody' }), ['UNKNOWN_MEMBER_ID'])
  t.strictSame(all(world, 'g'), ['a/0=2'])
  leave(world, 'g', member.memberId)
  t.strictSame(commit(world, 'g', [offset('a', 0, 4)], member), ['UNKNOWN_MEMBER_ID'])
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 5)]),
    ['NONE'],
    'an administrator may commit when all members have left',
  )
  world.reload()
  t.strictSame(all(world, 'g'), ['a/0=5'])
})

t.test("an offset commit extends the member's session", async (t) => {
  const world = new ShardWorld()
  world.topic('a', 1)
  const member = join(world, 'g', ['a'])
  for (let i = 0; i < 10; i++) {
    world.pass(20_000)
    t.strictSame(commit(world, 'g', [offset('a', 0, i)], member), ['NONE'])
  }
  world.pass(31_000)
  t.strictSame(
    commit(world, 'g', [offset('a', 0, 99)], member),
    ['UNKNOWN_MEMBER_ID'],
    'an unresponsive member expires',
  )
})

t.test('OffsetDelete deletes offsets only for topics that the group is not subscribed to', async (t) => {
  const world = new ShardWorld()
  world.topic('a', 2)
  world.topic('b', 1)
  t.strictSame(remove(world, 'none', 'a', 0), { error: 'GROUP_ID_NOT_FOUND', errors: ['NONE'] })
  commit(world, 'g', [offset('a', 0, 1), offset('a', 1, 2)])
  t.strictSame(remove(world, 'g', 'a', 0), { error: 'NONE', errors: ['NONE'] })
  const records = world.log.length
  t.strictSame(remove(world, 'g', 'a', 0), { error: 'NONE', errors: ['NONE'] })
  t.equal(world.log.length, records, 'an unknown offset needs no tombstone')
  t.strictSame(all(world, 'g'), ['a/1=2'])
  const member = join(world, 'm', ['a'])
  commit(world, 'm', [offset('a', 0, 1), offset('b', 0, 1)], member)
  t.strictSame(remove(world, 'm', 'a', 0, 1), {
    error: 'NONE',
    errors: ['GROUP_SUBSCRIBED_TO_TOPIC', 'GROUP_SUBSCRIBED_TO_TOPIC'],
  })
  t.strictSame(remove(world, 'm', 'b', 0), { error: 'NONE', errors: ['NONE'] })
  t.strictSame(all(world, 'm'), ['a/0=1'])
  join(world, 'o', [], 'connect')
  t.strictSame(remove(world, 'o', 'a', 0).error, 'NON_EMPTY_GROUP', "the members' subscriptions are unknown")
  world.reload()
  t.strictSame(all(world, 'g'), ['a/1=2'])
})

t.test("DeleteGroups deletes a group's offsets incrementally, in small batches", async (t) => {
  const world = new ShardWorld()
  world.topic('a', 10_000)
  commit(world, 'g', allPartitions('a', 10_000))
  const before = world.steps.length
  const token = world.send('deleteGroup', { groupId: 'g' })
  world.pass(1)
  t.strictSame(world.answer('deleteGroup', token), { error: 'NONE' })
  const sizes = world.steps.slice(before).map(({ records }) => records.length)
  assertMatch(t, Math.max(...sizes), between(1, 4000), 'the records of a step fit into a batch')
  t.strictSame(all(world, 'g'), [])
  t.strictSame(world.shard.list(), [])
  world.reload()
  t.strictSame(world.shard.list(), [])
  t.strictSame(world.request('deleteGroup', { groupId: 'g' }), { error: 'GROUP_ID_NOT_FOUND' })
})

t.test(
  'the offsets of a simple group expire individually, and the group is deleted with its last offset',
  async (t) => {
    const world = new ShardWorld({ offsetsRetentionMs: 7 * day })
    world.topic('a', 2)
    commit(world, 'g', [offset('a', 0, 1)])
    world.pass(5 * day)
    commit(world, 'g', [offset('a', 1, 1)])
    world.pass(2 * day - minute)
    t.strictSame(all(world, 'g'), ['a/0=1', 'a/1=1'])
    world.pass(11 * minute)
    t.strictSame(all(world, 'g'), ['a/1=1'])
    world.reload()
    world.pass(5 * day + minute)
    t.strictSame(all(world, 'g'), [])
    t.strictSame(world.shard.list(), [])
    world.compactLog()
    world.reload()
    t.strictSame(world.shard.list(), [])
  },
)

t.test('repeating a commit renews the retention of its offset, also for the next coordinator', async (t) => {
  const world = new ShardWorld({ offsetsRetentionMs: 7 * day })
  world.topic('a', 1)
  commit(world, 'g', [offset('a', 0, 1)])
  world.pass(5 * day)
  commit(world, 'g', [offset('a', 0, 1)])
  world.reload()
  world.pass(5 * day)
  t.strictSame(all(world, 'g'), ['a/0=1'])
})

t.test('a retention time in a commit from an old client overrides the default', async (t) => {
  const world = new ShardWorld({ offsetsRetentionMs: 7 * day })
  world.topic('a', 3)
  commit(world, 'g', [offset('a', 0, 1)], { retentionTimeMs: day, apiVersion: 4 })
  commit(world, 'g', [offset('a', 1, 1)], { retentionTimeMs: 30 * day, apiVersion: 4 })
  commit(world, 'g', [offset('a', 2, 1)], { retentionTimeMs: Number.MAX_SAFE_INTEGER, apiVersion: 4 })
  world.reload()
  world.pass(day + 10 * minute)
  t.strictSame(all(world, 'g'), ['a/1=1', 'a/2=1'])
  world.pass(30 * day)
  t.strictSame(all(world, 'g'), ['a/2=1'])
})

t.test(
  'offsets of subscribed topics do not expire; in an empty group, the retention starts when it became empty',
  async (t) => {
    const world = new ShardWorld({ offsetsRetentionMs: 7 * day })
    world.topic('a', 1)
    world.topic('b', 1)
    const member = join(world, 'g', ['a'])
    commit(world, 'g', [offset('a', 0, 1), offset('b', 0, 1)], member)
    const beat = () =>
      world.request('heartbeat', {
        groupId: 'g',
        generationId: member.generationIdOrMemberEpoch,
        memberId: member.memberId,
        groupInstanceId: null,
      })
    for (let passed = 0; passed < 7 * day + 20 * minute; passed += 10_000) {
      world.pass(10_000)
      if (beat().error !== 'NONE') t.fail('the member has expired')
    }
    t.strictSame(all(world, 'g'), ['a/0=1'], 'b has no subscriber')
    leave(world, 'g', member.memberId)
    world.pass(6 * day)
    t.strictSame(all(world, 'g'), ['a/0=1'])
    world.reload()
    world.pass(day - minute)
    t.strictSame(all(world, 'g'), ['a/0=1'], 'a new coordinator knows when the group became empty')
    commit(world, 'g', [offset('b', 0, 5)])
    world.pass(11 * minute)
    t.strictSame(all(world, 'g'), ['b/0=5'], 'a later commit by an administrator stays')
    world.pass(7 * day)
    t.strictSame(world.shard.list(), [], 'the group is deleted with its last offset')
    world.reload()
    t.strictSame(world.shard.list(), [])
  },
)

t.test("offsets do not expire while the members' subscriptions are unknown", async (t) => {
  const world = new ShardWorld({ offsetsRetentionMs: 60_000, offsetsRetentionCheckIntervalMs: 10_000 })
  world.topic('a', 1)
  const member = join(world, 'g', ['a'], 'connect')
  commit(world, 'g', [offset('a', 0, 1)], member)
  for (let i = 0; i < 10; i++) {
    world.pass(20_000)
    world.request('heartbeat', {
      groupId: 'g',
      memberId: member.memberId,
      generationId: member.generationIdOrMemberEpoch,
      groupInstanceId: null,
    })
  }
  t.strictSame(all(world, 'g'), ['a/0=1'])
  leave(world, 'g', member.memberId)
  world.pass(50_000)
  t.strictSame(all(world, 'g'), ['a/0=1'])
  world.pass(20_000)
  t.strictSame(all(world, 'g'), [])
})

t.test('offsets are deleted with their topic, but offsets of a new topic with the same name are kept', async (t) => {
  const world = new ShardWorld()
  const first = world.topic('a', 1)
  world.topic('b', 1)
  commit(world, 'g', [offset('a', 0, 1), offset('b', 0, 1)])
  commit(world, 'h', [offset('a', 0, 2)])
  world.deleteTopics('a')
  t.strictSame([all(world, 'g'), all(world, 'h')], [['b/0=1'], []])
  world.topic('a', 1)
  t.strictSame(all(world, 'h'), [])
  commit(world, 'h', [offset('a', 0, 3)])
  world.recreateTopic('a', 1)
  t.strictSame(all(world, 'h'), [], 'the topic was recreated before the shard learned of the deletion')
  commit(world, 'h', [offset('a', 0, 4, { topicId: first })])
  t.strictSame(all(world, 'h'), [], 'offsets of the old topic are ignored')
  commit(world, 'h', [offset('a', 0, 5)])
  t.strictSame(all(world, 'h'), ['a/0=5'])
  world.reload()
  t.strictSame([all(world, 'g'), all(world, 'h')], [['b/0=1'], ['a/0=5']])
})

t.test('the committed offsets of a deleted topic are removed incrementally, in small batches', async (t) => {
  const world = new ShardWorld()
  world.topic('a', 300)
  for (let group = 0; group < 50; group++) commit(world, `g${group}`, allPartitions('a', 300))
  const before = world.steps.length
  world.deleteTopics('a')
  world.pass(1)
  const sizes = world.steps.slice(before).map(({ records }) => records.length)
  assertMatch(t, Math.max(...sizes), between(1, 4000), 'the records of a step fit into a batch')
  t.equal(
    sizes.reduce((sum, size) => sum + size, 0),
    15_000,
  )
})

t.test('offset deletion batches stay small even with long group ids', async (t) => {
  const topic = 't'.repeat(249)
  const longest = 30_000
  for (const way of ['expiry', 'deleted topic', 'deleted group']) {
    const world = new ShardWorld()
    world.topic(topic, 1000)
    const groupIds = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(longest))
    for (const groupId of groupIds) commit(world, groupId, allPartitions(topic, 40))
    commit(world, 'short', allPartitions(topic, 1000))
    const before = world.steps.length
    if (way === 'expiry') world.pass(7 * day + 10 * minute)
    if (way === 'deleted topic') world.deleteTopics(topic)
    if (way === 'deleted group') for (const groupId of [...groupIds, 'short']) world.send('deleteGroup', { groupId })
    world.pass(10 * minute)
    t.strictSame(world.shard.list(), [], way)
    const sizes = world.steps
      .slice(before)
      .filter(({ records }) => records.length > 0)
      .map(({ records }) => encodeRecords(groupFormat, records, 0, Infinity)[0]?.boundBytes ?? 0)
    t.ok(Math.max(...sizes) < 600_000, `${Math.max(...sizes)} bytes in a step; a batch may have 1 MB`)
    t.ok(sizes.length < 80, `in ${sizes.length} steps`)
  }
})

t.test('the offsets of 10,000 partitions use less than 4 MB', async (t) => {
  const world = new ShardWorld()
  world.topic('a', 10_000)
  commit(
    world,
    'g',
    Array.from({ length: 10_000 }, (_, partition) => offset('a', partition, 3_000_000_000 + partition)),
  )
  world.shard = world.replayed([])
  collectGarbage()
  const before = process.memoryUsage().heapUsed
  world.shard = world.replayed()
  collectGarbage()
  const bytes = process.memoryUsage().heapUsed - before
  t.ok(bytes < 4_000_000, `${bytes} bytes`)
  t.equal(all(world, 'g').length, 10_000)
})
