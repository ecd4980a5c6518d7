/** Tests which stray logs a broker may delete. */
import t from 'tap'
import { provenRemoved } from '../../../lib/node/broker/recovery/quarantine.ts'

const stray = { topicId: 'a', partition: 0 }
const created = (replicas) => ({ type: 'partition', ...stray, replicas, isr: replicas })
const changed = (fields) => ({ type: 'partitionChange', ...stray, ...fields })

async function isDeleted(records, from = 0, wereAssigned = false) {
  async function* history(start) {
    for (const [offset, record] of records.entries()) if (offset >= start) yield { offset, records: [record] }
  }
  return (await provenRemoved({ history }, 4, [stray], { from, wereAssigned })).length === 1
}

t.test('a log is deleted only after a move that took a complete replica from this node', async (t) => {
  t.equal(await isDeleted([created([4]), changed({ replicas: [1, 4] }), changed({ replicas: [1] })]), true)
  t.equal(await isDeleted([created([1]), changed({ replicas: [2] })]), false, 'a move between other nodes')
  const withoutIt = [created([1, 4]), changed({ leader: 1, isr: [1], election: 'lastKnown' })]
  t.equal(await isDeleted([...withoutIt, changed({ replicas: [1] })]), false, 'the leader may lack its records')
  t.equal(await isDeleted([...withoutIt, changed({ isr: [1, 4] }), changed({ replicas: [1] })]), true, 'it caught up')
})

t.test('a removal from before the node has rejoined a restored cluster deletes nothing', async (t) => {
  const records = [created([4]), { type: 'removeTopic', topicId: 'a' }]
  t.equal(await isDeleted(records, 1), true)
  t.equal(await isDeleted(records, 2), false)
})

t.test('a running broker keeps the log of a replica that was moved after an unclean election', async (t) => {
  const move = changed({ replicas: [1] })
  const unclean = [changed({ leader: 1, isr: [1], election: 'unclean' }), move]
  t.equal(await isDeleted([move], 0, true), true)
  t.equal(await isDeleted(unclean, 0, true), false)
  t.equal(await isDeleted(unclean.toReversed(), 0, true), false, 'the new replicas have lost records since')
  t.equal(await isDeleted([move, changed({ replicas: [4, 1] }), ...unclean], 0, true), false, 'the last move counts')
})
