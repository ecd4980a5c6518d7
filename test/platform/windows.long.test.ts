/** Runs the build with Node.js for Windows under Wine. */
import { resolve } from 'node:path'
import t from 'tap'
import { runPage } from '../support/page-run.ts'
import { testClusterLifecycle } from './cluster-lifecycle.ts'
import { readmeRun } from './readme-run.ts'
import { startWine, withoutWine } from './wine.ts'

t.test('under Wine', { skip: withoutWine }, async (t) => {
  const system = await startWine(t, resolve('bin/samsa.cjs'))
  await t.test('the commands in README.md work', (t) => runPage(t, 'README.md', { ...readmeRun, system }))
  await t.test('a cluster can be paused, saved, killed, stopped and restarted', (t) =>
    testClusterLifecycle(t, [system.launcher]),
  )
})
