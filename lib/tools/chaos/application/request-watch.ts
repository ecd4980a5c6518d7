/** Writes the application's requests to the history, as the brokers report them, and holds requests on demand. */
import type { ClientDeps } from '../../../client/deps.ts'
import { isToolClient } from '../../../common/client-faults.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { type Breakpoint, partsOf, type Release } from '../../../common/request-steps.ts'
import { placeName } from '../core/application/observation.ts'
import { type Broker, type InterceptedRequest, Interception } from '../interception.ts'
import type { ApplicationRecorder } from './recorder.ts'

/** A held request of the application. */
export type HeldRequest = InterceptedRequest & { readonly release: (release: Release) => void }

/** The names by which the application's requests are recognized. */
export interface Scope {
  readonly in: readonly string[]
  readonly out: readonly string[]
  /** Whether the application is the only client. Otherwise, the requests of other clients must not be disturbed. */
  readonly isAlone: boolean
  /** Returns whether a group reads the application's topics. */
  readonly hasGroup: (groupId: string) => boolean
}

/** The minimum time between two `gap` events, which record that a broker did not report its requests. */
const gapMs: Millis = 500

/** Watches the requests of one run. */
export class RequestWatch {
  readonly #interception: Interception
  readonly #scope: Scope
  readonly #recorder: ApplicationRecorder
  #trap: { readonly breakpoint: Breakpoint; readonly onHeld: (request: HeldRequest) => void } | undefined
  readonly groups = new Set<string>()
  readonly transactionalIds = new Set<string>()
  readonly clientIds = new Set<string>()
  /** The application's last fetch of each input partition. Share consumers fetch without an offset, which is -1. */
  readonly fetched = new Map<string, { readonly t: Millis; readonly offset: Offset }>()
  /** The time at which the application last received records. */
  deliveredAt: Millis = 0
  /** The time at which a member last joined its group. */
  joinedAt: Millis = -Infinity

  constructor(brokers: readonly Broker[], deps: ClientDeps, scope: Scope, recorder: ApplicationRecorder) {
    this.#scope = scope
    this.#recorder = recorder
    this.#interception = new Interception(brokers, deps, {
      isTracing: true,
      onRequest: (request) => this.#onRequest(request),
      onGap: () => this.#recordGap(),
    })
  }

  /** Starts watching. A broker that does not allow faults leaves a gap in the history. */
  async open(): Promise<void> {
    for (const [node, error] of await this.#interception.open([])) this.#recorder.trouble(`node ${node}`, error)
  }

  close(): Promise<void> {
    return this.#interception.close()
  }

  /** Passes the application's requests at a breakpoint to `onHeld`, which must release them. */
  arm(breakpoint: Breakpoint, onHeld: (request: HeldRequest) => void): Promise<void> {
    this.#trap = { breakpoint, onHeld }
    return this.#interception.setBreakpoints([breakpoint])
  }

  /** Stops holding new requests. */
  disarm(): Promise<void> {
    this.#trap = undefined
    return this.#interception.setBreakpoints([])
  }

  #onRequest(request: InterceptedRequest): void {
    const { breakpoint, release, acks } = request
    const { step } = partsOf(breakpoint)
    const isOwn = this.#claim(request)
    // These steps may come before the application's group or transactional id is known, so record them in any case.
    const mayBeOwn = isOwn || step === 'join' || step === 'sync' || step === 'init-txn'
    if (mayBeOwn && !this.#recorder.seen.steps.some((seen) => seen.step === step && seen.acks === acks))
      this.#recorder.add({ e: 'step', t: this.#recorder.now(), step, acks })
    if (!isOwn) return release?.('continue')
    if (!isToolClient(request.clientId)) this.clientIds.add(request.clientId ?? '')
    const proceed = (how: Release): void => {
      if (how === 'continue') this.#record(request)
      release?.(how)
    }
    if (release === undefined || this.#trap?.breakpoint !== breakpoint) proceed('continue')
    else this.#trap.onHeld({ ...request, release: proceed })
  }

  /** Returns whether a request is the application's, and remembers its group and transactional id if so. */
  #claim({ breakpoint, partitions, groupId, transactionalId }: InterceptedRequest): boolean {
    const { step } = partsOf(breakpoint)
    const scope = this.#scope
    const topics = step === 'produce' || step === 'add-partitions' ? scope.out : scope.in
    const isOwn =
      partitions.some(({ topic }) => topics.includes(topic)) ||
      (scope.isAlone && step !== 'fetch') ||
      (groupId !== null && (this.groups.has(groupId) || scope.hasGroup(groupId))) ||
      (transactionalId !== null && this.transactionalIds.has(transactionalId))
    if (isOwn && groupId !== null) this.groups.add(groupId)
    if (isOwn && transactionalId !== null) this.transactionalIds.add(transactionalId)
    return isOwn
  }

  #record({ breakpoint, partitions }: InterceptedRequest): void {
    const t = this.#recorder.now()
    if (breakpoint === 'after-join') this.joinedAt = t
    for (const { topic, partition, offset, delivered: count } of partitions) {
      if (!this.#scope.in.includes(topic)) continue
      if (breakpoint === 'before-fetch') this.fetched.set(placeName({ topic, partition }), { t, offset })
      if (count === 0) continue
      this.deliveredAt = t
      this.#recorder.add({ e: 'delivered', t, topic, partition, offset, count })
    }
  }

  #recordGap(): void {
    const t = this.#recorder.now()
    if (t - (this.#recorder.seen.gaps.at(-1) ?? -Infinity) > gapMs) this.#recorder.add({ e: 'gap', t })
  }
}
