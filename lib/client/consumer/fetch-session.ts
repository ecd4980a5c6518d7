/**
 * The client side of a fetch session (KIP-227). After one full request, requests and responses list only the partitions
 * that have changed.
 */
import type { LeaderEpoch, Offset, TopicId } from '../../common/ids.ts'
import { errorName } from '../../common/errors.ts'
import { addTo } from '../../common/lists.ts'
import type { RequestInput, ResponseOf } from '../../protocol/schema.ts'
import type { fetch as fetchApi } from '../../protocol/schemas/01-fetch.ts'
import type { NamedPartition } from '../topic-partition.ts'

/** The epoch of a full request that creates a session. */
const newSession = 0
const maxEpoch = 0x7fffffff

/** The fetch parameters of one partition. */
export interface PartitionFetch extends NamedPartition {
  /** The partition's `partitionKey`. */
  readonly key: string
  readonly topicId: TopicId
  readonly offset: Offset
  /** The current leader epoch, or -1 if it is unknown. */
  readonly leaderEpoch: LeaderEpoch
  /** Leader epoch of the record before `offset`, or -1 if it is unknown. */
  readonly lastEpoch: LeaderEpoch
}

type Request = RequestInput<typeof fetchApi>
type SessionFields = Pick<Request, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>

interface SessionEntry<F> {
  fetch: F
  round: number
}

/** The fetch session with one broker. Only one request can be in flight at a time. */
export class FetchSession<F extends PartitionFetch> {
  readonly #partitionMaxBytes: number
  /** The session's partitions as the broker will know them after the current request, keyed by partition. */
  readonly #entries = new Map<string, SessionEntry<F>>()
  readonly #names = new Map<TopicId, string>()
  #id = 0
  #epoch = newSession
  #usesIds = false
  #round = 0

  constructor(partitionMaxBytes: number) {
    this.#partitionMaxBytes = partitionMaxBytes
  }

  /** Returns the session fields of the next request, so that it fetches exactly the given partitions. */
  next(fetches: readonly F[], usesIds: boolean): SessionFields {
    if (usesIds !== this.#usesIds) this.reset()
    this.#usesIds = usesIds
    const sessionEpoch = this.#epoch
    if (sessionEpoch === newSession) {
      this.#entries.clear()
      this.#names.clear()
    }
    this.#round++
    const changed: F[] = []
    const forgotten: F[] = []
    for (const fetch of fetches) {
      const entry = this.#entries.get(fetch.key)
      if (entry === undefined || !isSame(entry.fetch, fetch)) {
        changed.push(fetch)
        this.#names.set(fetch.topicId, fetch.topic)
      }
      if (entry === undefined) {
        this.#entries.set(fetch.key, { fetch, round: this.#round })
        continue
      }
      if (usesIds && entry.fetch.topicId !== fetch.topicId) forgotten.push(entry.fetch)
      entry.fetch = fetch
      entry.round = this.#round
    }
    if (this.#entries.size > fetches.length) {
      for (const [key, { fetch, round }] of this.#entries) {
        if (round === this.#round) continue
        this.#entries.delete(key)
        forgotten.push(fetch)
      }
    }
    return {
      sessionId: this.#id,
      sessionEpoch,
      topics: this.#byTopic(changed, (fetch) => ({
        partition: fetch.partition,
        currentLeaderEpoch: fetch.leaderEpoch,
        fetchOffset: fetch.offset,
        lastFetchedEpoch: fetch.lastEpoch,
        partitionMaxBytes: this.#partitionMaxBytes,
      })),
      forgottenTopicsData: this.#byTopic(forgotten, ({ partition }) => partition),
    }
  }

  /**
   * Updates the session from a response. Returns false after a session error, in which case the next request is a full
   * fetch.
   */
  accepts({ errorCode, sessionId }: ResponseOf<typeof fetchApi>): boolean {
    if (sessionErrors.has(errorName(errorCode))) {
      this.reset()
      return false
    }
    // A session id of 0 means that the broker's session cache is full.
    this.#epoch = sessionId === 0 ? newSession : this.#epoch === maxEpoch ? 1 : this.#epoch + 1
    this.#id = sessionId
    return true
  }

  /** Returns the parameters with which a partition was last requested. */
  asked(key: string): F | undefined {
    return this.#entries.get(key)?.fetch
  }

  /** Returns the name of a topic in a response, which may identify it only by id. */
  nameOf({ topic, topicId }: { readonly topic: string; readonly topicId: TopicId }): string {
    return this.#usesIds ? (this.#names.get(topicId) ?? '') : topic
  }

  /** Replaces the session with the next request, for example because the broker may have missed the last request. */
  reset(): void {
    this.#epoch = newSession
  }

  /** Groups fetches by topic id where possible, because a recreated topic has two ids for one name. */
  #byTopic<T>(fetches: readonly PartitionFetch[], entry: (fetch: PartitionFetch) => T) {
    const topics = new Map<string, PartitionFetch[]>()
    for (const fetch of fetches) addTo(topics, this.#usesIds ? fetch.topicId : fetch.topic, fetch)
    return Array.from(topics.values(), (ofTopic) => ({
      topic: (ofTopic[0] as PartitionFetch).topic,
      topicId: (ofTopic[0] as PartitionFetch).topicId,
      partitions: ofTopic.map(entry),
    }))
  }
}

const sessionErrors: ReadonlySet<string> = new Set([
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'FETCH_SESSION_TOPIC_ID_ERROR',
])

function isSame(a: PartitionFetch, b: PartitionFetch): boolean {
  return (
    a.offset === b.offset && a.leaderEpoch === b.leaderEpoch && a.lastEpoch === b.lastEpoch && a.topicId === b.topicId
  )
}
