/** Runs the mixed workload with faults on three nodes. The soak tier runs it for longer, and with other seeds. */
import { join } from 'node:path'
import t from 'tap'
import type { MixedReport } from '../../../../lib/tools/chaos/core/mixed/events.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { runChild } from '../../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { chooseSeed, rounds } from '../../../support/seed.ts'

/** Each step of the soak tier's factor adds a minute, because retention and compaction need time. */
const seconds = 10 + 60 * (rounds(1) - 1)
t.setTimeout((seconds + 900) * 1000)

t.test('the mixed workload has no anomaly, and reports every tenant', async (t) => {
  const folder = await temporaryFolder()
  const env = { ...process.env, SAMSA_DIR: join(folder, 'cluster'), SAMSA_BOOTSTRAP: '' }
  const run = (command: string) => runChild(process.execPath, [program, ...command.split(' ')], { env })
  t.teardown(async () => {
    await run('down --wipe --grace 2')
    await removeFolder(folder)
  })
  assertMatch(t, await run('up --port 0'), { code: 0 })
  /** Repeats the run for longer while a slow machine has kept a tenant from working. Every run must pass. */
  const runFor = async (duration: number): Promise<{ readonly mixed: MixedReport; readonly history: string }> => {
    const { code, stdout, stderr } = await run(
      `chaos run --workload mixed --seconds ${duration} --seed ${chooseSeed()} --allow-no-effect --json`,
    )
    t.equal(code, 0, 'the run passes', { stdout, stderr })
    const report = JSON.parse(stdout)
    const isCovered =
      report.mixed.catchUps.length > 0 && report.mixed.total?.tenants.filter(({ count }) => count > 0).length === 10
    return isCovered || code !== 0 || duration > 100 ? report : runFor(2 * duration)
  }
  const { mixed, history } = await runFor(seconds)
  t.strictSame(
    mixed.total?.tenants.filter(({ count }) => count > 0).map(({ tenant }) => tenant),
    ['bursts', 'busy', 'compacted', 'quiet', 'replay', 'short-lived', 'small', 'tail', 'temporary', 'transactions'],
  )
  t.equal(mixed.windows.length, 6)
  t.ok(mixed.catchUps.length > 0, 'replicas have caught up after a fault')
  for (const key of ['diskBytes', 'retainedBytes', 'memoryBytes'] as const) t.ok((mixed.total?.[key] ?? 0) > 1e6, key)
  assertMatch(t, await run(`chaos check ${history}`), { code: 0, stdout: /TENANT[^]*CATCH-UP[^]*disk \/ retained/ })
  assertExcludes(t, (await run('topic list -q')).stdout, /chaos-/, 'the topics are deleted')
})
