/** Shared lists of topic names. */
import t from 'tap'
import { SharedLists } from '../../../lib/node/coordinator/groups/consumer/shared-lists.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Coordinator } from './consumer-members.ts'

t.test('identical topic lists share one array until its last user releases it', (t) => {
  const lists = new SharedLists()
  const first = lists.take(['a', 'b'])
  t.equal(lists.take(['a', 'b']), first)
  const other = lists.take(['a\nb'])
  t.not(other, first, 'names may contain any separator')
  t.not(lists.take(['a","b']), first)
  t.strictSame([...lists.values()], [['a', 'b'], ['a\nb'], ['a","b']])
  lists.release(first)
  t.equal(lists.take(['a', 'b']), first, 'there is one user left')
  lists.release(first)
  lists.release(first)
  lists.release(other)
  lists.release(['never', 'taken'])
  t.strictSame([...lists.values()], [['a","b']])
  t.not(lists.take(['a', 'b']), first, 'the list was released')
  t.end()
})

t.test('a topic name that contains a separator is not confused with a list of topics', (t) => {
  const c = new Coordinator({ a: 1, b: 1 }, { consumerAssignmentIntervalMs: 0 })
  const join = (memberId: string, subscribedTopicNames: readonly string[]) =>
    c.beat(memberId, 0, { subscribedTopicNames, rebalanceTimeoutMs: 5000, topicPartitions: [] })
  assertMatch(t, join('odd', ['a\nb']), { error: 'NONE', assignment: [] })
  assertMatch(t, join('plain', ['a', 'b']), { error: 'NONE', assignment: { length: 2 } })
  t.end()
})

t.test('a group stays subscribed to a topic until no member subscribes to it', (t) => {
  const c = new Coordinator({ a: 1, b: 1, c: 1 }, { consumerAssignmentIntervalMs: 0 })
  const beat = (memberId: string, epoch: number, subscribedTopicNames: readonly string[]) =>
    c.beat(
      memberId,
      epoch,
      epoch === 0 ? { subscribedTopicNames, rebalanceTimeoutMs: 5000, topicPartitions: [] } : { subscribedTopicNames },
    )
  beat('x', 0, ['a', 'b'])
  const { memberEpoch } = beat('y', 0, ['b', 'a'])
  assertMatch(t, beat('y', memberEpoch, ['c']), { error: 'NONE' })
  const subscribed = (): readonly string[] =>
    ['a', 'b', 'c'].filter((topic) => {
      const response = c.request({ kind: 'offsetDelete', groupId: 'g', partitions: [{ topic, partition: 0 }] })
      return response.errors[0] === 'GROUP_SUBSCRIBED_TO_TOPIC'
    })
  t.strictSame(subscribed(), ['a', 'b', 'c'])
  c.beat('x', -1)
  t.strictSame(subscribed(), ['c'])
  t.end()
})
