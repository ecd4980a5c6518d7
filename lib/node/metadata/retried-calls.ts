/** The admin calls whose retry the controller has decided. Their earlier attempts may still be on their way. */
import type { AdminCall } from '../../common/admin-call.ts'
import type { Uuid } from '../../common/ids.ts'
import type { ConfigRecord } from './records.ts'

/** The last decided attempt of each call, oldest first. */
export type RetriedCalls = ReadonlyMap<Uuid, number>

/** Only a fault causes a retry, and a first attempt leaves no entry. */
const maxCalls = 10_000
const prefix = 'samsa.retried.call '

/** Encodes a retry. Like `lossMarkRecord`, the record deletes a config that cannot exist. */
export function retryRecord({ id, attempt }: AdminCall): ConfigRecord {
  return {
    type: 'config',
    resourceType: 'topic',
    resourceName: '',
    name: `${prefix}${id} ${attempt}`,
    value: undefined,
  }
}

/** Decodes the result of `retryRecord`. Returns undefined for any other record. */
export function retryOf({ resourceType, resourceName, name }: ConfigRecord): AdminCall | undefined {
  if (resourceType !== 'topic' || resourceName !== '' || !name.startsWith(prefix)) return undefined
  const [id = '', attempt] = name.slice(prefix.length).split(' ')
  return { id, attempt: Number(attempt) }
}

/** Adds a retry, and evicts the oldest call if there are too many. */
export function addRetry(calls: Map<Uuid, number>, { id, attempt }: AdminCall): void {
  calls.set(id, attempt)
  const [oldest = id] = calls.keys()
  if (calls.size > maxCalls) calls.delete(oldest)
}
