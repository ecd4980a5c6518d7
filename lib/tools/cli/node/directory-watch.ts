/** Notices that the data directory of a running node is gone. Writes to its open files would otherwise succeed. */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { untilSharedWakeup } from '../../../common/shared-wakeups.ts'
import { isMissing } from '../../common/failure.ts'

const checkMs = 1000

/** Resolves when the directories are due for another check. Does not keep the process alive. */
export function nextDirectoryCheck(): Promise<void> {
  return delay(untilSharedWakeup(Date.now(), checkMs), undefined, { ref: false })
}

/** Resolves with an error once the directory has been deleted, moved or replaced. Does not keep the process alive. */
export async function directoryLoss(dataDir: string): Promise<Error> {
  // LevelDB keeps this file open, so its inode number can neither change nor be reused.
  const lock = join(dataDir, 'index', 'LOCK')
  let original: bigint | undefined
  // Other errors, as in an outage of a network file system, prove nothing.
  const isGone = (): Promise<boolean> =>
    stat(lock, { bigint: true }).then(({ ino }) => ino !== (original ??= ino), isMissing)
  while (!(await isGone())) await nextDirectoryCheck()
  return new Error(`its data directory ${dataDir} was deleted, moved or replaced while it was running`)
}
