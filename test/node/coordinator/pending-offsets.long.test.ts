/**
 * Offsets in transactions (KIP-447): scripted cases, random histories, and planted bugs that the histories must detect.
 */
import t from 'tap'
import { zeroUuid } from '../../../lib/common/ids.ts'
import type { TxnOffsetCommitRequest } from '../../../lib/node/coordinator/groups/requests.ts'
import { assertThrows } from '../../support/assertions.ts'
import { type Edit, loadMutant } from '../../support/mutation.ts'
import { chooseSeed, isSample, repeatRoundCommand, rounds } from '../../support/seed.ts'
import { runPendingHistory } from './pending-history.ts'
import { plainHeartbeat, plainJoin, plainTxnCommit } from './plain-requests.ts'
import { ShardWorld } from './shard-world.ts'

const minute = 60_000

function pend(
  world: ShardWorld,
  producerId: number,
  offset: number,
  more: Partial<TxnOffsetCommitRequest> = {},
): readonly string[] {
  return world.request('txnOffsetCommit', {
    ...plainTxnCommit,
    producerId,
    offsets: [{ topicId: zeroUuid, topic: 'a', partition: 0, offset, leaderEpoch: -1, metadata: '' }],
    ...more,
  }).errors
}

/** The offset of partition a/0, or an error. */
function fetched(world: ShardWorld, requireStable = false): number | string | undefined {
  const topics = [{ topic: 'a', partitions: [0] }]
  const fetch = { groupId: 'g', memberId: null, memberEpoch: -1, topics, requireStable }
  const [partition] = world.request('offsetFetch', fetch).topics[0]?.partitions ?? []
  return partition?.error === 'NONE' ? partition.offset : partition?.error
}

function oneTopic(settings = {}): ShardWorld {
  const world = new ShardWorld(settings)
  world.topic('a', 1)
  return world
}

t.test('a transactional offset takes effect once its transaction is committed', async (t) => {
  const world = oneTopic()
  t.strictSame(pend(world, 7, 5), ['NONE'])
  t.strictSame([fetched(world), fetched(world, true)], [-1, 'UNSTABLE_OFFSET_COMMIT'])
  world.reload()
  t.strictSame(
    [fetched(world), fetched(world, true)],
    [-1, 'UNSTABLE_OFFSET_COMMIT'],
    'the offset is still pending on a new coordinator',
  )
  world.endTransaction(7, 'commit')
  t.strictSame([fetched(world), fetched(world, true)], [5, 5])
  pend(world, 7, 6)
  t.strictSame([fetched(world), fetched(world, true)], [5, 'UNSTABLE_OFFSET_COMMIT'])
  world.endTransaction(7, 'abort')
  t.strictSame([fetched(world), fetched(world, true)], [5, 5])
})

t.test('TxnOffsetCommit validates the member id, generation and instance id if they are present', async (t) => {
  const world = oneTopic()
  t.strictSame(
    pend(world, 7, 1, { memberId: 'm', generationIdOrMemberEpoch: 3 }),
    ['ILLEGAL_GENERATION'],
    'no such group',
  )
  const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }]
  const join = { ...plainJoin, groupInstanceId: 'i', protocols, supportsSkippingAssignment: false }
  const token = world.send('joinGroup', join)
  world.pass(3000)
  const memberId = world.answer('joinGroup', token)?.memberId ?? ''
  const member = { memberId, generationIdOrMemberEpoch: 1, groupInstanceId: 'i' }
  t.strictSame(pend(world, 7, 1, member), ['NONE'], 'a commit is accepted while the group completes its rebalance')
  t.strictSame(pend(world, 7, 1), ['NONE'], 'older clients send no member id')
  t.strictSame(pend(world, 7, 1, { ...member, generationIdOrMemberEpoch: 0 }), ['ILLEGAL_GENERATION'])
  t.strictSame(pend(world, 7, 1, { ...member, memberId: 'other' }), ['FENCED_INSTANCE_ID'])
  t.strictSame(pend(world, 7, 1, { ...member, memberId: 'other', groupInstanceId: null }), ['UNKNOWN_MEMBER_ID'])
})

