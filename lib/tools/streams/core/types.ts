/**
 * The interface between a worker and the streams core. The core is synchronous and does no I/O. Its inputs are records
 * and the time; its outputs are records, state changes and positions. The `trial` test driver runs the same core.
 *
 * 1. `planOf(graph, partitionsOf)` in plan.ts builds the `Plan`: the sub-topologies and the topics that must exist.
 * 2. A worker that is assigned a partition restores the state stores and creates a SubtopologyTask (core/task.ts).
 * 3. The worker calls `add` and `process` in a loop. To commit, it sends `take().records`, commits `take().positions`,
 * ends the transaction, and then writes the state changes to disk.
 * 4. After any error, including a failed transaction, the worker discards the task and its state changes, and resumes
 * from the last commit.
 *
 * `Program.run(options)` and `samsa stream run` call `runTasks` in worker/run-tasks.ts.
 */
import type { Position } from '../../../client/api/records.ts'
import type { ConsumedRecord, RecordStream } from '../../../client/consumer/fetched-batches.ts'
import type { Step } from './graph.ts'
import type { Warning } from './warnings.ts'

/** The execution plan of a program: sub-topologies that are connected only through topics. */
export interface Plan {
  /** The program's name, which is also its group id and the prefix of its internal topics. */
  readonly program: string
  readonly parts: readonly Subtopology[]
  /** Internal topics, to be created before the program starts. */
  readonly topics: readonly InternalTopic[]
  /**
   * The idle timeout, after which a quiet partition no longer holds back the others. If all input is quiet for this
   * long, results that wait for a time are emitted as if stream time continued. If undefined, neither happens.
   */
  readonly idleAfterMs: number | undefined
  /** Whether results wait for records even if all input is quiet, and each source topic has its own time. */
  readonly isStrict: boolean
  /** The `max.message.bytes` of the topics that the program writes to, where known. */
  readonly maxRecordBytes: ReadonlyMap<string, number>
  /** The `message.timestamp.after.max.ms` of the topics that receive event times, where known. */
  readonly maxAheadMs?: ReadonlyMap<string, number>
  /** The ids of the program's topics when it started. */
  readonly topicIds?: ReadonlyMap<string, string>
  /** Whether tasks commit the time of their output for other programs. See upstream-time.ts. */
  readonly publishesTime?: boolean
  /** The dead-letter topic. If undefined, a record that cannot be processed stops the program. */
  readonly errorTopic: string | undefined
}

/** A sub-topology: steps with no topic between them. One task processes the same partition number of all its inputs. */
export interface Subtopology {
  /** Index in `Plan.parts`. */
  readonly id: number
  readonly inputs: readonly Input[]
  /** The number of tasks, which equals the partition count of every input. */
  readonly partitions: number
  readonly stores: readonly Store[]
  /** The steps that each task runs, in topological order. */
  readonly graph: readonly Step[]
}

/** An input topic of a sub-topology. */
export interface Input {
  readonly topic: string
  /** `repartition` is the internal topic of a `keyBy`. Its records may be deleted once they are committed. */
  readonly kind: 'stream' | 'table' | 'repartition'
  /** The step whose records the topic contains. */
  readonly step: Step
  /** The number of senders of time markers: the writers of a repartition topic, 1 for an upstream program, or 0. */
  readonly writers: number
  /** Whether the codec uses a schema registry. */
  readonly hasSchemas?: boolean
}

/** A state store of a sub-topology. Store names are unique within a program. */
export interface Store {
  readonly name: string
  /**
   * The compacted topic that the store is restored from. A table uses its source topic: the records' keys and values
   * are stored in bucket 0, and no separate changelog is written.
   */
  readonly changelog: string
  readonly isTable: boolean
  /** Whether a stream is joined with this table. If so, a task reads the table to its end before processing records. */
  readonly isJoined: boolean
  /** Whether a table's codec uses a schema registry. */
  readonly hasSchemas?: boolean
}

/**
 * A topic that the program creates for itself. Repartition topics have no time-based retention, because their records
 * carry event timestamps that may be years old.
 */
export interface InternalTopic {
  readonly name: string
  readonly kind: 'repartition' | 'changelog' | 'table'
  readonly partitions: number
}

/** A stored value. A string is equivalent to its UTF-8 bytes, and a store may return either form. */
export type StateValue = string | Uint8Array

