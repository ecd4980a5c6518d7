/** The settings for how closely a run monitors the cluster. */
import type { Millis } from '../../common/ids.ts'
import type { ReadingStyle } from './reader.ts'

/** The readers of a run, and how often the brokers are polled. */
export interface ObservationRates {
  /** The interval at which each broker is polled. */
  readonly pollMs: Millis
  /** The interval at which each broker is asked for the controller. Without it, elections are not recorded. */
  readonly quorumPollMs?: Millis
  /** Reads from followers start up to this many records before the end. */
  readonly followerReadBack: number
  /**
   * The rate limit of the `replay` and `random` readers, in records per second. They would otherwise overload the
   * nodes.
   */
  readonly rereadRate: number
  readonly readers: readonly (readonly [name: string, style: ReadingStyle])[]
}

/** The settings for real clusters. The short poll interval catches a new leader before it knows the high watermark. */
export const defaultObservationRates: ObservationRates = {
  pollMs: 50,
  quorumPollMs: 500,
  followerReadBack: 300,
  rereadRate: 3000,
  readers: [
    ['follow', 'follow'],
    ['follow-2', 'follow'],
    ['replay', 'replay'],
    ['random', 'random'],
  ],
}

/** The settings for the workloads `mixed` and `engine`, which have their own consumers and need more CPU time. */
export const mixedObservationRates: ObservationRates = {
  ...defaultObservationRates,
  pollMs: 250,
  readers: [['follow', 'follow']],
}
