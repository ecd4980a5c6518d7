/** Fixtures for the tests of components that use the index database. */
import type { Database, KeyRange } from '../../../storage/leveldb/database.ts'
import { keyPart, tableRange } from '../../../storage/leveldb/keys.ts'

/** Returns all pairs of a range. */
export async function pairsOf(database: Database, range: KeyRange): Promise<(readonly [Buffer, Buffer])[]> {
  const all: (readonly [Buffer, Buffer])[] = []
  for await (const pairs of database.scan(range, false)) all.push(...pairs)
  return all
}

/** Returns the last number of each key in a table. */
export async function numbersIn(database: Database, letter: string): Promise<number[]> {
  return (await pairsOf(database, tableRange(letter))).map(([key]) => keyPart(key, (key.length - 9) / 8))
}

/** Deletes a record, or changes its first byte. */
export async function corruptRecord(database: Database, key: Buffer, how: 'missing' | 'corrupt'): Promise<void> {
  const value = Buffer.from((await database.get(key)) ?? [0])
  value.writeUInt8(value.readUInt8() ^ 1)
  await database.write([how === 'missing' ? { type: 'del', key } : { type: 'put', key, value }], false)
}

/** LevelDB sizes that keep the memory of a test small. */
export const smallSizes = {
  writeBufferBytes: 1 << 20,
  blockCacheBytes: 1 << 20,
  blockBytes: 4096,
  maxFileBytes: 1 << 20,
  maxOpenFiles: 74,
} as const
