/**
 * Determines whether the leaders on this broker may have been replaced. The broker's lease
 * normally rules that out. Without a lease, the broker polls its followers (liveness/confirmations.ts).
 */
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Millis, NodeId, Uuid } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import { maximalIsr } from '../../replication/isr.ts'
import type { Partition } from '../partition.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import type { Authority } from '../../liveness/authority.ts'
import { type Confirmations, confirmedUntil } from '../../liveness/confirmations.ts'
import type { ControllerContact, Need } from './controller-contact.ts'
import { FollowerPolls } from './follower-polls.ts'
import { forEachStep, type Steps } from '../../../common/steps.ts'
import type { Turns } from '../../../io/turns.ts'

/** The broker's lease. The flags are read from the clock, because timers may fire late. */
export interface BrokerLease {
  readonly isExpired: boolean
  /** True once half of the lease has passed without a successful heartbeat. */
  readonly isHeartbeatOverdue?: boolean
  /** The latest time at which the broker's leaderships are known to have been current. */
  readonly confirmedAt?: Millis
  /** Whether this node's own controller has made that confirmation. */
  readonly isSelfConfirmed?: boolean
  /** The default is `survivor`. */
  readonly authority?: Authority
  /** See `Evidence.lacksDeletion`. */
  lacksDeletion?(topicId: Uuid): boolean
  /** See `Evidence.soleLeadersUntil`. */
  readonly soleLeadersUntil?: Millis
  heartbeatSoon?(): void
}

/** Dependencies of the checks. */
export interface LeadershipDeps {
  readonly nodeId: NodeId
  /** The real clock, because a confirmation is a lease. */
  readonly clock: Clock
  readonly turns: Turns
  readonly lease: BrokerLease | undefined
  /** Undefined for a single broker. */
  readonly health?: Readonly<Record<'isUntroubled' | 'hasOnlyBadLinks', boolean>> | undefined
  readonly askNode: AskNode | undefined
  readonly partitions: () => Iterable<Partition>
  /** Called when leaders may have lost or regained the ability to serve clients. */
  readonly onChange: () => void
}

const pollIntervalMs: Millis = 250
/** The interval at which `confirm` repeats a poll, and notices that a follower has left the ISR. */
const retryMs: Millis = 50
const endOffsetTimeoutMs: Millis = 5000

