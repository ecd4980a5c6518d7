/** Tests that the lock on a cluster directory has only one holder at a time under contention. */
import t from 'tap'
import { withDirectoryLock } from '../../../lib/tools/local-cluster/directory-lock.ts'
import { setTimeout as delay } from 'node:timers/promises'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'

t.test('only one task holds the directory lock at a time, even under heavy contention', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  let holders = 0
  let most = 0
  const work = async (): Promise<void> => {
    most = Math.max(most, ++holders)
    await delay(5)
    holders--
  }
  // Each task retakes the lock right after releasing it, while the others check whether the holder is alive.
  const takeOften = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) await withDirectoryLock(folder, work)
  }
  await Promise.all(Array.from({ length: 40 }, takeOften))
  t.equal(most, 1)
})
