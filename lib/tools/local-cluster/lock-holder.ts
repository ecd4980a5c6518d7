/** Identifies the process that holds a lock file, so that the lock of a killed process can be removed. */
import { readFile, readlink } from 'node:fs/promises'
import { bootIdentity, isSameBoot } from '../../platform/boot-id.ts'
import { processExists } from '../../platform/process-table.ts'

export interface LockHolder {
  /** The process id, or 0 if the holder has created the file but has not written it yet. */
  readonly pid: number
  readonly isRunning: boolean
}

/** Returns the content of a lock that this process holds. */
export async function ownLockContent(): Promise<string> {
  return [process.pid, (await bootIdentity()) ?? []].flat().join('@')
}

/** Reads a lock, which is a symbolic link or a regular file. Returns undefined if there is no lock. */
export async function readLockHolder(path: string): Promise<LockHolder | undefined> {
  const boot = await bootIdentity()
  const content = await readlink(path)
    .catch(() => readFile(path, 'utf8'))
    .catch(() => undefined)
  if (content === undefined) return undefined
  const [pidText, holderBoot] = content.split('@')
  const pid = Number(pidText)
  // After a power loss, an unrelated process may have the pid of the holder.
  const hasRebooted = boot !== undefined && holderBoot !== undefined && !isSameBoot(boot, holderBoot)
  return { pid, isRunning: !hasRebooted && pid > 0 && processExists(pid) }
}
