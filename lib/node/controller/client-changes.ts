/** The rules that make the changes of clients linearizable (docs/internals/failure-handling.md#administration). */
import type { AdminCall } from '../../common/admin-call.ts'
import { ApiError } from '../../common/errors.ts'
import { markReached } from '../../common/mark.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { retryRecord } from '../metadata/retried-calls.ts'

/** A change that a client has requested. Only Samsa's admin client identifies its calls. */
export interface ClientChange {
  readonly call?: AdminCall | undefined
  /** True if a read or a heartbeat has caused the change. No client learns its outcome, so that needs no proof. */
  readonly isSideEffect?: boolean | undefined
}

/** Returns the records to append for a decision. Throws ApiError if the client has already retried the change. */
export function recordsOfChange(
  { retriedCalls, voters }: MetadataImage,
  { call, isSideEffect }: ClientChange,
  decided: readonly MetadataRecord[],
): readonly MetadataRecord[] {
  if (call !== undefined) {
    const latest = retriedCalls.get(call.id) ?? 0
    if (call.attempt > latest) return [...decided, retryRecord(call)]
    if (call.attempt < latest) {
      markReached('the controller rejects an attempt that was retried')
      throw new ApiError('REQUEST_TIMED_OUT', 'the client has already retried this change')
    }
  }
  // Only a commit proves that this controller has not been replaced, and that there really is nothing to change.
  return decided.length === 0 && voters.voters.length > 1 && isSideEffect !== true ? [{ type: 'noOp' }] : decided
}
