/** Simulates the disk calls that Node.js runs in its thread pool. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { GrowingFile } from '../../../storage/disk/folder.ts'
import { type Disk, fileError } from '../world/disk.ts'
import { currentWorld } from '../world/world.ts'

/** Threshold for a slow call. A store operation makes several calls, so delays this long can add up to a stall. */
const slowMs: Millis = 500

/** The disk of the machine that the current process runs on. */
export const currentDisk = (): Disk => currentWorld().events.current.machine.disk

/** Runs `call` after the disk's latency, and waits for as long as the disk is stalled. */
export function later<T>(call: () => T, delayMs = currentDisk().delay()): Promise<T> {
  const { events } = currentWorld()
  const [owner, disk] = [events.current, currentDisk()]
  owner.hasWaitedForDisk ||= delayMs > slowMs
  return new Promise((resolve) => {
    const finish = (): void => {
      owner.hasWaitedForDisk ||= disk.isStalled
      if (disk.isStalled) disk.onResume(() => void events.after(0, finish, owner))
      // If the call throws, the promise is rejected.
      else resolve(new Promise((answer) => answer(call())))
    }
    events.after(delayMs, finish)
  })
}

/** Records a write by the current process. Returns false if the disk is full. */
export function tryWrite(): boolean {
  if (currentDisk().takeSpace()) return true
  currentWorld().events.current.diskErrors.add('ENOSPC')
  return false
}

/** Syncs a file, and records any error that the current process gets. */
export function syncFile(file: GrowingFile): Promise<void> {
  const { diskErrors } = currentWorld().events.current
  return file.sync().catch((error: unknown) => {
    diskErrors.add('EIO')
    throw error
  })
}

/** Like `tryWrite`, but throws ENOSPC if the disk is full. */
export function takeSpace(path: string): void {
  if (!tryWrite()) throw fileError('ENOSPC', 'write', path)
}
