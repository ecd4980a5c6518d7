/**
 * Delays the response to a change until every healthy broker has applied it. Otherwise, a client could still write
 * through another broker after its permission was revoked, or into a topic that was deleted.
 *
 * A revocation also waits for the other brokers, until their leases must have ended. They cannot renew a lease without
 * it. Neither a fencing nor a closed connection ends that wait, because a broker may not have noticed either.
 *
 * The change is already committed, so a broker that does not confirm it in time never makes it fail.
 */
import { assert } from '../../common/assert.ts'
import { ApiError } from '../../common/errors.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { message, sint64 } from '../../common/message.ts'
import type { Turns } from '../../io/turns.ts'
import type { AskNode } from '../broker/transactions/transaction-coordinator-service.ts'
import { awaitedBrokers, hasShutDown, type RunningLease } from '../liveness/lease-ends.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import { isRevocation, mayChangeMetadata } from '../quorum/request-kinds.ts'
import type { Quorum } from '../quorum/types.ts'
import { messageCodec } from '../rpc/message-codec.ts'
import { type Payload, PeerError } from '../rpc/types.ts'
import { markReached } from '../../common/mark.ts'
import { delay } from '../../io/delay.ts'

/** The longest delay of a response, except for a revocation. */
const limitMs: Millis = 1000
/** A revocation may wait this long whatever its timeout, which is less than the 30 s that most clients allow. */
const revocationMs: Millis = 20_000
/** The interval at which a revocation checks the brokers that have not confirmed it. */
const recheckMs: Millis = 20
/** A request outlasts the limit, so that a broker that is behind does not delay each of the following changes. */
const requestMs: Millis = 10_000

/** The end offset of the metadata that a broker is asked to apply, or that it has applied. */
export const appliedCodec = messageCodec(message({ endOffset: [1, sint64] }))

const payloadOf = (endOffset: Offset): Payload => ({ header: appliedCodec.encode({ endOffset }), attachments: [] })

/** Responds to a peer once this broker has applied the metadata that the peer names. */
export async function respondWhenApplied(quorum: NodeQuorum, { header }: Payload): Promise<Payload> {
  await quorum.whenApplied(appliedCodec.decode(header).endOffset, requestMs)
  return payloadOf(quorum.appliedEndOffset)
}

interface BarrierDeps {
  readonly nodeId: NodeId
  readonly quorum: NodeQuorum
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
  readonly askNode: AskNode
  readonly isSlow: (nodeId: NodeId) => boolean
  readonly leaseMs: Millis
}

/** Has at most one request to each peer in flight, on behalf of all changes that are waiting. */
export class ChangeBarrier {
  readonly #deps: BarrierDeps
  readonly #confirmed = new Map<NodeId, Offset>()
  /** The requests in flight. Each resolves with false if it fails, or as soon as it has exceeded the limit. */
  readonly #rounds = new Map<NodeId, Promise<boolean>>()
  #latestChange: Offset = 0
  #isClosed = false

  constructor(deps: BarrierDeps) {
    this.#deps = deps
  }

  /** Returns the quorum for API handlers, none of which can then make a change without the barrier. */
  forHandlers(): Quorum {
    const { quorum, clock, turns } = this.#deps
    return {
      get image() {
        return quorum.image
      },
      get leader() {
        return quorum.leader
      },
      get epoch() {
        return quorum.epoch
      },
      history: (from) => quorum.history(from),
      status: () => quorum.status(),
      subscribe: (listener) => quorum.subscribe(listener),
      close: () => quorum.close(),
      request: async (request, timeoutMs, origin) => {
        const { response, endOffset, leases } = await quorum.decide(request, timeoutMs, origin)
        if (!mayChangeMetadata(request)) return response
        const decidedAt = clock.monotonic()
        await this.#inForce(endOffset)
        if (isRevocation(request))
          await this.#outlast(leases ?? this.#assumedLeases(), endOffset, decidedAt, timeoutMs ?? Infinity)
        // One round may complete a thousand changes.
        if (!turns.mayRun('changes')) await turns.next('changes')
        return response
      },
    }
  }

  /** Fails the changes that wait for a lease or a controller, which would otherwise delay the shutdown. */
  close(): void {
    this.#deps.quorum.stopWaiting()
    this.#isClosed = true
  }

