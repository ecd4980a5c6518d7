/** With `log.flush.before.ack`, a flush counts only for the records that were stored before it began. */
import t from 'tap'
import { batchOf } from '../batches.ts'
import { settled, world } from '../broker-world.ts'

for (const [role, slow] of [
  ['leader', 1],
  ['follower', 3],
] as const) {
  t.test(`a record that the ${role} stores during a flush waits for the next flush`, async (t) => {
    const w = await world(3, { flushBeforeAck: true })
    const orders = await w.topic('orders')
    const logs = w.logs.get(slow)
    if (logs === undefined) throw new Error(`node ${slow} has no logs`)
    const acknowledged: number[] = []
    const state = async () => {
      await settled()
      const { highWatermark } = await w.fetch(1, orders, 0)
      return { flushed: w.log(slow, orders).synced.end, highWatermark, acknowledged }
    }
    logs.flushesHeld = true
    for (let i = 0; i < 2; i++) {
      void w.produce(1, orders, batchOf(1)).then(({ baseOffset }) => acknowledged.push(baseOffset))
      await settled()
    }
    t.equal(w.log(slow, orders).storedEndOffset, 2)
    t.strictSame(await state(), { flushed: 0, highWatermark: 0, acknowledged: [] })
    logs.releaseFlushes()
    t.strictSame(await state(), { flushed: 1, highWatermark: 1, acknowledged: [0] })
    logs.releaseFlushes()
    t.strictSame(await state(), { flushed: 2, highWatermark: 2, acknowledged: [0, 1] })
  })
}
