/** The dependencies of a ReplicaDriver: its partition, and the services that all replicas of a node share. */
import type { EpochId } from '../../../common/epoch-ids.ts'
import type { NodeId, Offset, TopicPartition } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { HealthMonitor } from '../health/health-monitor.ts'
import type { LogConfig } from '../log-config.ts'
import type { ResolveConflict } from '../divergence/truncation-guard.ts'
import type { FlushScheduler } from './flush-scheduler.ts'
import type { IsrChanges } from './isr-changes.ts'
import type { ReplicationLimits } from './replication-limits.ts'
import type { Replicator } from './replicator.ts'
import type { ReplicaTicks } from './replica-ticks.ts'
import type { StalledReplicas } from './stalled-replicas.ts'

/**
 * The partition that owns a replica. Its methods are called while effects are performed, so any calls that they make
 * back into the replica are deferred.
 */
export interface ReplicaOwner {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  readonly config: Pick<LogConfig, 'flushMs'>
  highWatermarkRaised(to: Offset): void
  /** Called when all in-sync replicas have flushed this log start. */
  lowWatermarkRaised(to: Offset): void
  /** Called when the role or its leader epoch has changed. */
  roleChanged(): void
  /** Called when records were removed from the end or the start of the log. */
  logTruncated(): void
  /** Called after an append of `bytes` that ends at `endOffset`. */
  appended(endOffset: Offset, bytes: number): void
  /** Called when the log can no longer be used. */
  offline(error: unknown): void
  /** Logs an error once for each `message`, and starts a repair if the log is corrupt. */
  report(error: Error, message: string): void
}

/** The dependencies that all replicas of a node share. */
export interface ReplicaDeps {
  readonly nodeId: NodeId
  /** The random id with which this process marks the leader epochs that it leads. */
  readonly epochId: EpochId
  readonly limits: ReplicationLimits
  readonly logs: LogStore
  readonly clock: Clock
  readonly flushes: FlushScheduler
  readonly ticks: ReplicaTicks
  readonly stalls: StalledReplicas
  readonly health?: Pick<HealthMonitor, 'watchFollowers' | 'awaitsDisk'> | undefined
  readonly replicator: Replicator
  readonly isrChanges: Pick<IsrChanges, 'request'>
  readonly resolveConflict: ResolveConflict
  /** Called when a partition's log proves that this node's data and the metadata are from different sides of a fork. */
  readonly onFork: (proof: string) => void
  /** Called when the state of a replica or its log is in doubt. The node must exit. */
  readonly onFailure: (error: Error) => void
}
