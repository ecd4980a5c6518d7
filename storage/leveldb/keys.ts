/** Keys of the index database. docs/internals/storage.md describes its tables. */
import type { KeyRange } from './database.ts'
import { readLong, writeLong } from './longs.ts'

/** Identifies one incarnation of a partition log. Log numbers start at 1 and are never reused. */
export type LogNumber = number

/** Tables of the index database, with the first byte of their keys. A store from format 2 may still have a table G. */
export const table = {
  manifest: 'H',
  commit: 'C',
  log: 'L',
  page: 'P',
  directory: 'D',
  group: 'B',
  file: 'F',
  producers: 'S',
  producerChunk: 'R',
  metadataEntry: 'M',
  metadataSnapshot: 'T',
  eventPage: 'E',
  highWatermark: 'W',
  aborted: 'A',
  scrubProgress: 'V',
} as const

/** Builds a key from the letter of its table and any number of 64-bit integers. */
export function tableKey(letter: string, ...parts: readonly number[]): Buffer {
  const key = Buffer.allocUnsafe(1 + 8 * parts.length)
  key[0] = letter.charCodeAt(0)
  parts.forEach((part, i) => writeLong(key, part, 1 + 8 * i))
  return key
}

/** Returns the 64-bit integer at `index` in a key. */
export function keyPart(key: Buffer, index: number): number {
  return readLong(key, 1 + 8 * index)
}

/** Returns the range of all keys in a table, or of the keys that start with `parts`. */
export function tableRange(letter: string, ...parts: readonly number[]): KeyRange {
  const last = parts.at(-1)
  if (last === undefined) return { gte: tableKey(letter), lt: Buffer.from([letter.charCodeAt(0) + 1]) }
  return { gte: tableKey(letter, ...parts), lt: tableKey(letter, ...parts.slice(0, -1), last + 1) }
}
