/** Tests how a broker quarantines records, and which stray logs it may delete. */
import t from 'tap'
import { provenRemoved, quarantineRecords } from '../../../lib/node/broker/divergence/quarantine.ts'
import { assignOffset } from '../../../lib/common/record-batch.ts'
import { batchOfSize, edited } from './batches.ts'
import { HeldLogs } from './held-logs.ts'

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

t.test('any record that names this node as a replica or an ISR member shows that it had the replica', async (t) => {
  const move = changed({ replicas: [1] })
  for (const assignment of [created([4]), changed({ replicas: [1, 4] }), changed({ isr: [1, 4] })]) {
    t.equal(await isDeleted([assignment, move]), true)
    t.equal(await isDeleted([assignment, changed({ isr: [1] })]), false, 'it has only left the ISR')
    t.equal(await isDeleted([{ ...assignment, topicId: 'b' }, move]), false, 'another topic')
  }
})

t.test('records that were quarantined after a conflict outlive their topic, and need no scan', async (t) => {
  const conflict = { topicId: 'a~2-4', partition: 0 }
  const scope = { from: 0, wereAssigned: true }
  const records = ['a', conflict.topicId].map((topicId) => ({ type: 'removeTopic', topicId }))
  t.strictSame(await provenRemoved({ history: () => [{ records }] }, 4, [conflict, stray], scope), [stray])
  t.strictSame(await provenRemoved({ history: () => t.fail('a scan') }, 4, [conflict], scope), [])
})

t.test('a quarantine copies the records from an offset, and continues an interrupted copy', async (t) => {
  const logs = new HeldLogs()
  const source = await logs.open({ topicId: 'a', partition: 1 })
  const batches = [10, 2 << 20, 10, 10].map((bytes, offset) =>
    edited(batchOfSize(bytes), (b) => assignOffset(b, offset, 5)),
  )
  await source.append(batches)
  source.setEpochIds([{ epoch: 5, id: Number.parseInt('abcdef', 36) }])
  const read = source.read.bind(source)
  source.read = (from, limits) => (from === 1 ? read(from, limits) : Promise.resolve({ batches: [] }))
  const copy = { topicId: 'a~1-4-e5-cdef', partition: 1 }
  t.strictSame(await quarantineRecords(logs, source, 1), copy)
  t.equal(logs.log(copy).logEndOffset, 2, 'an empty read ends the copy')
  source.read = (from, limits) => (from === 1 ? t.fail('a repeated read') : read(from, limits))
  await quarantineRecords(logs, source, 1)
  t.equal(Buffer.compare(Buffer.concat(logs.log(copy).batches), Buffer.concat(batches.slice(1))), 0)
})
