/** Finds the keys of a topic that have not been written again since some offsets, and builds their tombstones. */
import { createHash } from 'node:crypto'
import type { ConsumedRecord } from '../../client/consumer/fetched-batches.ts'
import { type Range, readRanges } from '../../client/consumer/ranges.ts'
import { movedHeader, schemaHeaders, typeHeader } from '../../values/headers.ts'
import type { Task } from './task.ts'
import type { Deletion } from './types.ts'

/** Deletions are sent once this many are known. A key that recurs after that merely gets a second tombstone. */
const maxPending = 20_000

/** A set that takes eight bytes for each key. A collision of two hashes leaves one stale key undeleted. */
class HashedKeys {
  #hashes = new Float64Array(1024)
  #size = 0
  #isSorted = false

  add(key: string | Buffer): void {
    if (this.#size === this.#hashes.length) {
      const larger = new Float64Array(2 * this.#size)
      larger.set(this.#hashes)
      this.#hashes = larger
    }
    this.#hashes[this.#size++] = hashOf(key)
    this.#isSorted = false
  }

  has(key: string | Buffer): boolean {
    if (!this.#isSorted) this.#hashes.subarray(0, this.#size).sort()
    this.#isSorted = true
    const hash = hashOf(key)
    let [low, high] = [0, this.#size]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if ((this.#hashes[middle] as number) < hash) low = middle + 1
      else high = middle
    }
    return low < this.#size && this.#hashes[low] === hash
  }
}

function hashOf(key: string | Buffer): number {
  return Number(createHash('sha1').update(key).digest().readBigUInt64BE() >> 11n)
}

type KeyedRecord = ConsumedRecord & { readonly key: Buffer }

async function* keyedRecords({ setup }: Task, range: Range): AsyncGenerator<KeyedRecord> {
  // The long polls of a reader would delay the task's writes on a shared connection.
  const cluster = setup.connect()
  try {
    for await (const { records } of readRanges(cluster, [range], false))
      for (const record of records) if (record.key !== null) yield record as KeyedRecord
  } finally {
    cluster.close()
  }
}

/**
 * Yields the deletions for whole partitions, in which the current records start at `ends`. An empty group follows every
 * so many records, so that the caller can report progress or stop. Throws KafkaError.
 */
export async function* staleKeys(
  task: Task,
  ranges: readonly Range[],
  ends: readonly number[],
): AsyncGenerator<readonly Deletion[]> {
  const parts = ranges.map((range) => ({
    range,
    split: Math.max(range.from, ends[range.partition] ?? 0),
    sent: new HashedKeys(),
  }))
  const rows = new HashedKeys()
  let read = 0
  for (const { range, split, sent } of parts)
    for await (const record of keyedRecords(task, { ...range, from: split })) {
      sent.add(record.key)
      if (record.value !== null) rows.add(await task.identityOf(range.topic, record))
      if (++read % maxPending === 0) yield []
    }
  for (const { range, split, sent } of parts) {
    const pending = new Map<string, KeyedRecord>()
    const take = async (): Promise<readonly Deletion[]> => {
      const deletions: Deletion[] = []
      for (const record of pending.values())
        deletions.push(deletionOf(range, record, rows.has(await task.identityOf(range.topic, record))))
      pending.clear()
      return deletions
    }
    for await (const record of keyedRecords(task, { ...range, to: split })) {
      const id = record.key.toString('latin1')
      if (record.value === null) pending.delete(id)
      else if (!sent.has(record.key)) pending.set(id, withoutValue(record))
      if (++read % maxPending === 0) yield pending.size >= maxPending ? await take() : []
    }
    yield await take()
  }
}

/** Copies the parts that describe a key, because a slice would keep the whole fetch response in memory. */
function withoutValue({ offset, timestamp, key, headers }: KeyedRecord): KeyedRecord {
  const kept = headers.filter((header) => header.key === typeHeader || header.key === schemaHeaders.key)
  const copies = kept.map((header) => ({ key: header.key, value: header.value && Buffer.from(header.value) }))
  return { offset, timestamp, key: Buffer.from(key), value: null, headers: copies }
}

function deletionOf({ topic, partition }: Range, { key, headers }: KeyedRecord, isMoved: boolean): Deletion {
  const all = isMoved ? [...headers, { key: movedHeader, value: Buffer.alloc(0) }] : headers
  return { deletion: { topic, partition, key, headers: all } }
}
