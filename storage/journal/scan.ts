/**
 * Scans the journal from a given position, and distinguishes a torn tail from corruption.
 *
 * A killed process leaves at most one incomplete entry, at the very end. After a power loss or failed writeback, any
 * unsynced bytes may be missing, even in the middle. The journal then ends at the first hole, and later entries are
 * ignored. However, each entry records the position up to which the journal had been synced, so a hole below that
 * position is corruption.
 */
import { storageError } from '../leveldb/database.ts'
import {
  entryAt,
  entryKind,
  hasIntactValue,
  headerBytes,
  type Position,
  type StoredEntry,
  valueBytesAt,
} from './entry.ts'
import { fileHeaderBytes, type JournalFile } from './journal-file.ts'

/**
 * One result of a scan. `damaged` means that the header is intact but the value is corrupt. `gap` means that all
 * entries in [position, to) are lost.
 */
export type Scanned =
  | { readonly kind: 'entry' | 'damaged'; readonly entry: StoredEntry }
  | { readonly kind: 'gap'; readonly position: Position; readonly to: Position }

/** Size of a read, unless an entry is larger. */
const chunkBytes = 1 << 20

/** Buffered reads of a file. */
class Window {
  readonly #info: JournalFile
  #bytes: Buffer = Buffer.alloc(0)
  #from: Position

  constructor(info: JournalFile, from: Position) {
    this.#info = info
    this.#from = from
  }

  includes(position: Position): boolean {
    return this.#info.first <= position && position < this.#info.end
  }

  /** Returns at least `count` bytes starting at `position`, or fewer if the file ends. */
  async at(position: Position, count: number): Promise<Buffer> {
    const info = this.#info
    const available = Math.min(count, info.end - position)
    const start = position - this.#from
    if (start >= 0 && this.#bytes.length - start >= available) return this.#bytes.subarray(start)
    const bytes = Buffer.allocUnsafeSlow(Math.min(Math.max(count, chunkBytes), info.end - position))
    const read = await info.file.read([bytes], fileHeaderBytes + position - info.first).catch((error: unknown) => {
      throw storageError(error, `reading ${info.name}`)
    })
    this.#bytes = bytes.subarray(0, read)
    this.#from = position
    return this.#bytes
  }
}

/** The start position of a scan, and the information needed to distinguish a torn tail from corruption. */
export interface ScanRange {
  readonly from: Position
  /** All entries below this position are known to have been synced, because the index refers to them. */
  readonly syncedTo: Position
  /** True if a write to the disk has failed, so unsynced bytes may be missing even if the machine did not reboot. */
  readonly hasFailedWrites: () => boolean
  /** Checks the batch that a reference refers to. A reference without its batch is treated like a corrupt entry. */
  readonly hasBatch: (reference: StoredEntry) => Promise<boolean>
}

/** Yields the entries and gaps of the journal in order, and stops at its end or at a torn tail. */
export async function* scan(
  files: readonly JournalFile[],
  { from, syncedTo: to, hasFailedWrites, hasBatch }: ScanRange,
): AsyncGenerator<Scanned> {
  const end = files.reduce((max, info) => Math.max(max, info.end), 0)
  let position = from
  let window: Window | undefined
  while (position < end) {
    if (window?.includes(position) !== true) {
      const info = files.find((file) => file.first <= position && position < file.end)
      window = info === undefined ? undefined : new Window(info, position)
    }
    const result = window === undefined ? 'torn' : await entryIn(window, position)
    const entry = typeof result === 'string' ? undefined : result
    if (
      entry !== undefined &&
      hasIntactValue(entry) &&
      (entry.kind !== entryKind.reference || (await hasBatch(entry)))
    ) {
      yield { kind: 'entry', entry }
      position += headerBytes + entry.value.length
      continue
    }
    const { next, provesSync } = await findEntryAfter(files, position)
    const isOfThisBoot = files.findLast(({ first }) => first <= position)?.isOfThisBoot === true
    const isTorn = isOfThisBoot && !hasFailedWrites() ? result === 'torn' && next === undefined : !provesSync
    if (isTorn && position >= to) return
    if (entry === undefined) {
      const until = next?.position ?? Math.max(to, end)
      yield { kind: 'gap', position, to: until }
      position = until
    } else {
      yield { kind: 'damaged', entry }
      position += headerBytes + entry.value.length
    }
  }
  if (position < to) yield { kind: 'gap', position, to }
}

/** Reads an entry without verifying its value. Returns `torn` if the file ends inside the entry. */
async function entryIn(window: Window, position: Position): Promise<StoredEntry | 'damaged' | 'torn'> {
  const header = await window.at(position, headerBytes)
  if (header.length < headerBytes) return 'torn'
  const valueBytes = valueBytesAt(header, 0, position)
  if (valueBytes === undefined) return 'damaged'
  const bytes = await window.at(position, headerBytes + valueBytes)
  return bytes.length < headerBytes + valueBytes ? 'torn' : entryAt(bytes, 0)
}

/**
 * Finds the next intact entry after a hole, and determines whether a later entry proves that the missing bytes had been
 * synced.
 */
async function findEntryAfter(
  files: readonly JournalFile[],
  hole: Position,
): Promise<{ readonly next: StoredEntry | undefined; readonly provesSync: boolean }> {
  let next: StoredEntry | undefined
  for (const info of files) {
    let position = Math.max(hole + 1, info.first)
    const window = new Window(info, position)
    while (position < info.end) {
      const entry = await nextIntact(window, position, info.end)
      if (entry === undefined) break
      next ??= entry
      if (entry.synced > hole) return { next, provesSync: true }
      position = entry.position + headerBytes + entry.value.length
    }
  }
  return { next, provesSync: false }
}

/** Searches byte by byte for the next intact entry, which is recognizable because its header contains its position. */
async function nextIntact(window: Window, from: Position, end: Position): Promise<StoredEntry | undefined> {
  for (let position = from; position + headerBytes <= end;) {
    const bytes = await window.at(position, chunkBytes)
    const searched = bytes.length - headerBytes
    if (searched < 0) return undefined
    for (let i = 0; i <= searched; i++) {
      if (valueBytesAt(bytes, i, position + i) === undefined) continue
      const candidate = await entryIn(window, position + i)
      if (typeof candidate !== 'string' && hasIntactValue(candidate)) return candidate
    }
    position += searched + 1
  }
  return undefined
}
