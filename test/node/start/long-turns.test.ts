/** Tests the log line for a blocked event loop. */
import { setImmediate as turn } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { RunningClock } from '../../../lib/io/running-clock.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { LongTurns } from '../../../lib/node/start/process/long-turns.ts'
import { SimulatedClock } from '../../support/clock.ts'

/** Starts a monitor. Its clock, CPU time and garbage collections are simulated. */
function watch(t: Test) {
  const clock = new SimulatedClock()
  const running = new RunningClock(clock)
  const turns = new Turns(clock)
  const lines = []
  let cpuMs = 0
  const collections = []
  const usage = { cpuMs: () => cpuMs, takeLongestGcMs: () => Math.max(0, ...collections.splice(0)), close() {} }
  const compute = (ms: number) => {
    cpuMs += ms
    clock.suspend(ms)
  }
  const monitor = new LongTurns({
    clock,
    turns,
    usage,
    logger: { ...silentLogger, warn: (fields) => lines.push(fields) },
  })
  running.onTick = (delayMs) => monitor.check(delayMs)
  t.teardown(() => monitor.close())
  return {
    turns,
    lines,
    compute,
    collect(ms: number): void {
      collections.push(ms)
      compute(ms)
    },
    suspend: (ms: number) => clock.suspend(ms),
    async check(): Promise<void> {
      await turn()
      for (const ms of [0, 1]) clock.advance(ms)
    },
  }
}

t.test('a long request is logged with its API and its client', async (t) => {
  const { turns, lines, compute, check } = watch(t)
  turns.mayRun('Metadata', '10.0.0.7:50000')
  compute(250)
  await check()
  t.strictSame(
    lines.map(({ cause, workMs, remote }) => ({ cause, workMs, remote })),
    [{ cause: 'Metadata', workMs: 250, remote: '10.0.0.7:50000' }],
  )
})

t.test('a request is not blamed for a suspension, or for other work in the same turn', async (t) => {
  const { turns, lines, compute, suspend, check } = watch(t)
  turns.mayRun('Produce')
  suspend(60_000)
  await check()
  turns.mayRun('Produce')
  compute(5)
  await Promise.resolve()
  compute(250)
  await check()
  t.strictSame(
    lines.map(({ cause }) => cause),
    ['the process was suspended, had no free CPU, or waited for the operating system', 'no single request or job'],
  )
})

t.test('a garbage collection is blamed only for the turn that it has interrupted', async (t) => {
  const { turns, lines, compute, collect, check } = watch(t)
  for (const block of [collect, compute]) {
    turns.measure('Metadata')
    block(250)
    await check()
  }
  t.strictSame(
    lines.map(({ cause, cpuMs, gcMs }) => ({ cause, cpuMs, gcMs })),
    [
      { cause: 'garbage collection', cpuMs: 250, gcMs: 250 },
      { cause: 'Metadata', cpuMs: 250, gcMs: 0 },
    ],
  )
})

t.test('short turns are not logged, and repeated long ones only a few times a minute', async (t) => {
  const { lines, suspend, check } = watch(t)
  suspend(50)
  await check()
  t.strictSame(lines, [])
  for (let count = 0; count < 50; count++) {
    suspend(1000)
    await check()
  }
  t.ok(lines.length > 0 && lines.length <= 10, `${lines.length} lines`)
})
