/** The interface through which many consumers of one process share a memory limit. */
import type { Millis, NodeId } from '../../common/ids.ts'

/** The limits of one Fetch request. */
export interface FetchLimits {
  readonly maxWaitMs: Millis
  readonly maxBytes: number
}

/** The part of a Fetch response that a gate inspects. */
export interface FetchedRecords {
  readonly responses: readonly {
    readonly partitions: readonly { readonly errorCode: number; readonly records: Buffer | null }[]
  }[]
}

/** Decides when and how much one consumer fetches. */
export interface FetchGate {
  /** Set by the consumer. It drops the buffered records, which are fetched again later. */
  dropBuffer: () => void
  /** Calls `send` once there is memory for the response, possibly with lower limits. */
  fetch<T extends FetchedRecords>(
    broker: NodeId,
    wanted: FetchLimits,
    send: (limits: FetchLimits) => Promise<T>,
  ): Promise<T>
  /** Called when the application has processed all fetched records, and is waiting for more. */
  drained(): void
}
