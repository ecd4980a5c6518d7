/** The dependencies of a ReplicaDriver: its partition, and the services that all replicas of a node share. */
import type { Millis, NodeId, Offset, TopicPartition } from '../../../common/ids.ts'
import type { Clock } from '../../../common/ports.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { ResolveConflict } from '../recovery/truncation-guard.ts'
import type { FlushScheduler } from './flush-scheduler.ts'
import type { IsrChanges } from './isr-changes.ts'
import type { Replicator } from './replica-ports.ts'
import type { ReplicaTicks } from './replica-ticks.ts'

/** The partition of the replica. Its methods are called while effects are carried out; calls back are deferred. */
export interface ReplicaOwner {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  /** `flush.ms`: the longest time before a record is flushed; Infinity: no limit. */
  readonly flushMs: Millis
  highWatermarkRaised(to: Offset): void
  /** All in-sync replicas have flushed this log start. */
  lowWatermarkRaised(to: Offset): void
  /** The role or its leader epoch changed. */
  roleChanged(): void
  /** The log's end or start moved so that records are gone. */
  logTruncated(): void
  /** `bytes` were appended that end at `endOffset`. */
  appended(endOffset: Offset, bytes: number): void
  /** The log cannot be used any more. */
  offline(error: unknown): void
  /** Logs an error, once for each `message`, and hands over a corrupt log. */
  report(error: Error, message: string): void
}

/** Shared by the replicas of a node. */
export interface ReplicaPorts {
  readonly nodeId: NodeId
  readonly logs: LogStore
  readonly clock: Clock
  readonly flushes: FlushScheduler
  readonly ticks: ReplicaTicks
  readonly replicator: Replicator
  readonly isrChanges: Pick<IsrChanges, 'request'>
  readonly resolveConflict: ResolveConflict
  /** The state of a replica or its log is in doubt: the node must end. */
  readonly onFailure: (error: Error) => void
}
