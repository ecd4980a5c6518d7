/** Tests the accounting of bytes that were fetched but are not stored yet. */
import t from 'tap'
import { UnstoredBytes } from '../../../../lib/node/broker/replication/unstored-bytes.ts'

t.test('fetched bytes are counted until they are stored or truncated, or the replica stops fetching', async (t) => {
  const unstored = new UnstoredBytes<string>()
  const at = (fetchOffset: number, heldEndOffset: number) => ({
    leaderEpoch: 1,
    partitionEpoch: 1,
    fetchOffset,
    lastFetchedEpoch: 1,
    heldEndOffset,
    highWatermark: 0,
    logStartOffset: 0,
  })
  unstored.update('a', at(0, 0))
  unstored.add('a', 10, 100)
  unstored.add('a', 20, 200)
  unstored.add('b', 5, 1000)
  t.equal(unstored.total, 1300)
  unstored.update('a', at(20, 9))
  t.equal(unstored.total, 1300, 'a partly stored response counts in full')
  unstored.update('a', at(20, 10))
  t.equal(unstored.total, 1200)
  unstored.add('a', 30, 400)
  unstored.update('a', at(20, 15))
  t.equal(unstored.total, 1200, 'records that were not appended do not count')
  unstored.update('a', at(12, 12))
  t.equal(unstored.total, 1000, 'nor truncated ones')
  unstored.update('b', undefined)
  t.equal(unstored.total, 0)
})
