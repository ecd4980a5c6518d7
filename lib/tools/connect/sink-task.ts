/**
 * Runs a sink task. As in Kafka Connect, it consumes in the group connect-NAME, so a migrated sink resumes where it
 * stopped. Offsets are committed after each write. Sinks that also store offsets in the target write each record
 * exactly once.
 */
import { fetchOffsets } from '../../client/admin/group-offsets.ts'
import type { Truncation } from '../../client/api/records.ts'
import { truncationText } from '../../client/consumer/consumer-options.ts'
import { currentEpochEnd } from '../../client/consumer/epoch-ends.ts'
import type { RecordChunk } from '../../client/consumer/fetched-batches.ts'
import { GroupConsumer } from '../../client/consumer/group-consumer.ts'
import { KafkaError } from '../../client/errors.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import { backoffMs } from '../../common/backoff.ts'
import type { Offset } from '../../common/ids.ts'
import { addBatch, type Batch, type OwnedPartition } from './sink-batch.ts'
import { settingValues } from './settings.ts'
import { Task, type TaskSetup } from './task.ts'
import { OrderError, type Progress, RetryError, type Sink, type SinkDefinition, type SinkRecord } from './types.ts'
import { delay } from '../../io/delay.ts'
import { firstOf } from './waiting.ts'
import { noteOffsets, requireOffsets } from './lost-offsets.ts'

const timeoutMs = 30_000
const sessionTimeoutMs = 10_000
const retryMs = { first: 500, max: 60_000 }
/** After this time, the task's status reports that a write is not completing. */
const slowWriteMs = 10_000
/**
 * How long records that violate a constraint wait for the records that they depend on: `next` for each additional
 * batch, and `max` in total. A task with a single partition waits only for `alone`, because the missing records arrive
 * with the source's next transaction.
 */
const orderMs = { next: 1000, alone: 2000, max: 10_000 }
const orderRecords = 20_000
/** The size at which a batch is closed. One batch is written while the next is collected. */
const writeBytes = 8 * 1024 * 1024

/** The idle time after which the stored progress is settled. */
const settleMs = 2000

/** The metadata of an offset that a user has set through the REST API. */
export const resetMetadata = 'reset'

/** Returns the consumer group of a sink's tasks. */
export function sinkGroup(name: string, config: { readonly 'consumer.override.group.id'?: string | null }): string {
  return config['consumer.override.group.id'] ?? `connect-${name}`
}

/** Runs a sink task until `signal` is aborted. Throws ConfigError, KafkaError, and errors from the sink. */
export async function runSink(definition: SinkDefinition, setup: TaskSetup, signal: AbortSignal): Promise<void> {
  const task = new Task(setup, definition)
  try {
    await new SinkTask(task).run(definition, signal)
  } finally {
    task.cluster.close()
  }
}

class SinkTask {
  readonly #task: Task
  readonly #groupId: string
  /** Assigned partitions. */
  readonly #held = new Map<string, OwnedPartition>()
  /** The pending records of the batch being written. */
  #records: Batch['records'] = new Map()
  #writing: Promise<void> = Promise.resolve()
  /** Whether the task's status already reflects a successful write. */
  #hasWritten = false
  /** Warnings about records that were deleted before they were written, keyed by partition. */
  readonly #missed = new Map<string, string>()

  constructor(task: Task) {
    this.#task = task
    this.#groupId = sinkGroup(task.setup.name, task.config)
  }

  async run(definition: SinkDefinition, signal: AbortSignal): Promise<void> {
    const { texts, started } = this.#task.setup
    const sink = await definition.open({
      ...this.#task.setup,
      config: settingValues(definition.settings, texts),
      done: (record) => void this.#records.delete(record),
      reject: (record, error) => this.#reject(record, error),
    })
    const consumer = this.#join(sink)
    try {
      started()
      await this.#copy(consumer, sink, signal)
    } finally {
      await consumer.close()
      await sink.close?.()
    }
  }

