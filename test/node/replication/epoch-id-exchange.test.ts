/** Tests which epoch ids a log keeps. */
import t from 'tap'
import { idsToSend, withLedEpoch, withReceivedIds } from '../../../lib/node/replication/epoch-id-exchange.ts'

const identified = (epoch) => ({ epoch, id: 1000 + epoch })
const range = (from, to) => Array.from({ length: to - from }, (_, i) => identified(from + i))
const entries = [{ epoch: 2 }, { epoch: 5 }]
const expected = [identified(2), identified(5), ...range(136, 200)]

t.test('epochs without records do not evict the ids of epochs with records', async (t) => {
  let [leader, follower] = [[], []]
  for (const led of range(0, 200)) {
    leader = withLedEpoch({ ids: leader, entries }, led)
    follower = withReceivedIds({ ids: follower, entries }, Math.min(led.epoch, 5), leader)
  }
  t.strictSame(leader, expected)
  t.strictSame(follower, expected)
})

t.test('a new follower keeps the ids of the records that it has yet to receive', async (t) => {
  t.strictSame(withReceivedIds({ ids: [], entries: [] }, -1, expected), expected)
  t.equal(withReceivedIds({ ids: expected, entries: [] }, -1, expected), undefined)
})

t.test('a leader sends the ids from the last epoch of the follower on, until that has the current one', async (t) => {
  const sent = (lastFetchedEpoch, lastFetchedEpochId) =>
    idsToSend(range(1, 4), { leaderEpoch: 3, lastFetchedEpoch, lastFetchedEpochId })
  t.strictSame([sent(2, 1002), sent(3, undefined), sent(3, 1003)], [range(2, 4), range(3, 4), undefined])
})

t.test('received ids replace those above the last epoch with records, but never the id of that epoch', async (t) => {
  const merged = (received) => withReceivedIds({ ids: range(1, 4), entries }, 2, received)
  const other = (epoch, id = 9) => ({ epoch, id })
  t.equal(merged([other(2), identified(3)]), undefined)
  t.strictSame(merged([other(2)]), range(1, 3))
  for (const last of [other(3), other(4, 1003)]) t.strictSame(merged([last]), [...range(1, 3), last])
})
