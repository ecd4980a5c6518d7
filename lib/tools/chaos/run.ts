/**
 * A chaos run: produces to a topic and consumes it while faults are injected on a schedule, then heals the cluster and
 * reads all records once more. Every event is recorded in a history, and the verdict is derived from that history
 * alone.
 */
import { throwError } from '../../client/admin/changes.ts'
import { createTopics } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { FaultKind } from '../../common/fault-table.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { nodeNames } from '../../common/enumeration.ts'
import { delay } from '../../io/delay.ts'
import { chainTopics } from './chain.ts'
import { chaosClient } from './clients.ts'
import type { Crash } from './core/crashes.ts'
import type { BegunEvent, WorkloadKind } from './core/events.ts'
import { faultScript } from './core/fault-script.ts'
import { HistoryChecker, type RecordCounts, type Verdict } from './core/history-checker.ts'
import { drawSchedule, type PlannedFault } from './core/schedule.ts'
import type { ChaosDeps } from './deps.ts'
import { groupsOf as consumerGroupsOf } from './engine/group-job.ts'
import { FaultInjector, type FaultLog } from './fault-injector.ts'
import { readAll, settleHighWatermarks } from './final-read.ts'
import type { Job, JobContext } from './job.ts'
import { mixedTopics } from './mixed/workload.ts'
import { defaultObservationRates, mixedObservationRates, type ObservationRates } from './observation-rates.ts'
import { defaultPace, type RunPace } from './pace.ts'
import { Recorder } from './recorder.ts'
import { AbandonedRunError, raceAbort, UnhealthyClusterError } from './run-errors.ts'
import { remoteFaults } from './remote-faults.ts'
import { type FaultRecording, playScenario, recordFaults, type Scenario } from './scenario.ts'
import { startJobs } from './start-jobs.ts'
import { type PartitionView, type WatchedBroker, Watcher } from './watcher.ts'

/** The facts about the cluster's settings that the verdict reports. */
export type ClusterSettings = Pick<
  BegunEvent,
  'isUnclean' | 'warnings' | 'sessionTimeoutMs' | 'cluster' | 'racks' | 'isRemote'
>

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
  readonly comparison?: ClusterSettings
  /** Whether the run can pass although no fault has had an effect. */
  readonly allowsNoEffect?: boolean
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

/** Returns the groups of the workloads `records`, `transactions` and `groups`. */
export function groupsOf({ topic, workload }: Pick<RunOptions, 'topic' | 'workload'>): readonly string[] {
  return workload === 'transactions' ? chainTopics(topic) : workload === 'groups' ? consumerGroupsOf(topic) : []
}

/** Phases of a run, in order. */
export type Phase = 'starting' | 'running' | 'recovering' | 'reading'

/** Progress of a run, for display. */
export interface RunView {
  readonly phase: Phase
  /** The reason why the phase continues, if the run is waiting for the scenario or the cluster. */
  readonly obstacle: string | undefined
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
  readonly #jobs: Job[] = []
  readonly #abandoned = new AbortController()
  #phase: Phase = 'starting'
  #waitingFor: string | undefined
  #recording: FaultRecording | undefined

  /** `signal` ends the run early; the cluster is healed and the history checked as usual. */
  constructor(options: RunOptions, deps: ChaosDeps, signal: AbortSignal) {
    this.#options = options
    this.#deps = deps
    this.#pace = deps.pace ?? defaultPace
    this.#signal = signal
    this.#recorder = new Recorder(deps.client.clock, (line) => deps.append(line), new HistoryChecker())
    const monitoring = { ...observationOf(options), ...this.#pace }
    this.#watcher = new Watcher(options, this.#recorder, deps.client, monitoring)
    const jobs = this.#jobs
    const cluster = {
      nodes: options.nodes,
      brokers: options.brokers.map(({ id }) => id),
      leaderOf: (partition: number) => this.#watcher.partitions()[partition]?.leader,
      isHealthy: (sinceMs: Millis) => this.#obstacle(sinceMs) === undefined && !jobs.some((job) => job.isBusy),
      get patienceMs() {
        return jobs.find((job) => job.patienceMs !== undefined)?.patienceMs
      },
      sessionTimeoutMs: options.holdMs === undefined ? options.comparison?.sessionTimeoutMs : undefined,
    }
    this.#faultLog = {
      now: () => this.#recorder.now(),
      trouble: (who, error) => this.#recorder.trouble(who, error),
      add: (event) => {
        this.#recorder.add(event)
        for (const job of jobs) job.onFault?.(event)
      },
    }
    this.#injector = new FaultInjector(deps, cluster, this.#faultLog, signal)
  }