  #inForce(endOffset: Offset): Promise<void> {
    const { nodeId, quorum, clock, isSlow } = this.#deps
    this.#latestChange = Math.max(this.#latestChange, endOffset)
    // If this broker has not replayed the change, the request has already given up on that.
    const waits = [quorum.whenApplied(Math.min(endOffset, quorum.image.endOffset), limitMs)]
    for (const { brokerId, fenced } of quorum.image.brokers.values())
      if (brokerId !== nodeId && !fenced && !isSlow(brokerId)) waits.push(this.#appliedBy(brokerId, endOffset))
    return new Promise((resolve) => {
      const timer = clock.after(limitMs, resolve)
      void Promise.all(waits).then(() => {
        timer.cancel()
        resolve()
      })
    })
  }

  /** A controller of an earlier release reports no leases, so any broker may have just renewed its own. */
  #assumedLeases(): readonly RunningLease[] {
    const { quorum, leaseMs } = this.#deps
    const brokers = [...quorum.image.brokers.values()].filter((broker) => !hasShutDown(broker))
    return brokers.map(({ brokerId }) => ({ brokerId, leftMs: leaseMs }))
  }

  async #outlast(
    leases: readonly RunningLease[],
    endOffset: Offset,
    decidedAt: Millis,
    timeoutMs: Millis,
  ): Promise<void> {
    const { nodeId, quorum, clock, logger, leaseMs } = this.#deps
    const hasConfirmed = (id: NodeId): boolean =>
      (id === nodeId ? quorum.appliedEndOffset : (this.#confirmed.get(id) ?? 0)) >= endOffset
    for (; ; await delay(clock, recheckMs)) {
      const waitedMs = clock.monotonic() - decidedAt
      const brokerIds = awaitedBrokers(leases, hasConfirmed, waitedMs)
      if (brokerIds.length === 0) {
        if (!leases.every(({ brokerId }) => hasConfirmed(brokerId)))
          markReached('a change has waited for the end of a lease')
        return
      }
      if (this.#isClosed)
        throw new ApiError('REQUEST_TIMED_OUT', `node ${nodeId} is stopping; the change may not be in force yet`)
      // The client must get its response, even if the sessions are longer than its timeout.
      if (waitedMs >= Math.max(revocationMs, timeoutMs / 2))
        return logger.warn({ brokerIds, leaseMs }, 'brokers may not enforce a change until their leases end')
      for (const id of brokerIds) if (id !== nodeId && !this.#rounds.has(id)) void this.#startRound(id)
    }
  }

  async #appliedBy(peer: NodeId, endOffset: Offset): Promise<void> {
    while ((this.#confirmed.get(peer) ?? 0) < endOffset)
      if (!(await (this.#rounds.get(peer) ?? this.#startRound(peer)))) return
  }

  #startRound(peer: NodeId): Promise<boolean> {
    const { nodeId, clock, logger } = this.#deps
    assert(peer !== nodeId && !this.#rounds.has(peer), 'each peer has at most one request in flight')
    const round = new Promise<boolean>((resolve) => {
      const timer = clock.after(limitMs, () => {
        logger.warn(
          { brokerId: peer, limitMs },
          'a broker has not applied a change in time, and may not enforce it yet',
        )
        resolve(false)
      })
      void this.#ask(peer, this.#latestChange).then((isApplied) => {
        timer.cancel()
        this.#rounds.delete(peer)
        resolve(isApplied)
      })
    })
    this.#rounds.set(peer, round)
    return round
  }

  async #ask(peer: NodeId, wanted: Offset): Promise<boolean> {
    const { askNode, logger } = this.#deps
    try {
      const { endOffset } = appliedCodec.decode((await askNode(peer, payloadOf(wanted), requestMs)).header)
      this.#confirmed.set(peer, endOffset)
      return endOffset >= wanted
    } catch (error) {
      if (!(error instanceof PeerError)) logger.error({ err: error }, 'internal error in a request to a broker')
      // The broker runs a release without this service, or is starting and will catch up before it serves clients.
      else if (error.kind === 'unsupported' || error.kind === 'failed') this.#confirmed.set(peer, wanted)
      return false
    }
  }
}
