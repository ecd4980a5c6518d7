/** Tests the real measurements behind the log line for a blocked event loop. */
import t from 'tap'
import { watchProcessUsage } from '../../../lib/node/start/process/process-usage.ts'
import { collectGarbage } from '../../support/memory.ts'
import { until } from '../../support/waiting.ts'

const usage = watchProcessUsage()
t.teardown(() => usage.close())

t.test('the CPU time covers the whole process, in milliseconds', async (t) => {
  const totalMs = ({ user, system } = process.cpuUsage()) => (user + system) / 1000
  const [before, measured, after] = [totalMs(), usage.cpuMs(), totalMs()]
  t.ok(before <= measured && measured <= after, 'between two other readings', { before, measured, after })
})

t.test('a garbage collection is reported once', async (t) => {
  collectGarbage()
  const next = await until('the report', () => usage.takeLongestGcMs() > 0 && usage.takeLongestGcMs())
  t.equal(next, 0)
})
