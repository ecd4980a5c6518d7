/** A running task: the core task, its state, and the progress of its inputs. */
import { setImmediate } from 'node:timers/promises'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { NewOffset } from '../../../client/admin/group-offsets.ts'
import type { Assignment } from '../../../client/consumer/position.ts'
import type { RecordStream } from '../../../client/consumer/fetched-batches.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { LeaderEpochs } from '../../../client/consumer/leader-epochs.ts'
import type { OutputRecord, Subtopology, Task } from '../core/types.ts'
import type { StoreChanges, TaskState } from '../state/task-state.ts'
import { formatNotes, type TaskCounts, type TaskNotes } from './task-notes.ts'

/** The work of one task that must be committed in a single transaction. */
export interface TaskCommit {
  readonly task: RunningTask
  readonly records: Iterable<OutputRecord>
  readonly changes: readonly StoreChanges[]
  readonly positions: readonly NewOffset[]
}

/** The read progress of one input. */
interface InputProgress {
  readonly epochs: LeaderEpochs
  readonly isInternal: boolean
  nextOffset: Offset
  /** The offset returned by the last `take`. */
  takenOffset: Offset
  highWatermark: Offset
  /** The monotonic time at which records last arrived. */
  receivedAt: Millis
}

/** The starting position of an input. */
export interface InputStart {
  readonly topic: string
  readonly offset: Offset
  readonly epochs: LeaderEpochs
  readonly end: Offset
  /** The metadata of the committed offset, or undefined if no offset has been committed. */
  readonly notes: TaskNotes | undefined
}

/** Feeds fetched records to a core task and collects its output for commits. */
export class RunningTask {
  readonly part: Subtopology
  readonly partition: number
  /** The input partitions with their starting offsets. */
  readonly inputs: readonly Assignment[]
  /** The table partitions that must be read to their end before a record is joined. */
  readonly joinedTables: readonly NamedPartition[]
  /** Set while the task waits for state to load or yields to the event loop. */
  loading: Promise<void> | undefined
  readonly #task: Task
  readonly #state: TaskState
  readonly #progress: ReadonlyMap<string, InputProgress>
  #advancedAt: Millis = -Infinity
  readonly #startedWith: string
  #counts: TaskCounts = { late: 0, unmatched: 0, failed: 0 }

  constructor(options: {
    readonly part: Subtopology
    readonly partition: number
    readonly task: Task
    readonly state: TaskState
    readonly inputs: readonly InputStart[]
    readonly now: Millis
    /** The program's `StartedWith` as JSON, which is committed in the offset metadata. */
    readonly startedWith: string
  }) {
    const { part, partition, task, state, inputs, now, startedWith } = options
    this.part = part
    this.partition = partition
    this.inputs = inputs.map(({ topic, offset, epochs }) => ({ topic, partition, offset, epochs }))
    const tables = part.stores.filter(({ isJoined }) => isJoined)
    this.joinedTables = tables.map(({ changelog: topic }) => ({ topic, partition }))
    this.#task = task
    this.#state = state
    this.#startedWith = startedWith
    const progress = new Map<string, InputProgress>()
    for (const { topic, offset, epochs, end, notes } of inputs) {
      const isInternal = part.inputs.some((input) => input.topic === topic && input.kind === 'repartition')
      const read = { nextOffset: offset, takenOffset: offset, highWatermark: end, receivedAt: now }
      progress.set(topic, { isInternal, epochs, ...read })
      if (notes !== undefined) this.#count(notes)
      if (offset >= end) task.add({ topic, records: [], count: 0, nextOffset: offset, highWatermark: offset })
    }
    this.#progress = progress
  }

  /** The size of the output records and state changes since the last `take`. */
  get changedBytes(): number {
    return this.#task.sentBytes + this.#state.changedBytes
  }

  add(batch: RecordStream, now: Millis): void {
    const { topic, count, nextOffset, highWatermark } = batch
    const input = this.#progress.get(topic)
    if (input === undefined || nextOffset <= input.nextOffset) return
    input.nextOffset = nextOffset
    input.highWatermark = highWatermark
    if (count > 0) input.receivedAt = now
    this.#task.add(batch)
  }

