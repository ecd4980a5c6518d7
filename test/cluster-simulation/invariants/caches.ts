/** Checks that the caches of each store stay within their limits, by counting the bytes independently of the cache. */
import { cachedPages, type Plan } from '../plan.ts'
import type { Fail, Internals, Invariants, LiveReplica } from './internals.ts'

export function caches(internals: Internals, { tailCacheBytes }: Plan, fail: Fail): Invariants {
  return {
    sweep() {
      for (const replicas of internals.replicasByNode()) {
        const name = `node ${replicas[0]?.node.id}`
        const bytes = replicas.reduce((sum, replica) => sum + evictableBytes(replica), 0)
        if (bytes > tailCacheBytes) fail(`${name} has ${bytes} stored bytes in a tail cache of ${tailCacheBytes}`)
        const pages = replicas[0]?.store.pages.pages.size ?? 0
        if (pages > cachedPages) fail(`${name} has ${pages} index pages in a cache of ${cachedPages}`)
      }
    },
  }
}

/** Returns a log's cached bytes, excluding batches that are not stored yet, which stay in memory despite the limit. */
function evictableBytes({ log }: LiveReplica): number {
  let sum = 0
  for (const { end, bytes } of log.tail.from(0)) if (end <= log.storedEndOffset) sum += bytes.length
  return sum
}
