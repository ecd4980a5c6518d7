/**
 * The active controller's bounds for the leases of all brokers, which a revocation waits for. A fenced or disconnected
 * broker may still be serving clients, so neither changes a bound.
 */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { BrokerImage, MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { LeaseTimes } from './times.ts'

/** A broker that may act on its old metadata for `leftMs` after a decision. */
export interface RunningLease {
  readonly brokerId: NodeId
  readonly leftMs: Millis
}

/** The beginning of a controller's epoch. */
export interface Takeover {
  readonly brokers: Iterable<BrokerImage>
  /** The leader of the directly preceding epoch, if it is known. */
  readonly predecessor: NodeId | undefined
  /** The time after which a leader without a majority resigns. */
  readonly checkQuorumMs: Millis
}

/** Whether a broker was fenced at the end of its graceful shutdown. */
export const hasShutDown = ({ fenced, isShuttingDown }: BrokerImage): boolean => fenced && isShuttingDown

/** The bounds in one epoch of the controller. */
export class LeaseEnds {
  readonly #leaseMs: Millis
  readonly #endsAt = new Map<NodeId, Millis>()

  constructor({ leaseMs, promptMs }: LeaseTimes, { brokers, predecessor, checkQuorumMs }: Takeover, now: Millis) {
    this.#leaseMs = leaseMs
    for (const broker of brokers) {
      if (hasShutDown(broker)) continue
      // The predecessor may renew leases until it resigns, which also shortens its own (`Lease.controllerChanged`).
      const renewedMs = checkQuorumMs + (broker.brokerId === predecessor ? promptMs : leaseMs)
      this.#endsAt.set(broker.brokerId, now + Math.max(leaseMs, broker.fenced ? 0 : renewedMs))
    }
  }

  /** Records that a broker may serve for another lease, because the controller has accepted its heartbeat. */
  renewed(brokerId: NodeId, now: Millis): void {
    this.#endsAt.set(brokerId, Math.max(this.#endsAt.get(brokerId) ?? now, now + this.#leaseMs))
  }

  /** Records a decision about the image `before`. */
  appended(records: readonly MetadataRecord[], before: MetadataImage, now: Millis): void {
    const leaders = new Set<NodeId>()
    for (const record of records) {
      if (record.type === 'registerBroker' || (record.type === 'fenceBroker' && record.reason === 'shutDown'))
        this.#endsAt.delete(record.brokerId)
      if (record.type !== 'removeTopic') continue
      for (const { leader, replicas } of before.topicsById.get(record.topicId)?.partitions ?? [])
        if (leader !== -1) leaders.add(leader)
        else for (const id of replicas) leaders.add(id)
    }
    // A leader without a successor outlives its lease, until a peer reports the deletion (`Evidence.lacksDeletion`).
    for (const id of leaders) {
      const broker = before.brokers.get(id)
      if (broker !== undefined && !hasShutDown(broker)) this.renewed(id, now)
    }
  }

  /** Returns the leases that may not have ended. No broker can renew one without the revocations up to now. */
  running(now: Millis): readonly RunningLease[] {
    for (const [brokerId, endsAt] of this.#endsAt) if (endsAt <= now) this.#endsAt.delete(brokerId)
    return [...this.#endsAt].map(([brokerId, endsAt]) => ({ brokerId, leftMs: Math.ceil(endsAt - now) }))
  }
}

/** Returns the brokers that a revocation must still wait for, `waitedMs` after the controller's response. */
export function awaitedBrokers(
  leases: readonly RunningLease[],
  hasConfirmed: (brokerId: NodeId) => boolean,
  waitedMs: Millis,
): readonly NodeId[] {
  return leases
    .filter(({ brokerId, leftMs }) => waitedMs < leftMs && !hasConfirmed(brokerId))
    .map(({ brokerId }) => brokerId)
}
