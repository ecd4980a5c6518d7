/** Reads single records by offset, such as the originals of dead letters that do not contain a whole copy. */
import { scanRanges } from '../../client/admin/scan-ranges.ts'
import type { Cluster } from '../../client/cluster.ts'
import {
  type ConsumedRecord,
  decodeBatch,
  type FetchedBatch,
  type RecordChunk,
} from '../../client/consumer/fetched-batches.ts'
import { wholeRanges } from '../../client/consumer/ranges.ts'
import { ResponseError, withOperation, withResource } from '../../client/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { DeadLetter } from './dead-letter.ts'

const goneErrors: ReadonlySet<string> = new Set(['OFFSET_OUT_OF_RANGE', 'UNKNOWN_TOPIC_OR_PARTITION'])

/** Caches the last batch, because consecutive dead letters often refer to the same batch. */
export class OriginalRecords {
  readonly #cluster: Cluster
  readonly #timeoutMs: Millis
  #last: RecordChunk | undefined

  constructor(cluster: Cluster, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#timeoutMs = timeoutMs
  }

  /** Returns undefined if the log no longer has the record. Throws KafkaError. */
  async read({ topic, partition, offset }: NonNullable<DeadLetter['source']>): Promise<ConsumedRecord | undefined> {
    const find = (): ConsumedRecord | undefined =>
      this.#last?.topic === topic && this.#last.partition === partition
        ? this.#last.records.find((record) => record.offset === offset)
        : undefined
    const cached = find()
    if (cached !== undefined) return cached
    const { partitions } = await this.#cluster.retry(this.#timeoutMs, () => this.#cluster.topic(topic))
    const [range] =
      partition < partitions.length
        ? await wholeRanges(this.#cluster, [{ topic, partition }], this.#timeoutMs, 'readUncommitted')
        : []
    if (range === undefined || offset < range.from || offset >= range.to) return undefined
    const visit = (batch: FetchedBatch): boolean => {
      this.#last = decodeBatch({ ...batch, to: Infinity })
      return false
    }
    const scan = { topic, partition, from: offset, to: offset + 1, visit }
    const { failed, error } = await scanRanges(this.#cluster, [scan], this.#timeoutMs, 'readUncommitted')
    if (failed.size > 0 && error !== undefined && !(error instanceof ResponseError && goneErrors.has(error.error)))
      throw withOperation('read', withResource(error, { topic }))
    return find()
  }
}
