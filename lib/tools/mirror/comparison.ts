/** Compares a partition with its copy, record by record, and continues as both logs grow. */
import { createHash } from 'node:crypto'
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import type { Range } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { PartitionProgress } from './progress.ts'
import { RecordReader } from './read-log.ts'
import { inTarget, partitionName, type Route } from './route.ts'
import type { ComparedLog } from './time-lookups.ts'
import { topicConflict, type TopicFailure } from './topic-failure.ts'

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
  readonly #times = { oldest: Infinity, newest: -1 }

  constructor(route: Route, { topic, partition, isCompacted }: NamedPartition & { readonly isCompacted: boolean }) {
    this.#route = route
    this.#from = { topic, partition }
    this.#isCompacted = isCompacted
  }

  get compared(): ComparedLog {
    return { ...this.#from, ...this.#times, end: this.position }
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
      this.#times.oldest = Math.min(this.#times.oldest, Math.max(0, copy.timestamp))
      this.#times.newest = Math.max(this.#times.newest, copy.timestamp)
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

  #difference(offset: Offset, reason: string): TopicFailure {
    return topicConflict(
      this.#from.topic,
      'reset',
      `${partitionName(this.#from)} differs at offset ${offset}: ${reason}.`,
    )
  }
}

/** Returns the offset of the first source record in a range that the copy lacks or has changed, or the range's end. */
export async function firstUncopied(route: Route, range: Range, timeoutMs: Millis): Promise<Offset> {
  const originals = new RecordReader(route.source, range, timeoutMs)
  const copies = new RecordReader(route.target, { ...range, ...inTarget(route, range) }, timeoutMs)
  let copy = await copies.read()
  for (let next = await originals.read(); next !== undefined; next = originals.buffered() ?? (await originals.read())) {
    while (copy !== undefined && copy.offset < next.offset) copy = copies.buffered() ?? (await copies.read())
    if (copy?.offset !== next.offset || differingField(next, copy) !== undefined) return next.offset
  }
  return range.to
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