/** The highest bucket, which holds an operator's own times. This number and its successor both fit in six bytes. */
export const lastBucket = 2 ** 48 - 2

/** An entry of a store. */
export interface StateEntry {
  readonly bucket: number
  readonly key: string
  readonly value: StateValue
}

/**
 * The state of one task. Changes are visible immediately, and are buffered until the worker commits them. Entries are
 * grouped into time buckets numbered from 0 to `lastBucket`; bucket 0 holds entries that never expire. Expired buckets
 * are read once with `range`, and then deleted entry by entry.
 */
export interface StateStore {
  get(store: string, bucket: number, key: string): StateValue | undefined
  put(store: string, bucket: number, key: string, value: StateValue): void
  delete(store: string, bucket: number, key: string): void
  /**
   * Returns the entries of the buckets in [from, to), ordered by bucket and key (any stable key order is acceptable).
   * It is called whenever time advances, so an empty range must be cheap. Returns undefined if the entries must first
   * be loaded from disk; the task then yields, and requests the same range in the next call of `process`.
   */
  range(store: string, from: number, to: number): readonly StateEntry[] | undefined
}

/** A record fetched from an input topic. */
export type InputRecord = ConsumedRecord

/** Records of one partition, as consumers return them, with the wall-clock time of their arrival. */
export type InputBatch = Omit<RecordStream, 'partition' | 'highWatermark'> & { readonly receivedAt?: number }

/** A record to send. */
export interface OutputRecord {
  readonly topic: string
  /** The target partition. If undefined, the partition is chosen by the key's hash, as in a producer. */
  readonly partition: number | undefined
  readonly key: Uint8Array | string | null
  readonly value: Uint8Array | null
  readonly timestamp: number
  readonly headers: readonly (readonly [string, Uint8Array | string | null])[]
}

/** The position at which an input resumes. `metadata` holds the task's stream time and is committed with the offset. */
export interface TaskPosition extends Position {
  readonly metadata: string
}

/** The output of a task since the previous call of `take`. */
export interface TaskOutput {
  readonly records: Iterable<OutputRecord> & { readonly sizeBytes: number }
  /** The positions of all inputs, including inputs that have not advanced. */
  readonly positions: readonly TaskPosition[]
  /** The time marker for other programs, if the task publishes one. */
  readonly outputTime: string | undefined
  /** The number of records that were too late for a window. `records` includes them if a late-record topic is set. */
  readonly late: number
  /** The number of records for which a join found no match. */
  readonly unmatched: number
  /** The number of records that could not be processed. `records` includes their dead-letter records. */
  readonly failed: number
  readonly warnings: readonly Warning[]
}

/** One sub-topology running on one partition. */
export interface Task {
  /**
   * Queues the next records of an input without processing them. A task with several inputs processes the oldest record
   * first, so it waits until each input either has records or has been read to its end. Pass an empty batch to signal
   * the end of an empty partition.
   */
  add(batch: InputBatch): void
  /** Returns the approximate number of queued records for a topic. The caller should pause a topic that has many. */
  waiting(topic: string): number
  /**
   * Processes as many queued records as possible. Returns false if a state range must be loaded first or much work
   * remains; the caller must then wait for the state, yield to the event loop, and call it again.
   *
   * @throws {RecordError} If a record cannot be processed and the program has no dead-letter topic.
   */
  process(): boolean
  /**
   * Reports how long each source topic has been caught up without a record; undefined keeps the last report. Call
   * `process` afterwards. Each call makes the task write time markers, so call it less often the longer all is quiet.
   */
  quiet(quietMsOf: (topic: string) => number | undefined): void
  /** Queues the time marker of an upstream program, which applies once the input is processed up to this offset. */
  follow(topic: string, offset: number, marker: string): void
  /** Makes the task skip an input record when it reaches it. */
  skip(topic: string, offset: number): void
  /** The highest event time in the task's source topics. */
  readonly highestTime: number
  /** The task's stream time in milliseconds since the Unix epoch, or -Infinity before the first record. */
  readonly time: number
  /** The size of the output records that the next `take` will return. */
  readonly sentBytes: number
  /** Returns and clears the output for a commit. Call it only after `process` has returned true. */
  take(): TaskOutput
}
