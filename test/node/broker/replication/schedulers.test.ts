/** Tests the timers that the replicas of a node share: flushes, checkpoints of high watermarks, and ticks. */
import { deepStrictEqual, rejects } from 'node:assert'
import t from 'tap'
import { FlushScheduler } from '../../../../lib/node/broker/replication/flush-scheduler.ts'
import { HighWatermarkCheckpoint } from '../../../../lib/node/broker/replication/high-watermark-checkpoint.ts'
import { ReplicaTicks } from '../../../../lib/node/broker/replication/replica-ticks.ts'
import { StorageError } from '../../../../storage/types.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { Turns } from '../../../../lib/io/turns.ts'

t.test('one flush at the earliest deadline serves all waiting replicas, once', async (t) => {
  await checkCombinations(t, { secondMs: ['now', 20, 90, 200], closes: booleans }, async ({ secondMs, closes }) => {
    const [clock, events] = [new SimulatedClock(), []]
    const flushes = new FlushScheduler({ flush: async () => void events.push(clock.monotonic()) }, clock)
    const [a, b, c] = [...'abc'].map((name) => ({ flushMark: () => name, flushed: (mark) => events.push(mark) }))
    flushes.flushWithin(a, 100)
    await clock.pass(10)
    if (secondMs === 'now') await flushes.flush(b)
    else flushes.flushWithin(b, secondMs)
    await clock.pass(490)
    flushes.flushWithin(c, 100)
    if (closes) flushes.close()
    await clock.pass(500)
    deepStrictEqual(events, [{ now: 10, 20: 30 }[secondMs] ?? 100, 'a', 'b', ...(closes ? [] : [600, 'c'])])
  })
})

/** Creates a checkpoint with an interval of 100 ms. A write takes 30 ms, and the first ones fail with `errors`. */
function checkpointing(errors = []) {
  const [clock, saved] = [new SimulatedClock(), []]
  const saveHighWatermarks = async (entries) => {
    await clock.sleep(30)
    if (errors.length > 0) throw errors.shift() as Error
    saved.push(`${clock.monotonic()} ${entries.map(({ topicPartition }) => topicPartition).join('')}`)
  }
  const checkpoint = new HighWatermarkCheckpoint(100, { logs: { saveHighWatermarks }, clock, logger: { debug() {} } })
  const [a, b, c] = [...'abc'].map((topicPartition) => ({ topicPartition, highWatermark: 1 }))
  return { checkpoint, clock, saved, a, b, c }
}

t.test('a checkpoint writes only what has changed since the last successful one', async (t) => {
  await checkCombinations(t, { fails: booleans }, async ({ fails }) => {
    const { checkpoint, clock, saved, a, b, c } = checkpointing(fails ? [new StorageError('full', 'full')] : [])
    for (const partition of [a, b]) checkpoint.schedule(partition)
    checkpoint.remove(b)
    await clock.pass(500)
    checkpoint.schedule(c)
    await clock.pass(500)
    void checkpoint.close()
    await clock.pass(500)
    deepStrictEqual(saved, [fails ? '260 a' : '130 a', '630 c'])
  })
})

t.test('closing a checkpoint waits for the running write, and then for a last one', async (t) => {
  const { checkpoint, clock, saved, a, b } = checkpointing()
  checkpoint.schedule(a)
  await clock.pass(110)
  const closing = checkpoint.close().then(() => saved.push(`${clock.monotonic()} closed`))
  checkpoint.schedule(b)
  await clock.pass(50)
  await closing
  t.strictSame({ saved, timers: clock.timers }, { saved: ['130 a', '160 b', '160 closed'], timers: 0 })
  const failing = checkpointing([new TypeError('a bug')])
  failing.checkpoint.schedule(a)
  await Promise.all([rejects(failing.checkpoint.close(), TypeError), failing.clock.pass(30)])
})

t.test('a replica is ticked until it is settled or removed, or the node stops', async (t) => {
  await checkCombinations(t, { end: ['settled', 'removed', 'closed'] }, async ({ end }) => {
    const [clock, times] = [new SimulatedClock(), []]
    const ticks = new ReplicaTicks(clock, new Turns(clock), 10)
    const replica = { tick: () => times.push(clock.monotonic()) < 2 || end !== 'settled' }
    ticks.add(replica)
    await clock.pass(25)
    if (end === 'removed') ticks.remove(replica)
    if (end === 'closed') ticks.close()
    await clock.pass(50)
    deepStrictEqual({ times, timers: clock.timers }, { times: [10, 20], timers: 0 })
    ticks.close()
    ticks.add(replica)
    deepStrictEqual(clock.timers, 0)
  })
})
