/** The retry policy of group members. */
import { backoffMs } from '../../common/backoff.ts'
import type { Cluster } from '../cluster.ts'
import { isTransient, ResponseError } from '../errors.ts'

/** The errors that a member receives while it does not know its new epoch yet. */
const epochErrors: ReadonlySet<string> = new Set(['STALE_MEMBER_EPOCH', 'REBALANCE_IN_PROGRESS'])

/** Like `isTransient`, but also true for errors that the next heartbeat resolves. */
export function isTransientForMember(error: unknown): boolean {
  return isTransient(error) || (error instanceof Error && 'error' in error && epochErrors.has(String(error.error)))
}

/** Retries transient errors indefinitely. Returns undefined once `isOver` returns true. */
export async function retryForMember<T>(
  cluster: Cluster,
  isOver: () => boolean,
  report: (error: unknown) => void,
  work: () => Promise<T>,
): Promise<T | undefined> {
  const { retryBackoffMs, retryBackoffMaxMs } = cluster.options
  for (let failures = 1; !isOver(); failures++) {
    try {
      return await work()
    } catch (error) {
      // After an eviction, keep retrying: the next heartbeat detects the eviction, ends this work and rejoins the
      // group.
      const isEvicted = error instanceof ResponseError && error.error === 'UNKNOWN_MEMBER_ID'
      if (!isEvicted && !isTransientForMember(error)) throw error
      report(error)
      await cluster.delay(backoffMs(failures, retryBackoffMs, retryBackoffMaxMs))
    }
  }
  return undefined
}
