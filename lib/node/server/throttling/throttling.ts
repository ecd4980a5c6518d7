/**
 * Measures the quota usage of clients on this node, and computes their throttle times. As in Kafka, the response
 * includes the throttle time, and the connection is not read during that time (KIP-219).
 *
 * Kafka reads the records of a throttled fetch but returns none of them. In Samsa, a client that has used up its quota
 * gets one batch and is then throttled.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { ChangeCount, CountedChanges } from '../../quotas/change-quotas.ts'
import { type AppliedQuota, clientQuota, ipQuota, type QuotaKey, type QuotaMap } from '../../quotas/rules.ts'
import { type QuotaUsage, type QuotaWindows, WindowedUsage } from '../../quotas/usage.ts'
import type { ThrottledClients } from './throttled-clients.ts'

/** Limits memory usage if clients keep changing their client ids. */
const maxClients = 1000

/** Records mutations against a client's quota on the active controller, which sees the mutations from all nodes. */
export type CountChanges = (changes: ChangeCount) => Promise<CountedChanges>

/** A quota and its usage. */
interface Meter<Usage extends QuotaUsage = QuotaUsage> {
  readonly limit: number
  readonly usage: Usage
}

/** The meters of one client. A meter is undefined if the client has no such quota. */
interface ClientMeters {
  readonly user: string
  readonly clientId: string
  readonly produce: Meter | undefined
  readonly fetch: Meter<WindowedUsage> | undefined
  readonly time: Meter | undefined
  readonly changes: AppliedQuota | undefined
}

/** The quotas of a node's clients. */
export class Throttling {
  /** Whether there are any quotas. */
  isActive = false
  readonly #windows: QuotaWindows
  readonly #countChanges: CountChanges
  readonly #clock: Clock
  readonly #throttled: ThrottledClients
  #quotas: QuotaMap = new Map()
  /** Keyed by user and client id. The value is undefined for clients without quotas. */
  readonly #clients = new Map<string, ClientMeters | undefined>()
  readonly #meters = new Map<string, Meter>()
  #sweepAt = maxClients

  constructor(windows: QuotaWindows, countChanges: CountChanges, clock: Clock, throttled: ThrottledClients) {
    this.#throttled = throttled
    this.#windows = windows
    this.#countChanges = countChanges
    this.#clock = clock
  }

