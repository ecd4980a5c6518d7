/**
 * The MetadataStore implementation, which uses the index database. Corrupt entries found at startup are initially
 * ignored. The first write deletes them and atomically marks this replica as recovering.
 */
import { assert } from '../../lib/common/assert.ts'
import type { Offset } from '../../lib/common/ids.ts'
import type { Logger } from '../../lib/common/deps.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import {
  corruptIndex,
  type Manifest,
  type IndexWriter,
  type MetadataRange,
  type SavedQuorumState,
} from '../index/index-writer.ts'
import { keyPart, table, tableKey } from '../leveldb/keys.ts'
import { encodeValue, decodeValue } from '../leveldb/value-codec.ts'
import {
  type EventPages,
  type Lineage,
  type MetadataEntry,
  type MetadataSnapshot,
  type MetadataStore,
  type MetadataWrite,
  type QuorumState,
  StorageError,
} from '../types.ts'
import { storedEventPages } from './event-pages.ts'

/** Maximum number of deletions in one write. */
const deletionsPerWrite = 5_000

/** Size of the reads that verify the log at startup. */
const verifyReadBytes = 1 << 20

function packEntry(key: Buffer, epoch: number, bytes: Uint8Array): Buffer {
  const payload = Buffer.allocUnsafe(4 + bytes.length)
  payload.writeInt32BE(epoch, 0)
  payload.set(bytes, 4)
  return encodeValue(key, payload)
}

function unpackEntry(key: Buffer, value: Buffer, description: string): MetadataEntry {
  const payload = decodeValue(key, value, description)
  return { epoch: payload.readInt32BE(0), bytes: payload.subarray(4) }
}

/** Decodes an entry. Returns undefined if it is corrupt. */
function intactEntry(key: Buffer, value: Buffer): MetadataEntry | undefined {
  try {
    return unpackEntry(key, value, 'an entry of the metadata log')
  } catch (error) {
    if (error instanceof StorageError && error.kind === 'corrupt') return undefined
    throw error
  }
}

function deletions(from: Offset, to: Offset): Operation[] {
  const operations: Operation[] = []
  for (let offset = from; offset < to; offset++)
    operations.push({ type: 'del', key: tableKey(table.metadataEntry, offset) })
  return operations
}

const neverVoted: SavedQuorumState = { epoch: 0, votedFor: null, votedForDirectory: null }

function savedState({ epoch, votedFor, votedForDirectory, recovering }: QuorumState): SavedQuorumState {
  return { epoch, votedFor: votedFor ?? null, votedForDirectory: votedForDirectory ?? null, recovering }
}

/** The metadata log, its snapshot and the vote of one node. */
export class StoredMetadata implements MetadataStore {
  readonly events: EventPages
  readonly #database: Database
  readonly #writer: IndexWriter
  /**
   * The intact part of the log, if it is smaller than the range in the manifest. Undefined once a write has corrected
   * the manifest.
   */
  #intact: MetadataRange | undefined
  #lostEntries = false
  #deleting: Promise<void> = Promise.resolve()

  private constructor(database: Database, writer: IndexWriter) {
    this.#database = database
    this.#writer = writer
    this.events = storedEventPages(database, writer)
  }

  /** Opens the metadata log and verifies all entries, so that corruption is detected before anything relies on them. */
  static async open(database: Database, writer: IndexWriter, logger: Logger): Promise<StoredMetadata> {
    const store = new StoredMetadata(database, writer)
    await store.#verify(logger)
    return store
  }

  get lostEntries(): boolean {
    return this.#lostEntries
  }

  get startOffset(): Offset {
    return this.#metadata.start
  }

  get endOffset(): Offset {
    return this.#metadata.end
  }

