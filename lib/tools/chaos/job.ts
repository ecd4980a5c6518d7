/** The types of jobs. Every part of a run's load is a job, such as its producers, a reader or a consumer group. */
import type { Cluster } from '../../client/cluster.ts'
import type { Clock } from '../../common/deps.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { FaultEvent, HealedEvent } from './core/events.ts'
import type { RunPace } from './pace.ts'
import type { Recorder } from './recorder.ts'
import type { WatchedBroker } from './watcher.ts'

export interface JobContext {
  readonly topic: string
  readonly partitions: number
  readonly replicas: number
  readonly brokers: readonly WatchedBroker[]
  readonly recoveryMs: Millis
  /** A longer pause of any client is an anomaly. */
  readonly maxOutageMs?: Millis | undefined
  readonly recorder: Recorder
  readonly clock: Clock
  readonly pace: RunPace
  /** Opens a client, which the run closes. By default, it bootstraps from all brokers. */
  readonly newClient: (bootstrap?: readonly WatchedBroker[]) => Cluster
}

/** A job that has been started. */
export interface Job {
  /** How long a fault waits for the job to have no obstacle, if that differs from the default. */
  readonly patienceMs?: Millis
  /** Whether the cluster is behind with the job's calls, so that it could not decide new ones during a short fault. */
  readonly isBusy?: boolean
  /** Returns why the job does not yet find the cluster healthy, given that the last fault has ended at `sinceMs`. */
  obstacle?(sinceMs: Millis): string | undefined
  onFault?(event: FaultEvent | HealedEvent): void
  /** Ends the load before the final read. Rejects if operations stay in flight. */
  drain?(): Promise<void>
  /**
   * Makes the final checks, and removes the job's resources. Rejects if that is not possible. `ends` are the end
   * offsets of the run's topic.
   */
  finish?(ends: readonly (Offset | undefined)[], hasRecovered: boolean): Promise<void>
  /** Ends the job without any further check. */
  stop(): Promise<void> | void
}
