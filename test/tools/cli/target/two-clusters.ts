/** A local and a remote cluster, and an empty profiles file, for the tests of cluster selection. */
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import type { Test } from 'tap'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { stdoutOf } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { removeFolder, temporaryFolder } from '../../../support/node-process.ts'

/** The local cluster is in `project/.samsa` below `cwd`. Each cluster has one topic: "local" or "remote". */
export async function twoClusters(t: Test) {
  const cwd = await realpath(await temporaryFolder())
  const dir = join(cwd, 'project', '.samsa')
  const env = { SAMSA_PROFILES_FILE: join(cwd, 'config', 'profiles.json'), SAMSA_BOOTSTRAP: '', SAMSA_DIR: '' }
  const run = async (line: string, more = {}, folder = '.') => {
    const { code, stdout, stderr } = await runCommand(line.split(' '), {
      cwd: join(cwd, folder),
      env: { ...env, ...more },
    })
    return { code, stdout, stderr }
  }
  const output = async (line: string) => stdoutOf(line, await run(line))
  const remote = await createCluster({ topics: { remote: {} } })
  t.teardown(() =>
    Promise.all([remote.stop(), run(`down --wipe --grace 1 --dir ${dir}`)]).then(() => removeFolder(cwd)),
  )
  const local = JSON.parse(
    await output(`up --nodes 1 --port 0 --advertise 127.0.0.1 --timeout 120 --json --dir ${dir}`),
  )
  await output(`topic create local --dir ${dir}`)
  return { cwd, dir, env, run, output, local, remote }
}