/** The leadership checks of one broker. */
export class LeadershipChecks implements ControllerContact<Partition> {
  readonly #deps: LeadershipDeps
  readonly #polls: FollowerPolls
  readonly #confirmations = new WeakMap<Partition, Confirmations>()
  #isReportedLost = false
  #isPolling = false
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: LeadershipDeps) {
    this.#deps = deps
    this.#polls = new FollowerPolls(deps.askNode)
  }

  get isLost(): boolean {
    return this.#isReportedLost || this.#deps.lease?.isExpired === true
  }

  get #isSurvivor(): boolean {
    return (this.#deps.lease?.authority ?? 'survivor') === 'survivor'
  }

  mayBeReplaced(partition: Partition, need: Need = 'wait'): boolean {
    // A doubtful broker holds new requests instead, and those in flight began before the doubt.
    if (!this.isLost || this.#deps.lease?.authority === 'doubtful') return false
    // A follower promises no particular end, and its consumers are redirected once they would wait.
    if (need === 'now' && (partition.role !== 'leader' || this.#isSurvivor || this.#deps.lease?.isExpired !== true))
      return false
    return this.#deps.clock.monotonic() >= this.#confirmedUntil(partition)
  }

  /** The time until which the followers have confirmed all leaders on this broker. */
  get followedUntil(): Millis {
    let until = Infinity
    for (const partition of this.#deps.partitions()) {
      if (partition.role === 'leader') until = Math.min(until, this.#confirmedUntil(partition))
      if (until === -Infinity) break
    }
    return until
  }

  /**
   * Whether this broker leads replicated partitions, and their followers have recently confirmed that it still leads
   * each one.
   */
  get isFollowed(): boolean {
    const replicated = this.#led().filter((partition) => this.#candidates(partition).length > 0)
    return replicated.length > 0 && this.#deps.clock.monotonic() < this.followedUntil
  }

  /** Counts the local leaders that cannot have been replaced, and those that may have been. */
  countLeaders(): { readonly certain: number; readonly doubtful: number } {
    const led = this.#led()
    const doubtful = led.filter((partition) => this.mayBeReplaced(partition)).length
    return { certain: led.length - doubtful, doubtful }
  }

  contactChanged(isLost: boolean): void {
    this.#isReportedLost = isLost
    this.#deps.onChange()
  }

  /** Polls the followers until a heartbeat succeeds, so that their confirmations arrive before the lease expires. */
  heartbeatOverdue(): void {
    if (this.#isPolling || this.#isClosed) return
    this.#isPolling = true
    void this.#deps.turns.hurry('polling followers', this.#pollAll())
  }

  *#pollAll(): Steps {
    yield* forEachStep(this.#led(), (partition) => this.#poll(partition))
    if (this.#isClosed) return
    this.#timer = this.#deps.clock.after(pollIntervalMs, () => {
      this.#isPolling = false
      if (this.isLost) this.#deps.onChange()
      if (this.#deps.lease?.isHeartbeatOverdue === true) this.heartbeatOverdue()
    })
  }

  /**
   * Resolves with NONE once every in-sync follower has confirmed `leaderEpoch` after this call, as in Raft's ReadIndex.
   * This proves that this broker was still the leader at the time of the call.
   */
  confirm(partition: Partition, leaderEpoch: LeaderEpoch, timeoutMs: Millis): Promise<ErrorName> {
    return this.#confirm(partition, leaderEpoch, timeoutMs, 'wait', (isr) => isr)
  }

  /**
   * Confirms a leadership before its end offset is reported, or returns undefined if the lease suffices. During a
   * fault, the controller replaces leaders without waiting for their leases. A later heartbeat also confirms it.
   */
  confirmEnd(partition: Partition): Promise<ErrorName> | undefined {
    const { clock, lease, health } = this.#deps
    if (this.#isSurvivor || (!this.isLost && health?.isUntroubled !== false)) return undefined
    const askedAt = clock.monotonic()
    lease?.heartbeatSoon?.()
    // A controller whose links are all slow learns of its successor too late to vouch for its own broker.
    const hasHeartbeat = (): boolean =>
      (lease?.confirmedAt ?? -Infinity) >= askedAt &&
      !(lease?.isSelfConfirmed === true && health?.hasOnlyBadLinks === true)
    return this.#confirm(partition, partition.leaderEpoch, endOffsetTimeoutMs, 'now', () =>
      this.#isSurvivor || hasHeartbeat() ? [] : this.#candidates(partition),
    )
  }

  async #confirm(
    partition: Partition,
    leaderEpoch: LeaderEpoch,
    timeoutMs: Millis,
    need: Need,
    required: (isr: readonly NodeId[]) => readonly NodeId[],
  ): Promise<ErrorName> {
    const { clock, nodeId } = this.#deps
    const deadline = clock.monotonic() + timeoutMs
    const confirmed = new Set([nodeId])
    const asked = new Set<NodeId>()
    let wake = (): void => undefined
    const ask = async (id: NodeId): Promise<void> => {
      asked.add(id)
      const result = await this.#polls.ask(id, { ...partition.topicPartition, leaderEpoch })
      // A follower of an earlier release cannot be polled, so the lease must suffice.
      if (result === 'unconfirmed' || (result === 'unsupported' && this.isLost)) return void asked.delete(id)
      confirmed.add(id)
      wake()
    }
    for (;;) {
      const role = partition.replica?.role
      if (role?.kind !== 'leader' || partition.servingError('leader', need, leaderEpoch) !== 'NONE')
        return 'NOT_LEADER_OR_FOLLOWER'
      const missing = required(maximalIsr(role.isr)).filter((id) => !confirmed.has(id))
      if (missing.length === 0) return 'NONE'
      if (clock.monotonic() >= deadline) return 'REQUEST_TIMED_OUT'
      for (const id of missing) if (!asked.has(id)) void ask(id)
      await new Promise<void>((resolve) => {
        const timer = clock.after(retryMs, resolve)
        wake = () => {
          timer.cancel()
          resolve()
        }
      })
    }
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #confirmedUntil(partition: Partition): Millis {
    if (this.#deps.lease?.lacksDeletion?.(partition.topicPartition.topicId) === true) return -Infinity
    const candidates = this.#candidates(partition)
    if (candidates.length === 0) return this.#deps.lease?.soleLeadersUntil ?? Infinity
    return confirmedUntil(this.#confirmations.get(partition), partition.leaderEpoch, candidates)
  }

  #led(): readonly Partition[] {
    return [...this.#deps.partitions()].filter(({ role }) => role === 'leader')
  }

  /** The other replicas that the controller could elect. */
  #candidates({ image, replica }: Partition): readonly NodeId[] {
    const isr = replica?.role.kind === 'leader' ? maximalIsr(replica.role.isr) : (image?.isr ?? [])
    return [...isr, ...(image?.elr ?? [])].filter((id) => id !== this.#deps.nodeId)
  }

  #poll(partition: Partition): void {
    const { leaderEpoch, topicPartition } = partition
    const previous = this.#confirmations.get(partition)
    const sentAt = previous?.leaderEpoch === leaderEpoch ? previous.sentAt : new Map<NodeId, Millis>()
    this.#confirmations.set(partition, { leaderEpoch, sentAt })
    const now = this.#deps.clock.monotonic()
    for (const id of this.#candidates(partition))
      void this.#polls.ask(id, { ...topicPartition, leaderEpoch }).then((result) => {
        if (result === 'follows') sentAt.set(id, now)
        else sentAt.delete(id)
      })
  }
}