t.test('a transactional offset commit with a stale member epoch fails with ILLEGAL_GENERATION', async (t) => {
  const world = oneTopic()
  const beat = {
    ...plainHeartbeat,
    memberId: 'm',
    rebalanceTimeoutMs: 1000,
    subscribedTopicNames: ['a'],
    topicPartitions: [],
  }
  const { memberEpoch } = world.request('consumerGroupHeartbeat', { ...beat, memberEpoch: 0 })
  const offsets = [{ topicId: zeroUuid, topic: 'b', partition: 0, offset: 1, leaderEpoch: -1, metadata: '' }]
  t.strictSame(pend(world, 7, 1, { memberId: 'm', generationIdOrMemberEpoch: memberEpoch }), ['NONE'])
  t.strictSame(pend(world, 7, 1, { memberId: 'm', generationIdOrMemberEpoch: memberEpoch - 1, offsets }), [
    'ILLEGAL_GENERATION',
  ])
})

t.test('a pending transactional offset keeps the committed offset and its group from expiring', async (t) => {
  const world = oneTopic({ offsetsRetentionMs: 60 * minute })
  pend(world, 7, 1)
  world.endTransaction(7, 'commit')
  pend(world, 7, 2)
  world.pass(120 * minute)
  t.equal(fetched(world), 1)
  world.endTransaction(7, 'abort')
  world.pass(20 * minute)
  t.equal(fetched(world), -1)
  t.strictSame(world.shard.list(), [])
  pend(world, 7, 3)
  world.pass(120 * minute)
  t.equal(world.shard.list().length, 1, 'a group that has only a pending offset is kept')
})

const seed = chooseSeed()

t.test('in random histories, the offsets match those computed from the log', (t) => {
  const count = rounds(60)
  for (let number = 0; number < count; number++) {
    try {
      runPendingHistory((seed + number) | 0)
    } catch (error) {
      t.comment(`repeat with: ${repeatRoundCommand((seed + number) | 0)}`)
      throw error
    }
  }
  t.end()
})

const folder = 'lib/node/coordinator/groups'
const bugs: Readonly<Record<string, Edit>> = {
  'offsets are visible before the marker': {
    file: `${folder}/offsets/store.ts`,
    find: '} else if (producerId === undefined) {',
    replace: '} else if (producerId === undefined || value.offset % 2 === 0) {',
  },
  'a new coordinator loses pending offsets': {
    file: `${folder}/shard.ts`,
    find: 'replay(state, withGeneration(record, inheritedFrom), producerId),',
    replace: 'producerId === undefined && replay(state, record),',
  },
  'aborted offsets become valid': {
    file: `${folder}/offsets/pending.ts`,
    find: "return value && outcome === 'commit' ?",
    replace: 'return value ?',
  },
  'a marker overwrites a later commit': {
    file: `${folder}/offsets/store.ts`,
    find: 'this.pending.replace(record)',
    replace: '',
  },
  'a marker overwrites a later commit by another producer': {
    file: `${folder}/offsets/pending.ts`,
    find: "if (byProducer && value && outcome === 'commit') replaceOlder(byProducer, producerId)",
    replace: '',
  },
  'a deleted offset comes back with the marker': {
    file: `${folder}/offsets/store.ts`,
    find: 'this.pending.delete(record)',
    replace: '',
  },
  'a deleted group keeps its pending offsets': {
    file: `${folder}/offsets/delete.ts`,
    find: 'return deleted + deleteWhere(op, groupId, pending, pending.keys(), limit - deleted, all)',
    replace: 'return deleted + 0 * pending.size',
  },
  'one marker ends all transactions': {
    file: `${folder}/offsets/pending.ts`,
    find: 'if (byProducer?.delete(producerId) === true && byProducer.size === 0) this.delete(key)',
    replace: 'this.delete(key)',
  },
}

for (const [name, edit] of isSample() ? [] : Object.entries(bugs)) {
  t.test(`the randomized offset tests detect the planted bug: ${name}`, async (t) => {
    const mutant = (await loadMutant(name, [edit], 'test/node/coordinator/pending-history.ts')) as {
      readonly runPendingHistory: typeof runPendingHistory
    }
    assertThrows(
      t,
      () => {
        for (let number = 0; number < 60; number++) mutant.runPendingHistory(number)
      },
      { name: 'AssertionError' },
    )
  })
}
