/**
 * A chaos run against the user's application. Records are sent to its input topics while faults are injected. Once the
 * application is idle, its results are compared with the input records. The verdict depends only on the history.
 */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import type { FetchedBatch, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { Address } from '../../../common/address.ts'
import type { Millis, NodeId, Offset, Timestamp } from '../../../common/ids.ts'
import type { Ending, Expectation } from '../core/application/events.ts'
import type { Match } from '../core/application/match.ts'
import { type Observation, placeName } from '../core/application/observation.ts'
import type { MadeRecord } from '../core/application/sample.ts'
import { type ApplicationVerdict, judge } from '../core/application/verdict.ts'
import { drawSchedule, type FaultKind } from '../core/schedule.ts'
import { chaosClient } from '../clients.ts'
import { FaultInjector } from '../fault-injector.ts'
import { type ApplicationProcesses, type ChaosDeps, delay } from '../deps.ts'
import { TopicWatch } from '../topic-watch.ts'
import { feed } from './feeder.ts'
import { Follower } from './follower.ts'
import { GroupWatch } from './group-watch.ts'
import { WatchedProcesses } from './processes.ts'
import { ApplicationRecorder } from './recorder.ts'
import { Results } from './results.ts'
import { endsOfTopics, requireTopics } from './topics.ts'

/** The workload, the faults and the cluster of a run. */
export interface ApplicationRunOptions {
  readonly seed: number
  /** How long the run sends records and injects faults. */
  readonly durationMs: Millis
  /** The kinds of faults; empty for a run without faults. */
  readonly kinds: readonly FaultKind[]
  readonly pauseMs: Millis
  /** Records per second. */
  readonly rate: number
  /** The application's name in messages, such as `billing.js`. */
  readonly name: string
  readonly in: readonly string[]
  /** The output topics; empty if a command prints the results. */
  readonly out: readonly string[]
  readonly match: Match
  readonly make: (number: number) => MadeRecord
  readonly expect: Expectation
  readonly nodes: readonly NodeId[]
  readonly brokers: readonly (Address & { readonly id: NodeId })[]
  /** The partition count of topics that the run creates; undefined if all topics must exist. */
  readonly partitions: number | undefined
  /** How long the application may take to start reading its topics. */
  readonly startMs: Millis
  /** The application is considered stuck if it produces no result for this long. */
  readonly patienceMs: Millis
}

/** The dependencies of a run against an application. */
export interface ApplicationDeps extends ChaosDeps {
  readonly application: ApplicationProcesses
  /** Returns the results, if the application does not write them to topics. */
  readonly results?: () => Promise<readonly string[]>
}

/** The application exited although no fault was injected. */
export class ApplicationEndedError extends Error {
  override readonly name = 'ApplicationEndedError'
  readonly code: number | undefined

  constructor(code: number | undefined) {
    super(`the application ended with exit code ${code}`)
    this.code = code
  }
}

/** The application is running, but has not read any record. */
export class ApplicationNotReadingError extends Error {
  override readonly name = 'ApplicationNotReadingError'
}

/** The progress of a run, for display. */
export interface ApplicationView {
  readonly phase: 'starting' | 'running' | 'waiting'
  /** The time since the first record was sent. */
  readonly elapsedMs: Millis
  readonly inputs: number
  readonly results: number
  readonly faults: readonly string[]
  readonly faultsBegun: number
}

/** How long the application must be inactive to be considered idle. The time depends on its progress. */
const quietMs = { complete: 1500, uncommitted: 8000, incomplete: 6000, unread: 1500 } as const
/** How long to send records to an application that has not joined a group, since it may consume without a group. */
const probeMs: Millis = 1000
/** The interval at which the `--result` command is run. */
const resultPollMs: Millis = 1000

/** One run against an application. An instance cannot be reused. */
export class ApplicationRun {
  readonly #options: ApplicationRunOptions
  readonly #deps: ApplicationDeps
  readonly #signal: AbortSignal
  readonly #recorder: ApplicationRecorder
  readonly #clients: Cluster[] = []
  /** The end offsets of all partitions at the start of the run. */
  #initialEnds: ReadonlyMap<string, Offset> = new Map()
  #injector: FaultInjector | undefined
  #topics: readonly TopicInfo[] = []
  #phase: ApplicationView['phase'] = 'starting'
  #runningSince: Millis = 0
  readonly #wallClock: Timestamp
  readonly #results: Results

  /** Aborting `signal` ends the run early. */
  constructor(options: ApplicationRunOptions, deps: ApplicationDeps, signal: AbortSignal) {
    this.#options = options
    this.#deps = deps
    this.#signal = signal
    this.#recorder = new ApplicationRecorder(deps.client.clock, (line) => deps.append(line))
    this.#wallClock = deps.client.clock.now()
    this.#results = new Results(options, this.#recorder, this.#wallClock)
  }

  view(): ApplicationView {
    const { inputs } = this.#recorder.seen
    const faults = this.#injector?.inForce.map(({ what }) => what) ?? []
    const faultsBegun = this.#injector?.begun ?? 0
    return {
      phase: this.#phase,
      elapsedMs: this.#recorder.now() - this.#runningSince,
      inputs: inputs.size,
      results: this.#results.linked,
      faults,
      faultsBegun,
    }
  }

  /** All recorded events, for the verdict text and the HTML report. */
  get seen(): Observation {
    return this.#recorder.seen
  }

  /** Heals all faults and restarts all nodes. */
  async restore(): Promise<void> {
    await this.#injector?.restore()
  }

  /**
   * Performs the run and returns the verdict. Throws ApplicationEndedError if the application exits in a run without
   * faults, and rethrows cluster errors.
   */
  async run(): Promise<ApplicationVerdict> {
    try {
      return await this.#run()
    } finally {
      // Open connections would keep the process alive after an error.
      for (const client of this.#clients) client.close()
    }
  }

  async #run(): Promise<ApplicationVerdict> {
    const options = this.#options
    this.#recorder.add({
      e: 'application',
      version: 1,
      seed: options.seed,
      seconds: options.durationMs / 1000,
      kinds: options.kinds,
      name: options.name,
      processes: this.#deps.application.count,
      in: options.in,
      out: options.out,
      match: options.match.name,
      expect: options.expect,
      wallClock: this.#wallClock,
    })
    const adminClient = this.#client()
    await this.#prepare(adminClient)
    const ids = new Map(this.#topics.map(({ id, name }) => [id, name]))
    const groups = new GroupWatch(this.#client(), adminClient, ids, this.#recorder, this.#wallClock)
    const follower = await this.#follow(adminClient)
    const processes = new WatchedProcesses(this.#deps.application, groups, this.#recorder, this.#deps.client.clock)
    const names = this.#topics.map(({ name }) => name)
    const watch = new TopicWatch(adminClient, names, () => this.#recorder.now())
    const watching = [groups.run(), follower.run(), watch.run()]
    try {
      await this.#start(processes, groups)
      this.#phase = 'running'
      this.#runningSince = this.#recorder.now()
      const isProbing = options.kinds.length === 0 && groups.assigned.size === 0
      await this.#feed(processes, watch, isProbing ? probeMs : options.durationMs)
      this.#phase = 'waiting'
      const ending = await this.#untilIdle(processes, groups, follower)
      await this.#end(adminClient, ending)
      if (isProbing && groups.assigned.size === 0 && this.#hasNoOutput()) throw new ApplicationNotReadingError()
      return judge(this.#recorder.seen)
    } finally {
      processes.leaveAlone()
      groups.stop()
      watch.stop()
      follower.stop()
      await this.#injector?.restore().catch((error: unknown) => this.#recorder.trouble('end', error))
      for (const client of this.#clients) client.close()
      await Promise.all(watching)
    }
  }

  async #prepare(cluster: Cluster): Promise<void> {
    const { in: inputs, out, partitions, seed } = this.#options
    this.#initialEnds = await endsOfTopics(cluster)
    this.#topics = await requireTopics(cluster, [...new Set([...inputs, ...out])], partitions)
    // The first FindCoordinator request creates the offsets topic, and clients get errors until that topic is ready.
    const coordinator = new GroupCoordinator(cluster, `samsa-chaos-${seed}`)
    await cluster.retry(10_000, () => committedOffsets(coordinator, 10_000))
  }

  /** Returns the topics other than the inputs that have received records since the start. */
  async #findOtherOutputs(cluster: Cluster): Promise<readonly string[]> {
    const grown = [...(await endsOfTopics(cluster))].filter(
      ([partitionName, end]) => end > (this.#initialEnds.get(partitionName) ?? 0),
    )
    const names = grown.map(([partitionName]) => partitionName.slice(0, partitionName.lastIndexOf('/')))
    return [...new Set(names)].filter((name) => !this.#options.in.includes(name))
  }

  async #follow(cluster: Cluster): Promise<Follower> {
    const topicPartitions = this.#topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition })),
    )
    const startPositions = topicPartitions.map((topicPartition) => ({
      ...topicPartition,
      offset: this.#initialEnds.get(placeName(topicPartition)) ?? 0,
    }))
    await Promise.all(topicPartitions.map(({ topic }) => cluster.topic(topic)))
    const onBatch = (batch: FetchedBatch, chunk: RecordChunk): void => this.#results.take(batch, chunk)
    return new Follower(this.#client(), startPositions, onBatch, (error) => this.#recorder.trouble('reader', error))
  }

  /**
   * Starts the application, and waits until its group has assigned all input partitions or the start timeout expires.
   */
  async #start(processes: WatchedProcesses, groups: GroupWatch): Promise<void> {
    const inputPartitions = this.#topics
      .filter(({ name }) => this.#options.in.includes(name))
      .flatMap(({ name, partitions }) => partitions.map(({ partition }) => placeName({ topic: name, partition })))
    for (let instance = 1; instance <= processes.count; instance++) await processes.start(instance)
    const { startMs } = this.#options
    // Each member that joins takes partitions from the others, so records are sent only after the last one has joined.
    const members = Math.min(processes.count, inputPartitions.length)
    const isReading = (): boolean =>
      groups.members.length >= members && inputPartitions.every((partitionName) => groups.assigned.has(partitionName))
    await this.#until(() => isReading() || processes.ended.length > 0, startMs)
    this.#throwIfExited(processes)
    // The application still has to look up its start offsets.
    if (isReading()) await this.#until(() => processes.ended.length > 0, 500)
  }

  /** Throws if a process has exited in a run without faults. */
  #throwIfExited({ ended }: WatchedProcesses): void {
    const [first] = ended
    if (first !== undefined && this.#options.kinds.length === 0) throw new ApplicationEndedError(first.code)
  }

  /** Whether the application has produced no output at all. */
  #hasNoOutput(): boolean {
    const { seen } = this.#recorder
    return (
      this.#results.linked +
        this.#results.unlinked +
        (seen.printed?.length ?? 0) +
        (seen.judged?.elsewhere.length ?? 0) ===
      0
    )
  }

  async #feed(processes: WatchedProcesses, watch: TopicWatch, durationMs: Millis): Promise<void> {
    const { kinds, nodes, brokers, pauseMs, seed } = this.#options
    const stop = new AbortController()
    const feeding = feed(this.#client(), this.#options, stop.signal)
    if (kinds.length === 0) await this.#until(() => processes.ended.length > 0, durationMs)
    else {
      // Faults start after the first result, because an application that has not started cannot lose anything.
      const { out, startMs } = this.#options
      if (out.length > 0) await this.#until(() => this.#results.lastAt > 0, startMs)
      const cluster = {
        nodes,
        brokers: brokers.map(({ id }) => id),
        leaderOf: (index: number) => watch.leaderOf(index),
        // An application that starts slowly would otherwise be killed before it has processed anything.
        patienceMs: startMs,
        // The application must also have produced a result since `sinceMs`.
        isHealthy: (sinceMs: Millis) =>
          watch.isWholeSince(sinceMs) && (this.#results.lastAt > sinceMs || this.#options.out.length === 0),
      }
      const deps = { ...this.#deps, application: processes }
      const injector = (this.#injector = new FaultInjector(deps, cluster, this.#recorder, this.#signal))
      const partitions = this.#topics.reduce((sum, topic) => sum + topic.partitions.length, 0)
      const plan = { seed, durationMs, pauseMs, kinds, nodes: nodes.length, partitions }
      await injector.run(drawSchedule(plan), this.#recorder.now() + durationMs)
      await injector.restore().catch((error: unknown) => this.#recorder.trouble('recovery', error))
    }
    stop.abort()
    await feeding
    await processes.startAll()
  }

  /** Waits until every record has a result and the application is idle, or until the application is stuck. */
  async #untilIdle(processes: WatchedProcesses, groups: GroupWatch, follower: Follower): Promise<Ending> {
    const { out, patienceMs, kinds } = this.#options
    const since = this.#recorder.now()
    const { inputs, results } = this.#recorder.seen
    let printed: ReadonlySet<string> = new Set()
    let polledAt = -Infinity
    let printedAt = since
    for (;;) {
      if (this.#signal.aborted) return 'interrupted'
      this.#throwIfExited(processes)
      const now = this.#recorder.now()
      if (this.#deps.results !== undefined && now - polledAt >= resultPollMs) {
        const latest = new Set(await this.#deps.results())
        if (latest.size !== printed.size) printedAt = this.#recorder.now()
        printed = latest
        polledAt = this.#recorder.now()
      }
      const quiet = now - Math.max(since, this.#results.lastAt, printedAt, groups.committedAt)
      const isComplete = [...inputs.keys()].every((id) => (out.length === 0 ? printed.has(id) : results.has(id)))
      const lag = this.#lagOf(groups, follower)
      const isQuiet =
        isComplete && (lag === 0 || kinds.length === 0)
          ? quiet > quietMs.complete
          : isComplete
            ? quiet > quietMs.uncommitted
            : lag === 0 && quiet > (kinds.length === 0 ? quietMs.complete * 2 : quietMs.incomplete)
      if (isQuiet) return 'idle'
      const isUnread =
        kinds.length === 0 && groups.assigned.size === 0 && this.#results.linked + this.#results.unlinked === 0
      if (quiet > (isUnread ? quietMs.unread : patienceMs)) return 'stuck'
      await delay(this.#deps.client.clock, 50)
    }
  }

  /** Returns the number of input records whose offsets the application's groups have not committed. */
  #lagOf(groups: GroupWatch, follower: Follower): number {
    return this.#topics
      .filter(({ name }) => this.#options.in.includes(name))
      .flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
      .map((topicPartition) => {
        const end = follower.positionOf(topicPartition)
        return end === (this.#initialEnds.get(placeName(topicPartition)) ?? 0)
          ? 0
          : end - (groups.committedOf(topicPartition) ?? 0)
      })
      .reduce((sum, lag) => sum + Math.max(0, lag), 0)
  }

  async #end(cluster: Cluster, ending: Ending): Promise<void> {
    if (this.#deps.results !== undefined && ending !== 'interrupted')
      this.#recorder.add({ e: 'printed', t: this.#recorder.now(), ids: await this.#deps.results() })
    const elsewhere = this.#results.linked + this.#results.unlinked === 0 ? await this.#findOtherOutputs(cluster) : []
    const { missed = 0, crashes = 0 } = this.#injector ?? {}
    const t = this.#recorder.now()
    const diagnostics = { unlinked: this.#results.unlinked, example: this.#results.example, elsewhere }
    this.#recorder.add({ e: 'judged', t, ending, ...diagnostics, missedFaults: missed, crashes })
  }

  async #until(condition: () => boolean, limitMs: Millis): Promise<void> {
    const deadline = this.#recorder.now() + limitMs
    while (!this.#signal.aborted && !condition() && this.#recorder.now() < deadline)
      await delay(this.#deps.client.clock, 20)
  }

  #client(): Cluster {
    const client = chaosClient(this.#options.brokers, this.#deps.client)
    this.#clients.push(client)
    return client
  }
}
