/** Tests the clock that failure detectors use. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import t from 'tap'
import { systemClock } from '../../lib/common/system-deps.ts'
import { RunningClock } from '../../lib/io/running-clock.ts'
import { SimulatedClock } from '../support/clock.ts'

const suspensions = [
  { name: 'a long pause of an idle process', pauseMs: 3_600_000, countedMs: 100 },
  { name: 'a slightly late tick of an idle process', pauseMs: 560, countedMs: 520 },
  { name: 'a short pause of an idle process', pauseMs: 450, countedMs: 450 },
  { name: 'a short pause with a timeout of 750 ms', pauseMs: 450, timeoutMs: 750, countedMs: 100 },
  { name: 'a short pause with a timeout of 300 ms', pauseMs: 200, timeoutMs: 300, countedMs: 100 },
  { name: 'a short pause of a process with work', pauseMs: 200, hasWork: true, countedMs: 100 },
]
for (const { name, pauseMs, timeoutMs, hasWork, countedMs } of suspensions)
  t.test(`idle time counts in full, and ${name} for ${countedMs} ms`, async (t) => {
    const real = new SimulatedClock()
    const clock = new RunningClock(real, timeoutMs)
    await real.pass(60_000)
    t.equal(clock.monotonic(), 60_000)
    if (hasWork) clock.working(real.monotonic())
    real.suspend(pauseMs)
    t.equal(clock.monotonic(), 60_000 + countedMs)
    t.equal(clock.now(), real.now(), 'the wall clock is not affected')
    clock.close()
    t.equal(real.timers, 0)
  })

t.test('after one pause of an idle process, the following pauses are measured in full', async (t) => {
  const real = new SimulatedClock()
  const clock = new RunningClock(real)
  const pauses = []
  clock.onPause = (pauseMs) => pauses.push(pauseMs)
  await real.pass(60_000)
  for (const pauseMs of [60_000, 300, 300]) {
    real.suspend(pauseMs)
    await real.pass(800)
  }
  t.strictSame(pauses, [59_580, 300, 300])
})

t.test('one piece of work reveals pauses that repeat between the ticks of an idle process', async (t) => {
  for (const runMs of [50, 100, 150, 200])
    for (const startMs of [-runMs + 10, -runMs / 2, -10]) {
      const real = new SimulatedClock()
      const clock = new RunningClock(real)
      let pauses = 0
      clock.onPause = () => pauses++
      await real.pass(60_000 + startMs)
      clock.working(real.monotonic())
      for (let round = 0; round < 4; round++) {
        await real.pass(runMs)
        real.suspend(500 - runMs)
      }
      await real.pass(1)
      t.equal(pauses, 4, `the process runs for ${runMs} ms from ${startMs} ms`)
    }
})

t.test('an idle process wakes up twice a second, and often for half a second after each piece of work', async (t) => {
  const real = new SimulatedClock()
  const clock = new RunningClock(real)
  await real.pass(60_000)
  const ticks = []
  clock.onTick = () => ticks.push(real.monotonic() - 60_000)
  await real.pass(1200)
  clock.working(real.monotonic())
  await real.pass(1300)
  t.strictSame(ticks, [500, 1000, 1200, 1280, 1360, 1440, 1520, 1600, 1680, 1760, 2000, 2500])
})

t.test('a timer fires after its delay in running time, unless it is cancelled', async (t) => {
  const real = new SimulatedClock()
  const clock = new RunningClock(real)
  const fired = []
  const timers = ['kept', 'cancelled'].map((name) => clock.after(1000, () => fired.push([name, clock.monotonic()])))
  await real.pass(500)
  real.suspend(60_000)
  await real.pass(300)
  t.strictSame(fired, [])
  timers[1].cancel()
  await real.pass(1000)
  t.strictSame(fired, [['kept', 1000]])
})

t.test('a process with frequent timers does not wake up for ticks as well', async (t) => {
  const real = new SimulatedClock()
  const clock = new RunningClock(real)
  const ticks = []
  clock.onTick = () => ticks.push(real.monotonic())
  const repeat = () => clock.after(60, repeat)
  repeat()
  await real.pass(300)
  t.strictSame(ticks, [60, 120, 180, 240, 300])
})

t.test('a message that arrived during a pause is read before the timer that would have given up on it', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const sender = connect(server.address().port, '127.0.0.1')
  t.teardown(() => sender.destroy())
  const [[receiver]] = await Promise.all([once(server, 'connection'), once(sender, 'connect')])
  const clock = new RunningClock(systemClock)
  t.teardown(() => clock.close())
  const events = []
  receiver.on('data', () => events.push('heartbeat'))
  await new Promise((resolve) => {
    // Timers run before sockets are polled, so the pause is in the last phase of a turn.
    setImmediate(() => {
      clock.after(50, () => resolve(events.push('timeout')))
      sender.write('heartbeat')
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
    })
  })
  t.strictSame(events, ['heartbeat', 'timeout'])
})
