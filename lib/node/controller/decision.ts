/** The inputs and results of decisions. A decision takes effect only when its records are committed and replayed. */
import { ApiError, type ErrorName } from '../../common/errors.ts'
import type { NodeId, Timestamp } from '../../common/ids.ts'
import type { Random } from '../../common/deps.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { BrokerImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { VerdictsOf } from './broker-verdicts.ts'
import type { IsCorrupt } from './corrupt-replicas.ts'
import type { ItemError } from './item-error.ts'
import type { ReportsOf } from './log-reports.ts'
import type { SessionState } from '../liveness/broker-sessions.ts'

/** The inputs of a decision, in addition to the image and the request. */
export interface DecisionInputs {
  /** The controller's own config, which provides the defaults for topics. */
  readonly config: BrokerConfig
  /** The source of topic ids and replica placement. A seeded source makes decisions reproducible. */
  readonly random: Random
  /** The state of a broker's session. */
  readonly session: (broker: BrokerImage) => SessionState
  /** The log reports that replicas have sent. */
  readonly reportsOf: ReportsOf
  /** The verdicts that brokers have sent. By default, there are none. */
  readonly verdictsOf?: VerdictsOf
  /** The brokers that must not lead because of a bad link. By default, there are none. */
  readonly demoted?: readonly NodeId[]
  /** Whether a replica's log is known to be corrupt. By default, none is. */
  readonly isCorrupt?: IsCorrupt
  /** The wall-clock time. The default is 0. */
  readonly now?: Timestamp
}

/** The records to commit, and the response to send once they are committed. */
export interface Decision<Response> {
  readonly records: readonly MetadataRecord[]
  /** Whether the records must be in one entry of the log. Otherwise they may be split across entries at any point. */
  readonly atomic: boolean
  /** The indexes at which the records of an atomic decision may be split into independent parts. */
  readonly parts?: readonly number[]
  readonly response: Response
}

/** If a decision has more records than this, they are split across several log entries, provided that this is safe. */
export const maxAtomicRecords = 10_000

/** Creates the error for one item of a request, such as a topic or a partition. */
export function itemError(error: ErrorName, message: string): ItemError {
  return { error, message }
}

/** The result for one item of a request: a value or an error. */
export type ItemResult<T> = { readonly value: T; readonly failed?: undefined } | { readonly failed: ItemError }

/** Creates the result of a failed item. */
export function failure(error: ErrorName, message: string): { readonly failed: ItemError } {
  return { failed: { error, message } }
}

/** The maximum number of partitions that one request may create, as in Kafka. */
export const maxPartitionsPerRequest = 10_000

/** Throws ApiError POLICY_VIOLATION if a request creates too many partitions. */
export function checkPartitionLimit(partitions: number): void {
  if (partitions <= maxPartitionsPerRequest) return
  throw new ApiError(
    'POLICY_VIOLATION',
    `Excessively large number of partitions per request: ${partitions}, but at most ${maxPartitionsPerRequest} are allowed.`,
  )
}
