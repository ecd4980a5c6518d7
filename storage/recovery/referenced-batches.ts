/**
 * Recovers the batches that were written directly to segment files since the last checkpoint. Like the end of the
 * journal, they are copied to new files, because they may exist only in the page cache although an fsync succeeds (see
 * journal/failed-writes.ts). Reads and writes block the event loop, because the node is not serving yet.
 */
import { storedCrc } from '../../lib/common/record-batch.ts'
import type { StoredEntry } from '../journal/entry.ts'
import type { Journal } from '../journal/journal.ts'
import { checkBatch } from '../journal/batch-check.ts'
import type { LogState } from '../log/log-state.ts'
import { emptyFile, type FileIdentity, type SegmentFile } from '../segment-files/segment-file.ts'
import { DirectFiles } from '../segment-files/direct-files.ts'
import { decodeReference, type Reference } from '../segment-files/reference.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'
import type { SegmentInventory } from './segment-inventory.ts'

/** A batch that is ready to be appended. It is at the end of `file`. */
export interface ReferencedBatch {
  readonly batch: Buffer
  readonly file: SegmentFile
}

/** Whether recovery copies directly written batches to new files, or keeps them in place because the disk is full. */
export type ReferenceMode = 'copy' | 'keep'

/** The maximum number of copied files that wait for an fsync. Each of them holds a file descriptor. */
const maxUnsyncedCopies = 32

/** Resolves the references of one replay. */
export class ReferencedBatches {
  readonly #journal: Journal
  readonly #segments: SegmentFolder
  readonly #inventory: SegmentInventory
  readonly #mode: ReferenceMode
  readonly #writer: DirectFiles
  readonly #originals = new Map<number, FileIdentity>()
  /** Each copy, with the id of its original. */
  readonly #copies = new Map<SegmentFile, number>()
  /** The batch of the last reference that was resolved. */
  current: ReferencedBatch | undefined

  constructor(journal: Journal, segments: SegmentFolder, inventory: SegmentInventory, mode: ReferenceMode) {
    this.#journal = journal
    this.#segments = segments
    this.#inventory = inventory
    this.#mode = mode
    this.#writer = new DirectFiles(segments)
  }

  /** Sets `current` to the batch that `entry` refers to. Returns false if the batch is missing or corrupt. */
  async resolve(state: LogState, entry: StoredEntry): Promise<boolean> {
    const reference = decodeReference(entry.log, entry.value)
    const { file: original, fileOffset, size, crc } = reference
    const length = this.#inventory.locate(original)
    if (length > 0 && !this.#originals.has(original.id)) await this.#syncOriginal(original)
    if (length < fileOffset + size) return false
    const batch = Buffer.allocUnsafe(size)
    if (this.#segments.readSync(original, batch, fileOffset) < size || storedCrc(batch) !== crc) return false
    if (checkBatch(batch, { base: entry.offset, size, epoch: entry.epoch }) !== undefined) return false
    const file = this.#mode === 'copy' ? await this.#copy(state, entry, original, batch) : keptFile(state, reference)
    this.current = file && { batch, file }
    return file !== undefined
  }

  /** If the last process was killed before it learned of a failed writeback, the next fsync of the file reports it. */
  async #syncOriginal(file: FileIdentity): Promise<void> {
    this.#originals.set(file.id, file)
    await this.#segments
      .open(file)
      .sync()
      .catch((error: unknown) => {
        this.#journal.failedWrites.mark(this.#journal.end)
        if (this.#mode === 'keep') throw error
      })
  }

  async #copy(state: LogState, entry: StoredEntry, original: FileIdentity, batch: Buffer): Promise<SegmentFile> {
    const last = state.files.list.at(-1)
    const continues = last?.writer === 'direct' && this.#copies.get(last) === original.id && last.to === state.endOffset
    const file = continues ? last : this.#segments.newFile(state, entry.offset, 'direct')
    this.#copies.set(file, original.id)
    await this.#writer.write([{ file, fileOffset: file.bytes, batches: [batch] }], true)
    if (this.#writer.unsyncedFiles > maxUnsyncedCopies) await this.#writer.sync()
    return file
  }

  /** Makes the recovered batches survive a power loss. */
  sync(): Promise<void> {
    return this.#mode === 'copy' ? this.#writer.sync() : this.#segments.syncNames([...this.#originals.values()])
  }

  async removeCopies(): Promise<void> {
    for (const file of this.#copies.keys()) await this.#segments.removeExcess({ ...file, bytes: 0 })
  }
}

function keptFile({ files }: LogState, { file, fileOffset }: Reference): SegmentFile | undefined {
  if (fileOffset === 0) return emptyFile(file, undefined)
  const last = files.list.at(-1)
  return last?.id === file.id && last.bytes === fileOffset ? last : undefined
}
