/** The log start and the high watermark that clients have seen survive a restart. */
import t from 'tap'
import { StorageError } from '../../../../storage/types.ts'
import { batchOf } from '../batches.ts'
import { settled, type World, world } from '../broker-world.ts'
import { watched } from '../fixture.ts'
import { advance } from '../groups/groups-world.ts'
import type { HeldLogs } from '../held-logs.ts'

const nodes = [1, 2, 3]
const disk = (w: World, id: number): HeldLogs => w.logs.get(id) as HeldLogs

async function fiveRecords() {
  const w = await world(3)
  const topic = await w.topic('personal')
  await w.produce(1, topic, batchOf(5))
  await settled()
  return { w, topic }
}

for (const slow of nodes) {
  t.test(`DeleteRecords waits until node ${slow} has flushed the new log start`, async (t) => {
    const { w, topic } = await fiveRecords()
    disk(w, slow).flushesHeld = true
    const response = watched(w.brokers.get(1)?.deleteRecords(topic, 5, 10_000) ?? Promise.reject(new Error('down')))
    await advance(w, 1000)
    t.equal(response.result(), undefined)
    disk(w, slow).releaseFlushes()
    await settled()
    t.strictSame(response.result(), { error: 'NONE', logStartOffset: 5 })
    for (const id of nodes) w.kill(id, 'powerLost')
    t.strictSame(
      nodes.map((id) => w.log(id, topic).logStartOffset),
      [5, 5, 5],
    )
  })
}

t.test('a replica joins the ISR only after it has flushed the log start', async (t) => {
  const { w, topic } = await fiveRecords()
  w.fence(3)
  disk(w, 3).flushesHeld = true
  t.strictSame(await w.brokers.get(1)?.deleteRecords(topic, 5, 10_000), { error: 'NONE', logStartOffset: 5 })
  w.unfence(3)
  await advance(w, 2000)
  t.strictSame(w.partition(topic).isr, [1, 2])
  disk(w, 3).releaseFlushes()
  await advance(w, 2000)
  t.strictSame(w.partition(topic).isr, [1, 2, 3])
})

t.test('a follower that could not store a new log start on a full disk adopts it once there is space', async (t) => {
  const { w, topic } = await fiveRecords()
  const log = w.log(3, topic)
  const deleteTo = log.deleteTo.bind(log)
  log.deleteTo = () => Promise.reject(new StorageError('full', 'the disk is full'))
  const response = watched(w.brokers.get(1)?.deleteRecords(topic, 5, 10_000) ?? Promise.reject(new Error('down')))
  await advance(w, 1000)
  t.equal(response.result(), undefined)
  log.deleteTo = deleteTo
  disk(w, 3).reopen()
  await settled()
  t.strictSame(response.result(), { error: 'NONE', logStartOffset: 5 })
})

t.test(
  'a log start offset that only the former leader advanced reaches all replicas once that broker rejoins the ISR',
  async (t) => {
    const { w, topic } = await fiveRecords()
    for (const id of [2, 3]) w.cut(1, id)
    void w.brokers.get(1)?.deleteRecords(topic, 3, 10_000)
    await settled()
    w.kill(1)
    w.fence(1)
    w.heal()
    await settled()
    const starts = (): number[] => nodes.map((id) => w.log(id, topic).logStartOffset)
    t.strictSame(starts(), [3, 0, 0])
    await w.start(1)
    await advance(w, 2000)
    t.strictSame(starts(), [3, 3, 3])
  },
)

for (const flushBeforeAck of [false, true]) {
  t.test(`the only live replica serves committed records after a restart (flushes: ${flushBeforeAck})`, async (t) => {
    const w = await world(3, { flushBeforeAck })
    const topic = await w.topic('orders')
    await w.produce(1, topic, batchOf(3))
    await advance(w, 6000)
    for (const id of [2, 3]) {
      w.kill(id)
      w.fence(id)
    }
    w.kill(1)
    await w.start(1)
    await settled()
    t.equal((await w.fetch(1, topic, 0)).highWatermark, 3)
  })
}
