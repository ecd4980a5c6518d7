/** The settings and callbacks that a producer passes to its `BatchSender`. */
import type { Millis } from '../../common/ids.ts'
import type { CodecName } from '../../protocol/records/codecs.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { Batch, BatchOutcome, BatchQueue, ProducerIdentity } from './batch-queue.ts'

/** The transaction that all batches are part of. */
export interface SenderTransaction {
  readonly transactionalId: string
  readonly identity: ProducerIdentity
  /** The highest usable Produce version, if the client must add partitions to the transaction itself. */
  readonly maxVersion: number | undefined
  includes(partition: NamedPartition): boolean
  /** Adds partitions to the transaction. Throws ResponseError and ClientError. */
  join(partitions: readonly NamedPartition[]): Promise<void>
}

/** The producer options that affect sending. */
export interface SenderOptions {
  readonly transaction: SenderTransaction | undefined
  /** Required acknowledgements: 0 for none, 1 for the leader, or -1 for all in-sync replicas. */
  readonly acks: 0 | 1 | -1
  readonly idempotent: boolean
  readonly codec: CodecName
  readonly codecLevel: number | undefined
  readonly maxRequestBytes: number
  readonly maxInFlight: number
  readonly deliveryTimeoutMs: Millis
  readonly waitsForProgress: boolean
  readonly onThrottle: (ms: Millis) => void
  readonly requestTimeoutMs: Millis
  /** Extra time for the response after `requestTimeoutMs`. */
  readonly responseGraceMs: Millis
  /** Called once for every batch when it is acknowledged or fails, after which its memory can be released. */
  readonly onOutcome: (outcome: BatchOutcome) => void
  /** Called when pieces replace a batch. `onOutcome` is then called for each piece, and not for the batch. */
  readonly onSplit: (batch: Batch, pieces: readonly Batch[]) => void
  /** Makes the open batch ready. */
  readonly closeBatch: (queue: BatchQueue) => void
}
