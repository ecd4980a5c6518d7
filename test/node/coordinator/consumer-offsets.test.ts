/** Offset commits and fetches by consumer group members. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator, parts } from './consumer-members.ts'
import { plainOffsetFetch } from './plain-requests.ts'

t.test('a commit with a previous epoch is accepted only for partitions that the member has held since then', (t) => {
  const c = new Coordinator({ a: 2 }, { consumerAssignmentIntervalMs: 0 })
  const commit = (memberEpoch: number, partitions = [1], memberId = 'x') =>
    c.commit(memberId, memberEpoch, 9, partitions)
  c.join('x', ['a'])
  t.strictSame(commit(2), ['NONE'])
  c.join('y', ['a'])
  c.beat('x', 2, { topicPartitions: parts({ a: [0, 1] }) })
  t.strictSame(commit(2), ['NONE'], 'the member may still commit for partitions that it revokes')
  t.equal(c.beat('x', 2, { topicPartitions: parts({ a: [0] }) }).memberEpoch, 3)
  t.strictSame(commit(2), ['STALE_MEMBER_EPOCH'])
  t.strictSame(commit(4), ['STALE_MEMBER_EPOCH'])
  t.strictSame(commit(3), ['NONE'])
  t.strictSame(commit(2, [0]), ['NONE'], 'held since epoch 2')
  t.strictSame(commit(1, [0]), ['STALE_MEMBER_EPOCH'])
  t.strictSame(commit(2, [0, 1]), ['STALE_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH'], 'one stale partition rejects all')
  assertMatch(t, c.beat('y', 3), { assignment: parts({ a: [1] }) })
  t.strictSame(commit(2, [1], 'y'), ['STALE_MEMBER_EPOCH'], 'the member did not own the partition in that epoch')
  c.reload()
  t.strictSame(
    [...commit(2, [0]), ...commit(2, [1])],
    ['NONE', 'STALE_MEMBER_EPOCH'],
    'the same rule applies after a failover',
  )
  t.end()
})

t.test('offset commits and fetches are validated against the member epoch', (t) => {
  const c = new Coordinator({ a: 1 })
  c.join('x', ['a'])
  const commit = (memberId: string, epoch: number, apiVersion = 9): unknown => c.commit(memberId, epoch, apiVersion)[0]
  t.strictSame(
    [commit('x', 2), commit('x', 99), commit('x', 99, 8), commit('own-nobody', 1), commit('', -1)],
    ['NONE', 'STALE_MEMBER_EPOCH', 'UNSUPPORTED_VERSION', 'UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID'],
  )
  const topics = [{ topic: 'a', partitions: [0] }]
  const read = (memberId: string | null, memberEpoch: number): unknown =>
    c.request({ ...plainOffsetFetch, kind: 'offsetFetch', memberId, memberEpoch, topics }).error
  t.strictSame(
    [read('x', 2), read('x', 99), read('own-nobody', 1), read(null, -1)],
    ['NONE', 'STALE_MEMBER_EPOCH', 'UNKNOWN_MEMBER_ID', 'NONE'],
  )
  c.beat('x', -1)
  t.equal(commit('', -1), 'NONE', 'without members, administrators may commit')
  t.end()
})

t.test('TxnOffsetCommit names a stale epoch and a missing group from version 6 on', async (t) => {
  const c = new Coordinator({ a: 1 })
  c.join('m', ['a'])
  const offsets = [{ topicId: 'id-a', topic: 'a', partition: 0, offset: 7, leaderEpoch: -1, metadata: '' }]
  const commit = {
    kind: 'txnOffsetCommit',
    memberId: 'm',
    groupInstanceId: null,
    generationIdOrMemberEpoch: 9,
    offsets,
  }
  const errorsIn = (apiVersion: number) =>
    ['g', 'missing'].flatMap((groupId) => c.request({ ...commit, groupId, apiVersion }).errors)
  t.strictSame(errorsIn(5), ['ILLEGAL_GENERATION', 'ILLEGAL_GENERATION'])
  t.strictSame(errorsIn(6), ['STALE_MEMBER_EPOCH', 'GROUP_ID_NOT_FOUND'])
})
