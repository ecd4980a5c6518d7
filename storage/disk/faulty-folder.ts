/** Injected disk faults: writes fail or are delayed, as on a full or slow disk. */
import type { Clock } from '../../lib/common/deps.ts'
import { type DiskFaults, StorageError } from '../types.ts'
import { changedFile, type FileFolder, type GrowingFile, wrapFolder } from './folder.ts'

/** A blocked node cannot receive the request that heals it, so the rest of a longer delay does not block. */
const maxBlockMs = 5000

/** Wraps a folder so that writes to its files are subject to `faults`. */
export function faultyFolder(folder: FileFolder, faults: DiskFaults, clock: Clock): FileFolder {
  const delay = (delayMs: number): Promise<void> => new Promise((resolve) => void clock.after(delayMs, resolve))
  const withFaults = (file: GrowingFile): GrowingFile =>
    changedFile(file, {
      write(parts, offset, now) {
        const fault = faults.write()
        if (fault === 'full') throw new StorageError('full', 'no space left on the device (injected fault)')
        if (fault === 'pass') return file.write(parts, offset, now)
        const blockedMs = now && faults.block !== undefined ? Math.min(fault.delayMs, maxBlockMs) : 0
        if (blockedMs > 0) faults.block?.(blockedMs)
        if (blockedMs === fault.delayMs) return file.write(parts, offset, now)
        return delay(fault.delayMs - blockedMs).then(() => file.write(parts, offset, false))
      },
      async sync() {
        const fault = faults.write()
        if (typeof fault === 'object') await delay(fault.delayMs)
        await file.sync()
      },
    })
  // A segment file is looked up for every read and write, so its wrapper is reused.
  const wrappers = new WeakMap<GrowingFile, GrowingFile>()
  return wrapFolder(folder, (file) => {
    let wrapper = wrappers.get(file)
    if (wrapper === undefined) wrappers.set(file, (wrapper = withFaults(file)))
    return wrapper
  })
}
