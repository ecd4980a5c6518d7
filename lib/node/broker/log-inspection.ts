/** Lets operators inspect the logs of this node as they are stored, including records that are not committed yet. */
import type { ErrorName } from '../../common/errors.ts'
import type { Offset, TopicPartition } from '../../common/ids.ts'
import type { LogFault } from '../../../storage/corruption.ts'
import { type LogSegment, type LogStore, StorageError } from '../../../storage/types.ts'
import type { LocalReplicas } from './local-replicas.ts'
import type { QuarantinedLog } from './divergence/quarantined-logs.ts'
import type { StalledReplica, StalledReplicas } from './replication/stalled-replicas.ts'

/** A range of batches from a log, together with the state of the log. */
export interface LogView {
  readonly logStartOffset: Offset
  /** The high watermark that this replica knows. */
  readonly highWatermark: Offset
  readonly storedEndOffset: Offset
  readonly logEndOffset: Offset
  readonly sizeBytes: number
  readonly isDamaged: boolean
  readonly segments: readonly LogSegment[]
  /** The offset at which the next read continues. */
  readonly nextOffset: Offset
  readonly batches: readonly Buffer[]
}

/** A failed inspection. `message` is set if the error came from the store. */
export interface InspectionFailure {
  readonly error: ErrorName
  readonly message: string | null
}

/** Inspection of this node's logs. */
export interface LogInspection {
  /**
   * Reads stored batches starting at `from`, or at the log start if that is higher. Returns at least one batch, if any
   * exist.
   */
  read(topicPartition: TopicPartition, from: Offset, maxBytes: number): Promise<LogView | InspectionFailure>
  /** Reads the whole log from disk and verifies it, which is slow for a large log. */
  verify(
    topicPartition: TopicPartition,
  ): Promise<{ readonly bytes: number; readonly faults: readonly LogFault[] } | InspectionFailure>
  /** Lists the quarantined logs that have records. Throws StorageError. */
  quarantined(): Promise<readonly QuarantinedLog[]>
  /** Deletes quarantined logs, whose ids have the form TOPIC_ID/PARTITION. Throws ApiError. */
  removeQuarantined(ids: readonly string[]): Promise<void>
  /** Lists the followers of this node's leaders that are behind and not advancing. */
  stalledReplicas(): readonly StalledReplica[]
}

/** Inspects the logs of this node. */
export function inspectLogs(replicas: LocalReplicas, logs: LogStore, stalls: StalledReplicas): LogInspection {
  return {
    quarantined: () => replicas.quarantined(),
    removeQuarantined: (ids) => replicas.removeQuarantined(ids),
    stalledReplicas: () => stalls.all,
    async read(topicPartition, from, maxBytes) {
      const partition = replicas.find(topicPartition, 'anyReplica', -1, 'local')
      if (typeof partition === 'string') return { error: partition, message: null }
      const { log, highWatermark } = partition
      const { logStartOffset, storedEndOffset, logEndOffset, sizeBytes, isDamaged, segments } = log
      const offset = Math.max(from, logStartOffset)
      const shared = { logStartOffset, highWatermark, storedEndOffset, logEndOffset, sizeBytes, isDamaged, segments }
      if (offset >= storedEndOffset) return { ...shared, nextOffset: storedEndOffset, batches: [] }
      try {
        const { batches, nextOffset } = await log.read(offset, {
          maxBytes,
          endOffset: storedEndOffset,
          atLeastOne: true,
        })
        return { ...shared, nextOffset: batches.length === 0 ? storedEndOffset : nextOffset, batches }
      } catch (error) {
        return failureOf(error)
      }
    },
    async verify(topicPartition) {
      const { topicId, partition } = topicPartition
      if (!logs.partitions().some((stored) => stored.topicId === topicId && stored.partition === partition))
        return { error: 'NOT_LEADER_OR_FOLLOWER', message: null }
      let bytes = 0
      try {
        const faults = await logs.verify(topicPartition, (read) => (bytes = read))
        return { bytes, faults }
      } catch (error) {
        return failureOf(error)
      }
    },
  }
}

function failureOf(error: unknown): InspectionFailure {
  if (error instanceof StorageError) return { error: 'KAFKA_STORAGE_ERROR', message: error.message }
  throw error
}
