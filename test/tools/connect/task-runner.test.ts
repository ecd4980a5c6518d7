import t from 'tap'
import { TaskRunner } from '../../../lib/tools/connect/task-runner.ts'
import { SimulatedClock } from '../../support/clock.ts'

t.test('restarts a failing task with exponential backoff', async (t) => {
  const clock = new SimulatedClock()
  const backoffs: (number | undefined)[] = []
  let runsMs = 0
  const work = () =>
    new Promise<void>((_, reject) => void clock.after(runsMs, () => reject(new Error('the database is down'))))
  const runner = new TaskRunner(work, clock, (_, retryMs) => void backoffs.push(retryMs))
  await clock.until('the backoff has reached its maximum', () => backoffs.length === 8, 600_000)
  t.strictSame(backoffs, [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000])
  runsMs = 60_000
  await clock.until('a failure after a minute', () => backoffs.length === 9, 600_000)
  t.equal(backoffs.at(-1), 1000, 'the backoff is reset after a minute without failures')
  await runner.stop()
})
