/**
 * A chaos run: produces to a topic and consumes it while faults are injected on a schedule, then heals the cluster and
 * reads all records once more. Every event is recorded in a history, and the verdict is derived from that history
 * alone.
 */
import { throwError } from '../../client/admin/changes.ts'
import { createTopics } from '../../client/admin/topics.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import type { Cluster } from '../../client/cluster.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { Chain, chainTopics } from './chain.ts'
import { chaosClient } from './clients.ts'
import { FaultInjector, type FaultLog } from './fault-injector.ts'
import { type BegunEvent, finalReader, type ReadRun, type WorkloadKind } from './core/events.ts'
import { HistoryChecker, type RecordCounts, type Verdict } from './core/history-checker.ts'
import { drawSchedule, type PlannedFault, runDefaults } from './core/schedule.ts'
import { SeededRandom } from './core/seeded-random.ts'
import { delay } from '../../io/delay.ts'
import type { ChaosDeps } from './deps.ts'
import { stallMs } from './core/mixed/progress.ts'
import { mixedTopics, MixedWorkload } from './mixed/workload.ts'
import { addRuns, Reader, readingOptions } from './reader.ts'
import { Recorder } from './recorder.ts'
import { defaultObservationRates, mixedObservationRates, type ObservationRates } from './observation-rates.ts'
import { type PartitionView, type WatchedBroker, Watcher } from './watcher.ts'
import { Workload } from './workload.ts'
import { defaultPace, type RunPace } from './pace.ts'
import type { FaultKind } from '../../common/fault-table.ts'
import { playScenario, type Scenario } from './scenario.ts'
import { faultScript } from './core/fault-script.ts'
import type { Job } from './engine/job.ts'
import { startJobs } from './engine/start-jobs.ts'

/** Workload, faults and cluster of a run. */
export interface RunOptions {
  readonly workload: WorkloadKind
  readonly seed: number
  readonly durationMs: Millis
  readonly kinds: readonly FaultKind[]
  readonly pauseMs: Millis
  /** Records per second. The mixed workload scales its tenants by the ratio of this rate to the default. */
  readonly rate: number
  readonly partitions: number
  readonly topic: string
  /** Replication factor; min.insync.replicas defaults to one less. */
  readonly replicas: number
  /** All nodes of the cluster. */
  readonly nodes: readonly NodeId[]
  /** The nodes that are brokers. */
  readonly brokers: readonly WatchedBroker[]
  /** Timeout for the cluster to become healthy before the first fault, and again after the last one. */
  readonly recoveryMs: Millis
  /** The duration of every fault. By default, it is random. */
  readonly holdMs?: Millis | undefined
  /** A longer pause of any client is an anomaly. */
  readonly maxOutageMs?: Millis | undefined
  /** Whether the cluster runs another broker implementation, such as Kafka. */
  readonly isPeer?: boolean
  /** How intensively the cluster is polled and read. The default depends on the workload. */
  readonly observation?: ObservationRates
  /** Whether the caller injects the faults. They may then be active at any time from the start until `durationMs`. */
  readonly hasExternalFaults?: boolean
  /** Replaces the schedule and the duration. */
  readonly scenario?: Scenario | undefined
  /** The acks of the main topic's producers, if they do not wait for all replicas. */
  readonly acks?: 1 | undefined
  readonly topicConfigs?: Readonly<Record<string, string>>
  /** The facts about the cluster's settings that the verdict reports. */
  readonly comparison?: Pick<BegunEvent, 'isUnclean' | 'warnings'>
}

/** Returns the configs of the run's topics. */
export function topicConfigsOf({ replicas, topicConfigs }: RunOptions): Readonly<Record<string, string>> {
  return {
    'min.insync.replicas': String(Math.max(1, replicas - 1)),
    'retention.ms': '-1',
    'cleanup.policy': 'delete',
    ...topicConfigs,
  }
}

/** Returns the fault schedule, which depends only on the options. */
export function scheduleOf({
  seed,
  durationMs,
  pauseMs,
  kinds,
  nodes,
  partitions,
  holdMs,
}: RunOptions): readonly PlannedFault[] {
  return drawSchedule({ seed, durationMs, pauseMs, kinds, nodes: nodes.length, partitions, holdMs })
}

