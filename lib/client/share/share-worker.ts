/** Fetches records from a share group for a bounded number of concurrent handlers, and sends their verdicts. */
import type { Timer } from '../../common/deps.ts'
import { type ErrorName, messageOf } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { ClientError, isTransient, ResponseError } from '../errors.ts'
import { BrokerSource } from './broker-source.ts'
import { type Delivery, describe, type Verdict } from './delivery.ts'
import { emptyFetch, planFetches, planSuspectFetches, probeIntervalMs, suspectPollMs } from './fetch-plan.ts'
import { type PartitionsByLeader, ShareMember } from './share-member.ts'
import type { FetchLimits, SessionDeps } from './share-session.ts'

/** The settings of a worker. */
export interface ShareWorkerOptions {
  readonly groupId: string
  readonly topics: readonly string[]
  readonly rackId?: string | undefined
  readonly concurrency: number
  /** The worker stops after this number of records, and never acquires more. */
  readonly limit?: number | undefined
  readonly maxWaitMs: Millis
  readonly maxBytes: number
  /** After this time, a handler is aborted, its record is released, and its slot is given to another record. */
  readonly maxProcessingMs: Millis
  /** Processes one record, and calls `decide` at some point. Only the first verdict counts. It must not reject. */
  readonly handle: (delivery: Delivery, decide: (verdict: Verdict) => void) => Promise<void>
  /** Receives the errors that the worker recovers from. */
  readonly onRetry: (error: Error) => void
  /** Receives an error whenever records are taken away from the worker, or a handler exceeds its time. */
  readonly onLockLost: (error: Error) => void
}

/** Kafka reports a share partition whose state is not initialized yet as UNKNOWN_SERVER_ERROR. */
const alsoRetried: ReadonlySet<ErrorName> = new Set(['UNKNOWN_SERVER_ERROR'])

/** One member of a share group, from joining until leaving. */
export class ShareWorker {
  readonly #cluster: Cluster
  readonly #options: ShareWorkerOptions
  readonly #sessionDeps: SessionDeps
  readonly #member: ShareMember
  readonly #sources = new Map<NodeId, BrokerSource>()
  /** Records without a free handler. Only brokers that lack the record-limit mode send more than was requested. */
  readonly #waiting: (readonly [Delivery, BrokerSource])[] = []
  /** The running handlers, in the order of their deadlines. */
  readonly #running = new Map<Delivery, { readonly source: BrokerSource; readonly deadline: Millis }>()
  /** True while a record is fetched or processed in isolation, as is required for a suspected poison record. */
  #isAlone = false
  /** The number of handlers that are reserved for fetches in flight. */
  #reserved = 0
  #remaining: number
  #receivedAt: Millis
  #timer: { readonly at: Millis; readonly timer: Timer } | undefined
  #isScheduled = false
  #phase: 'running' | 'draining' | 'abandoning' = 'running'
  #failure: { readonly error: unknown } | undefined
  #onDrained = (): void => undefined

