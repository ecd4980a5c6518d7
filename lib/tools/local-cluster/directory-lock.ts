/** Locks a cluster directory, so that concurrent commands cannot start a node twice or overwrite the state. */
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '../../common/errors.ts'
import { type ClusterState, readState, writeState } from './cluster-state.ts'
import { systemCode, Failure, exit, writeFailure } from '../common/failure.ts'
import { createLock, removePath } from '../../platform/files.ts'
import { createDirectory } from '../../platform/durable-files.ts'
import { ownLockContent, readLockHolder } from './lock-holder.ts'

/** Path of the lock file. */
export function lockPath(dir: string): string {
  return join(dir, 'up.lock')
}

/** Runs `work` with the lock on `dir`, an absolute path. Throws Failure if another command holds it for too long. */
export async function withDirectoryLock<T>(dir: string, work: () => Promise<T>): Promise<T> {
  const path = lockPath(dir)
  const created = await createDirectory(dir).catch((error: unknown) => {
    throw new Failure(exit.failed, `cannot create the directory ${dir}: ${messageOf(error)}`, {
      advice: 'Choose another directory with --dir.',
      cause: error,
    })
  })
  const content = await ownLockContent()
  for (let attempt = 0; ; attempt++) {
    try {
      await createLock(path, content)
      break
    } catch (error) {
      const code = systemCode(error)
      // A read-only file system needs no lock, and it must still be possible to stop the nodes.
      if (code === 'EROFS') return work()
      if (code !== 'EEXIST') throw writeFailure(path, error)
      const holder = await readLockHolder(path)
      // The lock was just released. Removing it now could remove the next holder's lock.
      if (holder === undefined) continue
      // A lock that is a regular file is briefly empty, so wait a few attempts before breaking the lock.
      if (!holder.isRunning && attempt > 3) await removePath(path, { force: true })
      else if (attempt > 1200)
        throw new Failure(exit.conflict, `another "samsa" command (pid ${holder.pid}) is working on ${dir}.`, {
          advice: `If that process is no longer running, remove ${path}.`,
        })
      await delay(25)
    }
  }
  try {
    return await work()
  } finally {
    await removePath(path, { force: true })
    // Do not leave a new directory behind if no cluster was created. rmdir fails unless it is empty.
    if (created !== undefined) await rmdir(dir).catch(() => undefined)
  }
}

/** Changes the state of a cluster, unless it has been removed in the meantime. */
export async function updateState(dir: string, change: (state: ClusterState) => ClusterState): Promise<void> {
  await withDirectoryLock(dir, async () => {
    const state = await readState(dir)
    if (state !== undefined) await writeState(change(state))
  })
}
