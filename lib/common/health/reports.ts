/** The verdicts of brokers about themselves and about each other (docs/adr/0007-partial-failures.md). */
import type { Millis, NodeId } from '../ids.ts'

/** The standings, from best to worst. */
export const standings = ['good', 'undecided', 'slow'] as const

/** How promptly a broker responds. The cluster acts only against a slow broker, and relies only on good ones. */
export type Standing = (typeof standings)[number]

/** A standing with its evidence. */
export interface Verdict {
  readonly standing: Standing
  /** The longest recent wait. */
  readonly waitMs: Millis
  /** The time since the last late response, or -1 if there has been none. */
  readonly lateAgoMs: Millis
}

/** A broker's verdict about another broker. */
export interface PeerVerdict extends Verdict {
  readonly nodeId: NodeId
  /** The duration of the last ping with a response, or -1. */
  readonly roundTripMs: Millis
}

/** The parts of itself that a broker measures. */
export type OwnPart = 'disk' | 'eventLoop'

/** All verdicts of one broker. */
export interface HealthReport {
  readonly nodeId: NodeId
  readonly own: Readonly<Record<OwnPart, Verdict>>
  readonly peers: readonly PeerVerdict[]
}

/** The effect of a slow peer on the partitions that one broker leads. */
export interface PeerCost {
  readonly nodeId: NodeId
  /** The numbers of partitions in which the peer's replica is in the ISR, and is not. */
  readonly included: number
  readonly excluded: number
  /** The smallest ISR among the `excluded` partitions, and the number of replicas of that partition. */
  readonly fewestCopies: number
  readonly ofReplicas: number
}

/** A broker's report, with the effects of its slow peers. */
export interface BrokerHealth extends HealthReport {
  readonly costs: readonly PeerCost[]
}

/** Returns the worse of two standings. */
export function worseOf(a: Standing, b: Standing): Standing {
  return standings.indexOf(a) > standings.indexOf(b) ? a : b
}
