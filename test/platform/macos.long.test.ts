/** Runs the code paths for macOS in an imitation on Linux. */
import t from 'tap'
import { runPage } from '../support/page-run.ts'
import { testClusterLifecycle } from './cluster-lifecycle.ts'
import { imitateMacOs } from './macos-imitation.ts'
import { readmeRun } from './readme-run.ts'

const skip = process.platform !== 'linux' && 'the imitation of macOS needs Linux'

t.test('in the macOS emulation', { skip, timeout: 600_000 }, async (t) => {
  const system = await imitateMacOs(t, '.')
  await t.test('the commands in README.md work', (t) => runPage(t, 'README.md', { ...readmeRun, system }))
  await t.test('a cluster can be paused, saved, killed, stopped and restarted', (t) =>
    testClusterLifecycle(t, [system.launcher]),
  )
})
