/** Reads the warnings that change data capture publishes about its topics, in the status topics of the workers. */
import { inspectRanges } from '../../../client/admin/scan-ranges.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { type ConsumedRecord, decodeBatch, type FetchedBatch } from '../../../client/consumer/fetched-batches.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { KafkaError } from '../../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import { jsonOrText } from '../../../values/value.ts'

/** A warning about the rows in a topic. */
export interface InputWarning {
  readonly topic: string
  readonly message: string
}

/** The default name of a status topic, and the names in the common images of Kafka Connect. */
const statusTopic = /connect(?![a-z]).*status/i
const pollMs: Millis = 3000
/** The interval for finding the status topic of a worker that has started later. */
const searchMs: Millis = 60_000
const timeoutMs: Millis = 10_000

/** The current warnings about some topics. */
export class InputWarnings {
  readonly #cluster: Cluster
  readonly #topics: ReadonlySet<string>
  readonly #positions = new Map<string, Offset>()
  /** The warnings by the key of their record. */
  readonly #warnings = new Map<string, readonly InputWarning[]>()
  readonly #foreign = new Set<string>()
  #partitions: readonly NamedPartition[] = []
  #searchedAt = -Infinity

  constructor(cluster: Cluster, topics: Iterable<string>) {
    this.#cluster = cluster
    this.#topics = new Set(topics)
  }

  /** Reads the new records, and returns all warnings. Throws KafkaError. */
  async read(): Promise<readonly InputWarning[]> {
    const cluster = this.#cluster
    if (cluster.deps.clock.monotonic() - this.#searchedAt > searchMs) {
      const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
      this.#searchedAt = cluster.deps.clock.monotonic()
      this.#partitions = topics.flatMap(({ name, partitions }) =>
        statusTopic.test(name) ? partitions.map(({ partition }) => ({ topic: name, partition })) : [],
      )
    }
    const partitions = this.#partitions.filter(({ topic }) => !this.#foreign.has(topic))
    const ranges = await wholeRanges(cluster, partitions, timeoutMs)
    const visit = (batch: FetchedBatch): boolean => {
      const { records, nextOffset } = decodeBatch(batch)
      // An application's topic may have such a name too, and it can be large.
      if (!records.every(({ key }) => String(key).startsWith('status-'))) this.#foreign.add(batch.topic)
      for (const record of records) this.#take(record)
      this.#positions.set(partitionKey(batch), nextOffset)
      return !this.#foreign.has(batch.topic)
    }
    const scans = ranges.map((range) => ({
      ...range,
      from: Math.max(range.from, this.#positions.get(partitionKey(range)) ?? 0),
      visit,
    }))
    const { error } = await inspectRanges(cluster, scans, timeoutMs)
    if (error !== undefined) throw error
    return [...this.#warnings.values()].flat()
  }

  /** Reports each warning when it appears, until `signal` is aborted. A program needs no access to the status topic. */
  async follow(report: (warning: InputWarning) => void, signal: AbortSignal): Promise<void> {
    let shown = new Set<string>()
    for (; !signal.aborted; await delay(this.#cluster.deps.clock, pollMs, signal))
      try {
        const warnings = await this.read()
        for (const warning of warnings) if (!shown.has(warning.message)) report(warning)
        shown = new Set(warnings.map(({ message }) => message))
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        if (error.code === 'TOPIC_AUTHORIZATION_FAILED') return
      }
  }

  #take({ key, value }: ConsumedRecord): void {
    const topic = /^status-topic-([^:]*):/.exec(String(key))?.[1]
    if (topic === undefined || !this.#topics.has(topic)) return
    const { warnings } =
      (jsonOrText(String(value)) as { readonly topic?: { readonly warnings?: unknown } } | null)?.topic ?? {}
    this.#warnings.set(
      String(key),
      Array.isArray(warnings) ? warnings.map((text) => ({ topic, message: String(text) })) : [],
    )
  }
}
