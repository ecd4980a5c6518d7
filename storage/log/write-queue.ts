/**
 * The only writer of the journal. The entries of all partitions that are queued in one event loop turn, or during a
 * write, are stored with a single write.
 */
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import { release } from '../../lib/common/reusable-memory.ts'
import { storageError } from '../database.ts'
import { type Deferred, deferred, rejected } from '../deferred.ts'
import { type Entry, entryBytes, entryKind, type Position } from '../journal/entry.ts'
import type { Journal } from '../journal/journal.ts'
import type { LogNumber } from '../keys.ts'
import type { StorageError } from '../types.ts'
import type { StallDetector } from './stall-detector.ts'

/** A log that the queue notifies, in append order, when its batches are stored. */
export interface StoredListener {
  stored(endOffset: Offset): void
}

/** A batch to write. */
export interface NewBatch {
  readonly base: Offset
  readonly epoch: LeaderEpoch
  readonly bytes: Buffer
}

/** The approximate maximum size of the entries in one write. */
const groupBytes = 1 << 20

interface Group {
  readonly position: Position
  readonly entries: Entry[]
  bytes: number
  readonly ends: { readonly log: StoredListener; endOffset: Offset }[]
  readonly written: Deferred
}

/** Called after a failed write; the queue stops until `resume`. */
export type WriteFailure = (error: StorageError) => void

const noValue = Buffer.alloc(0)
const resolved = Promise.resolve()

/** Queues the journal entries of a store and writes them in groups. */
export class WriteQueue {
  readonly #journal: Journal
  readonly #stalls: StallDetector
  readonly #onFailure: WriteFailure
  #groups: Group[] = []
  #writing = false
  #scheduled = false
  /** True if the write in flight was rolled back, so it must be undone when it completes. */
  #undoesWrite = false
  #stopped: StorageError | undefined
  #end: Position
  #afterWrite: (entries: readonly Entry[]) => void = () => undefined

  constructor(journal: Journal, stalls: StallDetector, onFailure: WriteFailure) {
    this.#journal = journal
    this.#stalls = stalls
    this.#end = journal.end
    this.#onFailure = onFailure
  }

  /** End of all queued entries. */
  get end(): Position {
    return this.#end
  }

  /** End of all stored entries. */
  get storedEnd(): Position {
    return this.#journal.end
  }

  /** The error that has stopped the queue, or undefined while it is running. */
  get stopped(): StorageError | undefined {
    return this.#stopped
  }

  /** Calls `listener` after every write, once the logs have been notified. */
  afterWrite(listener: (entries: readonly Entry[]) => void): void {
    this.#afterWrite = listener
  }

  /** Queues a batch that ends at `end`; `log` is notified when it is stored. Returns its position. */
  addBatch(log: StoredListener, number: LogNumber, { base, epoch, bytes }: NewBatch, end: Offset): Position {
    const group = this.#group()
    const last = group.ends.at(-1)
    if (last?.log === log) last.endOffset = end
    else group.ends.push({ log, endOffset: end })
    return this.#add(group, { kind: entryKind.batch, log: number, offset: base, epoch, value: bytes })
  }

  /** Queues a batch that is part of the log only once a replace marker lists it. */
  stageBatch(number: LogNumber, { base, epoch, bytes }: NewBatch): Position {
    return this.#add(this.#group(), { kind: entryKind.staged, log: number, offset: base, epoch, value: bytes })
  }

  /** Queues a marker. If the disk is full, it stays queued until there is space. */
  addMarker(number: LogNumber, kind: number, offset: Offset, value: Buffer = noValue): Position {
    return this.#add(this.#group(), { kind, log: number, offset, epoch: 0, value })
  }

  #add(group: Group, entry: Entry): Position {
    const position = this.#end
    const bytes = entryBytes(entry.value.length)
    group.entries.push(entry)
    group.bytes += bytes
    this.#end += bytes
    return position
  }

  /** Caps the end offsets that pending appends will report to `log` at `offset`, after a truncation. */
  truncate(log: StoredListener, offset: Offset): void {
    for (const group of this.#groups)
      for (const end of group.ends) if (end.log === log && end.endOffset > offset) end.endOffset = offset
  }

  /** Resolves when everything queued so far is stored. Callers may ignore the promise. */
  stored(): Promise<void> {
    if (this.#stopped !== undefined) return rejected(this.#stopped)
    return this.#groups.at(-1)?.written.promise ?? Promise.resolve()
  }

  /** Resumes writing after a failed write. */
  resume(): void {
    this.#stopped = undefined
    this.#schedule()
  }

  /**
   * Stops writing after a failure until `resume` is called, and rolls back the unstored entries. Batches are dropped
   * and their promises reject. Markers stay queued, positioned after the last stored entry. The caller removes the
   * batches from the logs.
   */
  rollBack(error: StorageError): void {
    this.#stopped = error
    const groups = this.#groups
    this.#groups = []
    this.#undoesWrite = this.#writing
    this.#end = this.#journal.end
    for (const { entries } of groups)
      for (const entry of entries)
        if (entry.kind !== entryKind.batch && entry.kind !== entryKind.staged) this.#add(this.#group(), entry)
    for (const group of groups) group.written.reject(error)
  }

  /** Rejects all queued and later entries. */
  stop(error: StorageError): void {
    this.#stopped = error
    const groups = this.#groups
    this.#groups = []
    for (const group of groups) group.written.reject(error)
  }

  #group(): Group {
    const last = this.#groups.at(-1)
    const isWriting = this.#writing && this.#groups.length === 1
    if (last !== undefined && !isWriting && last.bytes < groupBytes) return last
    const group: Group = { position: this.#end, entries: [], bytes: 0, ends: [], written: deferred() }
    this.#groups.push(group)
    this.#schedule()
    return group
  }

  #schedule(): void {
    if (this.#scheduled || this.#writing || this.#stopped !== undefined || this.#groups.length === 0) return
    this.#scheduled = true
    // queueMicrotask would be slower, because it creates an AsyncResource.
    void resolved.then(() => {
      this.#scheduled = false
      void this.#run()
    })
  }

  async #run(): Promise<void> {
    if (this.#writing) return
    this.#writing = true
    while (this.#stopped === undefined) {
      const group = this.#groups[0]
      if (group === undefined) break
      try {
        const writing = this.#journal.append(group.entries)
        if (writing !== undefined) await this.#stalls.watch(writing)
      } catch (error) {
        // The rollback will truncate the logs, so first let the replicas process the notifications of earlier writes.
        await new Promise<void>((resolve) => setImmediate(resolve))
        this.#writing = false
        this.#undoesWrite = false
        this.#stopped = storageError(error, 'writing the journal')
        this.#onFailure(this.#stopped)
        return
      }
      if (this.#undoesWrite) {
        this.#undoesWrite = false
        this.#journal.undo(group.position)
        continue
      }
      // The queue was stopped during the write, and stopping it has already rejected the group.
      if (this.#groups[0] !== group) break
      this.#groups.shift()
      for (const end of group.ends) end.log.stored(end.endOffset)
      group.written.resolve()
      this.#afterWrite(group.entries)
      for (const { kind, value } of group.entries) if (kind === entryKind.batch) release(value)
    }
    this.#writing = false
  }
}
