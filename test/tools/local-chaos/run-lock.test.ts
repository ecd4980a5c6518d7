/** Tests that the lock of a chaos run and the lock of a cluster's directory recognize the same stale holders. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { historiesPath } from '../../../lib/tools/local-chaos/history-file.ts'
import { withRunLock } from '../../../lib/tools/local-chaos/run-lock.ts'
import { lockPath, withDirectoryLock } from '../../../lib/tools/local-cluster/directory-lock.ts'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

const dir = await temporaryFolder()
t.teardown(() => removeFolder(dir))
await mkdir(historiesPath(dir))
const runLockPath = join(historiesPath(dir), 'run.pid')
const work = () => Promise.resolve('done')

t.test('takes over the lock of a process that has exited, or that ran before a reboot', async (t) => {
  for (const [path, withLock] of [
    [runLockPath, withRunLock],
    [lockPath(dir), withDirectoryLock],
  ] as const) {
    for (const holder of ['999999999', `${process.pid}@an-earlier-boot`]) {
      await writeFile(path, holder)
      t.equal(await withLock(dir, work), 'done', `${withLock.name}: ${holder}`)
    }
  }
})

t.test('rejects a second run, even if an earlier release holds the lock', async (t) => {
  const conflict = { exitCode: 6, message: `another chaos run (pid ${process.pid}) is in progress on this cluster.` }
  await withRunLock(dir, () => assertRejects(t, withRunLock(dir, work), conflict))
  await writeFile(runLockPath, String(process.pid))
  await assertRejects(t, withRunLock(dir, work), conflict)
})