  get #metadata(): MetadataRange {
    return this.#intact ?? this.#writer.manifest.metadata
  }

  get quorumState(): QuorumState | undefined {
    const saved = this.#writer.manifest.quorum
    if (saved === null) return undefined
    const { epoch, votedFor, votedForDirectory, recovering } = saved
    return {
      epoch,
      votedFor: votedFor ?? undefined,
      votedForDirectory: votedForDirectory ?? undefined,
      recovering: recovering === true || this.#mustTruncate,
    }
  }

  get lineage(): Lineage | undefined {
    return this.#writer.manifest.lineage
  }

  get #mustTruncate(): boolean {
    return this.#lostEntries && this.#intact !== undefined
  }

  async write({ quorumState, install, truncateTo, append, lineage }: MetadataWrite): Promise<void> {
    const before = this.#metadata
    const onDisk = this.#writer.manifest.metadata
    let { start, end, snapshot } = before
    const operations: Operation[] = []
    if (install !== undefined) {
      operations.push(...this.#snapshotOperations(install, onDisk))
      start = end = install.endOffset
      snapshot = { endOffset: install.endOffset, epoch: install.epoch }
    }
    if (truncateTo !== undefined && truncateTo < end) end = Math.max(start, truncateTo)
    // Entries below the new end do not need to be deleted here. They are overwritten, or are below the start and are
    // deleted later.
    operations.push(...deletions(end, onDisk.end))
    for (const { epoch, bytes } of append) {
      const key = tableKey(table.metadataEntry, end++)
      operations.push({ type: 'put', key, value: packEntry(key, epoch, bytes) })
    }
    assert(start <= (snapshot?.endOffset ?? 0), 'a snapshot must reach the start of the metadata log')
    assert(
      quorumState === undefined || quorumState.epoch >= (this.quorumState?.epoch ?? 0),
      'the stored epoch must not decrease',
    )
    await this.#commit(operations, { start, end, snapshot }, quorumState, lineage)
    if (start > onDisk.start) this.#deleteBelow(onDisk.start, Math.min(start, onDisk.end))
  }

  async read(from: Offset, maxBytes: number): Promise<readonly MetadataEntry[]> {
    const manifest = this.#metadata
    try {
      return await this.#read(from, maxBytes, manifest)
    } catch (error) {
      // A write in progress may have deleted entries that the manifest still contains.
      await this.#writer.settled()
      if (this.#metadata === manifest) throw error
      return await this.#read(from, maxBytes, this.#metadata)
    }
  }

  async #read(from: Offset, maxBytes: number, { start, end }: MetadataRange): Promise<readonly MetadataEntry[]> {
    const entries: MetadataEntry[] = []
    if (from < start || from >= end) return entries
    let [next, bytes] = [from, 0]
    for await (const pairs of this.#database.scan(
      { gte: tableKey(table.metadataEntry, from), lt: tableKey(table.metadataEntry, end) },
      false,
    )) {
      for (const [key, value] of pairs) {
        if (entries.length > 0 && bytes + value.length > maxBytes) return entries
        if (keyPart(key, 0) !== next) throw corruptIndex('metadata log', `entry ${next} is missing`)
        entries.push(unpackEntry(key, value, `entry ${next} of the metadata log`))
        bytes += value.length
        next++
      }
      // Return after the first chunk, because entries may be replaced before a second chunk is read.
      return entries
    }
    throw corruptIndex('metadata log', `entry ${next} is missing`)
  }

  /** See `Store.salvagedMetadata`. */
  async *salvaged(): AsyncGenerator<MetadataEntry> {
    const { start, end } = this.#writer.manifest.metadata
    for await (const pairs of this.#database.scan(
      { gte: tableKey(table.metadataEntry, start), lt: tableKey(table.metadataEntry, end) },
      false,
    )) {
      for (const [key, value] of pairs) {
        const entry = intactEntry(key, value)
        if (entry !== undefined) yield entry
      }
    }
  }

  async latestSnapshot(): Promise<MetadataSnapshot | undefined> {
    const snapshot = this.#metadata.snapshot
    if (snapshot === null) return undefined
    const key = tableKey(table.metadataSnapshot, snapshot.endOffset)
    const value = await this.#database.get(key)
    if (value !== undefined) {
      return {
        endOffset: snapshot.endOffset,
        epoch: snapshot.epoch,
        bytes: decodeValue(key, value, `the metadata snapshot that ends at ${snapshot.endOffset}`),
      }
    }
    // A newer snapshot may have replaced this snapshot during the read.
    await this.#writer.settled()
    if (this.#metadata.snapshot?.endOffset !== snapshot.endOffset) return this.latestSnapshot()
    throw corruptIndex('metadata snapshot', `the snapshot that ends at ${snapshot.endOffset} is missing`)
  }

  async saveSnapshot(snapshot: MetadataSnapshot, startOffset: Offset): Promise<void> {
    const before = this.#metadata
    const onDisk = this.#writer.manifest.metadata
    const { endOffset, epoch } = snapshot
    assert(startOffset <= endOffset, 'only entries that the snapshot covers may be deleted')
    const metadata = { start: Math.max(before.start, startOffset), end: before.end, snapshot: { endOffset, epoch } }
    await this.#commit(
      [...this.#snapshotOperations(snapshot, onDisk), ...deletions(before.end, onDisk.end)],
      metadata,
      undefined,
    )
    this.#deleteBelow(onDisk.start, Math.min(metadata.start, onDisk.end))
  }

  #snapshotOperations({ endOffset, bytes }: MetadataSnapshot, { snapshot: old }: MetadataRange): Operation[] {
    const key = tableKey(table.metadataSnapshot, endOffset)
    const operations: Operation[] = [{ type: 'put', key, value: encodeValue(key, bytes) }]
    if (old !== null && old.endOffset !== endOffset)
      operations.push({ type: 'del', key: tableKey(table.metadataSnapshot, old.endOffset) })
    return operations
  }

  /**
   * Deletes entries below the log start in the background. After a crash, the remaining entries are deleted at the next
   * startup.
   */
  #deleteBelow(from: Offset, to: Offset): void {
    const drop = async (): Promise<void> => {
      for (let offset = from; offset < to; offset += deletionsPerWrite)
        await this.#writer.commit(deletions(offset, Math.min(to, offset + deletionsPerWrite)))
    }
    // Ignore the error here, because the index writer reports failed writes.
    this.#deleting = this.#deleting.then(drop).catch(() => undefined)
  }

  async #commit(
    operations: readonly Operation[],
    metadata: MetadataRange,
    quorumState: QuorumState | undefined,
    lineage?: Lineage,
  ): Promise<void> {
    const lost = this.#mustTruncate
    const change = (before: Manifest): Manifest => {
      const manifest = lineage === undefined ? before : { ...before, lineage }
      if (quorumState !== undefined) return { ...manifest, metadata, quorum: savedState(quorumState) }
      return {
        ...manifest,
        metadata,
        quorum: lost ? { ...(manifest.quorum ?? neverVoted), recovering: true } : manifest.quorum,
      }
    }
    await this.#writer.commit(operations, change)
    this.#intact = undefined
  }

  /** Finds the intact part of the log. Corruption that could affect the vote is detected earlier, in `readManifest`. */
  async #verify(logger: Logger): Promise<void> {
    const { manifest } = this.#writer
    const { start, end } = manifest.metadata
    let { snapshot } = manifest.metadata
    await this.#database.clear({ gte: tableKey(table.metadataEntry, 0), lt: tableKey(table.metadataEntry, start) })
    const snapshotFault = await this.#corruption(() => this.latestSnapshot())
    if (snapshotFault !== undefined) {
      // Without the snapshot, the entries below the log start are lost, because they exist nowhere else.
      snapshot = null
      if (start > 0) return this.#markLost(logger, { start: 0, end: 0, snapshot }, snapshotFault.message)
    }
    const fault = await this.#firstCorruption(start, end)
    if (fault === undefined) {
      if (snapshot !== manifest.metadata.snapshot) this.#intact = { start, end, snapshot }
      return
    }
    const snapshotEnd = snapshot?.endOffset ?? 0
    if (fault.offset < snapshotEnd && (await this.#firstCorruption(snapshotEnd, end)) === undefined) {
      this.#intact = { start: snapshotEnd, end: Math.max(end, snapshotEnd), snapshot }
      logger.warn(
        { offset: fault.offset, snapshotEnd },
        `${fault.error.message}; the snapshot covers this entry, so the log now starts at the end of the snapshot`,
      )
      return
    }
    this.#markLost(logger, { start, end: fault.offset, snapshot }, fault.error.message)
  }

  #markLost(logger: Logger, intact: MetadataRange, message: string): void {
    this.#intact = intact
    this.#lostEntries = true
    logger.error(
      { endOffset: intact.end, wasEndOffset: this.#writer.manifest.metadata.end },
      `${message}; ignoring all entries after it`,
    )
  }

  async #firstCorruption(
    from: Offset,
    end: Offset,
  ): Promise<{ readonly offset: Offset; readonly error: StorageError } | undefined> {
    const { metadata } = this.#writer.manifest
    for (let offset = from; offset < end;) {
      const error = await this.#corruption(
        async () => void (offset += (await this.#read(offset, verifyReadBytes, metadata)).length),
      )
      if (error === undefined) continue
      // Read the entries one by one to find the first corrupt entry.
      while (
        offset < end &&
        (await this.#corruption(() => this.#read(offset, 1, { ...metadata, end: offset + 1 }))) === undefined
      )
        offset++
      if (offset < end) return { offset: offset, error }
    }
    return undefined
  }

  async #corruption(read: () => Promise<unknown>): Promise<StorageError | undefined> {
    try {
      await read()
      return undefined
    } catch (error) {
      if (error instanceof StorageError && error.kind === 'corrupt') return error
      throw error
    }
  }
}
