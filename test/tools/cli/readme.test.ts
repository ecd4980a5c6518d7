/** Runs the commands of README.md on a real cluster of three nodes. */
import t from 'tap'
import { testClusterLifecycle } from '../../platform/cluster-lifecycle.ts'
import { readmeRun } from '../../platform/readme-run.ts'
import { program } from '../../support/node-process.ts'
import { runPage } from '../../support/page-run.ts'

const skip = process.platform === 'win32' && 'the commands of README.md need a Unix shell'

t.test('the commands in README.md work on a three-node cluster', { skip }, (t) => runPage(t, 'README.md', readmeRun))

// On Linux, the long tier already covers these operations, and also runs this scenario in emulations of the other
// systems.
if (process.platform !== 'linux')
  t.test('a cluster can be paused, saved, killed, stopped and restarted', (t) =>
    testClusterLifecycle(t, [process.execPath, program]),
  )
