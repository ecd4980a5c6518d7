/** Tests which epoch ids a log keeps. */
import t from 'tap'
import { withLedEpoch, withReceivedIds } from '../../../lib/node/replication/epoch-id-exchange.ts'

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
