/**
 * Applies the active client faults to requests. The dispatcher calls the filter only while there is such a fault, so
 * other requests cost nothing. A fault keeps no request for longer than `maxFaultDelayMs`.
 */
import type { ClientFault } from '../../../common/client-faults.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import { maxFaultDelayMs } from '../../../common/faults.ts'
import type { Millis } from '../../../common/ids.ts'
import { mulberry32 } from '../../../common/mulberry32.ts'
import { Later } from '../../../io/later.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { produce } from '../../../protocol/schemas/00-produce.ts'
import type { Eventually } from '../handler.ts'
import type { Dispatcher, PendingRequest, Reply } from '../network/dispatch.ts'
import { selects, type TopicLookups } from './client-fault-selection.ts'

/** Dependencies of the filter. */
export interface ClientFaultDeps extends TopicLookups {
  readonly dispatcher: Pick<Dispatcher, 'filter'>
  readonly clock: Clock
  /** Removes a fault whose time is over from the node's faults. */
  readonly expire: (fault: ClientFault) => void
}

/** The state of an active fault. Connections are identified by their signals. */
interface ActiveFault {
  readonly fault: ClientFault
  /** Returns the fault's next random number, from 0 up to but not including 1. */
  readonly draw: () => number
  readonly expiry: Timer | undefined
  /** The functions that end the fault's effect on a delayed response or a silent connection. */
  readonly releases: Set<() => void>
  /** The time until which the bandwidth of each connection is used up. */
  readonly busyUntil: WeakMap<AbortSignal, Millis>
}

/** The client faults of a node. */
export class ClientFaultFilter {
  readonly #deps: ClientFaultDeps
  #active: readonly ActiveFault[] = []
  /** The connections that have lost a response. Clients expect responses in order, so no later one may be sent. */
  readonly #silent = new WeakSet<AbortSignal>()

  constructor(deps: ClientFaultDeps) {
    this.#deps = deps
  }

  /** Replaces the active faults. A fault that is no longer listed stops affecting its requests immediately. */
  update(faults: readonly ClientFault[]): void {
    const earlier = this.#active
    this.#active = faults.map((fault) => earlier.find((active) => active.fault === fault) ?? this.#activate(fault))
    this.#deps.dispatcher.filter = faults.length === 0 ? undefined : (request) => this.#filter(request)
    for (const { expiry, releases } of earlier.filter((active) => !this.#active.includes(active))) {
      expiry?.cancel()
      for (const release of [...releases]) release()
    }
  }

  #activate(fault: ClientFault): ActiveFault {
    const { clock, expire } = this.#deps
    const next = mulberry32(fault.seed)
    return {
      fault,
      draw: () => next() / 2 ** 32,
      expiry: fault.durationMs === null ? undefined : clock.after(fault.durationMs, () => expire(fault)),
      releases: new Set(),
      busyUntil: new WeakMap(),
    }
  }

  #filter(request: PendingRequest): Eventually<Reply> {
    if (this.#silent.has(request.connection.signal)) return 'none'
    const hits = this.#active.filter(({ fault, draw }) => selects(fault, request, this.#deps) && draw() < fault.share)
    if (hits.some(({ fault }) => fault.effect === 'refuse')) {
      // After an orderly close of a new connection, franz-go suspects wrong TLS settings, and does not retry.
      request.connection.reset()
      return 'close'
    }
    const silence = hits.find(({ fault }) => fault.effect === 'silence')
    if (silence !== undefined) return this.#silence(silence, request)
    const { error = null } = hits.find(({ fault }) => fault.effect === 'error')?.fault ?? {}
    // A producer with acks=0 expects no response, so it learns of an error only from the closed connection.
    const isUnanswered = request.schema === produce && (request.request as RequestOf<typeof produce>).acks === 0
    if (error !== null && isUnanswered) return 'close'
    const reply = error === null ? request.handle() : request.fail(error, 'Injected by a fault test.')
    const slow = hits.filter(({ fault }) => fault.effect === 'slow')
    return slow.length === 0 ? reply : this.#delay(reply, slow, request)
  }

  /** Discards the request. The connection is closed when the fault ends, so that its client stops waiting. */
  #silence(active: ActiveFault, { connection }: PendingRequest): Reply {
    this.#silent.add(connection.signal)
    onRelease(active, connection.signal, () => connection.end())
    return 'none'
  }

  async #delay(pending: Eventually<Reply>, slow: readonly ActiveFault[], request: PendingRequest): Promise<Reply> {
    const reply = await pending
    const { signal } = request.connection
    const responseBytes = typeof reply === 'string' ? 0 : reply.reduce((sum, { length }) => sum + length, 0)
    const waits = slow.map((active) => {
      if (signal.aborted || !this.#active.includes(active)) return Later.of(undefined)
      const waited = new Later<undefined>()
      const timer = this.#deps.clock.after(this.#delayOf(active, signal, request.bytes + responseBytes), () =>
        release(),
      )
      const release = onRelease(active, signal, () => {
        timer.cancel()
        waited.resolve(undefined)
      })
      return waited
    })
    await Promise.all(waits)
    return reply
  }

  #delayOf({ fault, draw, busyUntil }: ActiveFault, connection: AbortSignal, bytes: number): Millis {
    const { delayMs, jitterMs, bytesPerSecond } = fault
    const now = this.#deps.clock.monotonic()
    const queuedMs = Math.max(0, (busyUntil.get(connection) ?? 0) - now)
    const transferMs = Math.min(maxFaultDelayMs, queuedMs + (1000 * bytes) / (bytesPerSecond ?? Infinity))
    busyUntil.set(connection, now + transferMs)
    return Math.min(maxFaultDelayMs, transferMs + Math.max(0, delayMs + (2 * draw() - 1) * jitterMs))
  }
}

/** Calls `action` when the fault ends, when the connection closes, or when the returned function is called. */
function onRelease({ releases }: ActiveFault, signal: AbortSignal, action: () => void): () => void {
  const release = (): void => {
    releases.delete(release)
    signal.removeEventListener('abort', release)
    action()
  }
  releases.add(release)
  signal.addEventListener('abort', release)
  return release
}
