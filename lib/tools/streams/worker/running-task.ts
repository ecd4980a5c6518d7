/** A running task: the core task, its state, and the progress of its inputs. */
import { setImmediate } from 'node:timers/promises'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { NewOffset } from '../../../client/admin/group-offsets.ts'
import type { Assignment } from '../../../client/consumer/position.ts'
import type { RecordStream } from '../../../client/consumer/fetched-batches.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { LeaderEpochs } from '../../../client/consumer/leader-epochs.ts'
import type { Input, OutputRecord, Subtopology, Task } from '../core/types.ts'
import type { Warning } from '../core/warnings.ts'
import type { StoreChanges, TaskState } from '../state/task-state.ts'
import { formatNotes, type TaskCounts, type TaskNotes } from './task-notes.ts'
import { pinOf } from './schemas.ts'

/** The work of one task that must be committed in a single transaction. */
export interface TaskCommit {
  readonly task: RunningTask
  readonly records: Iterable<OutputRecord>
  readonly changes: readonly StoreChanges[]
  readonly positions: readonly NewOffset[]
  readonly warnings: readonly Warning[]
}

/** The read progress of one input. */
interface InputProgress {
  readonly epochs: LeaderEpochs
  readonly isInternal: boolean
  nextOffset: Offset
  /** The offset returned by the last `take`. */
  takenOffset: Offset
  /** The highest known end of the partition. */
  endOffset: Offset
  /** The monotonic time at which records last arrived. */
  receivedAt: Millis
  readonly skipOffsets: readonly Offset[]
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
  readonly #startedAt: Millis
  /** The difference between the wall clock and the monotonic clock. */
  readonly #clockOffsetMs: Millis
  readonly #startedWith: string
  #outputTime: string | undefined
  #counts: TaskCounts = { late: 0, unmatched: 0, failed: 0 }

  constructor(options: {
    readonly part: Subtopology
    readonly partition: number
    readonly task: Task
    readonly state: TaskState
    readonly inputs: readonly InputStart[]
    readonly now: Millis
    readonly wallClock: Timestamp
    /** The program's `StartedWith` as JSON, which is committed in the offset metadata. */
    readonly startedWith: string
  }) {
    const { part, partition, task, state, inputs, now, wallClock, startedWith } = options
    this.part = part
    this.partition = partition
    this.inputs = inputs.map(({ topic, offset, epochs }) => ({ topic, partition, offset, epochs }))
    const tables = part.stores.filter(({ isJoined }) => isJoined)
    this.joinedTables = tables.map(({ changelog: topic }) => ({ topic, partition }))
    this.#task = task
    this.#state = state
    this.#startedWith = startedWith
    this.#startedAt = now
    this.#clockOffsetMs = wallClock - now
    const progress = new Map<string, InputProgress>()
    for (const { topic, offset, epochs, end, notes } of inputs) {
      const isInternal = part.inputs.some((input) => input.topic === topic && input.kind === 'repartition')
      const { skipOffsets = [] } = notes ?? {}
      for (const skipped of skipOffsets) task.skip(topic, skipped)
      // Version 0.6 did not commit this time, but its stream time followed the wall clock while the input was quiet.
      const receivedAt = Math.min(wallClock, notes?.receivedAt ?? (task.highestTime > 0 ? task.highestTime : wallClock))
      const read = {
        nextOffset: offset,
        takenOffset: offset,
        endOffset: end,
        receivedAt: receivedAt - this.#clockOffsetMs,
      }
      progress.set(topic, { isInternal, epochs, skipOffsets, ...read })
      if (notes !== undefined) this.#count(notes)
      if (offset >= end) task.add({ topic, records: [], count: 0, nextOffset: offset, endOffset: offset })
    }
    this.#progress = progress
  }

  /** The size of the output records and state changes since the last `take`. */
  get changedBytes(): number {
    return this.#task.sentBytes + this.#state.changedBytes
  }

  add(batch: RecordStream, now: Millis, receivedAt: Timestamp): void {
    const { topic, count, nextOffset, endOffset } = batch
    const input = this.#progress.get(topic)
    if (input === undefined || nextOffset <= input.nextOffset) return
    input.nextOffset = nextOffset
    input.endOffset = Math.max(input.endOffset, endOffset)
    if (count > 0) input.receivedAt = now
    this.#task.add({ topic, records: batch.records, count, nextOffset, endOffset: input.endOffset, receivedAt })
  }

