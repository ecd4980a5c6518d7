/** The admin calls whose retry the controller has decided. Their earlier attempts may still be on their way. */
import type { AdminCall } from '../../common/admin-call.ts'
import type { Uuid } from '../../common/ids.ts'
import type { ExtensionRecord } from './records.ts'

/** The last decided attempt of each call, oldest first. */
export type RetriedCalls = ReadonlyMap<Uuid, number>

/** Only a fault causes a retry, and a first attempt leaves no entry. */
const maxCalls = 10_000

export const retryExtension = 'samsa.retried.call'

/** Encodes a retry. */
export function retryRecord({ id, attempt }: AdminCall): ExtensionRecord {
  return { type: 'extension', name: retryExtension, value: `${id} ${attempt}` }
}

/** Decodes the result of `retryRecord`. */
export function retryOf({ value }: ExtensionRecord): AdminCall {
  const [id = '', attempt] = value.split(' ')
  return { id, attempt: Number(attempt) }
}

/** Adds a retry, and evicts the oldest call if there are too many. */
export function addRetry(calls: Map<Uuid, number>, { id, attempt }: AdminCall): void {
  calls.set(id, attempt)
  const [oldest = id] = calls.keys()
  if (calls.size > maxCalls) calls.delete(oldest)
}
