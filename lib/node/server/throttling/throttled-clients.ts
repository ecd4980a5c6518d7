/** Tracks which clients this node has throttled, and for how long. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { QuotaKey } from '../../quotas/rules.ts'

/** Limits memory usage if clients keep changing their client ids. The least recently throttled client is evicted. */
const maxClients = 1000
/** A client that has not been throttled for this long is considered to be within its quota again. */
const recoveryMs: Millis = 10_000

/** A client and the quota that throttles it. */
export interface ThrottledClient {
  readonly user: string
  readonly clientId: string
  readonly quota: QuotaKey
  /** Total time for which any of its connections was throttled, up to the end of the latest throttle period. */
  readonly pausedMs: Millis
  /** Monotonic times at which the throttling started and at which the latest throttle period ends. */
  readonly sinceMs: Millis
  readonly untilMs: Millis
}

/** The clients that have been throttled. */
export class ThrottledClients {
  readonly #clock: Clock
  /** Ordered from least to most recently throttled. */
  readonly #clients = new Map<string, ThrottledClient>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns all tracked clients, with their throttle time up to now. */
  all(): readonly ThrottledClient[] {
    const now = this.#clock.monotonic()
    return Array.from(this.#clients.values(), (client) => ({
      ...client,
      pausedMs: client.pausedMs - Math.max(0, client.untilMs - now),
    }))
  }

  /** Returns the clients that are currently being throttled. */
  current(): readonly ThrottledClient[] {
    const now = this.#clock.monotonic()
    return [...this.#clients.values()].filter(({ untilMs }) => untilMs + recoveryMs > now)
  }

  record({ user, clientId }: Pick<ThrottledClient, 'user' | 'clientId'>, quota: QuotaKey, pauseMs: Millis): void {
    const now = this.#clock.monotonic()
    const key = JSON.stringify([user, clientId, quota])
    const before = this.#clients.get(key)
    this.#clients.delete(key)
    if (this.#clients.size >= maxClients) {
      const [oldest = ''] = this.#clients.keys()
      this.#clients.delete(oldest)
    }
    const untilMs = Math.max(before?.untilMs ?? 0, now + pauseMs)
    const isNew = before === undefined || before.untilMs + recoveryMs <= now
    this.#clients.set(key, {
      user,
      clientId,
      quota,
      pausedMs: (before?.pausedMs ?? 0) + untilMs - Math.max(before?.untilMs ?? 0, now),
      sinceMs: isNew ? now : before.sinceMs,
      untilMs,
    })
  }
}
