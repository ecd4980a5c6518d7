/**
 * Lets a former leader look up the start or the end of a log at its successor. The offset queries of kafkajs and
 * librdkafka use a cached leader and do not retry, so every handover would otherwise fail a call of the application.
 */
import type { Clock } from '../../common/deps.ts'
import { errorCode, errorName } from '../../common/errors.ts'
import type { Millis, NodeId, TopicPartition } from '../../common/ids.ts'
import { Semaphore } from '../../io/concurrency.ts'
import { delay } from '../../io/delay.ts'
import type { NodeBroker } from '../broker/broker.ts'
import type { HealthMonitor } from '../broker/health/health-monitor.ts'
import type { AskNode } from '../broker/transactions/transaction-coordinator-service.ts'
import type { OffsetLookup, OffsetResult } from '../broker/types.ts'
import type { Quorum } from '../quorum/types.ts'
import { type Payload, PeerError } from '../rpc/types.ts'
import type { LeaseWatch } from '../membership/lease-watch.ts'
import { maxInFlight, offsetCodec, requestCodec } from './relay-codec.ts'

interface LookupDeps {
  readonly nodeId: NodeId
  /** The running clock. */
  readonly clock: Clock
  readonly quorum: Pick<Quorum, 'image'>
  readonly broker: Pick<NodeBroker, 'listOffset' | 'hasLed'>
  readonly health: Pick<HealthMonitor, 'standingOf' | 'isRecovered'>
  readonly lease: Pick<LeaseWatch, 'relay'>
  readonly askNode: AskNode
}

/** The time in which a successor must respond. After a failure, lookups are not relayed for the same time. */
const limitMs: Millis = 1500
const retryMs: Millis = 50

/** Both ends of relayed offset lookups. */
export class OffsetLookups {
  readonly #deps: LookupDeps
  readonly #slots = new Semaphore(maxInFlight)
  #suspendedUntil: Millis = -Infinity

  constructor(deps: LookupDeps) {
    this.#deps = deps
  }

  /** Resolves with the result of the current leader, or with undefined if the client must find that leader itself. */
  async atSuccessor(lookup: OffsetLookup): Promise<OffsetResult | undefined> {
    const { broker, clock } = this.#deps
    if (!broker.hasLed(lookup)) return undefined
    const deadline = clock.monotonic() + limitMs
    while (clock.monotonic() < deadline) {
      const result = await this.#slots.run(() => this.#attempt(lookup, deadline))
      if (result === undefined || result.error === 'NONE') return result
      // The successor may not have applied the change yet, or may not know its high watermark.
      await delay(clock, retryMs)
    }
    this.#suspendedUntil = clock.monotonic() + limitMs
    return undefined
  }

  /** Responds to a former leader, or to a broker that relays for one. */
  async respond(lookup: OffsetLookup & { readonly isLastHop: boolean }): Promise<Payload> {
    const { nodeId, broker, askNode } = this.#deps
    const leader = this.#leaderOf(lookup)
    if (!lookup.isLastHop && leader !== nodeId && leader !== -1) {
      const { header } = await askNode(leader, payloadOf({ ...lookup, isLastHop: true }), limitMs)
      return { header: Buffer.from(header), attachments: [] }
    }
    const result = await broker.listOffset(lookup, lookup.timestamp, -1, lookup.isolation)
    return { header: offsetCodec.encode({ ...result, errorCode: errorCode(result.error) }), attachments: [] }
  }

  /** Resolves with undefined if no broker can be asked. */
  async #attempt(lookup: OffsetLookup, deadline: Millis): Promise<OffsetResult | undefined> {
    const { clock, askNode } = this.#deps
    const [peer, now] = [this.#peerFor(lookup), clock.monotonic()]
    if (peer === undefined || now < this.#suspendedUntil) return undefined
    try {
      const { header } = await askNode(peer, payloadOf({ ...lookup, isLastHop: false }), Math.max(1, deadline - now))
      const result = offsetCodec.decode(header)
      return { ...result, error: errorName(result.errorCode), timestamp: -1 }
    } catch (error) {
      if (!(error instanceof PeerError)) throw error
      if (error.kind === 'unsupported') return undefined
      return { error: 'NETWORK_EXCEPTION', offset: -1, timestamp: -1, leaderEpoch: -1 }
    }
  }

  /** Returns the leader, or another broker if the leader is unknown or the link to it is bad. */
  #peerFor(lookup: OffsetLookup): NodeId | undefined {
    const { nodeId, quorum, health, lease } = this.#deps
    const { brokers } = quorum.image
    const leader = this.#leaderOf(lookup)
    if (leader === -1) return undefined
    const peers = [leader, ...brokers.keys()].filter((id) => id !== nodeId && brokers.get(id)?.fenced === false)
    return (
      peers.find((id) => health.standingOf(id) === 'good' || health.isRecovered(id)) ??
      // A peer that has stopped following this broker's outdated leaderships seems slow, although it responds promptly.
      lease.relay ??
      peers.find((id) => health.standingOf(id) !== 'slow')
    )
  }

  #leaderOf({ topicId, partition }: TopicPartition): NodeId {
    return this.#deps.quorum.image.topicsById.get(topicId)?.partitions[partition]?.leader ?? -1
  }
}

function payloadOf(lookup: OffsetLookup & { readonly isLastHop: boolean }): Payload {
  return { header: requestCodec.encode({ origin: { ...lookup, kind: 'offset' } }), attachments: [] }
}