  /** Replaces the quotas, keeping the usage recorded so far. */
  apply(quotas: QuotaMap): void {
    if (quotas === this.#quotas) return
    this.#quotas = quotas
    this.isActive = quotas.size > 0
    this.#clients.clear()
  }

  /** Starts measuring a request. Returns undefined if its client has no quotas. */
  begin(principal: string, clientId: string): RequestUsage | undefined {
    const client = JSON.stringify([principal, clientId])
    let meters = this.#clients.get(client)
    if (meters === undefined && !this.#clients.has(client)) {
      meters = this.#metersOf(principal.slice(principal.indexOf(':') + 1), clientId)
      if (this.#clients.size >= maxClients) this.#clients.clear()
      this.#clients.set(client, meters)
    }
    return meters === undefined
      ? undefined
      : new RequestUsage(meters, this.#countChanges, this.#windows.sizeMs, this.#clock, this.#throttled)
  }

  /**
   * Records a new connection and returns its throttle time. A throttled connection is not counted, and must be closed
   * after that time.
   */
  connectionPauseMs(ip: string): Millis {
    if (!this.isActive) return 0
    const quota = ipQuota(this.#quotas, ip)
    if (quota === undefined) return 0
    const meter = this.#meter('connection_creation_rate', quota, () => new WindowedUsage(this.#windows))
    const pauseMs = record(meter, 1, this.#clock)
    if (pauseMs > 0) meter.usage.record(-1, this.#clock.monotonic())
    return Math.min(pauseMs, this.#windows.sizeMs)
  }

  #metersOf(user: string, clientId: string): ClientMeters | undefined {
    const meter = <Usage extends QuotaUsage>(key: QuotaKey, create: () => Usage): Meter<Usage> | undefined => {
      const quota = clientQuota(this.#quotas, key, user, clientId)
      return quota === undefined ? undefined : this.#meter(key, quota, create)
    }
    const windowed = (): WindowedUsage => new WindowedUsage(this.#windows)
    const quotas = {
      produce: meter('producer_byte_rate', windowed),
      fetch: meter('consumer_byte_rate', windowed),
      time: meter('request_percentage', windowed),
      changes: clientQuota(this.#quotas, 'controller_mutation_rate', user, clientId),
    }
    return Object.values(quotas).every((quota) => quota === undefined) ? undefined : { user, clientId, ...quotas }
  }

  /** Returns the meter of a quota. All clients that share the quota get the same usage. */
  #meter<Usage extends QuotaUsage>(key: QuotaKey, { limit, scope }: AppliedQuota, create: () => Usage): Meter<Usage> {
    const id = `${key} ${scope}`
    const existing = this.#meters.get(id) as Meter<Usage> | undefined
    if (existing?.limit === limit) return existing
    if (this.#meters.size >= this.#sweepAt) this.#sweep()
    const meter = { limit, usage: existing?.usage ?? create() }
    this.#meters.set(id, meter)
    return meter
  }

  #sweep(): void {
    const now = this.#clock.monotonic()
    for (const [id, { limit, usage }] of this.#meters) if (usage.isUnused(now, limit)) this.#meters.delete(id)
    this.#sweepAt = Math.max(maxClients, 2 * this.#meters.size)
    // Cached clients may refer to meters that were just removed.
    this.#clients.clear()
  }
}

/** The quota usage of one request. */
export class RequestUsage {
  readonly #meters: ClientMeters
  readonly #countChanges: CountChanges
  readonly #maxTimePauseMs: Millis
  readonly #clock: Clock
  readonly #throttled: ThrottledClients
  /** When the node started or resumed processing the request; undefined while the request waits. */
  #sinceMs: Millis | undefined
  #workMs: Millis = 0
  #pauseMs: Millis = 0
  /** The quota that requires the longest throttle time. */
  #quota: QuotaKey = 'request_percentage'

  constructor(
    meters: ClientMeters,
    countChanges: CountChanges,
    maxTimePauseMs: Millis,
    clock: Clock,
    throttled: ThrottledClients,
  ) {
    this.#throttled = throttled
    this.#meters = meters
    this.#countChanges = countChanges
    this.#maxTimePauseMs = maxTimePauseMs
    this.#clock = clock
    this.#sinceMs = clock.monotonic()
  }

  /** The maximum number of bytes that a fetch may return. */
  get fetchBytes(): number {
    const { fetch } = this.#meters
    return fetch === undefined ? Infinity : Math.floor(fetch.usage.left(this.#clock.monotonic(), fetch.limit))
  }

  /** Stops counting processing time while the request waits for something other than the node's thread. */
  wait(): void {
    if (this.#sinceMs !== undefined) this.#workMs += this.#clock.monotonic() - this.#sinceMs
    this.#sinceMs = undefined
  }

  /** Resumes counting processing time. */
  resume(): void {
    this.#sinceMs ??= this.#clock.monotonic()
  }

  /** Counts work in a later turn or in the codec thread. Work before the request began to wait is already counted. */
  addWork(ms: Millis): void {
    if (this.#sinceMs === undefined) this.#workMs += ms
  }

  produced(bytes: number): void {
    this.#record('producer_byte_rate', this.#meters.produce, bytes)
  }

  fetched(bytes: number): void {
    this.#record('consumer_byte_rate', this.#meters.fetch, bytes)
  }

  /**
   * Records the partitions that each change creates or deletes, and resolves with whether the quota allows each change.
   * Clients that do not know the quota error are only throttled. Rejects with ApiError.
   */
  async change(partitions: readonly number[], knowsError: boolean): Promise<readonly boolean[]> {
    const { changes } = this.#meters
    if (changes === undefined || partitions.length === 0) return partitions.map(() => true)
    const { accepted, pauseMs } = await this.#countChanges({ ...changes, partitions, refuses: knowsError })
    this.#raiseThrottleTime('controller_mutation_rate', pauseMs)
    return accepted
  }

  /** Finishes the measurement and returns the throttle time, in whole milliseconds. */
  finish(): Millis {
    this.wait()
    const { time } = this.#meters
    // Dividing by 10 converts milliseconds to a percentage of one second.
    const timeMs = time === undefined ? 0 : record(time, this.#workMs / 10, this.#clock)
    this.#raiseThrottleTime('request_percentage', Math.min(timeMs, this.#maxTimePauseMs))
    const pauseMs = Math.min(Math.round(this.#pauseMs), 0x7fffffff)
    if (pauseMs > 0) this.#throttled.record(this.#meters, this.#quota, pauseMs)
    return pauseMs
  }

  #record(quota: QuotaKey, meter: Meter | undefined, amount: number): void {
    if (meter !== undefined) this.#raiseThrottleTime(quota, record(meter, amount, this.#clock))
  }

  #raiseThrottleTime(quota: QuotaKey, pauseMs: Millis): void {
    if (pauseMs <= this.#pauseMs) return
    this.#pauseMs = pauseMs
    this.#quota = quota
  }
}

/** Records usage and returns the resulting throttle time. */
function record({ limit, usage }: Meter, amount: number, clock: Clock): Millis {
  const now = clock.monotonic()
  usage.record(amount, now, limit)
  return usage.pauseMs(now, limit)
}