  /**
   * Announces a batch that is being held back, so that its input is not considered caught up until `add` receives it.
   */
  expect({ topic, nextOffset }: RecordStream): void {
    const input = this.#progress.get(topic)
    if (input !== undefined) input.highWatermark = Math.max(input.highWatermark, nextOffset)
  }

  /** Notes that an input has records up to offset `end`. */
  reaches(topic: string, end: Offset): void {
    const input = this.#progress.get(topic)
    if (input === undefined || end <= input.highWatermark) return
    input.highWatermark = end
    this.#task.add({ topic, records: [], count: 0, nextOffset: input.nextOffset, highWatermark: end })
  }

  /** Rewinds an input whose log was truncated to `offset`. */
  goBack(topic: string, offset: Offset): void {
    const input = this.#progress.get(topic)
    if (input === undefined) return
    input.nextOffset = offset
    input.highWatermark = offset
    this.#task.add({ topic, records: [], count: 0, nextOffset: offset, highWatermark: offset })
  }

  /** Returns whether a topic is a repartition topic, from which processed records can be deleted. */
  isInternal(topic: string): boolean {
    return this.#progress.get(topic)?.isInternal === true
  }

  /** Returns the number of a topic's records that are queued until other inputs catch up. */
  waiting(topic: string): number {
    return this.#task.waiting(topic)
  }

  /**
   * Processes queued records, and throws the task's errors. If the task yields, `onTurn` is called when the caller
   * should call `process` again, or with an error if state could not be loaded.
   */
  process(onTurn: (error?: unknown) => void): void {
    if (this.loading !== undefined || this.#task.process()) return
    const go = (error?: unknown): void => {
      this.loading = undefined
      onTurn(error)
    }
    this.loading = Promise.all([this.#state.loaded(), setImmediate()]).then(() => go(), go)
  }

  /** Advances stream time with the wall clock if all inputs are caught up and have been idle for `idleAfterMs`. */
  advance(idleAfterMs: Millis, now: Millis, wallClock: number): boolean {
    let lastReceivedAt = -Infinity
    for (const { isInternal, nextOffset, highWatermark, receivedAt } of this.#progress.values()) {
      if (nextOffset < highWatermark) return false
      if (!isInternal) lastReceivedAt = Math.max(lastReceivedAt, receivedAt)
    }
    const quietMs = now - lastReceivedAt
    // Advance less often the longer the input is idle, because each advance writes time markers downstream.
    if (quietMs < idleAfterMs || now - this.#advancedAt < quietMs / 20) return false
    this.#advancedAt = now
    this.#task.advance(wallClock - idleAfterMs)
    return true
  }

  /**
   * Returns the work to commit since the last call, or undefined if there is none. Must not be called while `loading`.
   */
  take(): TaskCommit | undefined {
    const { records, positions, ...counts } = this.#task.take()
    this.#count(counts)
    const changes = this.#state.take()
    let hasMoved = records.sizeBytes > 0 || changes.length > 0
    const offsets = positions.map(({ topic, nextOffset, metadata }, index): NewOffset => {
      const input = this.#progress.get(topic)
      hasMoved ||= input?.takenOffset !== nextOffset
      if (input !== undefined) input.takenOffset = nextOffset
      const { partitions } = this.part
      // Task-level metadata is committed only with the task's first input.
      const notes =
        index === 0
          ? formatNotes({ ...this.#counts, partitions, metadata }, this.#startedWith)
          : formatNotes({ late: 0, unmatched: 0, failed: 0, partitions, metadata }, undefined)
      const leaderEpoch = input?.epochs.before(nextOffset) ?? -1
      return { topic, partition: this.partition, offset: nextOffset, leaderEpoch, metadata: notes }
    })
    return hasMoved ? { task: this, records, changes, positions: offsets } : undefined
  }

  #count({ late, unmatched, failed }: TaskCounts): void {
    const counts = this.#counts
    this.#counts = {
      late: counts.late + late,
      unmatched: counts.unmatched + unmatched,
      failed: counts.failed + failed,
    }
  }

  /** Notes that the changes from the last `take` have been written to the database. */
  written(): void {
    this.#state.written()
  }
}
