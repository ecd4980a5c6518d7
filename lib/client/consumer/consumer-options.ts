/** Options and callbacks of a consumer without a group. */
import type { Millis } from '../../common/ids.ts'
import type { Isolation } from '../admin/offsets.ts'
import type { Truncation } from '../api/records.ts'
import type { FetchedBatch } from './fetched-batches.ts'
import type { Assignment } from './position.ts'

/** Fetch settings and callbacks. See `defaultConsumerOptions` for the defaults. */
export interface ConsumerOptions {
  readonly isolation: Isolation
  /** How long a broker may wait for `minBytes`. */
  readonly maxWaitMs: Millis
  readonly minBytes: number
  /** Maximum size of a response. A larger batch is still returned in full. */
  readonly maxBytes: number
  readonly partitionMaxBytes: number
  /** Fetching stops while this many bytes are buffered. */
  readonly maxBufferedBytes: number
  /** The consumer's rack, for fetching from a nearby replica (KIP-392). If it is empty, only leaders are used. */
  readonly rackId: string
  /** How long transient errors of a partition are retried before `next` throws them. */
  readonly retryTimeoutMs: Millis
  /**
   * Called after a partition was unassigned because its offset is not in the log. By default, `next` throws
   * OFFSET_OUT_OF_RANGE.
   */
  readonly onOutOfRange?: (assignment: Assignment) => void
  /** Called after a log truncation, before the records from `to` onward are returned. Defaults to calling `onRetry`. */
  readonly onTruncation?: (truncation: Truncation) => void
  /** Awaited before a batch's records are returned. If it rejects, `next` throws, and a later call tries again. */
  readonly prepare?: ((batch: FetchedBatch) => Promise<unknown>) | undefined
  /** Called with each error that is retried. */
  readonly onRetry: (error: Error) => void
}

/** The defaults, tuned for high throughput at low latency. */
export const defaultConsumerOptions: ConsumerOptions = {
  isolation: 'readUncommitted',
  maxWaitMs: 500,
  minBytes: 1,
  maxBytes: 16 * 1024 * 1024,
  partitionMaxBytes: 4 * 1024 * 1024,
  maxBufferedBytes: 32 * 1024 * 1024,
  rackId: '',
  retryTimeoutMs: Infinity,
  onRetry: () => {},
}

/** Describes a truncation for an error message. */
export function truncationText({ topic, partition, from, to, isNewTopic }: Truncation): string {
  const where = `Partition ${partition} of "${topic}"`
  return isNewTopic
    ? `${where} continues at offset ${to} instead of ${from}: the topic was deleted and recreated.`
    : `${where} continues at offset ${to} instead of ${from}: the log was truncated after a leader election.`
}
