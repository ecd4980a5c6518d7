/** A replica with a corrupt log or a stalled disk resigns, redirects its clients, and repairs itself. */
import t from 'tap'
import { batchOf } from '../batches.ts'
import { contents, settled, world } from '../broker-world.ts'
import { watched } from '../fixture.ts'
import { advance } from '../groups/groups-world.ts'
import type { HeldLogs } from '../held-logs.ts'

t.test(
  'a leader that cannot replace a corrupt batch resigns, and copies the log once another replica leads',
  async (t) => {
    const w = await world(3)
    const topic = await w.topic('a')
    for (let i = 0; i < 2; i++) await w.produce(1, topic, batchOf(1))
    const log = w.log(1, topic)
    log.broken = true
    t.equal((await w.fetch(1, topic, 0)).error, 'KAFKA_STORAGE_ERROR')
    await advance(w, 1500)
    t.strictSame(w.resignations, [{ id: 1, isWritable: true }])
    log.broken = false
    log.batches.shift()
    w.lead(topic, 2, { isr: [2, 3] })
    await advance(w, 20_000)
    w.change(topic, { isr: [2, 3] })
    await advance(w, 3000)
    t.strictSame(contents(w, 1, topic), contents(w, 2, topic))
    t.strictSame(w.partition(topic).isr.toSorted(), [1, 2, 3])
    t.strictSame(w.logs.get(1).partitions(), [topic], 'the spare log is deleted')
    w.resignations.length = 0
    await advance(w, 3000)
    t.equal(w.resignations.length, 0, 'the repaired replica does not resign again')
  },
)

t.test('a corrupt follower keeps its log until a new partition epoch shows that it is outside the ISR', async (t) => {
  const w = await world(3)
  const topic = await w.topic('a')
  await w.produce(1, topic, batchOf(1))
  await settled()
  w.cut(1, 3)
  w.change(topic, { isr: [1, 2] })
  w.log(3, topic).broken = true
  t.equal((await w.fetch(3, topic, 0)).error, 'KAFKA_STORAGE_ERROR')
  w.log(3, topic).broken = false
  w.confirmsResignations = false
  await advance(w, 5000)
  // Unfencing reapplies the same partition epoch, in which the leader may already be adding node 3 to the ISR.
  w.unfence(3)
  await advance(w, 100)
  t.equal(w.log(3, topic).logEndOffset, 1)
  w.change(topic, { isr: [1, 2] })
  await advance(w, 5000)
  const disk = w.logs.get(3)
  t.strictSame(
    disk.partitions().map((id) => disk.log(id).logEndOffset),
    [0, 1],
    'a spare log has the record',
  )
})

t.test('a replica whose log cannot be opened keeps asking to leave the ISR until it is removed', async (t) => {
  const w = await world(3)
  const disk = w.logs.get(1) as HeldLogs
  disk.open = () => Promise.reject(new Error('too many open files'))
  const topic = await w.topic('a')
  await advance(w, 1500)
  t.strictSame(w.resignations, [
    { id: 1, isWritable: false },
    { id: 1, isWritable: false },
  ])
  w.lead(topic, 2, { isr: [2, 3] })
  await advance(w, 3000)
  t.equal(w.resignations.length, 2)
})

t.test('a leader with a stalled disk redirects producers, unless it is the only replica', async (t) => {
  const w = await world(3)
  const shared = await w.topic('shared')
  const alone = await w.topic('alone', { minInSyncReplicas: 1 }, { replicas: [1], isr: [1] })
  const disk = w.logs.get(1) as HeldLogs
  disk.held = true
  const waiting = [1, -1].map((acks) => watched(w.produce(1, shared, batchOf(1), acks)))
  const waitingAlone = watched(w.produce(1, alone, batchOf(1)))
  await settled()
  disk.isStalled = true
  w.brokers.get(1)?.leadership.contactChanged(true)
  waiting.push(watched(w.produce(1, shared, batchOf(1), 1)))
  await settled()
  t.strictSame(
    waiting.map((response) => response.result()?.error),
    Array.from({ length: 3 }, () => 'NOT_LEADER_OR_FOLLOWER'),
  )
  disk.release()
  await settled()
  t.equal(waitingAlone.result()?.error, 'NONE')
})

t.test('a leader with a stalled disk keeps its followers in the ISR, so that one of them can take over', async (t) => {
  const w = await world(3, { lagMs: 1000 })
  const topic = await w.topic('a')
  const disk = w.logs.get(1) as HeldLogs
  for (const follower of [2, 3]) w.cut(1, follower)
  await w.produce(1, topic, batchOf(1), 1)
  disk.isStalled = true
  await advance(w, 5000)
  t.strictSame(w.partition(topic).isr, [1, 2, 3])
  disk.isStalled = false
  await advance(w, 5000)
  t.strictSame(w.partition(topic).isr, [1], 'with a working disk, the same followers count as lagging')
})
