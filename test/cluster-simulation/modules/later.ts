/** Calls that Node.js leaves to its threads. */
import type { Millis } from '../../../lib/common/ids.ts'
import type { GrowingFile } from '../../../storage/journal/folder.ts'
import { type Disk, fileError } from '../world/disk.ts'
import { currentWorld } from '../world/world.ts'

/** An operation of a store makes several calls, so calls this slow can add up to a stall. */
const slowMs: Millis = 500

/** The disk of the machine that the current process runs on. */
export const currentDisk = (): Disk => currentWorld().events.current.machine.disk

/** Makes the call after the time that the disk takes, and not while the disk is stalled. */
export function later<T>(call: () => T, delayMs = currentDisk().delay()): Promise<T> {
  const { events } = currentWorld()
  const [owner, disk] = [events.current, currentDisk()]
  owner.hasWaitedForDisk ||= delayMs > slowMs
  return new Promise((resolve) => {
    const finish = (): void => {
      owner.hasWaitedForDisk ||= disk.isStalled
      if (disk.isStalled) disk.onResume(() => void events.after(0, finish, owner))
      // The promise takes what the call throws.
      else resolve(new Promise((answer) => answer(call())))
    }
    events.after(delayMs, finish)
  })
}

/** Notes that the current process writes. Returns false if the disk has no space. */
export function tryWrite(): boolean {
  if (currentDisk().takeSpace()) return true
  currentWorld().events.current.diskErrors.add('ENOSPC')
  return false
}

/** Syncs a file, and notes it if the current process gets an error. */
export function syncFile(file: GrowingFile): Promise<void> {
  const { diskErrors } = currentWorld().events.current
  return file.sync().catch((error: unknown) => {
    diskErrors.add('EIO')
    throw error
  })
}

/** Like `tryWrite`, but throws an error like Node's. */
export function takeSpace(path: string): void {
  if (!tryWrite()) throw fileError('ENOSPC', 'write', path)
}
