/** Injects the fault of a crash point: holds a request of the application, and acts while the request waits. */
import type { Millis } from '../../../common/ids.ts'
import { type Release, retriableErrors } from '../../../common/request-steps.ts'
import { describePoint, provocationOf, type RequestPoint, splitPoint } from '../core/application/crash-points.ts'
import type { EffectEvent, Profile } from '../core/application/events.ts'
import { placeName } from '../core/application/observation.ts'
import { commitWaitMs } from '../core/application/profile.ts'
import { findLossWindow, isExposed } from '../core/application/windows.ts'
import { type Attempt, type CrashPointDeps, HeldRequests, reachMs, shutdownMs } from './attempt.ts'
import type { HeldRequest } from './request-watch.ts'
import { injectionOf } from '../../../common/fault-table.ts'

/** How long a kill after a commit waits for a commit that is ahead of the output, before it takes any commit. */
const aimMs: Millis = 1000

/**
 * An outage lasts for `minMs`, and then until one partition has had `attempts` errors, but at most for `maxMs`. That
 * exhausts a small retry budget, such as the five retries of KafkaJS, but not the default `delivery.timeout.ms`.
 */
const outage = { minMs: 6500, maxMs: 12_000, attempts: 6 } as const

/** How long sends fail permanently. Later batches must fail too, or they would overtake the first one. */
const rejectionMs: Millis = 2000

/** How long a killed leader may take to be replaced, even with Kafka's timing. */
const failoverMs: Millis = 20_000

/** How long a removed member may take to rejoin. It finds out with its next heartbeat, by default within 3 s. */
const rejoinMs: Millis = 4000

/** One attempt to test a crash point: holds a matching Kafka request, and injects the fault while it waits. */
export class RequestAttempt implements Attempt {
  readonly #point: RequestPoint
  readonly #profile: Profile
  readonly #deps: CrashPointDeps
  readonly #armedAt: Millis
  readonly #held = new HeldRequests<HeldRequest>()
  /** Chooses the response to further requests at the breakpoint. Undefined while they are held. */
  #respond: ((request: HeldRequest) => Release) | undefined

  constructor(point: RequestPoint, profile: Profile, deps: CrashPointDeps) {
    this.#point = point
    this.#profile = profile
    this.#deps = deps
    this.#armedAt = deps.recorder.now()
  }

