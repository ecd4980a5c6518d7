/** The types of the jobs that run next to the producers and readers of a run. */
import type { Cluster } from '../../../client/cluster.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { FaultEvent } from '../core/events.ts'
import type { RunPace } from '../pace.ts'
import type { Recorder } from '../recorder.ts'
import type { WatchedBroker } from '../watcher.ts'

export interface JobContext {
  readonly topic: string
  readonly partitions: number
  readonly replicas: number
  readonly brokers: readonly WatchedBroker[]
  readonly recoveryMs: Millis
  readonly recorder: Recorder
  readonly clock: Clock
  readonly pace: RunPace
  /** Opens a client, which the run closes. By default, it bootstraps from all brokers. */
  readonly newClient: (bootstrap?: readonly WatchedBroker[]) => Cluster
}

/** A job, which starts on construction. */
export interface Job {
  /** Whether the job has done work that a fault could destroy. */
  readonly hasStarted: boolean
  /** Whether the cluster is behind with the job's calls, so that it could not decide new ones during a short fault. */
  readonly isBusy?: boolean
  /** Called when a fault has been injected. */
  onFault?(fault: FaultEvent): void
  /** Makes the final checks on the healed cluster, and removes the job's resources. Rejects if that is not possible. */
  finish(ends: readonly (Offset | undefined)[]): Promise<void>
  /** Ends the job without any further check. */
  stop(): Promise<void>
}
