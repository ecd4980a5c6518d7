/**
 * The only writer of the journal. The entries of all partitions that are queued in one pass (lib/io/pass.ts), or
 * during a write, are stored with a single write. While several partitions receive small batches, all passes of one
 * turn of the event loop share a write, and thereby also the pushes and acknowledgements that follow it.
 */
import { forfeit, release, retain } from '../../lib/common/buffer-pool.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import { Debounced } from '../../lib/io/debounced.ts'
import { isPassRunning, runInPass, Task } from '../../lib/io/pass.ts'
import type { Turns } from '../../lib/io/turns.ts'
import { storageError } from '../leveldb/database.ts'
import { type Deferred, deferred, rejected } from '../deferred.ts'
import { type Entry, entryKind, headerBytes, type Position } from './entry.ts'
import type { Journal } from './journal.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { StorageError, WriteDone } from '../types.ts'
import { asLater, type Writing } from '../disk/folder.ts'
import type { StallDetector } from '../disk/stall-detector.ts'
import type { DirectWrite } from '../segment-files/direct-files.ts'
import type { Reference } from '../segment-files/reference.ts'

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
/**
 * The approximate maximum size of the direct writes in one group. It exceeds `groupBytes` because direct writes are
 * spread over several files, each of which should get several batches per write.
 */
const groupDirectBytes = 8 << 20
/** Entries of this total size do not wait for the end of the turn, because sharing their write saves little. */
const waitingBytes = 16 << 10

interface Group {
  readonly position: Position
  readonly entries: Entry[]
  /** The size of the entries and of the direct writes. */
  bytes: number
  /** The batches that the entries refer to, or undefined if there are none. */
  direct: DirectWrite[] | undefined
  directBytes: number
  readonly ends: { readonly log: StoredListener; endOffset: Offset }[]
  readonly callbacks: WriteDone[]
  /** The result of `stored`. It is created on demand. */
  written: Deferred | undefined
}

/** Called after a failed write; the queue stops until `resume`. */
export type WriteFailure = (error: StorageError) => void

const batchKinds: readonly number[] = [entryKind.batch, entryKind.staged, entryKind.reference]

const noValue = Buffer.alloc(0)

/** Queues the journal entries of a store and writes them in groups. */
export class WriteQueue {
  readonly #journal: Journal
  readonly #stalls: StallDetector
  readonly #turns: Turns
  readonly #onFailure: WriteFailure
  #groups: Group[] = []
  #writing = false
  readonly #write = new Task(this.#writeGroups.bind(this))
  readonly #writeAfterTurn = new Debounced(() => runInPass(this.#write.run))
  /** The log of the latest entry. */
  #lastLog: LogNumber | undefined
  /** True if the write in flight was rolled back, so it must be undone when it completes. */
  #undoesWrite = false
  /** The error that has stopped the queue, or undefined while it is running. */
  stopped: StorageError | undefined
  /** End of all queued entries. */
  end: Position
  /** The size of all queued entries and direct writes. */
  unstoredBytes = 0
  /** No write starts while the journal ends above this position. */
  #allowedEnd: Position = Infinity
  #held: Deferred | undefined
  #afterWrite: (entries: readonly Entry[]) => void = () => undefined

  constructor(journal: Journal, stalls: StallDetector, turns: Turns, onFailure: WriteFailure) {
    this.#journal = journal
    this.#stalls = stalls
    this.#turns = turns
    this.end = journal.end
    this.#onFailure = onFailure
  }

  /** End of all stored entries. */
  get storedEnd(): Position {
    return this.#journal.end
  }

  /** Calls `listener` after every write, once the logs have been notified. */
  afterWrite(listener: (entries: readonly Entry[]) => void): void {
    this.#afterWrite = listener
  }

  /**
   * Queues a batch that ends at `end`, and returns its position. When the batch is stored, `log` is notified, and then
   * `done` is called.
   */
  addBatch(log: StoredListener, entry: Entry, end: Offset, done: WriteDone | undefined): Position {
    const position = this.#add(entry)
    const group = this.#groups.at(-1) as Group
    const last = group.ends.at(-1)
    if (last?.log === log) last.endOffset = end
    else group.ends.push({ log, endOffset: end })
    if (done !== undefined) group.callbacks.push(done)
    retain(entry.value)
    return position
  }

  /** Queues the direct write for the reference that was just passed to `addBatch`. */
  addDirect({ file, fileOffset }: Reference, batch: Buffer): void {
    const group = this.#groups.at(-1) as Group
    const earlier = (group.direct ??= []).find((write) => write.file === file)
    if (earlier === undefined) group.direct.push({ file, fileOffset, batches: [batch] })
    else earlier.batches.push(batch)
    group.bytes += batch.length
    group.directBytes += batch.length
    this.unstoredBytes += batch.length
    retain(batch)
  }

