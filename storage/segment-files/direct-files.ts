/**
 * Writes batches directly to their segment files. The journal writes a reference after each batch, and includes these
 * files in its flushes, so a direct write has the same order and durability as any journal entry.
 */
import { forEachLimited } from '../../lib/io/concurrency.ts'
import { asLater, type Writing } from '../disk/folder.ts'
import type { FileIdentity } from './segment-file.ts'
import { concurrentSyncs, isMissing, type SegmentFolder } from './segment-folder.ts'

/** Consecutive batches for one file. */
export interface DirectWrite {
  readonly file: FileIdentity
  readonly fileOffset: number
  readonly batches: Buffer[]
}

/**
 * The maximum number of writes in flight. They may take the whole thread pool: writes to the page cache are short, so
 * they can queue there instead of waiting for the next event loop turn.
 */
const concurrentWrites = 8

/** The files that have received direct writes. */
export class DirectFiles {
  readonly #folder: SegmentFolder
  /** The files with unsynced writes. The value is true if the file's name is not synced either. */
  #unsynced = new Map<FileIdentity, boolean>()

  constructor(folder: SegmentFolder) {
    this.#folder = folder
  }

  /** The number of files that must stay open until the next flush. */
  get unsyncedFiles(): number {
    return this.#unsynced.size
  }

  /** Performs all writes, like `GrowingFile.write`. After a failure, none of them is still in flight. */
  write(writes: readonly DirectWrite[], now: boolean): Writing | undefined {
    if (writes.length === 1) return this.#write(writes[0] as DirectWrite, now)
    if (!now) return forEachLimited(writes, concurrentWrites, async (write) => this.#write(write, false))
    for (let i = 0; i < writes.length; i++) {
      const writing = this.#write(writes[i] as DirectWrite, true)
      if (writing !== undefined) return writing.then(() => this.write(writes.slice(i + 1), false))
    }
    return undefined
  }

  #write({ file, fileOffset, batches }: DirectWrite, now: boolean): Writing | undefined {
    // Track the file before the write, because even after a failed write the file stays open until it is synced.
    if (fileOffset > 0 && !this.#unsynced.has(file)) this.#unsynced.set(file, false)
    const writing = this.#folder.write(file, batches, fileOffset, now)
    if (writing === undefined) return undefined
    // Add the file again after the write, because an fsync that ran concurrently may not have covered the write.
    const track = (): void => void this.#unsynced.set(file, fileOffset === 0 || this.#unsynced.get(file) === true)
    const result = asLater(writing)
    result.listen(track, track)
    return result
  }

  /** Makes all completed writes survive a power loss. */
  async sync(): Promise<void> {
    const unsynced = this.#unsynced
    this.#unsynced = new Map()
    await forEachLimited([...unsynced.keys()], concurrentSyncs, async (file) => {
      try {
        await this.#folder.open(file).sync()
      } catch (error) {
        // A missing file has nothing to sync: it was never created, or was deleted after a rollback.
        if (!isMissing(error)) throw error
        unsynced.delete(file)
      }
    })
    await this.#folder.syncNames([...unsynced].flatMap(([file, isNew]) => (isNew ? file : [])))
  }
}
