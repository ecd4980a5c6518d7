/** Tests `flush.messages` and `flush.ms`, which limit how many acknowledged records a power loss can destroy. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { World } from '../broker-world.ts'
import { heldBroker, turns } from '../fixture.ts'

t.test('flush.messages limits the number of acknowledged but unflushed records', async (t) => {
  const { topic, produce, fetch, logs } = await heldBroker()
  const a = await topic('a', 1, { flushMessages: 5 })
  for (let i = 0; i < 2; i++) assertMatch(t, await produce(a, batchOf(2)), { error: 'NONE' })
  t.equal(logs.flushes, 0)
  logs.flushesHeld = true
  for (const acks of [1, -1]) {
    let done = false
    const response = produce(a, batchOf(2), { acks }).finally(() => (done = true))
    await turns()
    t.notOk(done, `acks=${acks} waits for the flush`)
    assertMatch(t, await fetch(a, 0), { highWatermark: acks === 1 ? 4 : 9 }, 'acknowledged records can still be read')
    logs.releaseFlushes()
    assertMatch(t, await response, { error: 'NONE' })
    t.equal(logs.log(a).synced.end, acks === 1 ? 6 : 11)
    if (acks === 1)
      assertMatch(t, await produce(a, batchOf(3)), { error: 'NONE' }, 'no flush needed after the last one')
  }
  t.equal(logs.flushes, 2)
})

t.test('flush.ms triggers one flush for all partitions, in time for the oldest record', async (t) => {
  const { topic, produce, logs, clock } = await heldBroker()
  const [plain, a, b] = [
    await topic('plain'),
    await topic('a', 1, { flushMs: 1000 }),
    await topic('b', 1, { flushMs: 5000 }),
  ]
  await produce(plain, batchOf(1))
  clock.advance(5000)
  await produce(plain, batchOf(1))
  await turns()
  const [timers, flushes] = [clock.timers, logs.flushes]
  await produce(b, batchOf(1))
  for (let i = 0; i < 3; i++) await produce(a, batchOf(1))
  t.equal(clock.timers, timers + 1, 'one timer for all partitions')
  clock.advance(999)
  await turns()
  t.equal(logs.flushes, flushes)
  clock.advance(1)
  await turns()
  t.equal(logs.flushes, flushes + 1)
  t.strictSame(
    [a, b].map((one) => logs.log(one).synced.end),
    [3, 1],
  )
  clock.advance(10_000)
  await turns()
  t.equal(logs.flushes, flushes + 1, 'there is nothing to flush')
})

t.test('flush.messages and flush.ms can be changed at any time', async (t) => {
  const { topic, produce, fetch, logs, clock, quorum, configs } = await heldBroker()
  const a = await topic('a')
  const configure = (change: object): void => {
    configs.set('a', { ...configs.get('a')!, ...change })
    quorum.configChanged('topic/a')
  }
  await produce(a, batchOf(3))
  logs.flushesHeld = true
  configure({ flushMessages: 1 })
  await turns()
  t.equal(logs.flushes, 1, 'existing records are flushed')
  assertMatch(t, await fetch(a, 0), { highWatermark: 3 }, 'they stay committed meanwhile')
  const response = produce(a, batchOf(1))
  await turns()
  assertMatch(t, await fetch(a, 0), { highWatermark: 3 })
  logs.flushesHeld = false
  logs.releaseFlushes()
  assertMatch(t, await response, { error: 'NONE' })
  configure({ flushMessages: Infinity })
  const { flushes } = logs
  await produce(a, batchOf(1))
  t.equal(logs.flushes, flushes)
  configure({ flushMs: 100 })
  clock.advance(100)
  await turns()
  t.equal(logs.log(a).synced.end, 5)
})

t.test('a flush that fails on a full disk fails the waiting write, and is retried later', async (t) => {
  const { topic, produce, logs, clock } = await heldBroker()
  const [a, b] = [await topic('a', 1, { flushMessages: 3 }), await topic('b', 1, { flushMs: 100 })]
  assertMatch(t, await produce(a, batchOf(2)), { error: 'NONE' })
  assertMatch(t, await produce(b, batchOf(1)), { error: 'NONE' })
  logs.held = true
  const response = produce(a, batchOf(2))
  await turns()
  logs.state = 'full'
  logs.release()
  assertMatch(t, await response, { error: 'KAFKA_STORAGE_ERROR' })
  clock.advance(100)
  await turns()
  t.equal(logs.log(b).synced.end, 0)
  logs.reopen()
  await turns()
  t.strictSame(
    [a, b].map((one) => logs.log(one).synced.end),
    [4, 1],
  )
})

t.test('a retried batch whose flush failed is acknowledged only after a flush', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  const a = await topic('a', 1, { flushMessages: 1 })
  const batch = (): Buffer => batchOf(1, { producerId: 1, producerEpoch: 0, baseSequence: 0 })
  logs.held = true
  const first = produce(a, batch(), { acks: 1 })
  await turns()
  logs.state = 'full'
  logs.release()
  assertMatch(t, await first, { error: 'KAFKA_STORAGE_ERROR' })
  logs.held = false
  logs.flushesHeld = true
  logs.reopen()
  let done = false
  const second = produce(a, batch(), { acks: 1 }).finally(() => (done = true))
  await turns()
  t.notOk(done)
  logs.releaseFlushes()
  assertMatch(t, await second, { error: 'NONE', baseOffset: 0 })
})

t.test('followers honour flush.messages=1, so records survive a power loss of all nodes', async (t) => {
  const w = new World({})
  for (const id of [1, 2, 3]) await w.start(id)
  const a = await w.topic('a', { flushMessages: 1 })
  assertMatch(t, await w.produce(1, a, batchOf(2)), { error: 'NONE' })
  for (const id of [1, 2, 3]) w.kill(id, 'powerLost')
  for (const id of [1, 2, 3]) t.equal(w.log(id, a).logEndOffset, 2, `node ${id}`)
})