  async #reject(record: SinkRecord, error: Error): Promise<void> {
    const origin = this.#records.get(record)
    await this.#task.reject(error, 'TASK_PUT', origin && { ...origin.held, ...origin.consumed })
    // Flush the dead-letter record now. A sink that stores offsets commits next, and the record is never redelivered.
    await this.#task.flush()
    this.#records.delete(record)
  }

  #join(sink: Sink): GroupConsumer {
    const { topics, 'topics.regex': topicRegex, 'consumer.override.auto.offset.reset': reset } = this.#task.config
    const isolation =
      this.#task.config['consumer.override.isolation.level'] === 'read_committed' ? 'readCommitted' : 'readUncommitted'
    const consumer: GroupConsumer = new GroupConsumer(this.#task.cluster, {
      groupId: this.#groupId,
      retainOffsets: true,
      topics,
      // The classic protocol lets members choose the session timeout, and thus how soon a crashed task is replaced.
      ...(topicRegex === '' ? { protocol: 'classic', sessionTimeoutMs } : { topicRegex }),
      offsetReset: reset === 'latest' ? 'latest' : 'earliest',
      commits: 'manual',
      autoCommitMs: undefined,
      consumer: { isolation },
      onAssigned: (partitions) => this.#assigned(consumer, sink, partitions),
      onRevoked: (partitions) => this.#revoked(partitions),
      onLost: (partitions) => this.#revoked(partitions),
      onTruncation: (truncation) => void this.#truncated(consumer, truncation),
      onRetry: (error) => {
        if (error instanceof KafkaError && error.code === 'OFFSET_OUT_OF_RANGE') this.#miss(error.message)
        else this.#task.setup.logger.debug({ reason: error.message }, 'retrying')
      },
    })
    return consumer
  }

  /** Reports records that were deleted before they were read, for example by retention while no worker was running. */
  #miss(reason: string): void {
    this.#task.setup.logger.warn({ reason }, 'records were deleted before they were consumed')
    this.#missed.set(reason.replace(/ continues .*/, ''), `records were deleted before they were written: ${reason}`)
    this.#report('')
  }

  /** Updates the task's status. Warnings about missed records are always included. */
  #report(detail: string): void {
    this.#task.setup.report([detail, ...this.#missed.values()].filter((message) => message !== '').join('; '))
  }

  /**
   * Positions newly assigned partitions. A sink that stores offsets can be at most one write ahead of the group's
   * committed offset, and then resumes from its stored offset. Any other committed offset was set deliberately and
   * takes precedence.
   */
  async #assigned(consumer: GroupConsumer, sink: Sink, partitions: readonly NamedPartition[]): Promise<void> {
    for (const partition of partitions)
      this.#held.set(partitionKey(partition), { ...partition, from: -1, committed: -1 })
    await requireOffsets(
      this.#task,
      this.#groupId,
      partitions.map(({ topic }) => topic),
    )
    if (sink.progress === undefined) return
    const coordinator = new GroupCoordinator(this.#task.cluster, this.#groupId)
    // The sink rejects a write if its offsets have changed since they were read. Read them first, so that this check
    // also covers a task that is paused here while other tasks write and commit.
    const written = new Map((await sink.progress(partitions)).map((progress) => [partitionKey(progress), progress]))
    const committed = await fetchOffsets(coordinator, partitions, timeoutMs, consumer.membership)
    for (const [key, { from, to }] of written) {
      const held = this.#held.get(key)
      if (held !== undefined && from < to) held.unsettled = to
    }
    for (const commit of committed) {
      const own = written.get(partitionKey(commit))
      const isAhead = own !== undefined && own.from === commit.offset && commit.metadata !== resetMetadata
      const start = isAhead ? await this.#endOfWrite(own) : commit.offset
      // The consumer chose its position before this callback, and the group may have committed since then.
      consumer.seek(commit, start)
      const held = this.#held.get(partitionKey(commit))
      if (held !== undefined)
        Object.assign(held, { from: start, committed: commit.metadata === resetMetadata ? -1 : commit.offset })
    }
  }

  /** Returns the end of the written records that the log still has. After a recovery, others have their offsets. */
  async #endOfWrite({ from, to, leaderEpoch = -1, ...partition }: Progress): Promise<Offset> {
    const isKnown = from < to && leaderEpoch >= 0
    const end = isKnown ? await currentEpochEnd(this.#task.cluster, partition, leaderEpoch, timeoutMs) : undefined
    return Math.max(from, Math.min(to, end?.endOffset ?? to))
  }

  /**
   * Handles log truncation by rereading from the first unwritten offset or the truncation point, whichever is lower.
   */
  async #truncated(consumer: GroupConsumer, truncation: Truncation): Promise<void> {
    const { topic, partition, to } = truncation
    const key = partitionKey(truncation)
    this.#task.setup.logger.warn({ reason: truncationText(truncation) }, 'the log was truncated')
    const old = this.#held.get(key)
    if (old === undefined) return
    consumer.pause(truncation)
    const held = { topic, partition, from: -1, committed: old.committed }
    this.#held.set(key, held)
    await this.#writing.catch(() => undefined)
    // The partition may have been revoked in the meantime.
    if (!this.#isHeld(held)) return
    held.from = old.from < 0 ? to : Math.min(old.from, to)
    consumer.seek(truncation, held.from)
    consumer.resume(truncation)
  }

  /** Waits for the write in flight. The partitions' next owner processes the remaining records. */
  async #revoked(partitions: readonly NamedPartition[]): Promise<void> {
    for (const partition of partitions) this.#held.delete(partitionKey(partition))
    await this.#writing.catch(() => undefined)
  }

  /** Writes batches in a loop, collecting the next batch while the current one is written. */
  async #copy(consumer: GroupConsumer, sink: Sink, signal: AbortSignal): Promise<void> {
    const batches = this.#batches(consumer, signal)
    const collect = (): Promise<IteratorResult<Batch, undefined>> => {
      const collected = batches.next()
      // Prevent an unhandled rejection. The promise is awaited later, if at all.
      collected.catch(() => undefined)
      return collected
    }
    let next = collect()
    /** Appends the next batch if it arrives in time. */
    const extend = async (batch: Batch): Promise<boolean> => {
      const { value: more } = (await firstOf(next, this.#task.setup.clock, orderMs.next, signal)) ?? {}
      if (more === undefined) return false
      next = collect()
      addBatch(batch, more)
      return true
    }
    for (;;) {
      const soon = await firstOf(next, this.#task.setup.clock, settleMs)
      if (soon?.value === undefined) await this.#settleIdle(sink)
      const { value: batch } = await next
      if (batch === undefined) return
      next = collect()
      await this.#write(consumer, sink, batch, () => extend(batch), signal)
    }
  }

  /**
   * Stores that the last write needs no recovery. Until then, a group offset at the start of that write looks like a
   * lost commit, even if a user has reset it.
   */
  async #settle(sink: Sink, partitions: readonly OwnedPartition[]): Promise<void> {
    const progress = partitions.flatMap(({ topic, partition, unsettled: to }) =>
      to === undefined ? [] : { topic, partition, from: to, to },
    )
    if (progress.length > 0) await sink.write([], progress)
    for (const held of partitions) held.unsettled = undefined
  }

  async #settleIdle(sink: Sink): Promise<void> {
    const committed = [...this.#held.values()].filter((held) => held.from >= 0 && held.committed === held.from)
    this.#writing = this.#settle(sink, committed).catch((error: unknown) => {
      if (!(error instanceof RetryError)) throw error
      this.#task.setup.logger.warn({ reason: error.message }, 'failed to update the offsets in the target')
    })
    await this.#writing
  }

  /** Yields batches. Small chunks are combined for as long as they are available without waiting. */
  async *#batches(consumer: GroupConsumer, signal: AbortSignal): AsyncGenerator<Batch, undefined> {
    const limit = this.#task.config['consumer.override.max.poll.records']
    let next = this.#next(consumer)
    for (;;) {
      const batch: Batch = { records: new Map(), bytes: 0, taken: 0, ends: new Map() }
      while (batch.taken < limit && batch.bytes < writeBytes) {
        const fetched = await firstOf(next, this.#task.setup.clock, batch.taken === 0 ? undefined : 1, signal)
        if (fetched === undefined) break
        next = this.#next(consumer)
        next.catch(() => undefined)
        await this.#take(batch, fetched.chunk, fetched.held)
      }
      const hasEnded = batch.taken === 0
      if (hasEnded) return undefined
      yield batch
    }
  }

  /** Fetches a chunk and releases it immediately, so that a rebalance never waits for a sink that cannot write. */
  async #next(consumer: GroupConsumer) {
    const chunk = await consumer.next()
    consumer.release()
    return chunk && { chunk, held: this.#held.get(partitionKey(chunk)) }
  }

  /** Adds a chunk to a batch. `held` is the partition's assignment at the time when the chunk was fetched. */
  async #take(
    batch: Batch,
    { records, nextOffset, leaderEpoch }: RecordChunk,
    held: OwnedPartition | undefined,
  ): Promise<void> {
    if (held === undefined || !this.#isHeld(held)) return
    batch.taken += Math.max(1, records.length)
    for (const consumed of records) {
      const record = await this.#task.decode(held, consumed)
      if (record === undefined) continue
      batch.records.set(record, { consumed, held })
      batch.bytes += (consumed.key?.length ?? 0) + (consumed.value?.length ?? 0)
    }
    if (held.from < 0) held.from = records[0]?.offset ?? nextOffset
    if (leaderEpoch >= 0) held.leaderEpoch = leaderEpoch
    batch.ends.set(held, nextOffset)
  }

  #isHeld(held: OwnedPartition): boolean {
    return this.#held.get(partitionKey(held)) === held
  }

  /** Writes a batch and commits its offsets, retrying for as long as the sink requests retries. */
  async #write(
    consumer: GroupConsumer,
    sink: Sink,
    { records, ends }: Batch,
    extend: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const { logger, clock } = this.#task.setup
    this.#records = records
    let orderedAt = Infinity
    for (let failures = 1; !signal.aborted; failures++) {
      const due = [...ends].filter(([held, to]) => this.#isHeld(held) && held.from < to)
      if (due.length === 0) return
      for (const [record, { held }] of records) if (!this.#isHeld(held)) records.delete(record)
      const { size } = records
      this.#writing = this.#attempt(consumer, sink, [...records.keys()], due)
      const silence = clock.after(slowWriteMs, () => {
        this.#hasWritten = false
        this.#report(`the target has not responded for ${slowWriteMs / 1000} s`)
      })
      try {
        await this.#writing.finally(() => silence.cancel())
        if (failures > 1 || !this.#hasWritten) this.#report('')
        this.#hasWritten = true
        return
      } catch (error) {
        if (error instanceof OrderError) {
          orderedAt = Math.min(orderedAt, clock.monotonic())
          const isAlone = this.#held.size === 1 && this.#task.config['tasks.max'] === 1
          const maxMs = isAlone ? orderMs.alone : orderMs.max
          const isOver = clock.monotonic() - orderedAt > maxMs || records.size > orderRecords
          // Another task may write the rows that these records depend on, so retry once more after a delay.
          if (!isOver && ((await extend()) || clock.monotonic() - orderedAt < 2 * orderMs.next)) continue
          for (const [record, reason] of error.reasons) await this.#reject(record, reason)
          continue
        }
        if (!(error instanceof RetryError)) throw error
        if (records.size < size) failures = 1
        const pauseMs = error.afterMs ?? backoffMs(failures, retryMs.first, retryMs.max)
        logger.warn({ reason: error.message, pauseMs }, 'the target is not accepting writes; will retry')
        this.#report(error.message)
        await delay(clock, pauseMs, signal)
      }
    }
  }

  async #attempt(
    consumer: GroupConsumer,
    sink: Sink,
    records: readonly SinkRecord[],
    due: readonly (readonly [OwnedPartition, Offset])[],
  ): Promise<void> {
    const partitions = due.map(([held]) => held)
    await this.#settle(
      sink,
      partitions.filter(({ from, unsettled = 0 }) => from < unsettled),
    )
    // Exactly-once delivery requires the group's offsets to be at most one write behind the sink's.
    const late = partitions.filter(({ from, committed }) => from !== committed)
    if (sink.progress !== undefined && late.length > 0) await this.#commit(consumer, late)
    await this.#task.flush()
    if (records.length > 0)
      await sink.write(
        records,
        due.map(([{ topic, partition, from, leaderEpoch }, to]) => ({ topic, partition, from, to, leaderEpoch })),
      )
    for (const [held, to] of due) {
      held.from = to
      if (records.length > 0 && sink.progress !== undefined) held.unsettled = to
    }
    // A failed commit is harmless: either the partitions have a new owner, or the next commit covers it.
    await this.#commit(consumer, partitions).catch((error: unknown) =>
      this.#task.setup.logger.warn({ reason: String(error) }, 'failed to commit offsets'),
    )
  }

  /** Commits each partition's `from` offset. All records below it have been written. */
  async #commit(consumer: GroupConsumer, partitions: readonly OwnedPartition[]): Promise<void> {
    await consumer.commitOffsets(partitions.map(({ topic, partition, from }) => ({ topic, partition, offset: from })))
    for (const held of partitions) held.committed = held.from
    await noteOffsets(
      this.#task,
      this.#groupId,
      partitions.map(({ topic }) => topic),
    )
  }
}
