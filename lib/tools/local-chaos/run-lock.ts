/**
 * Allows one chaos run at a time on a cluster. Two runs would heal each other's faults, and report them as anomalies.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createDirectory } from '../../platform/durable-files.ts'
import { historiesPath } from './history-file.ts'
import { exit, Failure, systemCode } from '../common/failure.ts'
import { ownLockContent, readLockHolder } from '../local-cluster/lock-holder.ts'

/**
 * Runs `work` while holding the lock. Throws Failure if another run is in progress on the cluster in `dir`, an absolute
 * path.
 */
export async function withRunLock<T>(dir: string, work: () => Promise<T>): Promise<T> {
  const path = join(historiesPath(dir), 'run.pid')
  await createDirectory(historiesPath(dir))
  const holder = await readLockHolder(path)
  // A run that was killed leaves its file behind.
  if (holder !== undefined && holder.pid > 0 && !holder.isRunning) await rm(path, { force: true })
  try {
    await writeFile(path, await ownLockContent(), { flag: 'wx' })
  } catch (error) {
    if (systemCode(error) !== 'EEXIST') throw error
    const pid = (await readLockHolder(path))?.pid ?? 'unknown'
    throw new Failure(exit.conflict, `another chaos run (pid ${pid}) is in progress on this cluster.`, {
      advice: `Wait for it, or stop it with Ctrl-C. If no such run exists, remove ${path}.`,
      cause: error,
    })
  }
  try {
    return await work()
  } finally {
    await rm(path, { force: true })
  }
}