  constructor(cluster: Cluster, options: ShareWorkerOptions) {
    const { groupId, topics, rackId, maxBytes } = options
    const report = (error: unknown): void => options.onRetry(error instanceof Error ? error : new Error(String(error)))
    const identity = { cluster, groupId, memberId: cluster.deps.random.uuid(), report }
    this.#cluster = cluster
    this.#options = options
    this.#remaining = options.limit ?? Infinity
    this.#receivedAt = cluster.deps.clock.monotonic()
    this.#sessionDeps = { ...identity, maxBytes, onLockLost: (error) => this.#reportLoss(error) }
    this.#member = new ShareMember({
      ...identity,
      topics,
      rackId,
      onPartitions: (partitions) => this.#assign(partitions),
      fail: (error) => this.fail(error),
    })
  }

  /** Joins the group, and resolves after the worker has stopped and left. Throws the error that stopped it. */
  async run(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#onDrained = resolve
      if (this.#phase === 'running') this.#member.start()
      this.#schedule()
    })
    this.#timer?.timer.cancel()
    const sessions = Array.from(this.#sources.values(), ({ session }) => session.close())
    this.#sources.clear()
    // The broker also ends a session when its connection closes.
    await Promise.allSettled([...sessions, this.#member.leave()])
    if (this.#failure !== undefined) throw this.#failure.error
  }

  /**
   * Stops fetching. Records that are already acquired are still processed, because releasing them would use up one of
   * their delivery attempts.
   */
  drain(): void {
    if (this.#phase === 'running') this.#phase = 'draining'
    this.#schedule()
  }

  /** Stops waiting for handlers. Their records are released. */
  abandon(): void {
    this.#phase = 'abandoning'
    this.#waiting.length = 0
    this.#schedule()
  }

  /** Drains the worker, and makes `run` throw. */
  fail(error: unknown): void {
    this.#failure ??= { error }
    this.drain()
  }

  #assign(partitions: PartitionsByLeader): void {
    if (this.#phase !== 'running') return
    for (const nodeId of partitions.keys())
      if (!this.#sources.has(nodeId)) this.#sources.set(nodeId, new BrokerSource(this.#sessionDeps, nodeId))
    for (const [nodeId, { session }] of this.#sources) session.wanted = partitions.get(nodeId) ?? new Map()
    this.#schedule()
  }

  /** Defers the next step, so that handlers that finish together are acknowledged in one request. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      this.#step()
    })
  }

  #step(): void {
    const { concurrency } = this.#options
    const now = this.#cluster.deps.clock.monotonic()
    this.#endOverdueHandlers(now)
    for (const [delivery, source] of this.#waiting.splice(
      0,
      Math.min(concurrency - this.#running.size, this.#remaining),
    ))
      this.#start(delivery, source, now)
    if (this.#remaining === 0) this.#waiting.length = 0
    if (this.#remaining === 0 && this.#phase === 'running') this.#phase = 'draining'
    const sources = [...this.#sources.values()]
    for (const source of sources) source.maintainLocks(now)
    const wanted = this.#phase === 'running' ? sources.filter(({ session }) => session.wanted.size > 0) : []
    const plan = this.#planFetches(wanted, now)
    for (const source of sources) {
      if (source.isInFlight) continue
      if (plan.has(source) || source.hasPendingAcks) void this.#exchange(source, plan.get(source))
      else if (wanted.includes(source) && !source.session.isConnected && now >= source.retryAt)
        void this.#connect(source)
    }
    const isBusy = this.#phase !== 'abandoning' && this.#running.size > 0
    if (this.#phase !== 'running' && !isBusy && !sources.some(({ isInFlight }) => isInFlight)) return this.#onDrained()
    const deadlines = wanted.flatMap(({ isInFlight, retryAt, fetchedAt }) =>
      isInFlight ? [] : [retryAt, fetchedAt + probeIntervalMs, fetchedAt + suspectPollMs],
    )
    deadlines.push(...sources.map(({ locksDueAt }) => locksDueAt))
    const [first] = this.#running.values()
    this.#wakeAt(Math.min(first?.deadline ?? Infinity, ...deadlines.filter((at) => at > now)), now)
  }

  #planFetches(sources: readonly BrokerSource[], now: Millis): ReadonlyMap<BrokerSource, FetchLimits> {
    const { concurrency, maxWaitMs } = this.#options
    const isIdle = this.#running.size + this.#reserved + this.#waiting.length === 0
    if (isIdle) this.#isAlone = false
    const free = this.#isAlone ? 0 : Math.min(concurrency - this.#running.size, this.#remaining) - this.#reserved
    const withSuspects = concurrency === 1 ? [] : sources.filter(({ hasSuspect }) => hasSuspect)
    const plan =
      withSuspects.length > 0
        ? planSuspectFetches(withSuspects, { now, isIdle })
        : planFetches(sources, { now, freeHandlers: free, receivedAt: this.#receivedAt, maxWaitMs })
    // The first fetch fixes a partition's start offset, so it must not wait for a free handler.
    for (const source of sources)
      if (source.hasNewPartitions && source.isReady && !plan.has(source)) plan.set(source, emptyFetch)
    return concurrency === 1
      ? new Map(Array.from(plan, ([source, limits]) => [source, { ...limits, isAlone: true }]))
      : plan
  }

  #endOverdueHandlers(now: Millis): void {
    for (const [delivery, { source, deadline }] of this.#running) {
      if (deadline > now) return
      this.#running.delete(delivery)
      const exceeded = `exceeded maxProcessingMs (${this.#options.maxProcessingMs} ms)`
      const isRevoked = delivery.verdict === undefined && !delivery.isSettled
      if (isRevoked) {
        delivery.revoke(`The handler ${exceeded}.`)
        source.session.queue.decided(delivery)
      }
      const outcome = isRevoked ? ', so the record was released' : ''
      const error = new ClientError('timeout', `The handler of ${describe([delivery])} has ${exceeded}${outcome}.`)
      delivery.abort(error)
      this.#reportLoss(error)
    }
  }

  #reportLoss(error: Error): void {
    try {
      this.#options.onLockLost(error)
    } catch (failure) {
      this.fail(failure)
    }
  }

  #wakeAt(at: Millis, now: Millis): void {
    if (at >= (this.#timer?.at ?? Infinity)) return
    this.#timer?.timer.cancel()
    const timer = this.#cluster.deps.clock.after(at - now, () => {
      this.#timer = undefined
      this.#schedule()
    })
    this.#timer = { at, timer }
  }

  #start(delivery: Delivery, source: BrokerSource, now: Millis): void {
    if (delivery.isSettled) return this.#schedule()
    this.#running.set(delivery, { source, deadline: now + this.#options.maxProcessingMs })
    this.#remaining--
    const decide = (verdict: Verdict): void => {
      if (delivery.verdict !== undefined) return
      delivery.verdict = verdict
      source.session.queue.decided(delivery)
      this.#schedule()
    }
    void this.#options.handle(delivery, decide).then(() => {
      this.#running.delete(delivery)
      this.#schedule()
    })
  }

  /**
   * Connects to a broker. No handler is reserved while connecting, because an unreachable broker can take a long time
   * to fail.
   */
  async #connect(source: BrokerSource): Promise<void> {
    source.retryAt = Infinity
    source.isProductive = source.hasSuspect = false
    try {
      await source.session.connect()
      source.retryAt = 0
    } catch (error) {
      this.#recover(source, error)
    }
    this.#schedule()
  }

  async #exchange(source: BrokerSource, limits: FetchLimits | undefined): Promise<void> {
    const { clock } = this.#cluster.deps
    source.isInFlight = true
    this.#reserved += limits?.maxRecords ?? 0
    this.#isAlone ||= limits?.isAlone === true
    try {
      const fetched = await source.session.exchange(limits)
      if (fetched !== undefined) {
        source.fetchedAt = clock.monotonic()
        source.hasSuspect = fetched.hasSuspect
        source.isProductive = fetched.deliveries.length > 0
        if (source.isProductive) this.#receivedAt = source.fetchedAt
        if (this.#phase !== 'abandoning')
          for (const delivery of fetched.deliveries) this.#waiting.push([delivery, source])
        const [error] = fetched.errors
        if (error === undefined) source.succeeded()
        else this.#recover(source, error)
      }
    } catch (error) {
      source.session.reset(messageOf(error))
      source.isProductive = source.hasSuspect = false
      this.#recover(source, error)
    }
    source.isInFlight = false
    this.#reserved -= limits?.maxRecords ?? 0
    this.#schedule()
  }

  #recover(source: BrokerSource, error: unknown): void {
    source.backOff()
    if (!isTransient(error) && !(error instanceof ResponseError && alsoRetried.has(error.error))) {
      if (this.#phase === 'running') this.fail(error)
      return
    }
    this.#sessionDeps.report(error)
    this.#member.refreshLeaders()
  }
}
