/** Compares a partition with its copy, record by record, and continues as both logs grow. */
import { createHash } from 'node:crypto'
import type { Cluster } from '../../client/cluster.ts'
import { type ConsumedRecord, decodeBatch, type FetchedBatch } from '../../client/consumer/fetched-batches.ts'
import type { Range } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { exit, Failure } from '../common/failure.ts'
import type { PartitionProgress } from './progress.ts'
import { readLog } from './read-log.ts'
import { inTarget, partitionName, type Route } from './route.ts'

/** The limit for the keys of one partition whose later record has not been seen yet. */
const maxOutdatedKeys = 2_000_000

/** The comparison of one partition. The codecs must be loaded. Its methods throw Failure for a difference. */
export class Comparison {
  /** The number of source records that were found in the target. */
  records = 0
  /** The offset below which the logs have been compared. */
  position: Offset = 0
  readonly #route: Route
  readonly #from: NamedPartition
  readonly #isCompacted: boolean
  /** The offsets of records that only the target has, by key. Each needs a later record that explains its removal. */
  readonly #outdated = new Map<string, Offset>()

  constructor(route: Route, { topic, partition, isCompacted }: NamedPartition & { readonly isCompacted: boolean }) {
    this.#route = route
    this.#from = { topic, partition }
    this.#isCompacted = isCompacted
  }

  /** Compares the records that both logs have gained. Also throws KafkaError. */
  async advance({ source, target }: PartitionProgress, timeoutMs: Millis): Promise<void> {
    if (source === undefined || target === undefined) return
    if (target.start > source.start) throw this.#difference(source.start, 'the target has deleted the record')
    if (target.end > source.end) throw this.#difference(source.end, 'the target continues beyond the end of the source')
    this.position = Math.max(this.position, source.start)
    const range = { from: this.position, to: Math.min(source.stable, target.end) }
    if (range.from >= range.to) return
    try {
      await this.#compare(
        new RecordReader(this.#route.source, { ...this.#from, ...range }, timeoutMs),
        new RecordReader(this.#route.target, { ...inTarget(this.#route, this.#from), ...range }, timeoutMs),
      )
      this.position = range.to
    } catch (error) {
      // Retention has overtaken the comparison. The next call continues at the new start.
      if (!(error instanceof ResponseError) || error.error !== 'OFFSET_OUT_OF_RANGE') throw error
    }
  }

  /** Checks, at the end of both logs, that the target would not bring back a key that the source has deleted. */
  finish(sourceStart: Offset): void {
    for (const offset of this.#outdated.values())
      if (offset >= sourceStart) throw this.#difference(offset, 'only the target has a record with this key')
  }

  async #compare(originals: RecordReader, copies: RecordReader): Promise<void> {
    let original = await originals.read()
    for (let copy = await copies.read(); copy !== undefined; copy = copies.buffered() ?? (await copies.read())) {
      if (original !== undefined && original.offset < copy.offset) break
      if (this.#outdated.size > 0 && copy.key !== null) this.#outdated.delete(digest(copy.key))
      this.position = copy.offset + 1
      if (original?.offset !== copy.offset) {
        this.#addOutdated(copy)
        continue
      }
      const field = differingField(original, copy)
      if (field !== undefined) throw this.#difference(copy.offset, `the records have different ${field}`)
      this.records++
      original = originals.buffered() ?? (await originals.read())
    }
    if (original !== undefined) throw this.#difference(original.offset, 'the target lacks the record')
  }

  #addOutdated({ offset, key, value }: ConsumedRecord): void {
    if (!this.#isCompacted || key === null) throw this.#difference(offset, 'only the target has the record')
    if (value !== null) this.#outdated.set(digest(key), offset)
    if (this.#outdated.size > maxOutdatedKeys)
      throw this.#difference(offset, 'the source has compacted too many keys since they were copied to check them all')
  }

  #difference(offset: Offset, reason: string): Failure {
    return new Failure(exit.conflict, `${partitionName(this.#from)} differs at offset ${offset}: ${reason}.`, {
      advice: 'Keep the producers on the source. Delete the topic in the target, and run the mirror again.',
    })
  }
}

function digest(key: Buffer): string {
  return createHash('sha256').update(key).digest('binary')
}

function differingField(a: ConsumedRecord, b: ConsumedRecord): string | undefined {
  if (!isSame(a.key, b.key)) return 'keys'
  if (!isSame(a.value, b.value)) return 'values'
  if (a.timestamp !== b.timestamp) return 'timestamps'
  const hasSameHeaders =
    a.headers.length === b.headers.length &&
    a.headers.every(({ key, value }, index) => key === b.headers[index]?.key && isSame(value, b.headers[index].value))
  return hasSameHeaders ? undefined : 'headers'
}

function isSame(a: Buffer | null, b: Buffer | null): boolean {
  return a === null || b === null ? a === b : a.equals(b)
}

/** Reads records one by one. `buffered` avoids a promise for each record. */
class RecordReader {
  readonly #responses: ReturnType<typeof readLog>
  #records = recordsOf([])

  constructor(cluster: Cluster, range: Range, timeoutMs: Millis) {
    this.#responses = readLog(cluster, range, timeoutMs)
  }

  buffered(): ConsumedRecord | undefined {
    return this.#records.next().value
  }

  async read(): Promise<ConsumedRecord | undefined> {
    for (;;) {
      const record = this.buffered()
      if (record !== undefined) return record
      const response = await this.#responses.next()
      if (response.done === true) return undefined
      this.#records = recordsOf(response.value)
    }
  }
}

function* recordsOf(batches: readonly FetchedBatch[]): Generator<ConsumedRecord, undefined> {
  for (const batch of batches) yield* decodeBatch(batch).records
}
