/**
 * A chaos run against the user's application. Records are sent to its input topics while faults are injected. Once the
 * application is idle, its results are compared with its normal behaviour. The verdict depends only on the history.
 */
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import type { FetchedBatch, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { SchemaJson } from '../../../client/schemas/registry-client.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Address } from '../../../common/address.ts'
import type { Millis, NodeId, Offset, Timestamp } from '../../../common/ids.ts'
import type { Baseline } from '../core/application/baseline.ts'
import { learn } from '../core/application/behaviour.ts'
import { completeness, endingOf } from '../core/application/ending.ts'
import type { Ending, Expectation } from '../core/application/events.ts'
import { type Observation, placeName } from '../core/application/observation.ts'
import { kindCount, recordMaker, type SampleRecord, type Workload } from '../core/application/sample.ts'
import { type ApplicationVerdict, judge } from '../core/application/verdict.ts'
import { arePendingFinal } from '../core/application/windows.ts'
import { chaosClient } from '../clients.ts'
import { FaultInjector } from '../fault-injector.ts'
import { type ApplicationProcesses, type ChaosDeps, delay } from '../deps.ts'
import { TopicWatch } from '../topic-watch.ts'
import { FaultPhase, type FaultPlan } from './fault-phase.ts'
import { feed, fill, type Pace } from './feeder.ts'
import { Follower } from './follower.ts'
import { GroupWatch } from './group-watch.ts'
import { WatchedProcesses } from './processes.ts'
import { ApplicationRecorder } from './recorder.ts'
import { RequestWatch } from './request-watch.ts'
import { ResultPoller } from './result-poller.ts'
import { Results } from './results.ts'
import { TopicSchemas } from './schemas.ts'
import {
  endsOfTopics,
  forgetInput,
  grownTopics,
  requireOffsetsTopic,
  requireTopics,
  topicsWithOpenTransactions,
} from './topics.ts'

/** The workload, the faults and the cluster of a run. */
export interface ApplicationRunOptions {
  readonly seed: number
  /** Undefined for the run without faults, which shows the application's normal behaviour. */
  readonly faults: FaultPlan | undefined
  /** Whether the run repeats a failure with the behaviour of an earlier history, without a run before it. */
  readonly isRepeat?: boolean
  readonly workload: Workload
  /** The serial number in the id of the first record. */
  readonly firstSerial: number
  /** Records per second. */
  readonly rate: number
  /** The application's name in messages, such as `billing.js`. */
  readonly name: string
  /** The output topics; empty if only a command prints the results. */
  readonly out: readonly string[]
  /** The records that other topics must contain before the application starts. */
  readonly lookups: ReadonlyMap<string, readonly SampleRecord[]>
  /** The schemas to register for the values of topics. Topics that already have schemas need none. */
  readonly schemas?: ReadonlyMap<string, SchemaJson>
  readonly expect: Expectation
  readonly requiresOrder: boolean
  readonly nodes: readonly NodeId[]
  readonly brokers: readonly (Address & { readonly id: NodeId })[]
  /** The partition count of topics that the run creates; undefined if all topics must exist. */
  readonly partitions: number | undefined
  /** Whether the cluster exists only for this check, so that the run without faults may delete its input afterwards. */
  readonly isDisposable: boolean
  /** How long the application may take to start reading its topics. */
  readonly startMs: Millis
  /** The application is considered stuck if it produces no result for this long. */
  readonly patienceMs: Millis
}

/** The dependencies of a run against an application. */
export interface ApplicationDeps extends ChaosDeps {
  readonly application: ApplicationProcesses
  /** Returns the lines that the `--result` command prints. */
  readonly results?: () => Promise<readonly string[]>
}

/** The application exited although no fault was injected. */
export class ApplicationEndedError extends Error {
  override readonly name = 'ApplicationEndedError'
  readonly code: number | undefined

  constructor(code: number | undefined) {
    super(`the application exited with code ${code}, although no fault was injected`)
    this.code = code
  }
}

/** The application is running, but has not read any record. */
export class ApplicationNotReadingError extends Error {
  override readonly name = 'ApplicationNotReadingError'
  override readonly message = 'the application has not joined a group, committed an offset or written any output'
}

/** The progress of a run, for display. */
export interface ApplicationView {
  readonly phase: 'starting' | 'running' | 'waiting' | 'blocked'
  /** The time since the first record was sent. */
  readonly elapsedMs: Millis
  readonly inputs: number
  readonly results: number
  readonly faults: readonly string[]
  readonly faultsBegun: number
}

/** The parts of a run that exist while the application is running. */
interface Watchers {
  readonly adminClient: Cluster
  readonly processes: WatchedProcesses
  readonly groups: GroupWatch
  readonly requests: RequestWatch
  readonly follower: Follower
  readonly watch: TopicWatch
  readonly poller: ResultPoller | undefined
}

/**
 * The run without faults ends with a burst of records with few distinct keys. The burst reveals output that depends on
 * earlier records with the same key, and whether the application preserves per-key order when it has a backlog.
 */
const baseline = { seconds: 2, minRecords: 20, passes: 3, burst: 30, keys: 10 } as const

/**
 * How long the run without faults waits after its last record if the application shows no sign of reading its input.
 */
const unreadMs: Millis = 4000

/**
 * How long an open transaction may take to be aborted: the default `transaction.timeout.ms` plus the interval at which
 * brokers check for timeouts.
 */
const transactionMs: Millis = 75_000

/** One run against an application. An instance cannot be reused. */
export class ApplicationRun {
  readonly #options: ApplicationRunOptions
  readonly #deps: ApplicationDeps
  readonly #signal: AbortSignal
  readonly #recorder: ApplicationRecorder
  readonly #clients: Cluster[] = []
  /** The end offsets of all partitions at the start of the run. */
  #initialEnds: ReadonlyMap<string, Offset> = new Map()
  #schemas: TopicSchemas | undefined
  #injector: FaultInjector | undefined
  #topics: readonly TopicInfo[] = []
  #phase: ApplicationView['phase'] = 'starting'
  #runningSince: Millis = 0
  #openTransactions: readonly string[] = []
  readonly #wallClock: Timestamp
  readonly #results: Results

  /** Aborting `signal` ends the run early. */
  constructor(options: ApplicationRunOptions, deps: ApplicationDeps, signal: AbortSignal) {
    const { seed, faults, name, workload, out, expect, requiresOrder } = options
    this.#options = options
    this.#deps = deps
    this.#signal = signal
    this.#recorder = new ApplicationRecorder(deps.client.clock, (line) => deps.append(line))
    this.#wallClock = deps.client.clock.now()
    this.#recorder.add({
      e: 'application',
      version: 1,
      seed,
      seconds: faults === undefined ? baseline.seconds : faults.durationMs / 1000,
      kinds: faults?.kinds ?? [],
      name,
      processes: deps.application.count,
      in: workload.topics,
      out,
      match: workload.match.name,
      expect,
      wallClock: this.#wallClock,
      hasCommand: deps.results !== undefined,
      requiresOrder,
      ...(faults === undefined
        ? {}
        : { normal: faults.normal, profile: faults.profile, points: faults.points, only: faults.only }),
    })
    this.#results = new Results(workload, this.#recorder, this.#wallClock)
  }

  view(): ApplicationView {
    return {
      phase: this.#phase,
      elapsedMs: this.#recorder.now() - this.#runningSince,
      inputs: this.seen.inputs.size,
      results: this.#results.linked,
      faults: this.#injector?.inForce.map(({ what }) => what) ?? [],
      faultsBegun: this.#injector?.begun ?? 0,
    }
  }

  /** All recorded events, for the verdict text and the HTML report. */
  get seen(): Observation {
    return this.#recorder.seen
  }

  /** The first serial number that this run has not used. */
  get unusedSerial(): number {
    return this.#options.firstSerial + this.#results.sent
  }

  /** Returns the observations of a completed run without faults. */
  baseline(): Baseline {
    const { links, examples } = this.#results
    return { seen: this.seen, workload: this.#options.workload, learned: learn(this.seen), sent: examples, links }
  }

  /**
   * Performs the run, stops the application, and returns the verdict. Throws ApplicationEndedError and
   * ApplicationNotReadingError in a run without faults, and rethrows cluster errors.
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
    const { faults, isDisposable, isRepeat, brokers, workload, out } = this.#options
    const { results, application, client } = this.#deps
    const adminClient = this.#client()
    await this.#prepare(adminClient)
    const ids = new Map(this.#topics.map(({ id, name }) => [id, name]))
    const groups = new GroupWatch(this.#client(), adminClient, ids, this.#recorder, this.#wallClock)
    const follower = this.#follow()
    const scope = { in: workload.topics, out, isAlone: isDisposable, hasGroup: (id: string) => groups.ids.includes(id) }
    const requests = new RequestWatch(brokers, client, scope, this.#recorder)
    const processes = new WatchedProcesses(application, { groups, requests, adminClient }, this.#recorder)
    const watch = new TopicWatch(adminClient, [...ids.values()], () => this.#recorder.now())
    const poller = results && new ResultPoller(results, this.#results, this.#recorder, client.clock)
    const watchers = { adminClient, processes, groups, requests, follower, watch, poller }
    const watching = [groups.run(), follower.run(), watch.run()]
    try {
      await requests.open()
      const usesGroup = await this.#start(watchers)
      poller?.start()
      this.#phase = 'running'
      this.#runningSince = this.#recorder.now()
      await (faults === undefined ? this.#feedBaseline(watchers) : this.#feedWithFaults(watchers, faults))
      await this.#end(watchers, await this.#untilIdle(watchers, usesGroup))
      await processes.close(isRepeat === true ? 'kill' : 'stop')
      if (faults === undefined && isDisposable) await forgetInput(adminClient, this.#inputs(), groups.committers)
      return judge(this.seen)
    } finally {
      await this.#injector?.restore().catch((error: unknown) => this.#recorder.trouble('end', error))
      await Promise.all([processes.close('stop'), poller?.stop(), requests.close()])
      groups.stop()
      watch.stop()
      follower.stop()
      for (const each of this.#clients) each.close()
      await Promise.all(watching)
    }
  }

  async #prepare(cluster: Cluster): Promise<void> {
    const { workload, out, lookups, partitions, seed, faults, isRepeat } = this.#options
    this.#topics = await requireTopics(cluster, [...new Set([...workload.topics, ...out])], partitions)
    await requireTopics(cluster, [...lookups.keys()], partitions)
    const schemas = new TopicSchemas(cluster)
    await schemas.open([...workload.topics, ...lookups.keys()], this.#options.schemas)
    schemas.check(workload)
    this.#schemas = schemas
    if (faults === undefined || isRepeat === true) await fill(cluster, lookups, schemas.encode)
    this.#initialEnds = await endsOfTopics(cluster)
    await requireOffsetsTopic(cluster, `samsa-chaos-${seed}`)
  }

  #inputs(): readonly NamedPartition[] {
    return partitionsOf(this.#topics.filter(({ name }) => this.#options.workload.topics.includes(name)))
  }

  #follow(): Follower {
    const startPositions = partitionsOf(this.#topics).map((topicPartition) => ({
      ...topicPartition,
      offset: this.#initialEnds.get(placeName(topicPartition)) ?? 0,
    }))
    const onBatch = async (batch: FetchedBatch, chunk: RecordChunk): Promise<void> =>
      this.#results.take(batch, (await this.#schemas?.decode(chunk)) ?? chunk)
    return new Follower(this.#client(), startPositions, onBatch, (error) => this.#recorder.trouble('reader', error))
  }

  /** Starts the application, and returns whether its group has assigned all input partitions before the timeout. */
  async #start(watchers: Watchers): Promise<boolean> {
    const { processes } = watchers
    for (let instance = 1; instance <= processes.count; instance++) await processes.start(instance)
    const hasJoined = (): boolean => this.#isReading(watchers) && this.seen.rebalances.some(({ t }) => t >= 0)
    // Share consumers and consumers with manual assignment are ready when they fetch.
    const { fetched } = watchers.requests
    const isOnItsOwn = (): boolean =>
      fetched.size > 0 && !this.seen.steps.some(({ step }) => step === 'sync') && watchers.groups.ids.length === 0
    await this.#until(() => hasJoined() || isOnItsOwn() || processes.ended.length > 0, this.#options.startMs)
    this.#throwIfExited(processes)
    if (!hasJoined() && !isOnItsOwn()) return false
    // The application has looked up its start offsets once it fetches. A share group does that after the request.
    await this.#until(() => processes.ended.length > 0 || (hasJoined() && fetched.size === this.#inputs().length), 1000)
    return hasJoined()
  }

  /**
   * Returns whether all expected members have joined and all input partitions are assigned. Each join causes a
   * rebalance, so the application is ready only after the last one.
   */
  #isReading({ groups, processes }: Watchers): boolean {
    const [inputs, { assigned, members }] = [this.#inputs(), groups]
    return (
      members.length >= Math.min(processes.count, inputs.length) &&
      inputs.every((each) => assigned.has(placeName(each)))
    )
  }

  /** Throws if a process has exited in a run without faults. */
  #throwIfExited({ ended }: WatchedProcesses): void {
    const [first] = ended
    if (first !== undefined && this.#options.faults === undefined) throw new ApplicationEndedError(first.code)
  }

  #feed(workload: Workload, count: number, burst: number, isOver: () => boolean, pace = (): Pace => 1): Promise<void> {
    const { rate, firstSerial } = this.#options
    const { encode } = this.#schemas as TopicSchemas
    const onSend = this.#results.onSend.bind(this.#results)
    return feed(
      this.#client(),
      { make: recordMaker(workload, firstSerial), rate, count, burst, pace, encode, onSend },
      isOver,
    )
  }

  #feedBaseline({ processes }: Watchers): Promise<void> {
    const { workload, rate } = this.#options
    const { seconds, minRecords, passes, burst, keys } = baseline
    const count = Math.max(Math.max(seconds * rate, minRecords) + burst, passes * kindCount(workload))
    const isOver = (): boolean => this.#signal.aborted || processes.ended.length > 0
    return this.#feed({ ...workload, keys: Math.min(workload.keys, keys) }, count, burst, isOver)
  }

  async #feedWithFaults(watchers: Watchers, plan: FaultPlan): Promise<void> {
    const { nodes, brokers, seed, startMs, patienceMs, workload } = this.#options
    const { processes, watch } = watchers
    const [recorder, results, signal] = [this.#recorder, this.#results, this.#signal]
    const cluster = {
      nodes,
      brokers: brokers.map(({ id }) => id),
      leaderOf: (index: number) => watch.leaderOf(index),
      // An application that starts slowly would otherwise be killed before it has processed anything.
      patienceMs: startMs,
      // The application must also have produced a result since `sinceMs`.
      isHealthy: (sinceMs: Millis) => watch.isWholeSince(sinceMs) && results.lastAt > sinceMs,
    }
    const injector = new FaultInjector({ ...this.#deps, application: processes }, cluster, recorder, signal)
    this.#injector = injector
    const schedule = { seed, nodes: nodes.length, partitions: partitionsOf(this.#topics).length }
    const parts = { recorder, results, signal, injector, actions: this.#deps.actions, until: this.#until.bind(this) }
    let isOver = false
    const phase = new FaultPhase(plan, { ...watchers, ...parts, schedule, startMs, patienceMs })
    const feeding = this.#feed(
      workload,
      Infinity,
      0,
      () => isOver,
      () => phase.pace,
    )
    try {
      await phase.run()
      await injector.restore().catch((error: unknown) => recorder.trouble('recovery', error))
    } finally {
      isOver = true
    }
    await feeding
    await processes.startAll()
  }

  /** Waits until the application is idle or stuck. */
  async #untilIdle(watchers: Watchers, usesGroup: boolean): Promise<Ending> {
    const { processes, groups, poller, follower, adminClient } = watchers
    const { faults, startMs } = this.#options
    const since = this.#recorder.now()
    let [activeAt, wasRejoining] = [since, false]
    for (; !this.#signal.aborted; await delay(this.#deps.client.clock, 250)) {
      this.#throwIfExited(processes)
      const now = this.#recorder.now()
      const isRejoining = usesGroup && !this.#isReading(watchers)
      const isFirstRejoin = wasRejoining && !isRejoining && now - since < startMs + groups.longestSessionMs
      if (isFirstRejoin) activeAt = now
      wasRejoining = isRejoining
      if (faults === undefined && !usesGroup && now - since > unreadMs && (await this.#isSilent(watchers)))
        throw new ApplicationNotReadingError()
      const progress = {
        output: this.seen.inputs.size < this.#results.sent ? 'incomplete' : completeness(this.seen, faults?.normal),
        isCommitted: this.#isCommitted(watchers),
        isRejoining,
        quietMs: now - Math.max(activeAt, this.#results.lastAt, groups.committedAt),
        stagnantMs: now - Math.max(activeAt, this.#results.lastNewAt),
        mayHaveDeadMember: faults !== undefined && now - since < Math.max(startMs, groups.longestSessionMs + 5000),
      } as const
      const isBroken = faults === undefined && poller?.isFailing === true
      const ending = isBroken
        ? 'stuck'
        : this.#isRepeatOver(now - since, isRejoining)
          ? 'idle'
          : endingOf(progress, this.#options.patienceMs, faults !== undefined)
      if (ending === undefined && this.#phase !== 'blocked') {
        this.#phase = 'waiting'
        continue
      }
      // The transaction of a killed process hides all later output until it times out.
      this.#openTransactions = await topicsWithOpenTransactions(adminClient)
      const isOpen = this.#openTransactions.length > 0
      // Output that is stored but not read back yet must not count as missing.
      await follower.reach(await endsOfTopics(adminClient, 'readCommitted'), this.#signal)
      const { lastNewAt } = this.#results
      const isSettled = lastNewAt <= now && !this.#signal.aborted
      if (isSettled && isOpen && now - Math.max(since, lastNewAt) > transactionMs) return 'stuck'
      if (isSettled && !isOpen && this.#phase !== 'blocked' && ending !== undefined) return ending
      this.#phase = isOpen ? 'blocked' : 'waiting'
      activeAt = now
    }
    return 'interrupted'
  }

  /** A repeat ends once the application cannot return to any record, because the first run ruled out late output. */
  #isRepeatOver(waitedMs: Millis, isRejoining: boolean): boolean {
    const { isRepeat, faults } = this.#options
    if (isRepeat !== true || isRejoining || this.seen.inputs.size < this.#results.sent) return false
    const quietMs = Math.min(waitedMs, this.#recorder.now() - this.#results.lastAt)
    return quietMs > 500 + 2 * (faults?.profile.latencyMs ?? 0) && arePendingFinal(this.seen)
  }

  /** Returns whether the application has shown no sign of reading its input. */
  async #isSilent({ groups, adminClient }: Watchers): Promise<boolean> {
    const hasCommitted = [...this.seen.commits.values()].flat().some(({ t }) => t >= 0)
    if (groups.assigned.size > 0 || hasCommitted || this.#results.linked > 0) return false
    return (await this.#writtenTopics(adminClient)).length === 0
  }

  /** Returns the topics other than the inputs that have received records since the start. */
  async #writtenTopics(cluster: Cluster): Promise<readonly string[]> {
    const grown = grownTopics(this.#initialEnds, await endsOfTopics(cluster))
    return grown.filter((name) => !this.#options.workload.topics.includes(name))
  }

  #isCommitted({ groups, follower }: Watchers): boolean {
    return this.#inputs().every((topicPartition) => {
      const name = placeName(topicPartition)
      const committed = Math.max(this.#initialEnds.get(name) ?? 0, groups.committedOf(name) ?? 0)
      return committed >= follower.positionOf(topicPartition)
    })
  }

  async #end({ adminClient, poller }: Watchers, ending: Ending): Promise<void> {
    if (ending !== 'interrupted') await poller?.finish()
    const written = ending === 'interrupted' ? [] : await this.#writtenTopics(adminClient)
    const { missed = 0, crashes = 0 } = this.#injector ?? {}
    this.#recorder.add({
      e: 'judged',
      t: this.#recorder.now(),
      ending,
      openTransactions: this.#openTransactions,
      elsewhere: written.filter((name) => !this.#options.out.includes(name)),
      missedFaults: missed,
      crashes,
    })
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

function partitionsOf(topics: readonly TopicInfo[]): readonly NamedPartition[] {
  return topics.flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
}
