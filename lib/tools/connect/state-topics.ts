/** Reads the workers' compacted state topics from the beginning, and keeps following them. */
import { describeTopicsConfigs } from '../../client/admin/configs.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import type { NewTopic } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'
import type { Logger } from '../../common/deps.ts'
import { parseJson } from '../../values/json.ts'
import { ensureTopic } from './topics.ts'

const timeoutMs = 30_000

/** Called with each record. A null value deletes the key. The callback throws if a record is malformed. */
type RecordListener = (topic: string, key: string, value: unknown) => void

/** A reader of the state topics. `start` must be called first. */
export class StateTopics {
  readonly #cluster: Cluster
  readonly #topics: readonly NewTopic[]
  readonly #listener: RecordListener
  readonly #logger: Logger
  readonly #consumer: Fetcher
  readonly #positions = new Map<string, number>()
  #partitions: readonly NamedPartition[] = []
  #following: Promise<void> = Promise.resolve()
  #hasEnded = false
  readonly #waiting: (() => void)[] = []

  constructor(cluster: Cluster, topics: readonly NewTopic[], listener: RecordListener, logger: Logger) {
    this.#cluster = cluster
    this.#topics = topics
    this.#listener = listener
    this.#logger = logger
    this.#consumer = new Fetcher(cluster, { isolation: 'readCommitted', retryTimeoutMs: Infinity })
  }

  /** Creates missing topics and reads all topics to their end. Throws KafkaError. */
  async start(): Promise<void> {
    const infos = await Promise.all(this.#topics.map((topic) => ensureTopic(this.#cluster, topic)))
    await this.#checkPolicies()
    this.#partitions = infos.flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition })),
    )
    const starts = await this.#offsets(earliestTimestamp, 'readCommitted')
    for (const start of starts) this.#positions.set(partitionKey(start), start.offset)
    this.#consumer.assign(starts)
    this.#following = this.#follow().finally(() => {
      this.#hasEnded = true
      this.#wake()
    })
    // Prevent an unhandled rejection. The promise is awaited later, if at all.
    this.#following.catch(() => undefined)
    await this.readToEnd('readCommitted')
  }

  /**
   * Resolves once the reader has caught up with the end offsets at the time of the call: the last stable offsets, or
   * with `readUncommitted` the high watermarks, which requires open transactions to finish. Throws KafkaError.
   */
  async readToEnd(isolation: Isolation): Promise<void> {
    const ends = await this.#offsets(latestTimestamp, isolation)
    while (ends.some((end) => (this.#positions.get(partitionKey(end)) ?? 0) < end.offset)) {
      if (this.#hasEnded) return this.#following
      await new Promise<void>((resolve) => this.#waiting.push(resolve))
    }
  }

  /** Resolves after `close`. Rejects with a KafkaError if the topics can no longer be read. */
  ended(): Promise<void> {
    return this.#following
  }

  /** Returns a topic's partition count. */
  count(name: string): number {
    return this.#partitions.filter(({ topic }) => topic === name).length
  }

  close(): void {
    this.#consumer.close()
  }

  /**
   * Warns about topics that are not compacted, because retention would delete entries that have not changed recently.
   */
  async #checkPolicies(): Promise<void> {
    const names = this.#topics.map(({ name }) => name)
    for (const [topic, configs] of await describeTopicsConfigs(this.#cluster, names, ['cleanup.policy'], timeoutMs)) {
      const policy = configs.find(({ name }) => name === 'cleanup.policy')?.value
      if (policy !== 'compact')
        this.#logger.warn(
          { topic, policy },
          'retention may delete connector state from this topic: set cleanup.policy=compact',
        )
    }
  }

  #offsets(timestamp: number, isolation: Isolation) {
    const queries = this.#partitions.map((partition) => ({ ...partition, timestamp }))
    // Retry, because some brokers may not have the metadata of newly created topics yet.
    return this.#cluster.retryTopic(timeoutMs, () => listOffsets(this.#cluster, queries, timeoutMs, isolation))
  }

  async #follow(): Promise<void> {
    for (;;) {
      const chunk = await this.#consumer.next()
      if (chunk === undefined) return
      const { topic, partition } = chunk
      for (const { key, value, offset } of chunk.records)
        try {
          this.#listener(topic, String(key), value && parseJson(value.toString()))
        } catch (error) {
          this.#logger.warn(
            { record: `${topic}/${partition}/${offset}`, reason: String(error) },
            'ignored a malformed record',
          )
        }
      this.#positions.set(partitionKey(chunk), chunk.nextOffset)
      this.#wake()
    }
  }

  #wake(): void {
    for (const resume of this.#waiting.splice(0)) resume()
  }
}