  arm(): Promise<void> {
    return this.#deps.requests.arm(splitPoint(this.#point).breakpoint, (request) => {
      const release = this.#respond?.(request) ?? (this.#accepts(request) ? undefined : 'continue')
      if (release !== undefined) return request.release(release)
      this.#held.add(request)
    })
  }

  async run(limitMs: Millis): Promise<boolean> {
    const { injector, requests } = this.#deps
    const provocation = provocationOf(this.#point)
    const during = (work: () => Promise<void>): Promise<void> =>
      injector.during(this.#point, describePoint(this.#point), work)
    let request: HeldRequest | undefined
    const act = async (): Promise<void> => request && this.#act(request)
    try {
      if (provocation === undefined) {
        request = await this.#held.first(this.#deps, limitMs)
        if (request !== undefined) await during(act)
        return request !== undefined
      }
      // The kill or rebalance that provokes the request counts as part of the fault, because it can also cause a loss
      // or a duplicate.
      await during(async () => {
        await (provocation === 'kill' ? this.#restart('kill') : this.#deps.processes.removeAllMembers())
        request = await this.#held.first(this.#deps, limitMs)
        await act()
      })
      return request !== undefined
    } finally {
      this.#release('continue')
      await requests.disarm()
    }
  }

  #accepts(request: HeldRequest): boolean {
    const { action } = splitPoint(this.#point)
    // While a process goes down, none of its requests may pass the breakpoint.
    if (this.#held.all.length > 0) return action === 'kill' || action === 'stop'
    if (action === 'failover') return request.acks === 1
    if (action === 'abort') return request.transactionalId !== null
    const { recorder } = this.#deps
    if (this.#point !== 'after-offset-commit:kill' || recorder.now() - this.#armedAt > aimMs) return true
    const offsets = new Map(request.partitions.map((partition) => [placeName(partition), partition.offset]))
    return isExposed(recorder.seen, this.#armedAt, (name) => offsets.get(name))
  }

  async #act(request: HeldRequest): Promise<void> {
    const { phase, step, action } = splitPoint(this.#point)
    const { processes, until } = this.#deps
    const error = retriableErrors[step][phase]
    switch (action) {
      case 'kill':
        if (this.#point === 'before-produce:kill') await this.#untilExposed()
        return this.#restart('kill', request)
      case 'stop':
        void until(() => false, shutdownMs).then(() => this.#release('continue'))
        return this.#restart('stop', request)
      case 'drop':
      case 'error':
        // A client that misses the JoinGroup response rejoins with a new member id. Remove the members, so that the
        // group does not wait for the old id.
        if (phase === 'after' && step === 'join') await processes.removeAllMembers(request)
        return this.#release(action === 'drop' ? 'drop' : error)
      case 'outage':
        return this.#keepFailing(request, error)
      case 'reject':
        return this.#recordEffect(await this.#reject(request))
      case 'abort':
        // Brokers return this error if they cannot verify a transaction, and all clients must then abort it.
        return this.#release('INVALID_TXN_STATE')
      case 'rebalance':
        return this.#rebalance(request)
      case 'failover':
        return this.#failOver(request)
    }
  }

  /** Releases the held requests, and lets further requests continue. */
  #release(release: Release): void {
    this.#respond = () => 'continue'
    for (const request of this.#held.all.splice(0)) request.release(release)
  }

  #isExposed(): boolean {
    const { recorder, groups } = this.#deps
    // Output that is already stored takes a moment to be read back.
    const isSettled = recorder.now() - Math.max(this.#armedAt, groups.committedAt) > 50
    const isBusy = recorder.now() - this.#armedAt > aimMs
    return (isSettled || isBusy) && isExposed(recorder.seen, this.#armedAt, (name) => groups.committedOf(name))
  }

  /**
   * Waits up to one commit interval for the application to commit a record whose output is still held back. A correct
   * application never does that.
   */
  async #untilExposed(): Promise<void> {
    const { steps } = this.#profile
    const isAtomic = steps.includes('txn-offset-commit') && !steps.includes('offset-commit')
    if (!isAtomic) await this.#deps.until(() => this.#isExposed(), commitWaitMs(this.#profile))
  }

  async #keepFailing(first: HeldRequest, error: Release): Promise<void> {
    const { processes, recorder, until } = this.#deps
    const [startedAt, exits, names] = [recorder.now(), processes.ended.length, first.partitions.map(placeName)]
    // A commit past the failed output shows that the application has given up, unless it always commits early.
    const commitsEarly = findLossWindow(recorder.seen) !== undefined
    const hasGivenUp = (): boolean => processes.ended.length > exits || (!commitsEarly && this.#isExposed())
    let attempts = 1
    this.#release(error)
    this.#respond = ({ partitions }) => {
      if (partitions.some((partition) => names.includes(placeName(partition)))) attempts++
      return error
    }
    const isLongEnough = (): boolean => attempts >= outage.attempts && recorder.now() - startedAt > outage.minMs
    await until(() => hasGivenUp() || isLongEnough(), outage.maxMs)
  }

  /** Fails the sends to the request's topics. Other topics stay writable, so that they can receive dead letters. */
  async #reject(first: HeldRequest): Promise<EffectEvent['effect']> {
    const { processes, until } = this.#deps
    // No client retries this error, and it does not blame the record, which would be a reason to drop that record.
    const error = 'TOPIC_AUTHORIZATION_FAILED'
    const [exits, topics] = [processes.ended.length, first.partitions.map(({ topic }) => topic)]
    const hasExited = (): boolean => processes.ended.length > exits
    this.#release(error)
    this.#respond = ({ partitions }) => (partitions.some(({ topic }) => topics.includes(topic)) ? error : 'continue')
    await until(hasExited, rejectionMs)
    let hasContinued = false
    this.#respond = () => {
      hasContinued = true
      return 'continue'
    }
    await until(() => hasContinued || hasExited(), reachMs(this.#profile))
    if (hasExited()) return 'exited'
    if (hasContinued) return 'continued'
    // To stop working is a correct reaction to a permanent error, after which an operator restarts the application.
    await this.#restart('kill')
    return 'stopped'
  }

  #recordEffect(effect: EffectEvent['effect']): void {
    const { recorder } = this.#deps
    recorder.add({ e: 'effect', t: recorder.now(), point: this.#point, effect })
  }

  async #restart(how: 'kill' | 'stop', request?: HeldRequest): Promise<void> {
    const { processes } = this.#deps
    await processes.endAll(how)
    if (request === undefined) for (const stale of this.#held.all.splice(0)) stale.release('drop')
    else {
      this.#release('drop')
      await this.#deps.requests.disarm()
      if (request.breakpoint === 'before-join') await processes.removeAllMembers(request)
    }
    await processes.startAll()
  }

  async #rebalance(request: HeldRequest): Promise<void> {
    const { processes, requests, recorder, until } = this.#deps
    const since = recorder.now()
    await processes.removeAllMembers()
    const hasRejoined = (): boolean => requests.joinedAt > since
    // If another process takes over the partitions first, the held request comes from a zombie.
    if (processes.count > 1) {
      await until(hasRejoined, rejoinMs)
      await until(() => false, 500)
    }
    this.#release('continue')
    if (request.breakpoint !== 'after-join') await until(hasRejoined, 2 * rejoinMs)
  }

  /** Lets a leader acknowledge a batch that no follower has, which it does only for `acks=1`. */
  async #failOver(request: HeldRequest): Promise<void> {
    const { node } = request
    const { actions, until } = this.#deps
    await actions.inject(injectionOf('isolate', {}, node))
    this.#release('continue')
    await until(() => false, 300)
    await actions.kill(node)
    // A leader that returns before it has been replaced still has the batch.
    if (!(await this.#awaitSuccessor(request))) this.#recordEffect('none')
    await actions.start(node)
  }

  async #awaitSuccessor({ node, partitions }: HeldRequest): Promise<boolean> {
    const { adminClient } = this.#deps
    const requireSuccessor = async (): Promise<boolean> => {
      const { topics } = await adminClient.metadata([...new Set(partitions.map(({ topic }) => topic))])
      const leaders = partitions.map(
        ({ topic, partition }) => topics.find(({ name }) => name === topic)?.partitions[partition]?.leader ?? -1,
      )
      if (leaders.some((leader) => leader >= 0 && leader !== node)) return true
      throw new Error('the leader has not been replaced')
    }
    return adminClient.retry(failoverMs, requireSuccessor, () => true).catch(() => false)
  }
}
