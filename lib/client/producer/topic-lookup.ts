/** Looks up topic metadata for a producer, while preserving the order of the records that wait for it. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { ResponseError, missingTopic, withOperation } from '../errors.ts'
import { withTimeLimit } from '../time-limit.ts'

/** Callers that wait for one topic. */
interface Waiting {
  count: number
  readonly found: Promise<TopicInfo>
  readonly end: (info: TopicInfo) => void
}

/** The pending metadata lookups of one producer. */
export class TopicLookup {
  readonly #cluster: Cluster
  readonly #limitMs: Millis
  readonly #waiting = new Map<string, Waiting>()

  constructor(cluster: Cluster, limitMs: Millis) {
    this.#cluster = cluster
    this.#limitMs = limitMs
  }

  /**
   * Returns cached metadata. Returns undefined while earlier records are waiting, so that later ones cannot overtake
   * them.
   */
  known(topic: string): TopicInfo | undefined {
    return this.#waiting.has(topic) ? undefined : this.#cluster.knownTopic(topic)
  }

  /**
   * Looks up a topic. Each call retries independently until its own timeout, but the first success resolves all pending
   * calls in call order. Throws ResponseError and ClientError.
   */
  find(topic: string): Promise<TopicInfo> {
    const waiting = this.#waiting.get(topic) ?? newWaiting()
    this.#waiting.set(topic, waiting)
    waiting.count++
    const lookup = new Promise<TopicInfo>((resolve, reject) => {
      void waiting.found.then(resolve)
      this.#search(topic).then(waiting.end, reject)
    })
    const leave = (): void => void (--waiting.count === 0 && this.#waiting.delete(topic))
    lookup.then(leave, leave)
    return lookup
  }

  #search(topic: string): Promise<TopicInfo> {
    const cluster = this.#cluster
    const searching = cluster
      .retryTopic(this.#limitMs, () => cluster.topic(topic))
      .catch((error: unknown) => {
        if (!(error instanceof ResponseError) || error.error !== 'UNKNOWN_TOPIC_OR_PARTITION')
          throw withOperation('write', error)
        throw missingTopic(topic, error.broker, cluster.options.allowAutoTopicCreation)
      })
    const message = `No broker returned metadata for topic "${topic}" within ${this.#limitMs} ms.`
    return withTimeLimit(cluster.deps.clock, this.#limitMs, message, searching)
  }
}

function newWaiting(): Waiting {
  let end = (_: TopicInfo): void => undefined
  const lookup = new Promise<TopicInfo>((resolve) => (end = resolve))
  return { count: 0, found: lookup, end }
}
