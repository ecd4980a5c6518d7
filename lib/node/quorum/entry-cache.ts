/**
 * Caches the newest entries of the metadata log by offset and epoch. It holds all entries that are not durable yet, and
 * recent entries that followers are about to fetch.
 */
import type { Epoch, Offset } from '../../common/ids.ts'
import type { ReplayResult } from '../metadata/replay.ts'

/** A cached entry. */
export interface CachedEntry {
  readonly epoch: Epoch
  readonly bytes: Uint8Array
  /** The result of replaying the entry, if this replica proposed it and has not applied it yet. */
  replayed: ReplayResult | undefined
}

/** The current extent of the log. The cache must keep all entries of the log that are not durable yet. */
export interface LogExtent {
  /** All entries below this offset are durable. */
  readonly durableEndOffset: Offset
  readonly endOffset: Offset
  epochAt(offset: Offset): Epoch
}

/** The memory of the objects of an entry, which is more than a small entry itself. */
export const entryOverheadBytes = 512

/** The cache of one replica. */
export class EntryCache {
  readonly #maxBytes: number
  /** The entries by offset, oldest first. An offset has entries of several epochs only during a leader change. */
  readonly #entries = new Map<Offset, CachedEntry[]>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  get(offset: Offset, epoch: Epoch): CachedEntry | undefined {
    const candidates = this.#entries.get(offset)
    if (candidates === undefined) return undefined
    for (const entry of candidates) if (entry.epoch === epoch) return entry
    return undefined
  }

  /** Adds an entry, unless it is cached. */
  put(offset: Offset, given: CachedEntry): void {
    // A view would keep its whole allocation in memory, such as a slab or the response that it arrived in.
    const bytes = Buffer.allocUnsafeSlow(given.bytes.length)
    bytes.set(given.bytes)
    const entry = { ...given, bytes }
    const there = this.#entries.get(offset)
    if (there === undefined) this.#entries.set(offset, [entry])
    else if (there.some(({ epoch }) => epoch === entry.epoch)) return
    else there.push(entry)
    this.#bytes += entry.bytes.length + entryOverheadBytes
  }

  /** Evicts the oldest entries until the cache is within its size limit, but keeps entries that are not durable yet. */
  trim(log: LogExtent): void {
    if (this.#bytes <= this.#maxBytes) return
    for (const [offset, entries] of this.#entries) {
      const kept = entries.filter(
        ({ epoch }) => offset >= log.durableEndOffset && offset < log.endOffset && log.epochAt(offset) === epoch,
      )
      if (kept.length === entries.length) continue
      for (const entry of entries) if (!kept.includes(entry)) this.#bytes -= entry.bytes.length + entryOverheadBytes
      if (kept.length === 0) this.#entries.delete(offset)
      else this.#entries.set(offset, kept)
      if (this.#bytes <= this.#maxBytes) return
    }
  }
}
