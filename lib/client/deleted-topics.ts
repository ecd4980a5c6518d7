/** Evicts deleted topics from a client's metadata cache, whose size then depends only on the topics that exist. */
import type { ErrorName } from '../common/errors.ts'
import type { Millis } from '../common/ids.ts'

/** A cache of this size is not worth a request. */
const minTopics = 16

type Describe = (names: readonly string[]) => Promise<{
  readonly topics: readonly { readonly name: string; readonly error: ErrorName }[]
}>

/** Checks the expired entries of a growing cache, at most once per `maxAgeMs`. */
export class DeletedTopics {
  /** The number of topics that were evicted so far. */
  count = 0
  readonly #cache: Map<string, { readonly readAt: Millis }>
  readonly #maxAgeMs: Millis
  readonly #describe: Describe
  #checkedAt: Millis = -Infinity

  constructor(cache: Map<string, { readonly readAt: Millis }>, maxAgeMs: Millis, describe: Describe) {
    this.#cache = cache
    this.#maxAgeMs = maxAgeMs
    this.#describe = describe
  }

  /** Called after topics were added to the cache. It never rejects. */
  async evict(now: Millis): Promise<void> {
    if (this.#cache.size <= minTopics || now - this.#checkedAt < this.#maxAgeMs) return
    this.#checkedAt = now
    const expired = new Map([...this.#cache].filter(([, { readAt }]) => now - readAt >= this.#maxAgeMs))
    if (expired.size === 0) return
    // After a failure, the next check includes these topics again.
    const response = await this.#describe([...expired.keys()]).catch(() => undefined)
    for (const { name, error } of response?.topics ?? []) {
      const isGone = error === 'UNKNOWN_TOPIC_OR_PARTITION' || error === 'TOPIC_AUTHORIZATION_FAILED'
      if (isGone && this.#cache.get(name) === expired.get(name) && this.#cache.delete(name)) this.count++
    }
  }
}
