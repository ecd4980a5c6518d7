/**
 * A chaos run against the user's application. Records are sent to its input topics while faults are injected. Once the
 * application is idle, its results are compared with its normal behaviour. The verdict depends only on the history.
 */
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import type { FetchedBatch, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { Baseline } from '../core/application/baseline.ts'
import { learn } from '../core/application/behaviour.ts'
import type { Ending } from '../core/application/events.ts'
import { type Observation, placeName } from '../core/application/observation.ts'
import { kindCount, recordMaker, type Workload } from '../core/application/sample.ts'
import { type ApplicationVerdict, judge } from '../core/application/verdict.ts'
import { chaosClient } from '../clients.ts'
import { FaultInjector } from '../fault-injector.ts'
import { delay } from '../../../io/delay.ts'
import { topicDurabilities } from '../topic-durability.ts'
import { TopicWatch } from '../topic-watch.ts'
import { watchConsumption } from './consumption.ts'
import { FailureProof } from './failure-proof.ts'
import { FaultPhase, type FaultPlan } from './fault-phase.ts'
import { feed, fill, type Pace, resend, type StoredRecord } from './feeder.ts'
import { Follower } from './follower.ts'
import { GroupWatch } from './group-watch.ts'
import { WatchedProcesses } from './processes.ts'
import { ApplicationRecorder } from './recorder.ts'
import { type Replay, runReplay } from './replay.ts'
import { RequestFeeder } from './request-feeder.ts'
import { RequestWatch } from './request-watch.ts'
import { ResultPoller } from './result-poller.ts'
import { Results } from './results.ts'
import {
  type ApplicationDeps,
  ApplicationEndedError,
  ApplicationNotAcceptingError,
  type ApplicationRunOptions,
  type ApplicationView,
} from './run-types.ts'
import { TopicSchemas } from './schemas.ts'
import { baseline, startEvent } from './start-event.ts'
import { StateWatch } from './state-watch.ts'
import {
  endsOfTopics,
  forgetInput,
  grownTopics,
  requireOffsetsTopic,
  requireTopics,
  topicsWithOpenTransactions,
} from './topics.ts'
import { IdleWait, type Watchers } from './idle-wait.ts'

/** The number of concurrent requests of `--send`, unless their order is checked. */
const maxRequests = 4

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
  #idle: IdleWait | undefined
  readonly #wallClock: Timestamp
  readonly #results: Results
  readonly #requestFeeder: RequestFeeder | undefined
  #state: StateWatch | undefined
  #matches: readonly boolean[] = []
  #rejection: string | undefined
  #proof: FailureProof | undefined

  /** Aborting `signal` ends the run early. */
  constructor(options: ApplicationRunOptions, deps: ApplicationDeps, signal: AbortSignal) {
    const { workload, firstSerial } = options
    this.#options = options
    this.#deps = deps
    this.#signal = signal
    this.#recorder = new ApplicationRecorder(deps.client.clock, (line) => deps.append(line))
    this.#wallClock = deps.client.clock.now()
    this.#recorder.add(startEvent(options, deps, this.#wallClock))
    this.#results = new Results(workload, this.#recorder, this.#wallClock)
    this.#requestFeeder =
      deps.send && new RequestFeeder(deps.send, recordMaker(workload, firstSerial), this.#results, deps.client.clock)
  }

  view(): ApplicationView {
    return {
      phase: this.#idle?.phase ?? this.#phase,
      elapsedMs: this.#recorder.now() - this.#runningSince,
      inputs: this.seen.inputs.size,
      results: this.seen.destinations.length === 0 ? undefined : this.#results.linked,
      faults: this.#injector?.inForce.map(({ what }) => what) ?? [],
      faultsBegun: this.#injector?.begun ?? 0,
      pointsTried: new Set(this.seen.points.flatMap(({ point, isReached }) => (isReached ? [point] : []))).size,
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
    return {
      seen: this.seen,
      workload: this.#options.workload,
      learned: learn(this.seen),
      sent: examples,
      links,
      rows: this.#state?.rows ?? [],
    }
  }

  /** Returns the input and the states of a completed run. `matches` compares a replay with the original run. */
  states() {
    const { rows = [], checkpoints = [] } = this.#state ?? {}
    return { input: this.#results.stored, rows, checkpoints, matches: this.#matches }
  }

  /**
   * Performs the run, stops the application, and returns the verdict, which does not cover the state yet. Throws the
   * errors of run-types.ts in a run without faults, and rethrows cluster errors.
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
    const { faults, replay, isDisposable, isRepeat, brokers, workload, out } = this.#options
    const { results, state, application, client } = this.#deps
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
    const consumption = watchConsumption(this.#inputs(), this.#initialEnds, this.seen, { groups, requests, follower })
    const parts = { recorder: this.#recorder, results: this.#results, signal: this.#signal, clock: client.clock }
    this.#state = state && new StateWatch(state, { ...parts, consumption })
    const watchers = { adminClient, processes, groups, requests, follower, watch, poller, consumption }
    const watching = [groups.run(), follower.run(), watch.run()]
    try {
      await requests.open()
      const usesGroup = await this.#start(watchers)
      poller?.start()
      this.#phase = 'running'
      this.#runningSince = this.#recorder.now()
      const earlierCalls = this.#callsSince({})
      if (faults !== undefined) await this.#feedWithFaults(watchers, faults)
      else await (replay === undefined ? this.#feedBaseline(watchers) : this.#feedReplay(watchers, replay))
      this.#idle = this.#idleWait(watchers)
      await this.#end(watchers, await this.#idle.run(watchers, usesGroup), this.#callsSince(earlierCalls))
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
    const inputs = this.#requestFeeder === undefined ? workload.topics : []
    this.#topics = await requireTopics(cluster, [...new Set([...inputs, ...out])], partitions)
    const topics = await topicDurabilities(cluster, [...new Set([...inputs, ...out])], 60_000)
    this.#recorder.add({ e: 'settings', brokers: this.#options.brokers.length, topics, skipped: faults?.skipped ?? [] })
    await requireTopics(cluster, [...lookups.keys()], partitions)
    const schemas = new TopicSchemas(cluster)
    await schemas.open([...inputs, ...lookups.keys()], this.#options.schemas)
    schemas.check(workload)
    this.#schemas = schemas
    // Fill the lookup topics in the first run on a cluster. If the state is checked, each run has a new cluster.
    if (faults === undefined || isRepeat === true || this.#deps.state !== undefined)
      await fill(cluster, lookups, schemas.encode)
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
    if (this.#requestFeeder !== undefined) {
      const rejection = await this.#requestFeeder.probe(this.#options.startMs, () => this.#isCutShort(watchers))
      this.#throwIfExited(processes)
      if (rejection !== undefined) throw new ApplicationNotAcceptingError(rejection)
      return false
    }
    const hasJoined = (): boolean => watchers.consumption.isAssigned() && this.seen.rebalances.some(({ t }) => t >= 0)
    // Share consumers and consumers with manual assignment are ready when they fetch.
    const { fetched } = watchers.requests
    const isOnItsOwn = (): boolean =>
      fetched.size > 0 && !this.seen.steps.some(({ step }) => step === 'sync') && watchers.groups.ids.length === 0
    await this.#until(() => hasJoined() || isOnItsOwn() || processes.ended.length > 0, this.#options.startMs)
    this.#throwIfExited(processes)
    if (!hasJoined() && !isOnItsOwn()) return false
    // Wait briefly for a fetch of every partition, which shows that a group member has looked up its start offsets. A
    // share group looks them up only after its fetch request, so it always gets the full second.
    await this.#until(() => processes.ended.length > 0 || (hasJoined() && fetched.size === this.#inputs().length), 1000)
    return hasJoined()
  }

  #isCutShort({ processes }: Watchers): boolean {
    return this.#signal.aborted || processes.ended.length > 0
  }

  #callsSince(earlier: Readonly<Record<string, number>>): Readonly<Record<string, number>> {
    const proxies = [...(this.#deps.dependencies ?? [])]
    return Object.fromEntries(proxies.map(([name, { requests }]) => [name, requests - (earlier[name] ?? 0)]))
  }

  /** Throws if a process has exited in a run without faults. */
  #throwIfExited({ ended }: WatchedProcesses): void {
    const [first] = ended
    if (first !== undefined && this.#options.faults === undefined) throw new ApplicationEndedError(first.code)
  }

  #feed(workload: Workload, count: number, burst: number, isOver: () => boolean, pace = (): Pace => 1): Promise<void> {
    const { rate, firstSerial, requiresOrder } = this.#options
    if (this.#requestFeeder !== undefined)
      return this.#requestFeeder.feed({ rate, count, pace }, requiresOrder ? 1 : maxRequests, isOver)
    const { encode } = this.#schemas as TopicSchemas
    const onSend = this.#results.onSend.bind(this.#results)
    return feed(
      this.#client(),
      { make: recordMaker(workload, firstSerial), rate, count, burst, pace, encode, onSend },
      isOver,
    )
  }

  async #feedReplay(watchers: Watchers, replay: Replay): Promise<void> {
    const [client, { encode }] = [this.#client(), this.#schemas as TopicSchemas]
    const onSend = this.#results.onSend.bind(this.#results)
    const send = (records: readonly StoredRecord[]): Promise<void> => resend(client, records, { encode, onSend })
    this.#matches = await runReplay(replay, this.#state as StateWatch, send, () => this.#isCutShort(watchers))
  }

  #feedBaseline(watchers: Watchers): Promise<void> {
    const { workload, rate } = this.#options
    const { seconds, minRecords, passes, burst, keys } = baseline
    const count = Math.max(Math.max(seconds * rate, minRecords) + burst, passes * kindCount(workload))
    const isOver = (): boolean => this.#isCutShort(watchers)
    return this.#feed({ ...workload, keys: Math.min(workload.keys, keys) }, count, burst, isOver)
  }

  async #feedWithFaults(watchers: Watchers, plan: FaultPlan): Promise<void> {
    const { nodes, brokers, seed, startMs, patienceMs, workload } = this.#options
    const { processes, watch, requests } = watchers
    const { actions, client, dependencies = new Map<string, never>() } = this.#deps
    const [recorder, results, signal] = [this.#recorder, this.#results, this.#signal]
    const activeAt = (): Millis => (this.seen.destinations.length === 0 ? requests.deliveredAt : results.lastAt)
    const cluster = {
      nodes,
      brokers: brokers.map(({ id }) => id),
      leaderOf: (index: number) => watch.leaderOf(index),
      // An application that starts slowly would otherwise be killed before it has processed anything.
      patienceMs: startMs,
      // The application must also have produced a result since `sinceMs`.
      isHealthy: (sinceMs: Millis) => watch.isWholeSince(sinceMs) && activeAt() > sinceMs,
    }
    const timing = { clock: client.clock, until: this.#until.bind(this), activeAt, startMs, patienceMs }
    const openTransactions = () => topicsWithOpenTransactions(watchers.adminClient)
    const proof = (this.#proof = new FailureProof({ ...watchers, ...timing, recorder, openTransactions }))
    const ended = AbortSignal.any([signal, proof.signal])
    const injector = new FaultInjector({ ...this.#deps, application: processes }, cluster, recorder, ended)
    this.#injector = injector
    const schedule = { seed, nodes: nodes.length, partitions: partitionsOf(this.#topics).length }
    const parts = {
      recorder,
      results,
      signal,
      injector,
      actions,
      dependencies,
      state: this.#state,
      proof,
      isHealthy: cluster.isHealthy,
    }
    let isOver = false
    const phase = new FaultPhase(plan, { ...watchers, ...parts, ...timing, schedule, inputs: this.#inputs() })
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
    this.#rejection = await this.#requestFeeder?.probe(startMs + patienceMs, () => signal.aborted)
  }

  #idleWait(watchers: Watchers): IdleWait {
    return new IdleWait(this.#options, {
      clock: this.#deps.client.clock,
      signal: this.#signal,
      recorder: this.#recorder,
      results: this.#results,
      state: this.#state,
      proof: this.#proof,
      sendsRequests: this.#requestFeeder !== undefined,
      throwIfExited: () => this.#throwIfExited(watchers.processes),
      reportUnread: () => this.#reportUnread(watchers),
      writtenTopics: () => this.#writtenTopics(watchers.adminClient),
    })
  }

  /** Returns the topics other than the inputs that have received records since the start. */
  async #writtenTopics(cluster: Cluster): Promise<readonly string[]> {
    const grown = grownTopics(this.#initialEnds, await endsOfTopics(cluster))
    return grown.filter((name) => !this.#options.workload.topics.includes(name))
  }

  async #reportUnread({ groups, requests }: Watchers): Promise<void> {
    if (this.#requestFeeder !== undefined || this.seen.deliveries.size > 0 || this.#results.linked > 0) return
    await this.#deps.onUnread?.([...new Set([...groups.ids, ...requests.groups])])
  }

  async #end(watchers: Watchers, ending: Ending, calls: Readonly<Record<string, number>>): Promise<void> {
    const { adminClient, poller } = watchers
    if (ending !== 'interrupted')
      await Promise.all([poller?.finish(), this.#state?.finish(), this.#reportUnread(watchers)])
    const written = ending === 'interrupted' ? [] : await this.#writtenTopics(adminClient)
    const { missed = 0, crashes = 0 } = this.#injector ?? {}
    this.#recorder.add({
      e: 'judged',
      t: this.#recorder.now(),
      ending,
      openTransactions: this.#idle?.openTransactions ?? [],
      elsewhere: written.filter((name) => !this.#options.out.includes(name)),
      missedFaults: missed,
      crashes,
      calls,
      http: [...(this.#deps.dependencies ?? [])].flatMap(([name, { isHttp }]) => (isHttp ? [name] : [])),
      rejection: this.#rejection,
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
