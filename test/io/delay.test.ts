import { getEventListeners } from 'node:events'
import t from 'tap'
import { delay } from '../../lib/io/delay.ts'
import { SimulatedClock } from '../support/clock.ts'

t.test('resolves after the delay, and leaves no listener on the signal', async (t) => {
  const clock = new SimulatedClock()
  const { signal } = new AbortController()
  const times = [delay(clock, 10), delay(clock, 20, signal)].map((delayed) => delayed.then(() => clock.monotonic()))
  await clock.pass(30)
  t.strictSame(await Promise.all(times), [10, 20])
  t.strictSame(getEventListeners(signal, 'abort'), [])
})

t.test('resolves immediately if the signal is aborted during or before the delay', async (t) => {
  const clock = new SimulatedClock()
  const stop = new AbortController()
  const during = delay(clock, 10, stop.signal)
  stop.abort()
  await Promise.all([during, delay(clock, 10, stop.signal)])
  t.equal(clock.monotonic(), 0)
})
