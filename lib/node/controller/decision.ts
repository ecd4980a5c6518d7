/** The inputs and results of decisions. A decision takes effect only when its records are committed and replayed. */
import { ApiError, type ErrorName } from '../../common/errors.ts'
import type { Random } from '../../common/ports.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { BrokerImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { ItemError } from './item-error.ts'
import type { ReportsOf } from './log-reports.ts'
import type { SessionState } from './broker-sessions.ts'

/** What a decision depends on besides the image and the request. */
export interface DecisionInputs {
  /** The controller's own settings, which are the defaults of topics. */
  readonly config: BrokerConfig
  /** For topic ids and the placement of replicas. A seeded source makes decisions repeatable. */
  readonly random: Random
  /** The state of a broker's session. */
  readonly session: (broker: BrokerImage) => SessionState
  /** The logs that replicas have reported. */
  readonly reportsOf: ReportsOf
}

/** The records to commit, and the response to send after that. */
export interface Decision<Response> {
  readonly records: readonly MetadataRecord[]
  /** Whether the records must be in one entry of the log. Otherwise they may be split anywhere. */
  readonly atomic: boolean
  /** The indexes at which an atomic decision consists of independent parts, and may be split. */
  readonly parts?: readonly number[]
  readonly response: Response
}

/** Decisions with more records are split into several entries where that is safe. */
export const maxAtomicRecords = 10_000

/** The error of one item. */
export function itemError(error: ErrorName, message: string): ItemError {
  return { error, message }
}

/** A value, or the error of the item. */
export type ItemResult<T> = { readonly value: T; readonly failed?: undefined } | { readonly failed: ItemError }

/** The result of an item that has failed. */
export function failure(error: ErrorName, message: string): { readonly failed: ItemError } {
  return { failed: { error, message } }
}

/** Limit of partitions that one request may create, as in Kafka. */
export const maxPartitionsPerRequest = 10_000

/** Throws ApiError POLICY_VIOLATION if a request creates too many partitions. */
export function checkPartitionLimit(partitions: number): void {
  if (partitions <= maxPartitionsPerRequest) return
  throw new ApiError(
    'POLICY_VIOLATION',
    `Excessively large number of partitions per request: ${partitions}, and ${maxPartitionsPerRequest} are allowed.`,
  )
}
