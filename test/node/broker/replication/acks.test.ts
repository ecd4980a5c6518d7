/** Acknowledgements, the high watermark and the ISR, on several brokers. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { contents, settled, world } from '../broker-world.ts'
import { turns, watched } from '../fixture.ts'

const idempotent = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence })

t.test('acks=all waits for all in-sync replicas, acks=1 only for the leader', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  assertMatch(t, await w.produce(1, a, batchOf(2)), { error: 'NONE', baseOffset: 0 })
  for (const id of [2, 3]) t.strictSame(contents(w, id, a), ['0@3'], 'unchanged')
  w.logs.get(3)!.held = true
  const waiting = watched(w.produce(1, a, batchOf(1)))
  assertMatch(t, await w.produce(1, a, batchOf(1), 1), { error: 'NONE', baseOffset: 3 })
  await settled()
  t.equal(waiting.result(), undefined, 'one replica is still writing')
  for (const id of [1, 2, 3])
    assertMatch(
      t,
      await w.fetch(id, a, 0),
      { error: 'NONE', highWatermark: 2, records: { length: 1 } },
      `node ${id} returns committed records only`,
    )
  w.logs.get(3)!.held = false
  w.logs.get(3)!.release()
  await settled()
  assertMatch(t, waiting.result(), { error: 'NONE', baseOffset: 2 })
  for (const id of [1, 2, 3]) assertMatch(t, await w.fetch(id, a, 0), { highWatermark: 4, records: { length: 3 } })
  assertMatch(
    t,
    await w.fetch(2, a, 0, false),
    { error: 'NOT_LEADER_OR_FOLLOWER' },
    'followers respond only if asked to',
  )
  assertMatch(t, await w.fetch(2, a, 5), { error: 'OFFSET_OUT_OF_RANGE' })
})

t.test('a lagging follower leaves the ISR, and rejoins once it has caught up', async (t) => {
  const w = await world(3, { lagMs: 10_000 })
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(1))
  w.cut(1, 3)
  const waiting = watched(w.produce(1, a, batchOf(1)))
  const advance = async (ms: number): Promise<void> => {
    for (let i = 0; i < ms; i += 200) {
      w.clock.advance(200)
      await turns(3)
    }
  }
  await advance(9000)
  t.equal(waiting.result(), undefined)
  t.strictSame(w.partition(a).isr, [1, 2, 3])
  await advance(2000)
  assertMatch(t, waiting.result(), { error: 'NONE' })
  t.strictSame(w.partition(a).isr, [1, 2])
  assertMatch(t, w.proposals, [{ ...a, isr: [{ id: 1 }, { id: 2, brokerEpoch: 101 }] }], 'requested once')
  w.heal()
  await settled()
  t.strictSame(w.partition(a).isr, [1, 2, 3])
  t.strictSame(contents(w, 3, a), ['0@3', '1@3'])
})

t.test('below min.insync.replicas nothing is acknowledged, and the high watermark does not advance', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(1))
  for (const id of [2, 3]) w.kill(id)
  const waiting = watched(w.produce(1, a, batchOf(1), -1, 5000))
  await settled()
  for (const id of [2, 3]) w.fence(id)
  await settled()
  t.equal(waiting.result(), undefined)
  assertMatch(t, await w.produce(1, a, batchOf(1)), { error: 'NOT_ENOUGH_REPLICAS' }, 'refused before the append')
  assertMatch(t, await w.produce(1, a, batchOf(1), 1), { error: 'NONE', baseOffset: 2 })
  assertMatch(t, await w.fetch(1, a, 0), { highWatermark: 1, records: { length: 1 } })
  w.clock.advance(5000)
  await turns()
  assertMatch(t, waiting.result(), { error: 'REQUEST_TIMED_OUT' })
  await w.start(2)
  await settled()
  t.strictSame(w.partition(a).isr, [1, 2])
  assertMatch(
    t,
    await w.fetch(1, a, 0),
    { highWatermark: 3, records: { length: 3 } },
    'all records are committed once enough replicas hold them',
  )
})

t.test('a duplicate of an uncommitted batch waits for replication like the original', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  w.logs.get(2)!.held = true
  const [first, second] = [
    watched(w.produce(1, a, batchOf(1, idempotent(0)))),
    watched(w.produce(1, a, batchOf(1, idempotent(0)))),
  ]
  await settled()
  t.strictSame([first.result(), second.result()], [undefined, undefined])
  w.logs.get(2)!.held = false
  w.logs.get(2)!.release()
  await settled()
  for (const { result } of [first, second]) assertMatch(t, result(), { error: 'NONE', baseOffset: 0 })
})

t.test('with log.flush.before.ack a replica acknowledges records only after it has flushed them', async (t) => {
  const w = await world(3, { flushBeforeAck: true })
  const a = await w.topic('a')
  assertMatch(t, await w.produce(1, a, batchOf(1)), { error: 'NONE' })
  w.logs.get(2)!.flushesHeld = true
  const waiting = watched(w.produce(1, a, batchOf(1)))
  await settled()
  t.strictSame(contents(w, 2, a), ['0@3', '1@3'])
  t.equal(waiting.result(), undefined)
  w.logs.get(2)!.flushesHeld = false
  w.logs.get(2)!.releaseFlushes()
  await settled()
  assertMatch(t, waiting.result(), { error: 'NONE' })
  // All nodes lose power at once. Acknowledged records are on every disk; unacknowledged records may be lost.
  for (const id of [1, 2, 3]) w.logs.get(id)!.flushesHeld = true
  const unacknowledged = watched(w.produce(1, a, batchOf(1)))
  await settled()
  t.equal(unacknowledged.result(), undefined)
  for (const id of [1, 2, 3]) w.kill(id, 'powerLost')
  for (const id of [1, 2, 3]) t.strictSame(contents(w, id, a), ['0@3', '1@3'])
  for (const id of [2, 3, 1]) await w.start(id)
  await settled()
  const { leader } = w.partition(a)
  assertMatch(t, await w.produce(leader, a, batchOf(1)), { error: 'NONE', baseOffset: 2 })
  await settled()
  for (const id of [1, 2, 3]) t.equal(w.log(id, a).batches.length, 3)
})

t.test('a failed write is not acknowledged, although the next write reuses its offset', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  w.logs.get(1)!.held = true
  const failed = [w.produce(1, a, batchOf(2)), w.produce(1, a, batchOf(1))]
  await turns()
  w.logs.get(1)!.fail('full')
  for (const response of failed) assertMatch(t, await response, { error: 'KAFKA_STORAGE_ERROR' })
  assertMatch(t, await w.produce(1, a, batchOf(1)), {
    error: 'KAFKA_STORAGE_ERROR',
    message: 'the disk of node 1 is full',
  })
  w.logs.get(1)!.held = false
  w.logs.get(1)!.reopen()
  assertMatch(t, await w.produce(1, a, batchOf(1)), { error: 'NONE', baseOffset: 0 })
  for (const id of [1, 2, 3]) t.strictSame(contents(w, id, a), ['0@3'])
})

t.test('acks=all also waits for a replica whose addition to the ISR is still pending', async (t) => {
  const w = await world(3)
  const a = await w.topic('a')
  await w.produce(1, a, batchOf(1))
  w.kill(3)
  w.fence(3)
  await w.start(3)
  await settled()
  t.strictSame(w.partition(a).isr, [1, 2, 3])
  w.kill(3)
  w.fence(3)
  w.controllerDown = true
  await w.start(3)
  await settled()
  t.strictSame(w.partition(a).isr, [1, 2])
  const waiting = watched(w.produce(1, a, batchOf(1)))
  w.logs.get(3)!.held = true
  await settled()
  t.equal(waiting.result(), undefined)
  w.logs.get(3)!.held = false
  w.logs.get(3)!.release()
  await settled()
  assertMatch(t, waiting.result(), { error: 'NONE' })
})