  /** Returns the current progress. */
  view(): RunView {
    const { checker } = this.#recorder
    return {
      phase: this.#phase,
      obstacle: this.#waitingFor,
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

  /** Skips the recovery and the verdict of a run that is ending early. `run` heals, stops its clients, and throws. */
  abandon(): void {
    this.#abandoned.abort(new AbandonedRunError())
  }

  /** Runs the workload and the faults. Throws if the run cannot start, for example if the topic cannot be created. */
  async run(): Promise<Verdict> {
    const { hasExternalFaults = false } = this.#options
    const parts = { recorder: this.#recorder, clock: this.#deps.client.clock, pace: this.#pace }
    const context = { ...this.#options, ...parts, newClient: this.#client.bind(this) }
    const unlessAbandoned = <T>(work: Promise<T>): Promise<T> => raceAbort(work, this.#abandoned.signal)
    try {
      const listCrashes = await this.#deps.watchCrashes?.()
      await this.#createTopic()
      await this.#deps.checkAccess?.()
      const watching = this.#watcher.run()
      const endOf = (partition: number) => this.#watcher.endOf(partition)
      const load = { ...this.#options, observation: observationOf(this.#options), endOf }
      for await (const job of startJobs(load, context, this.#deps)) this.#jobs.push(job)
      const obstacle = await this.#untilHealthy(0, this.#signal)
      if (!this.#signal.aborted && obstacle !== undefined && !hasExternalFaults)
        throw new UnhealthyClusterError(obstacle, this.#watcher.isHealthy() ? [] : this.#watcher.partitions())
      this.#phase = 'running'
      const scenarioFailure = await this.#injectFaults()
      this.#phase = 'recovering'
      const isSettled = await unlessAbandoned(this.#recover(context))
      await this.#recording?.end()
      const remaining = this.#options.comparison?.isRemote === true ? this.#waitingFor : undefined
      this.#waitingFor = undefined
      this.#phase = 'reading'
      const ends = await unlessAbandoned(readAll(context))
      const lastEnds = ends.map((end) => end?.[1])
      const finish = async (job: Job): Promise<void> => {
        await job.finish?.(lastEnds, isSettled)
        await job.stop()
      }
      const isFinished = await unlessAbandoned(this.#succeed(this.#jobs.map(finish)))
      this.#watcher.stop()
      await watching
      // This also counts a node that has exited during the final checks.
      await this.#succeed([this.#injector.restore()])
      const crashes = this.#recordCrashes((await listCrashes?.()) ?? [])
      this.#recorder.add({
        e: 'ended',
        t: this.#recorder.now(),
        reason: this.#signal.aborted ? 'interrupted' : 'complete',
        recovered: isSettled && isFinished,
        obstacle: remaining,
        isSettled,
        missedFaults: this.#injector.missed,
        crashes,
        scenarioFailure,
        ends,
      })
      return this.#recorder.checker.verdict()
    } catch (error) {
      await this.#succeed([this.#injector.restore()])
      throw error
    } finally {
      await this.#recording?.end()
      this.#watcher.stop()
      await Promise.all(this.#jobs.map(async (job) => job.stop()))
      for (const client of this.#clients) client.close()
    }
  }

  /** Returns whether all of these steps succeed, and records the errors of the others. */
  async #succeed(steps: readonly Promise<unknown>[]): Promise<boolean> {
    const results = await Promise.allSettled(steps)
    for (const result of results) if (result.status === 'rejected') this.#recorder.trouble('recovery', result.reason)
    return results.every(({ status }) => status === 'fulfilled')
  }

  /** Returns the number of crashes. The injector finds most of them too, and also the exits that leave no report. */
  #recordCrashes(crashes: readonly Crash[]): number {
    for (const crash of crashes) this.#recorder.add({ e: 'crash', t: this.#recorder.now(), ...crash })
    return Math.max(this.#injector.crashes, crashes.filter(({ isDiskFault }) => !isDiskFault).length)
  }

  /** Resolves with the failure of the scenario, if there is one. */
  async #injectFaults(): Promise<string | undefined> {
    const { scenario, durationMs, hasExternalFaults = false } = this.#options
    if (scenario !== undefined) return this.#play(scenario)
    await this.#injector.runAll(scheduleOf(this.#options), (hasExternalFaults ? 0 : this.#recorder.now()) + durationMs)
    return undefined
  }

  async #play(scenario: Scenario): Promise<string | undefined> {
    const { clock } = this.#deps.client
    const recording = recordFaults(
      scenario.observe ?? remoteFaults(this.#watcher, this.#faultLog.now),
      this.#faultLog,
      clock,
    )
    this.#recording = recording
    this.#injector.expectExits()
    this.#waitingFor = `${scenario.name ?? 'the scenario'} has not exited`
    const { leader = -1, replicas = [] } = this.#watcher.partitions()[0] ?? {}
    const failure = await playScenario(scenario, [...new Set([leader, ...replicas])], clock, this.#signal)
    if (scenario.observe === undefined) {
      // A remote fault can begin after the script's end, and the cluster notices it up to a session timeout later.
      this.#waitingFor = 'the cluster may still react to the last fault'
      await delay(clock, (this.#options.comparison?.sessionTimeoutMs ?? 0) + this.#pace.viewMaxAgeMs, this.#signal)
    } else await recording.end()
    return failure
  }

  async #createTopic(): Promise<void> {
    const { topic, partitions, seed, durationMs, kinds, nodes, maxOutageMs, acks, comparison, allowsNoEffect } =
      this.#options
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
      ...(allowsNoEffect === true ? { allowsNoEffect } : {}),
      ...comparison,
    })
    const names = this.#options.workload === 'mixed' ? [topic] : topicsOf(this.#options)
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

  /** Heals the cluster, and ends the load. Returns whether the cluster has recovered and committed its records. */
  async #recover(context: JobContext): Promise<boolean> {
    await this.#succeed([this.#injector.restore()])
    // The last faults of a scenario have been in force until now.
    if (this.#options.scenario?.observe !== undefined) this.#recording?.healAll()
    const obstacle = await this.#untilHealthy(this.#recorder.now(), this.#abandoned.signal)
    this.#abandoned.signal.throwIfAborted()
    if (obstacle !== undefined) this.#recorder.trouble('recovery', `${obstacle} after ${context.recoveryMs} ms`)
    const isDrained = await this.#succeed(this.#jobs.map(async (job) => job.drain?.()))
    return obstacle === undefined && isDrained && (await this.#succeed([settleHighWatermarks(context)]))
  }

  /** Returns why the cluster is not healthy, given that the last fault has ended at `sinceMs`. */
  #obstacle(sinceMs: Millis): string | undefined {
    if (!this.#watcher.isHealthy()) {
      const silent = this.#watcher.unresponsive()
      if (silent.length === 0) return 'some replicas are still out of sync'
      return `${nodeNames(silent)} ${silent.length === 1 ? 'is' : 'are'} not responding`
    }
    return this.#jobs.map((job) => job.obstacle?.(sinceMs)).find((obstacle) => obstacle !== undefined)
  }

  #client(bootstrap = this.#options.brokers): Cluster {
    const client = chaosClient(bootstrap, this.#deps.client, this.#pace.client)
    this.#clients.push(client)
    return client
  }

  /** Waits until the cluster is healthy. Returns the remaining obstacle after the timeout or the signal. */
  async #untilHealthy(sinceMs: Millis, signal?: AbortSignal): Promise<string | undefined> {
    const { clock } = this.#deps.client
    const deadline = clock.monotonic() + this.#options.recoveryMs
    for (; ; await delay(clock, this.#pace.recoveryPollMs)) {
      const obstacle = this.#obstacle(sinceMs)
      this.#waitingFor = obstacle
      if (obstacle === undefined || clock.monotonic() > deadline || signal?.aborted === true) return obstacle
    }
  }
}
