/**
 * Runs the tasks that the consumer group assigns to this process. Records are processed as they arrive. Output, state
 * changes and offsets are committed ten times per second, while processing continues. After a failure, all tasks
 * restart from the last commit.
 */
import { setImmediate } from 'node:timers/promises'
import type { Millis } from '../../../common/ids.ts'
import { earliestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Truncation } from '../../../client/api/records.ts'
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import { truncationText } from '../../../client/consumer/consumer-options.ts'
import { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import type { RecordStream } from '../../../client/consumer/fetched-batches.ts'
import type { Assignment } from '../../../client/consumer/position.ts'
import { KafkaError, ResponseError, shouldRetry } from '../../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import { WarningLog } from '../core/warnings.ts'
import { checkInputs, InputChangedError, taskCount } from './added-partitions.ts'
import { Committer } from './committer.ts'
import { QuietInputs } from './quiet-inputs.ts'
import type { RunningTask } from './running-task.ts'
import { inputSchemaLoading } from './schemas.ts'
import { TableEnds } from './table-ends.ts'
import { taskAssignor } from './task-assignor.ts'
import { type TaskDeps, TaskOpener } from './task-opener.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { UpstreamPrograms } from './upstream-programs.ts'

/** Dependencies of a streams worker. */
export interface WorkerDeps extends TaskDeps {
  readonly producerCluster: Cluster
  readonly isTransactional: boolean
  /** Called with each error that is retried. */
  readonly onRetry: (error: Error) => void
  /** Reports records that were dropped. */
  readonly warn: (text: string) => void
  /** Called when the assigned tasks have started. */
  readonly onStart: (tasks: readonly RunningTask[]) => void
  /** Awaited after each commit. */
  readonly onCommit: () => Promise<void>
  /** Called when the tasks have been closed. */
  readonly onEnd: () => void
}

const commitMs: Millis = 100
/**
 * Output and state changes are buffered in memory, so reaching this size triggers a commit before the interval ends.
 */
const commitBytes = 1 << 20
/** An input is paused when more than this many of its records are waiting for other inputs to catch up. */
const maxQueuedRecords = 20_000
/** The minimum interval between two requests for the end offsets of tables. */
const tableEndsMs: Millis = 5
/** The maximum processing time before yielding to the event loop. */
const turnMs: Millis = 10
/** The interval at which quiet inputs and added partitions are detected. */
const clockMs: Millis = 1000
const requestMs: Millis = 30_000
const retryMs: Millis = 500
/** After this many consecutive failures, only errors that are known to be transient are retried. */
const maxFailures = 10
/** The time after which other processes take over a crashed process's tasks. Brokers require at least 6 s. */
const sessionTimeoutMs: Millis = 10_000

/** A streams worker. `run` may be called only once. */
export class Worker {
  readonly #deps: WorkerDeps
  readonly #opener: TaskOpener
  readonly #committer: Committer
  readonly #consumer: Fetcher
  readonly #tableEnds: TableEnds
  readonly #upstream: UpstreamPrograms
  readonly #warnings = new WarningLog()
  #members: GroupConsumer | undefined
  #tasks: readonly RunningTask[] = []
  /** The tasks, keyed by input partition. */
  readonly #byInput = new Map<string, RunningTask>()
  readonly #paused = new Set<string>()
  /** Incremented whenever the tasks are closed, so that callbacks of earlier tasks can be ignored. */
  #round = 0
  #committing: Promise<void> | undefined
  #failures = 0
  #failure: Error | undefined
  #closing: Promise<void> | undefined

  constructor(deps: WorkerDeps) {
    this.#deps = deps
    this.#opener = new TaskOpener(deps)
    this.#committer = new Committer(deps)
    this.#upstream = new UpstreamPrograms({ ...deps, isClosed: () => this.#isClosed })
    this.#tableEnds = new TableEnds({
      pause: () => deps.cluster.delay(tableEndsMs),
      endsOf: (tables) => this.#upstream.endsOf(tables),
      release: (task, batch) => {
        if (this.#byInput.get(partitionKey(batch)) === task) this.#add(task, batch)
      },
      onFailure: (error) => void (this.#isClosed || this.#restart(error)),
    })
    this.#consumer = new Fetcher(deps.cluster, {
      isolation: 'readCommitted',
      maxBytes: 512 << 10,
      partitionMaxBytes: 256 << 10,
      maxBufferedBytes: 1 << 20,
      prepare: inputSchemaLoading(deps.plan),
      retryTimeoutMs: Infinity,
      onRetry: deps.onRetry,
      onOutOfRange: (assignment) => void this.#continueAtStart(assignment),
      onTruncation: (truncation) => void this.#truncated(truncation),
    })
  }

  /** Runs until `close` is called. Throws KafkaError, StorageError, and errors from the program's own code. */
  async run(): Promise<void> {
    await this.#committer.recover()
    if (this.#isClosed) return
    const members = this.#join()
      .next()
      .then(() => undefined)
    try {
      await Promise.race([members, Promise.all([this.#read(), this.#keepCommitting()])])
    } finally {
      await this.close()
      await members.catch(() => undefined)
      for (const text of this.#warnings.due(Infinity)) this.#deps.warn(text)
    }
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Commits the processed records and releases the tasks. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  async #close(): Promise<void> {
    await this.#members?.close()
    this.#drop()
    this.#consumer.close()
  }

  get #isClosed(): boolean {
    return this.#closing !== undefined
  }

  /**
   * Joins the group, which is used only for assignment. A separate consumer reads the partitions once state is
   * restored.
   */
  #join(): GroupConsumer {
    const { cluster, plan, database, onRetry } = this.#deps
    const members = new GroupConsumer(cluster, {
      groupId: plan.program,
      // Include the task count, so that a new count changes the instance id and the group reassigns all partitions.
      instanceId: `${database.id}-${taskCount(plan)}`,
      topics: [...new Set(plan.parts.flatMap(({ inputs }) => inputs.map(({ topic }) => topic)))],
      // Use the classic protocol. With the consumer protocol, a static member that was killed cannot rejoin until its
      // session has expired.
      protocol: 'classic',
      classicAssignor: taskAssignor(plan.parts),
      sessionTimeoutMs,
      heartbeatIntervalMs: 1000,
      offsetReset: 'earliest',
      commits: 'manual',
      autoCommitMs: undefined,
      onRetry,
      onAssigned: (partitions) => {
        for (const partition of partitions) members.pause(partition)
        this.#drop()
        void this.#open(partitions)
      },
      onRevoked: () => this.#release(),
      onLost: () => this.#drop(),
    })
    return (this.#members = members)
  }

  async #open(partitions: readonly NamedPartition[]): Promise<void> {
    const round = this.#round
    const isCancelled = (): boolean => round !== this.#round
    try {
      await this.#committing
      await this.#committer.recover()
      const tasks = await this.#opener.open(partitions, isCancelled)
      if (isCancelled()) return
      this.#tasks = tasks
      for (const task of tasks) for (const input of task.inputs) this.#byInput.set(partitionKey(input), task)
      this.#consumer.assign(tasks.flatMap(({ inputs }) => inputs))
      this.#deps.onStart(tasks)
    } catch (error) {
      if (!isCancelled()) this.#restart(error)
    }
  }

  async #read(): Promise<void> {
    let turnAt = this.#now()
    for (;;) {
      const batch = await this.#consumer.nextStream()
      if (batch === undefined) return
      const task = this.#byInput.get(partitionKey(batch))
      if (task === undefined) continue
      if (task.joinedTables.length === 0 || task.joinedTables.some(({ topic }) => topic === batch.topic))
        this.#add(task, batch)
      else await this.#hold(task, batch)
      if (this.#now() - turnAt > turnMs) {
        await setImmediate()
        turnAt = this.#now()
      }
      while (this.#changedBytes() > commitBytes && !this.#isClosed) await this.#commit()
    }
  }

  async #hold(task: RunningTask, batch: RecordStream): Promise<void> {
    const room = this.#tableEnds.hold(task, batch)
    // The held batches may be waiting for rows that this process has to read and copy first.
    if (room !== undefined && this.#deps.plan.topics.some(({ kind }) => kind === 'table')) this.#pause(batch)
    else await room
  }

  #add(task: RunningTask, batch: RecordStream): void {
    task.add(batch, this.#now(), this.#deps.cluster.deps.clock.now())
    this.#process(task)
    if (task.waiting(batch.topic) > maxQueuedRecords) this.#pause(batch)
  }

  #pause(partition: NamedPartition): void {
    this.#consumer.pause(partition)
    this.#paused.add(partitionKey(partition))
  }

  #process(task: RunningTask): void {
    const round = this.#round
    try {
      task.process((error) => {
        if (round !== this.#round) return
        if (error === undefined) this.#process(task)
        else this.fail(error)
      })
      if (this.#paused.size === 0 || (this.#tableEnds.isFull && task.joinedTables.length > 0)) return
      for (const input of task.inputs)
        if (task.waiting(input.topic) <= maxQueuedRecords / 2 && this.#paused.delete(partitionKey(input)))
          this.#consumer.resume(input)
    } catch (error) {
      this.fail(error)
    }
  }

  #processAll(): void {
    if (!this.#isClosed) for (const task of this.#tasks) this.#process(task)
  }

  #changedBytes(): number {
    return this.#tasks.reduce((sum, { changedBytes }) => sum + changedBytes, 0)
  }

  async #keepCommitting(): Promise<void> {
    const { cluster, plan, onRetry } = this.#deps
    const quietInputs = new QuietInputs(cluster, plan)
    let clockAt = this.#now()
    while (!this.#isClosed) {
      const startedAt = this.#now()
      await this.#commit()
      for (const text of this.#warnings.due(this.#now())) this.#deps.warn(text)
      void this.#upstream.reportTimes(this.#tasks).then(
        (hasChanged) => hasChanged && this.#processAll(),
        (error: unknown) =>
          error instanceof KafkaError && shouldRetry(error) ? onRetry(error) : this.#isClosed || this.fail(error),
      )
      const tookMs = this.#now() - startedAt
      // Wait longer after a slow commit, so that a busy cluster gets fewer and larger transactions.
      await cluster.delay(Math.max(1, tookMs, commitMs - tookMs))
      if (this.#now() - clockAt < clockMs) continue
      clockAt = this.#now()
      void quietInputs.report(this.#tasks).then(() => this.#processAll(), onRetry)
      void this.#committer.cleanUp(this.#tasks).catch(onRetry)
      await checkInputs(cluster, plan).catch((error: unknown) => {
        if (error instanceof InputChangedError) this.fail(error)
      })
    }
  }

  /** Commits all processed records, or waits for the commit in flight. Never throws. */
  #commit(): Promise<void> {
    return (this.#committing ??= this.#commitNow().finally(() => (this.#committing = undefined)))
  }

  async #commitNow(): Promise<void> {
    const round = this.#round
    try {
      while (this.#tasks.some(({ loading }) => loading !== undefined))
        for (const { loading } of this.#tasks) await loading
      const member = this.#members?.membership
      // A task that has failed may have stopped halfway through closing a window.
      if (member === undefined || this.#failure !== undefined) return
      const taken = this.#tasks.flatMap((task) => task.take() ?? [])
      if (taken.length === 0) return
      await this.#committer.commit(taken, member)
      for (const { warnings } of taken) this.#warnings.add(warnings)
      await this.#deps.onCommit()
      this.#failures = 0
    } catch (error) {
      if (round === this.#round) this.#restart(error)
    }
  }

  /** Commits and closes the tasks before they move to other processes. */
  async #release(): Promise<void> {
    this.#stopReading()
    await this.#committing
    if (this.#failure === undefined) await this.#commit()
    this.#drop()
  }

  #stopReading(): void {
    for (const { inputs } of this.#tasks)
      for (const { topic, partition } of inputs) this.#consumer.unassign(topic, partition)
  }

  /** Closes all tasks. Uncommitted records will be processed again. */
  #drop(): void {
    this.#round++
    this.#stopReading()
    this.#tasks = []
    this.#tableEnds.clear()
    this.#byInput.clear()
    this.#paused.clear()
    this.#deps.changelogs.stop()
    if (!this.#isClosed) this.#deps.onEnd()
  }

  #restart(error: unknown): void {
    this.#failures++
    const mayRetry = error instanceof KafkaError && (this.#failures <= maxFailures || shouldRetry(error))
    if (!mayRetry) return this.fail(error)
    this.#deps.onRetry(error)
    this.#drop()
    const round = this.#round
    void this.#deps.cluster.delay(retryMs).then(() => {
      if (round === this.#round && !this.#isClosed) void this.#open(this.#members?.assignment ?? [])
    })
  }

  /**
   * Handles an input whose log lost records that were already processed. The task's tables are rebuilt without those
   * records.
   */
  async #truncated(truncation: Truncation): Promise<void> {
    const round = this.#round
    this.#byInput.get(partitionKey(truncation))?.goBack(truncation.topic, truncation.to)
    await this.#committing
    await this.#commit()
    if (round === this.#round) this.#restart(new ResponseError('OFFSET_OUT_OF_RANGE', '', truncationText(truncation)))
  }

  /** Skips to the log start offset after records were deleted before they could be processed. */
  async #continueAtStart({ topic, partition, offset, ...rest }: Assignment): Promise<void> {
    try {
      const [start] = await listOffsets(
        this.#deps.cluster,
        [{ topic, partition, timestamp: earliestTimestamp }],
        requestMs,
      )
      const first = start?.offset ?? 0
      const where = `Partition ${partition} of "${topic}"`
      if (first < offset)
        throw new ResponseError(
          'UNKNOWN_TOPIC_ID',
          '',
          `${where} ends before offset ${offset}: the topic was recreated.`,
        )
      this.#deps.onRetry(
        new ResponseError('OFFSET_OUT_OF_RANGE', '', `${where} continues at offset ${first} instead of ${offset}.`),
      )
      if (first > offset)
        this.#deps.warn(
          `Warning: offsets ${offset} to ${first - 1} of ${topic}/${partition} were deleted before they were processed. To prevent that, increase the topic's retention.`,
        )
      if (this.#byInput.has(partitionKey({ topic, partition })))
        this.#consumer.assign([{ topic, partition, offset: first, ...rest }])
    } catch (error) {
      this.#restart(error)
    }
  }

  /** Stops the worker, and makes `run` throw this error. */
  fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? error : new Error(String(error))
    void this.close()
  }

  #now(): Millis {
    return this.#deps.cluster.deps.clock.monotonic()
  }
}
