/** Tests the timer of a Raft core, with a core that has a single timeout. */
import t from 'tap'
import { Ticker } from '../../../lib/node/quorum/ticker.ts'
import { SimulatedClock } from '../../support/clock.ts'

function timeoutOf(ticks, workAt = Infinity) {
  const clock = new SimulatedClock()
  const [wakeups, timeouts] = [[], []]
  let left = ticks
  const advance = (count) => {
    left -= count
    if (left > 0) return
    timeouts.push(clock.monotonic())
    left = Infinity
  }
  const ticker = new Ticker({
    clock,
    tickMs: 20,
    ticksUntilDue: () => left,
    ticksUntilTimeout: () => left,
    wakeAt: () => (clock.monotonic() < workAt ? workAt : Infinity),
    skip: advance,
    run(count) {
      wakeups.push(clock.monotonic())
      advance(count)
      ticker.schedule()
    },
  })
  ticker.schedule()
  const event = (newTicks) => {
    ticker.catchUp()
    left = newTicks ?? left
    ticker.schedule()
  }
  return { clock, wakeups, timeouts, event }
}

t.test('a timeout that an event restarts lasts in full, and needs one wakeup', async (t) => {
  const { clock, wakeups, timeouts, event } = timeoutOf(50)
  await clock.pass(400)
  event(50)
  await clock.pass(300)
  event()
  await clock.pass(5000)
  t.strictSame({ wakeups, timeouts }, { wakeups: [1400], timeouts: [1400] })
})

t.test('an event can shorten a timeout', async (t) => {
  const { clock, timeouts, event } = timeoutOf(50)
  await clock.pass(400)
  event(4)
  await clock.pass(5000)
  t.strictSame(timeouts, [480])
})

t.test('after a pause, all waiting messages are handled before a timeout', async (t) => {
  const { clock, timeouts, event } = timeoutOf(50)
  clock.suspend(1100)
  event()
  event(50)
  await clock.pass(800)
  t.strictSame(timeouts, [])
})

t.test('a core without a deadline wakes up for other work', async (t) => {
  const { clock, wakeups } = timeoutOf(Infinity, 3000)
  await clock.pass(10_000)
  t.strictSame(wakeups, [3000])
})
