/**
 * The verdicts that brokers send with their heartbeats. They are kept only in memory: they change too often for the
 * metadata log, and the next heartbeats give them to a new controller.
 */
import { type Standing, standings } from '../../common/health/reports.ts'
import type { BrokerEpoch, Millis, NodeId } from '../../common/ids.ts'
import { list, message, sint32, type Type, type ValueOf, wordOf } from '../../common/message.ts'
import type { MetadataImage } from '../metadata/image.ts'

const standing: Type<Standing> = wordOf(...standings)

/** The wire format of `Verdicts`. */
export const verdicts = message({
  own: [1, standing],
  slowPeers: [2, list(sint32)],
  goodPeers: [3, list(sint32)],
  /** The brokers that are good again, and count as slow only because of a probation. It may include the sender. */
  recovered: [4, list(sint32)],
})

/** A broker's standing in its own view, and the peers that it considers slow and good. */
export type Verdicts = ValueOf<typeof verdicts>

/** Returns the recent verdicts of a broker. A fenced broker, and a broker of an earlier release, have none. */
export type VerdictsOf = (id: NodeId) => Verdicts | undefined

/** The latest verdicts of each broker. */
export class BrokerVerdicts {
  readonly #maxAgeMs: Millis
  readonly #latest = new Map<NodeId, { brokerEpoch: BrokerEpoch; at: Millis; verdicts: Verdicts | undefined }>()

  constructor(maxAgeMs: Millis) {
    this.#maxAgeMs = maxAgeMs
  }

  set(brokerId: NodeId, brokerEpoch: BrokerEpoch, reported: Verdicts | undefined, now: Millis): void {
    this.#latest.set(brokerId, { brokerEpoch, at: now, verdicts: reported })
  }

  /** Returns the verdicts that are valid for `image` at this time. */
  at(image: MetadataImage, now: Millis): VerdictsOf {
    return (id) => {
      const [latest, broker] = [this.#latest.get(id), image.brokers.get(id)]
      const isCurrent = broker?.fenced === false && latest?.brokerEpoch === broker.brokerEpoch
      return isCurrent && now - latest.at < this.#maxAgeMs ? latest.verdicts : undefined
    }
  }
}

/** Returns the verdicts as they would be if all probations had ended. */
export function withoutProbations(verdictsOf: VerdictsOf): VerdictsOf {
  return (id) => {
    const reported = verdictsOf(id)
    if (reported === undefined || reported.recovered.length === 0) return reported
    const { own, slowPeers, goodPeers, recovered } = reported
    return {
      own: recovered.includes(id) ? 'good' : own,
      slowPeers: slowPeers.filter((peer) => !recovered.includes(peer)),
      goodPeers: [...goodPeers, ...recovered.filter((peer) => peer !== id)],
      recovered: [],
    }
  }
}

/** Whether a broker considers itself or one of `others` slow, so that leadership must not return to it. */
export function hasComplaint(reported: Verdicts | undefined, others: readonly NodeId[]): boolean {
  return reported !== undefined && (reported.own === 'slow' || others.some((id) => reported.slowPeers.includes(id)))
}
