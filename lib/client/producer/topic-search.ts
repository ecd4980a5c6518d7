/** Finds the partitions of topics for records, which must go on in the order in which they came. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { AnswerError, missingTopic, refusedTo } from '../errors.ts'
import { withTimeLimit } from '../time-limit.ts'

/** Callers that wait for one topic. */
interface Waiting {
  count: number
  readonly found: Promise<TopicInfo>
  readonly end: (info: TopicInfo) => void
}

/** For one producer. */
export class TopicSearch {
  readonly #cluster: Cluster
  readonly #limitMs: Millis
  readonly #waiting = new Map<string, Waiting>()

  constructor(cluster: Cluster, limitMs: Millis) {
    this.#cluster = cluster
    this.#limitMs = limitMs
  }

  /** Undefined, too, while earlier records wait for the topic. */
  known(topic: string): TopicInfo | undefined {
    return this.#waiting.has(topic) ? undefined : this.#cluster.knownTopic(topic)
  }

  /**
   * Each call searches until its own limit, with retries at random times; the first success ends all waits, in the
   * order of the calls. Throws AnswerError and ClientError.
   */
  find(topic: string): Promise<TopicInfo> {
    const waiting = this.#waiting.get(topic) ?? newWaiting()
    this.#waiting.set(topic, waiting)
    waiting.count++
    const found = new Promise<TopicInfo>((resolve, reject) => {
      void waiting.found.then(resolve)
      this.#search(topic).then(waiting.end, reject)
    })
    const leave = (): void => void (--waiting.count === 0 && this.#waiting.delete(topic))
    found.then(leave, leave)
    return found
  }

  #search(topic: string): Promise<TopicInfo> {
    const cluster = this.#cluster
    const searching = cluster
      .retryTopic(this.#limitMs, () => cluster.topic(topic))
      .catch((error: unknown) => {
        if (!(error instanceof AnswerError) || error.error !== 'UNKNOWN_TOPIC_OR_PARTITION')
          throw refusedTo('write', error)
        throw missingTopic(topic, error.broker, cluster.options.allowAutoTopicCreation)
      })
    const message = `No broker has said within ${this.#limitMs} ms which partitions topic "${topic}" has.`
    return withTimeLimit(cluster.ports.clock, this.#limitMs, message, searching)
  }
}

function newWaiting(): Waiting {
  let end = (_: TopicInfo): void => undefined
  const found = new Promise<TopicInfo>((resolve) => (end = resolve))
  return { count: 0, found, end }
}