  /** See `Task.follow`. */
  follow(topic: string, offset: Offset, marker: string): void {
    this.#task.follow(topic, offset, marker)
  }

  /**
   * Announces a batch that is being held back, so that its input is not considered caught up until `add` receives it.
   */
  expect({ topic, nextOffset }: RecordStream): void {
    const input = this.#progress.get(topic)
    if (input !== undefined) input.endOffset = Math.max(input.endOffset, nextOffset)
  }

  /** Notes that an input has records up to offset `end`. */
  reaches(topic: string, end: Offset): void {
    const input = this.#progress.get(topic)
    if (input === undefined || end <= input.endOffset) return
    input.endOffset = end
    this.#task.add({ topic, records: [], count: 0, nextOffset: input.nextOffset, endOffset: end })
  }

  /** Rewinds an input whose log was truncated to `offset`. */
  goBack(topic: string, offset: Offset): void {
    const input = this.#progress.get(topic)
    if (input === undefined) return
    input.nextOffset = offset
    input.endOffset = offset
    this.#task.add({ topic, records: [], count: 0, nextOffset: offset, endOffset: offset })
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

  /** The monotonic time at which the task started, or last received a record from a source topic. */
  get activeAt(): Millis {
    const sources = [...this.#progress.values()].filter(({ isInternal }) => !isInternal)
    return Math.max(this.#startedAt, ...sources.map(({ receivedAt }) => receivedAt))
  }

  /** Returns the source partitions that seem to be caught up, and have delivered no record since this time. */
  quietSince(time: Millis): readonly NamedPartition[] {
    return [...this.#progress].flatMap(([topic, { isInternal, nextOffset, endOffset, receivedAt }]) =>
      isInternal || nextOffset < endOffset || receivedAt > time ? [] : { topic, partition: this.partition },
    )
  }

  /** Reports the inputs as quiet that have reached the end offsets which were requested at `requestedAt`. */
  reportQuiet(
    endOf: (partition: NamedPartition) => Offset | undefined,
    requestedAt: Millis,
    idleAfterMs: Millis,
  ): void {
    // The time before a restart counts only after one idle timeout, because the producers may be restarting as well.
    const runningMs = requestedAt - this.#startedAt
    this.#task.quiet((topic) => {
      const [input, end] = [this.#progress.get(topic), endOf({ topic, partition: this.partition })]
      if (input === undefined || end === undefined || input.nextOffset < end) return undefined
      return Math.max(0, Math.min(requestedAt - input.receivedAt, runningMs < idleAfterMs ? runningMs : Infinity))
    })
  }

  /**
   * Returns the work to commit since the last call, or undefined if there is none. Must not be called while `loading`.
   */
  take(): TaskCommit | undefined {
    const { records, positions, warnings, outputTime, ...counts } = this.#task.take()
    this.#count(counts)
    const changes = this.#state.take()
    let hasMoved = records.sizeBytes > 0 || changes.length > 0 || outputTime !== this.#outputTime
    this.#outputTime = outputTime
    const offsets = positions.map(({ topic, nextOffset, metadata }, index): NewOffset => {
      const input = this.#progress.get(topic)
      hasMoved ||= input?.takenOffset !== nextOffset
      if (input !== undefined) input.takenOffset = nextOffset
      const ofInput = {
        partitions: this.part.partitions,
        metadata,
        outputTime,
        pinnedSchema: pinOf(this.part.inputs.find((own) => own.topic === topic) as Input)?.current(),
        receivedAt: input?.isInternal === false ? input.receivedAt + this.#clockOffsetMs : undefined,
        skipOffsets: input?.skipOffsets.filter((offset) => offset >= nextOffset) ?? [],
      }
      // Task-level metadata is committed only with the task's first input.
      const notes =
        index === 0
          ? formatNotes({ ...this.#counts, ...ofInput }, this.#startedWith)
          : formatNotes({ late: 0, unmatched: 0, failed: 0, ...ofInput }, undefined)
      const leaderEpoch = input?.epochs.before(nextOffset) ?? -1
      return { topic, partition: this.partition, offset: nextOffset, leaderEpoch, metadata: notes }
    })
    return hasMoved ? { task: this, records, changes, positions: offsets, warnings } : undefined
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