  /** Holds back writes once the journal has passed `position`, which slows down the producers. */
  allowUntil(position: Position): void {
    this.#allowedEnd = position
    this.#held?.resolve()
    this.#held = undefined
    if (this.#groups.length > 0) this.#write.schedule()
  }

  /** Queues a batch that is part of the log only once a replace marker lists it. */
  stageBatch(number: LogNumber, { base, epoch, bytes }: NewBatch): Position {
    retain(bytes)
    return this.#add({ kind: entryKind.staged, log: number, offset: base, epoch, value: bytes })
  }

  /** Queues a marker. If the disk is full, it stays queued until there is space. */
  addMarker(number: LogNumber, kind: number, offset: Offset, value: Buffer = noValue): Position {
    return this.#add({ kind, log: number, offset, epoch: 0, value })
  }

  #add(entry: Entry): Position {
    const position = this.end
    const bytes = headerBytes + entry.value.length
    let group = this.#groups.at(-1)
    const isWriting = this.#writing && this.#groups.length === 1
    if (
      group === undefined ||
      isWriting ||
      group.bytes - group.directBytes >= groupBytes ||
      group.directBytes >= groupDirectBytes
    ) {
      group = {
        position,
        entries: [],
        bytes: 0,
        direct: undefined,
        directBytes: 0,
        ends: [],
        callbacks: [],
        written: undefined,
      }
      this.#groups.push(group)
    }
    group.entries.push(entry)
    group.bytes += bytes
    this.end += bytes
    this.unstoredBytes += bytes
    // Waiting would only add latency if a single partition is active, or if the node is overloaded and has long turns.
    // Coordinators append outside a pass, when they have already waited for the end of the turn.
    const mayWait =
      isPassRunning() &&
      entry.kind === entryKind.batch &&
      entry.log !== (this.#lastLog ?? entry.log) &&
      this.unstoredBytes < waitingBytes &&
      !this.#turns.hasBacklog
    this.#lastLog = entry.log
    if (mayWait) this.#writeAfterTurn.schedule()
    else this.#write.schedule()
    return position
  }

  /** Caps the end offsets that pending appends will report to `log` at `offset`, after a truncation. */
  truncate(log: StoredListener, offset: Offset): void {
    for (const group of this.#groups)
      for (const end of group.ends) if (end.log === log && end.endOffset > offset) end.endOffset = offset
  }

  /** Resolves when everything queued so far is stored. Callers may ignore the promise. */
  stored(): Promise<void> {
    if (this.stopped !== undefined) return rejected(this.stopped)
    const last = this.#groups.at(-1)
    return last === undefined ? Promise.resolve() : (last.written ??= deferred()).promise
  }

  /** Resumes writing after a failed write. */
  resume(): void {
    this.stopped = undefined
    this.#write.schedule()
  }

  /**
   * Stops writing after a failure until `resume` is called, and rolls back the unstored entries. Batches are dropped
   * and their promises reject. Markers stay queued, positioned after the last stored entry. The caller removes the
   * batches from the logs.
   */
  rollBack(error: StorageError): void {
    this.stopped = error
    const groups = this.#groups
    this.#groups = []
    this.unstoredBytes = 0
    this.#undoesWrite = this.#writing
    this.end = this.#journal.end
    for (const { entries } of groups)
      for (const entry of entries) if (!batchKinds.includes(entry.kind)) this.#add(entry)
    for (const group of groups) reject(group, error)
  }

  /** Rejects all queued and later entries. */
  stop(error: StorageError): void {
    this.stopped = error
    const groups = this.#groups
    this.#groups = []
    this.unstoredBytes = 0
    for (const group of groups) reject(group, error)
  }

  /** Writes the queued groups. A write may complete synchronously. */
  #writeGroups(): void {
    while (!this.#writing && this.stopped === undefined) {
      const group = this.#groups[0]
      if (group === undefined) return
      if (group.position > this.#allowedEnd) return this.#hold()
      this.#writing = true
      let writing: Writing | undefined
      try {
        const { entries, direct, directBytes } = group
        writing =
          direct === undefined
            ? this.#journal.append(entries)
            : this.#journal.appendDirect(entries, direct, directBytes)
      } catch (error) {
        return this.#failed(error)
      }
      if (writing === undefined) this.#written(group)
      else this.#awaitWrite(writing, group)
    }
  }

  /**
   * Pauses writing until the drain raises the limit with `allowUntil`. A long pause is reported as a stalled disk,
   * because producers are waiting.
   */
  #hold(): void {
    if (this.#held === undefined) void this.#stalls.watch((this.#held = deferred()).promise)
  }

  #awaitWrite(writing: Writing, group: Group): void {
    this.#stalls.writeBegan()
    asLater(writing).listen(
      () => {
        this.#stalls.writeEnded()
        this.#written(group)
        if (this.#groups.length > 0) this.#write.schedule()
      },
      (error) => {
        this.#stalls.writeEnded()
        this.#failed(error)
      },
    )
  }

  #written(group: Group): void {
    this.#writing = false
    if (this.#undoesWrite) {
      this.#undoesWrite = false
      return this.#journal.undo(group.position)
    }
    // The queue was stopped during the write, and stopping it has already rejected the group.
    if (this.#groups[0] !== group) return
    this.#groups.shift()
    this.unstoredBytes -= group.bytes
    for (const end of group.ends) end.log.stored(end.endOffset)
    group.written?.resolve()
    this.#afterWrite(group.entries)
    for (const done of group.callbacks) done(undefined)
    forEachBatch(group, release)
  }

  #failed(error: unknown): void {
    // The rollback will truncate the logs, so first let the replicas process the notifications of earlier writes.
    setImmediate(() => {
      this.#writing = false
      this.#undoesWrite = false
      this.stopped = storageError(error, 'writing the journal')
      this.#onFailure(this.stopped)
    })
  }
}

/** Visits the buffers that a group has retained. */
function forEachBatch({ entries, direct }: Group, visit: (batch: Buffer) => void): void {
  for (const { kind, value } of entries) if (kind === entryKind.batch || kind === entryKind.staged) visit(value)
  if (direct !== undefined) for (const { batches } of direct) for (const batch of batches) visit(batch)
}

/**
 * Reports a failure asynchronously, when the logs have been rolled back. The batches are forfeited, because a
 * write may still be reading them.
 */
function reject(group: Group, error: StorageError): void {
  const { written, callbacks } = group
  forEachBatch(group, forfeit)
  written?.reject(error)
  for (const done of callbacks) void rejected(error).catch(done)
}
