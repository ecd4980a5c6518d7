/** Reads the committed records of topics for a query, and decodes the records that have a schema. */
import type { Cluster } from '../../../client/cluster.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { type Range, rangesFrom, readRanges, wholeRanges } from '../../../client/consumer/ranges.ts'
import { isWithoutRegistry } from '../../../client/schemas/errors.ts'
import { count } from '../../../common/quantities.ts'
import { failureOf } from '../../common/failure.ts'
import { Progress, say } from '../shared/output.ts'
import { chunkDecoder, type ChunkDecoder, withRawFallback } from '../shared/record-decoding.ts'
import type { Reading } from '../../../schema/types.ts'
import { queryReading } from '../../../client/schemas/query-reading.ts'
import { visible } from '../../common/visible-text.ts'

/** A reader that stops when `ended` is aborted. */
export class TopicReader {
  readonly cluster: Cluster
  readonly ended: AbortController
  readonly #timeoutMs: number
  readonly #decode: ChunkDecoder

  constructor(cluster: Cluster, registryUrl: string | undefined, timeoutMs: number, ended: AbortController) {
    this.cluster = cluster
    this.ended = ended
    this.#timeoutMs = timeoutMs
    const readings = new Map<string, Reading | undefined>()
    const readingOf = async (topic: string): Promise<Reading | undefined> => {
      if (!readings.has(topic)) {
        const registry = (await import('../../../client/schemas/open-registry.ts')).openRegistry(
          cluster,
          registryUrl,
          timeoutMs,
        )
        readings.set(topic, await queryReading(registry, topic, (text) => say(`samsa: ${visible(text)}`)))
      }
      return readings.get(topic)
    }
    this.#decode = withRawFallback(chunkDecoder(cluster, registryUrl, timeoutMs, readingOf), isWithoutRegistry)
  }

  async topics(): Promise<Awaited<ReturnType<Cluster['metadata']>>['topics']> {
    return (await this.cluster.retry(this.#timeoutMs, () => this.cluster.metadata(null))).topics
  }

  /** Returns the ranges that hold all records since a time. They may hold older records too. Throws Failure. */
  async rangesOf(topic: string, sinceMs = -Infinity): Promise<readonly Range[]> {
    const [cluster, timeoutMs] = [this.cluster, this.#timeoutMs]
    try {
      const { partitions } = await cluster.retry(timeoutMs, () => cluster.topic(topic))
      const whole = await wholeRanges(
        cluster,
        partitions.map(({ partition }) => ({ topic, partition })),
        timeoutMs,
      )
      return sinceMs <= 0 ? whole : await rangesFrom(cluster, whole, { kind: 'time', timestamp: sinceMs }, timeoutMs)
    } catch (error) {
      throw failureOf(error, topic)
    }
  }

  /** Yields the records in the ranges, and shows the progress. */
  async *stored(ranges: readonly Range[]): AsyncGenerator<RecordChunk> {
    const progress = new Progress()
    const total = ranges.reduce((sum, { from, to }) => sum + to - from, 0)
    let read = 0
    try {
      for await (const chunk of readRanges(this.cluster, ranges, false, this.ended.signal)) {
        yield { ...chunk, records: await this.#decode(chunk) }
        read += chunk.records.length
        progress.show(() => `Read ${count(read)} of up to ${count(total)} records of "${chunk.topic}"`)
      }
    } finally {
      progress.clear()
    }
  }

  /** Yields the records after the ranges as they arrive. */
  async *after(ranges: readonly Range[]): AsyncGenerator<RecordChunk> {
    const starts = ranges.map((range) => ({ ...range, from: range.to }))
    for await (const chunk of readRanges(this.cluster, starts, true, this.ended.signal))
      yield { ...chunk, records: await this.#decode(chunk) }
  }
}