/** Returns all topics that the run creates. */
export function topicsOf({ topic, workload }: Pick<RunOptions, 'topic' | 'workload'>): readonly string[] {
  if (workload === 'mixed') return [topic, ...mixedTopics(topic)]
  return workload === 'transactions' ? [topic, ...chainTopics(topic)] : [topic]
}

/** Phases of a run, in order. */
export type Phase = 'starting' | 'running' | 'recovering' | 'reading'

/** Progress of a run, for display. */
export interface RunView {
  readonly phase: Phase
  readonly elapsedMs: Millis
  readonly faults: readonly string[]
  readonly faultsBegun: number
  readonly partitions: readonly PartitionView[]
  /** Brokers that currently respond. */
  readonly answering: readonly NodeId[]
  readonly counts: RecordCounts
  readonly longestMs: Millis
  readonly anomalies: number
}

/** Thrown if the cluster is unhealthy before the first fault, in which case a run would prove nothing. */
export class UnhealthyClusterError extends Error {
  override readonly name = 'UnhealthyClusterError'
  readonly partitions: readonly PartitionView[]

  constructor(problem: string, partitions: readonly PartitionView[]) {
    super(problem)
    this.partitions = partitions
  }
}

const producers = 2
/** The main topic's share of the rate in a mixed run. It is small, because the checker remembers each record. */
const mixedRateShare = 0.05

function observationOf({ observation, workload }: RunOptions): ObservationRates {
  return (
    observation ?? (workload === 'mixed' || workload === 'engine' ? mixedObservationRates : defaultObservationRates)
  )
}

/** A single chaos run. An instance cannot be reused. */
export class ChaosRun {
  readonly #options: RunOptions
  readonly #deps: ChaosDeps
  readonly #pace: RunPace
  readonly #recorder: Recorder
  readonly #watcher: Watcher
  readonly #injector: FaultInjector
  readonly #faultLog: FaultLog
  readonly #signal: AbortSignal
  readonly #clients: Cluster[] = []
  readonly #mixed: MixedWorkload | undefined
  #workload: Workload | undefined
  #chain: Chain | undefined
  #jobs: readonly Job[] = []
  #phase: Phase = 'starting'

