import t from 'tap'
import { TaskRunner } from '../../../lib/tools/connect/task-runner.ts'
import { SimulatedClock } from '../../node/quorum/simulated-time.ts'

t.test('pauses before restarts', async (t) => {
  const clock = new SimulatedClock()
  const pauses: (number | undefined)[] = []
  let runsMs = 0
  const work = () =>
    new Promise<void>((_, reject) => void clock.after(runsMs, () => reject(new Error('the database is down'))))
  const runner = new TaskRunner(work, clock, (_, retryMs) => void pauses.push(retryMs))
  await clock.until('the longest pause', () => pauses.length === 8, 600_000)
  t.strictSame(pauses, [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000])
  runsMs = 60_000
  await clock.until('a failure after a minute', () => pauses.length === 9, 600_000)
  t.equal(pauses.at(-1), 1000, 'are short again after a minute of work')
  await runner.stop()
})