  /** `signal` ends the run early; the cluster is healed and the history checked as usual. */
  constructor(options: RunOptions, deps: ChaosDeps, signal: AbortSignal) {
    this.#options = options
    this.#deps = deps
    this.#pace = deps.pace ?? defaultPace
    this.#signal = signal
    this.#recorder = new Recorder(deps.client.clock, (line) => deps.append(line), new HistoryChecker())
    if (options.workload === 'mixed')
      this.#mixed = new MixedWorkload({ ...options, scale: options.rate / runDefaults.rate }, deps, this.#recorder)
    const monitoring = { ...observationOf(options), ...this.#pace }
    this.#watcher = new Watcher(options.brokers, options.topic, this.#recorder, deps.client, monitoring)
    const cluster = {
      nodes: options.nodes,
      brokers: options.brokers.map(({ id }) => id),
      leaderOf: (partition: number) => this.#watcher.partitions()[partition]?.leader,
      isHealthy: (sinceMs: Millis) => this.#isHealthy(sinceMs) && !this.#jobs.some((job) => job.isBusy === true),
      // In a mixed run, wait longer for a healthy cluster, because the next fault could end a stall undetected.
      ...(this.#mixed === undefined ? {} : { patienceMs: 2 * stallMs }),
    }
    this.#faultLog = {
      now: () => this.#recorder.now(),
      trouble: (who, error) => this.#recorder.trouble(who, error),
      add: (event) => {
        this.#recorder.add(event)
        this.#mixed?.onFault(event)
        if (event.e === 'fault') for (const job of this.#jobs) job.onFault?.(event)
      },
    }
    this.#injector = new FaultInjector(deps, cluster, this.#faultLog, signal)
  }

  /** Returns the current progress. */
  view(): RunView {
    const { checker } = this.#recorder
    return {
      phase: this.#phase,
      elapsedMs: this.#recorder.now(),
      faults: this.#injector.inForce.map(({ what }) => what),
      faultsBegun: this.#injector.begun,
      partitions: this.#watcher.partitions(),
      answering: this.#watcher.answering(),
      counts: { ...checker.counts },
      longestMs: checker.longestMs,
      anomalies: checker.anomalyCount,
    }
  }

  /** Returns a shell script that repeats the scheduled faults. */
  script({ faults, worst }: Verdict): string {
    return faultScript(faults, this.#injector.commands, worst?.fault?.id)
  }

  /** Heals all faults and restarts all nodes. */
  async restore(): Promise<void> {
    await this.#injector.restore()
  }

  /** Runs the workload and the faults. Throws if the run cannot start, for example if the topic cannot be created. */
  async run(): Promise<Verdict> {
    const { durationMs, hasExternalFaults = false } = this.#options
    try {
      await this.#createTopic()
      await this.#mixed?.createTopics()
      await this.#mixed?.start(durationMs)
      const watching = this.#watcher.run()
      const workload = (this.#workload = await this.#startWorkload())
      if (this.#options.workload === 'transactions') this.#startChain()
      const parts = { recorder: this.#recorder, clock: this.#deps.client.clock, pace: this.#pace }
      this.#jobs = startJobs(this.#options.workload, { ...this.#options, ...parts, newClient: this.#client.bind(this) })
      const reading = this.#readers()
      const reads = reading.map((reader) => reader.run())
      const isHealthy = await this.#until(() => this.#isHealthy(0), this.#options.recoveryMs)
      if (!this.#signal.aborted && !isHealthy && !hasExternalFaults) throw this.#unhealthyError()
      this.#phase = 'running'
      const scenarioFailure = await this.#injectFaults()
      this.#phase = 'recovering'
      const recovered = await this.#recover(workload)
      // Without a recovery, each of the final checks may time out, so they run concurrently.
      const finishingJobs = recovered ? undefined : this.#finishJobs([])
      for (const reader of reading) reader.stop()
      await Promise.all(reads)
      this.#phase = 'reading'
      const ends = await this.#readAll()
      const lastEnds = ends.map((end) => end?.[1])
      const isCopied = (await this.#chain?.finish(lastEnds, this.#options.recoveryMs)) ?? true
      const isVerified = (await this.#mixed?.verify()) ?? true
      const areJobsFinished = await (finishingJobs ?? this.#finishJobs(lastEnds))
      this.#watcher.stop()
      await watching
      const { missed, crashes } = this.#injector
      const reason = this.#signal.aborted ? 'interrupted' : 'complete'
      this.#recorder.add({
        e: 'ended',
        t: this.#recorder.now(),
        reason,
        recovered: recovered && isCopied && isVerified && areJobsFinished,
        missedFaults: missed,
        crashes,
        scenarioFailure,
        ends,
      })
      return this.#recorder.checker.verdict()
    } finally {
      this.#watcher.stop()
      await this.#injector.restore().catch((error: unknown) => this.#recorder.trouble('end', error))
      await this.#chain?.stop()
      await Promise.all(this.#jobs.map((job) => job.stop()))
      this.#mixed?.close()
      for (const client of this.#clients) client.close()
    }
  }

  async #finishJobs(ends: readonly (Offset | undefined)[]): Promise<boolean> {
    const results = await Promise.allSettled(this.#jobs.map((job) => job.finish(ends).finally(() => job.stop())))
    for (const result of results) if (result.status === 'rejected') this.#recorder.trouble('recovery', result.reason)
    return results.every(({ status }) => status === 'fulfilled')
  }

  /** Resolves with the failure of the scenario, if there is one. */
  async #injectFaults(): Promise<string | undefined> {
    const { scenario, durationMs, hasExternalFaults = false } = this.#options
    if (scenario !== undefined) {
      this.#injector.expectExits()
      return playScenario(scenario, this.#faultLog, this.#deps.client.clock, this.#signal)
    }
    await this.#injector.runAll(scheduleOf(this.#options), (hasExternalFaults ? 0 : this.#recorder.now()) + durationMs)
    return undefined
  }

  async #createTopic(): Promise<void> {
    const { topic, partitions, seed, durationMs, kinds, nodes, maxOutageMs, acks, comparison } = this.#options
    const configs = topicConfigsOf(this.#options)
    this.#recorder.add({
      e: 'begun',
      version: 1,
      seed,
      seconds: durationMs / 1000,
      kinds,
      topic,
      partitions,
      replicationFactor: this.#options.replicas,
      minInsyncReplicas: Number(configs['min.insync.replicas']),
      nodes,
      wallClock: this.#deps.client.clock.now(),
      workload: this.#options.workload,
      ...(this.#options.isPeer === true ? { isPeer: true } : {}),
      ...(maxOutageMs === undefined ? {} : { maxOutageMs }),
      ...(acks === undefined ? {} : { acks }),
      ...comparison,
    })
    const names = this.#mixed === undefined ? topicsOf(this.#options) : [topic]
    const topics = names.map((name) => ({ name, partitions, replicationFactor: this.#options.replicas, configs }))
    const client = this.#client()
    if (this.#options.hasExternalFaults !== true) return throwError(await createTopics(client, topics, 15_000))
    for (; ; await delay(this.#deps.client.clock, 1000)) {
      try {
        const outcomes = await createTopics(client, topics, 15_000)
        // An earlier attempt may have succeeded without a response.
        return throwError(outcomes.filter(({ error }) => error?.error !== 'TOPIC_ALREADY_EXISTS'))
      } catch (error) {
        if (this.#recorder.now() > durationMs + this.#options.recoveryMs) throw error
      }
    }
  }

  async #startWorkload(): Promise<Workload> {
    const { topic, partitions, recoveryMs } = this.#options
    const rate =
      this.#mixed === undefined
        ? this.#options.rate
        : Math.max(producers * partitions, this.#options.rate * mixedRateShare)
    const clusters = Array.from({ length: producers }, () => this.#client())
    // Some brokers may not know the new topic yet.
    for (const cluster of clusters)
      await cluster.retry(
        recoveryMs,
        () => cluster.topic(topic),
        () => true,
      )
    const provokesRetries = this.#options.workload === 'engine'
    const options = {
      topic,
      partitions,
      rate,
      provokesRetries,
      pace: this.#pace,
      acks: this.#options.acks ?? -1,
    } as const
    const workload = new Workload(clusters, options, this.#recorder, this.#deps.client.clock)
    workload.start()
    return workload
  }

  #startChain(): void {
    const random = new SeededRandom(this.#options.seed)
    const deps = { ...this.#deps.client, pace: this.#pace }
    this.#chain = new Chain(this.#options, () => this.#client(), this.#recorder, deps, random)
    this.#chain.start()
  }

  #readers(): readonly Reader[] {
    const { topic, partitions, seed } = this.#options
    const { readers, rereadRate } = observationOf(this.#options)
    const random = new SeededRandom(seed)
    const source = { below: (bound: number) => random.below(bound), uuid: () => this.#deps.client.random.uuid() }
    const endOf = (partition: number): Offset => this.#watcher.endOf(partition)
    const { clock } = this.#deps.client
    return readers.map(
      ([name, style]) =>
        new Reader(
          this.#client(),
          { name, style, topic, partitions, rereadRate, endOf, pace: this.#pace },
          this.#recorder,
          clock,
          source,
        ),
    )
  }

  /** Heals the cluster, then waits until all partitions are in sync and writable and all records have an outcome. */
  async #recover(workload: Workload): Promise<boolean> {
    await this.#injector.restore().catch((error: unknown) => this.#recorder.trouble('recovery', error))
    const since = this.#recorder.now()
    const isHealthy = await this.#until(() => this.#isHealthy(since), this.#options.recoveryMs, true)
    workload.stop()
    const isSettled = await this.#until(() => workload.unanswered === 0, this.#options.recoveryMs, true)
    this.#recorder.flush(true)
    const areTenantsSettled = (await this.#mixed?.stop()) ?? true
    if (!isHealthy)
      this.#recorder.trouble(
        'recovery',
        `some partitions are not in sync or not writable after ${this.#options.recoveryMs} ms`,
      )
    if (!isSettled) {
      this.#recorder.trouble('recovery', `${workload.unanswered} records still have no outcome`)
      this.#recorder.add({ e: 'unsettled', t: this.#recorder.now() })
    }
    return isHealthy && isSettled && areTenantsSettled
  }

  /** Reads every partition. Returns the start and end offset of each, or null for one that cannot be read. */
  async #readAll(): Promise<(readonly [Offset, Offset] | null)[]> {
    const { topic, partitions, recoveryMs } = this.#options
    const cluster = this.#client()
    const all = Array.from({ length: partitions }, (_, partition) => partition)
    const listAll = (timestamp: number) =>
      listOffsets(
        cluster,
        all.map((partition) => ({ topic, partition, timestamp })),
        recoveryMs,
      )
    try {
      const starts = (await listAll(earliestTimestamp)).map(({ offset }) => offset)
      const ends = (await listAll(latestTimestamp)).map(({ offset }) => offset)
      const read = await Promise.all(
        all.map((partition) => this.#readPartition(partition, starts[partition] ?? 0, ends[partition] ?? 0)),
      )
      return read.map((isRead, partition) =>
        isRead ? ([starts[partition] ?? 0, ends[partition] ?? 0] as const) : null,
      )
    } catch (error) {
      this.#recorder.trouble(finalReader, error)
      return all.map(() => null)
    }
  }

  async #readPartition(partition: number, start: Offset, end: Offset): Promise<boolean> {
    const consumer = new Fetcher(this.#client(), {
      ...readingOptions(this.#pace),
      retryTimeoutMs: this.#options.recoveryMs,
    })
    consumer.assign([{ topic: this.#options.topic, partition, offset: start }])
    const timer = this.#deps.client.clock.after(this.#options.recoveryMs + end - start, () => consumer.close())
    let position = start
    try {
      while (position < end) {
        const chunk = await consumer.next()
        if (chunk === undefined)
          throw new Error(`partition ${partition} could only be read up to offset ${position} of ${end}`)
        const runs: ReadRun[] = []
        addRuns(runs, chunk)
        this.#recorder.read({
          reader: finalReader,
          partition,
          from: position,
          next: chunk.nextOffset,
          highWatermark: chunk.highWatermark,
          runs,
        })
        position = chunk.nextOffset
      }
      return true
    } catch (error) {
      this.#recorder.trouble(finalReader, error)
      return false
    } finally {
      timer.cancel()
      consumer.close()
    }
  }

  /** Returns whether all replicas are in sync and every partition has acknowledged records since `sinceMs`. */
  #isHealthy(sinceMs: Millis): boolean {
    if (this.#mixed?.hasCaughtUp === false || this.#jobs.some((job) => !job.hasStarted)) return false
    return this.#watcher.isHealthy(this.#options.replicas) && this.#workload?.wroteEverywhereSince(sinceMs) === true
  }

  #unhealthyError(): UnhealthyClusterError {
    if (!this.#watcher.isHealthy(this.#options.replicas))
      return new UnhealthyClusterError('some replicas are still out of sync', this.#watcher.partitions())
    if (this.#mixed?.hasCaughtUp === false)
      return new UnhealthyClusterError('the replicas have not caught up with the mixed workload', [])
    if (this.#jobs.some((job) => !job.hasStarted))
      return new UnhealthyClusterError('no offset commit or admin call has succeeded', this.#watcher.partitions())
    return new UnhealthyClusterError('some partitions have not acknowledged a record', this.#watcher.partitions())
  }

  #client(bootstrap = this.#options.brokers): Cluster {
    const client = chaosClient(bootstrap, this.#deps.client, this.#pace.client)
    this.#clients.push(client)
    return client
  }

  /** Returns whether the condition was met in time. An interrupted run waits only if `mustWait`. */
  async #until(condition: () => boolean, timeoutMs: Millis, mustWait = false): Promise<boolean> {
    const { clock } = this.#deps.client
    const deadline = clock.monotonic() + timeoutMs
    while (!condition()) {
      if (clock.monotonic() > deadline || (this.#signal.aborted && !mustWait)) return false
      await delay(clock, this.#pace.recoveryPollMs)
    }
    return true
  }
}
