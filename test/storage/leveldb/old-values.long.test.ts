/**
 * LevelDB 1.20 resurrects old values and deleted keys if it compacts while a snapshot older than the value is open.
 * Samsa orders reads and writes to prevent that.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Level } from 'level'
import t, { type Test } from 'tap'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import type { Store } from '../../../lib/tools/streams/core/types.ts'
import { bucketRange, entryKey, entryPrefix, StateDatabase } from '../../../lib/tools/streams/state/state-database.ts'
import { type Database, openLevel, openMemory, type Operation, type Pairs } from '../../../storage/leveldb/database.ts'
import { type Deferred, deferred } from '../../../storage/deferred.ts'
import { emptyManifest, IndexWriter, readManifest } from '../../../storage/index/index-writer.ts'
import { table, tableKey, tableRange } from '../../../storage/leveldb/keys.ts'
import { SnapshotOrder } from '../../../storage/leveldb/snapshot-order.ts'
import { decodeValue, encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { temporaryDirectory } from '../stores.ts'
import { smallSizes } from './databases.ts'

type Write = (operations: Operation[]) => Promise<unknown>

const put = (key: string, bytes: number, fill = 0): Operation => ({
  type: 'put',
  key: Buffer.from(key),
  value: Buffer.alloc(bytes, fill),
})

const deletedKey = Buffer.from('k')
/** Fills a memtable, so that the next write flushes it to a table. */
const memtable = put('a', 1 << 20)

/**
 * Waits until LevelDB has compacted the given number of times since it was opened. Four tables in level 0 trigger a
 * compaction.
 */
async function compacted(directory: string, times: number): Promise<void> {
  const log = join(directory, 'LOG')
  await until('a compaction', () => readFileSync(log, 'utf8').split('compacted to: ').length > times)
}

/**
 * Writes several versions of a key, then deletes it. While an older snapshot is open, all versions are kept, in several
 * files of one level.
 */
async function writeVersions(directory: string, write: Write): Promise<void> {
  for (let n = 0; n < 5; n++) {
    const versions = Array.from({ length: 4 }, () => put('k', 1 << 18))
    await write([put('a', 0), ...versions, ...(n === 4 ? [{ type: 'del', key: deletedKey } as const] : [])])
  }
  await write([memtable])
  await compacted(directory, 1)
}

t.test('a key that is deleted during a scan stays deleted', async (t) => {
  const directory = temporaryDirectory()
  const database = await openLevel(directory, true, smallSizes)
  t.teardown(() => database.close())
  const write: Write = (operations) => database.write(operations, false)
  await write([memtable])
  for await (const _ of database.scan({ gte: Buffer.from('a'), lt: Buffer.from('b') }, true)) {
    await writeVersions(directory, write)
    break
  }
  // These writes are compacted together with the file that begins with "a" and ends with the deletion.
  for (let n = 0; n < 4; n++) await write([memtable])
  await compacted(directory, 2)
  t.equal(database.getSync(deletedKey)?.length, undefined)
})

/** Opens a database without Samsa's ordering of reads and writes. Calls `run` while an iterator is open. */
async function besideIterator(
  directory: string,
  writeBufferSize: number,
  first: Operation[],
  run: (write: Write) => Promise<void>,
): Promise<void> {
  const options = { compression: false, writeBufferSize, maxFileSize: 1 << 20 }
  const level = new Level<Buffer, Buffer>(directory, { ...options, keyEncoding: 'buffer', valueEncoding: 'buffer' })
  await level.batch(first)
  const iterator = level.iterator()
  await iterator.next()
  await run((operations) => level.batch(operations))
  await iterator.close()
  await level.close()
}

t.test('a deleted key stays deleted if an earlier release left its versions in two LevelDB table files', async (t) => {
  const directory = temporaryDirectory()
  await besideIterator(directory, 1 << 20, [memtable], (write) => writeVersions(directory, write))
  const database = await openLevel(directory, false, smallSizes)
  t.teardown(() => database.close())
  for (let n = 0; n < 4; n++) await database.write([memtable], false)
  await compacted(directory, 1)
  t.equal(database.getSync(deletedKey)?.length, undefined)
})

t.test('a value that reverted to an old version under an earlier release is repaired', async (t) => {
  const directory = temporaryDirectory()
  const key = Buffer.from('k')
  const fill = (name: string, version: number): Operation[] => [
    ...Array.from({ length: 4 }, () => put(name, 205 << 10, version)),
    put('z', 0),
  ]
  await besideIterator(directory, 800 << 10, fill('z', 0), async (write) => {
    for (let version = 1; version <= 13; version++) {
      await write(fill('k', version))
      if (version === 6 || version === 10) await compacted(directory, version === 6 ? 1 : 2)
    }
    await write(fill('z', 0))
    await compacted(directory, 3)
  })
  const database = await openLevel(directory, false, smallSizes)
  t.teardown(() => database.close())
  t.equal(database.getSync(key)?.[0], 13)
})

t.test('a node starts with the newest manifest, even if `get` returns an old one', async (t) => {
  const index = await openMemory()
  const writer = new IndexWriter(index, emptyManifest, 1 << 20, (error) => t.fail(error.message))
  await writer.commit([])
  const older = await index.get(tableKey(table.manifest))
  await writer.commit([])
  const fallenBack = Object.assign(Object.create(index) as Database, {
    get: () => Promise.resolve(older),
    scan: index.scan.bind(index),
  })
  t.equal((await readManifest(fallenBack, 'memory'))?.commit, 2)
})

t.test('a write waits for reads that began before the previous write completed', async (t) => {
  const order = new SnapshotOrder()
  const steps: string[] = []
  const begin = (kind: 'read' | 'write', name: string): Deferred => {
    const end = deferred()
    const run = (): Promise<void> => {
      steps.push(name)
      return end.promise
    }
    order[kind](run).catch(() => undefined)
    return end
  }
  const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
  const early = begin('read', 'early read')
  const first = begin('write', 'first write')
  await settled()
  const during = begin('read', 'read during the first write')
  const second = begin('write', 'second write')
  first.reject(new Error('a write may fail'))
  await settled()
  const late = begin('read', 'read after the first write')
  early.resolve()
  await settled()
  const expected = ['early read', 'first write', 'read during the first write', 'read after the first write']
  t.strictSame(steps, expected, 'reads do not wait')
  during.resolve()
  await settled()
  t.strictSame(steps.splice(0), [...expected, 'second write'], 'the last read does not matter yet')
  begin('write', 'third write')
  second.resolve()
  await settled()
  t.strictSame(steps, [])
  late.resolve()
  await settled()
  t.strictSame(steps, ['third write'])
})

/** Counters in one of Samsa's stores, with numeric keys starting at 0. */
interface Counts {
  write(counts: ReadonlyMap<number, number>): Promise<void>
  read(keys: readonly number[]): Promise<readonly number[]>
  scan(): AsyncIterable<Pairs>
}

const keyCount = 60_000
const writeSize = 2000
const padding = ' '.repeat(250)

const valueOf = (count: number): Buffer => Buffer.from(`${count}${padding}`)

/** Increments and checks counters while slow scans run back to back. Half of the writes go to a few hot keys. */
async function countBesideScans(t: Test, { write, read, scan }: Counts): Promise<void> {
  const writes = rounds(20_000)
  const scanMs = rounds(500)
  const random = seeded(chooseSeed())
  const hotKey = (n: number): number => (n * keyCount) / 50
  const counts = new Array<number>(keyCount).fill(0)
  const all = Array.from(counts.keys())
  for (let n = 0; n < keyCount; n += 5000) await write(new Map(all.slice(n, n + 5000).map((key) => [key, 0])))
  let [isDone, scans, compared] = [false, 0, 0]
  const scanning = (async () => {
    const chunks = keyCount / 512
    for (; !isDone; scans++)
      for await (const _ of scan()) {
        if (isDone) return
        await new Promise((resolve) => setTimeout(resolve, scanMs / chunks))
      }
  })()
  const wrong: string[] = []
  let written = 0
  for (; written < writes && wrong.length === 0; written += writeSize) {
    const changed = new Map<number, number>()
    while (changed.size < writeSize) {
      const key = changed.size < 50 ? hotKey(changed.size) : random.below(keyCount)
      changed.set(key, (counts[key] as number) + 1)
    }
    await write(changed)
    for (const [key, count] of changed) counts[key] = count
    const keys = Array.from({ length: 200 }, (_, n) => (n < 50 ? hotKey(n) : random.below(keyCount)))
    for (const [n, found] of (await read(keys)).entries()) {
      const expected = counts[keys[n] as number]
      if (found !== expected) wrong.push(`found ${found}, expected ${expected}, after ${written} writes`)
    }
    compared += keys.length
  }
  isDone = true
  await scanning
  t.strictSame(wrong, [])
  t.comment(`${written} writes, ${compared} values compared, ${scans} scans`)
}

t.test('the index of a node never returns old values during concurrent scans', async (t) => {
  const directory = temporaryDirectory()
  const database = await openLevel(directory, true, smallSizes)
  t.teardown(() => database.close())
  const writer = new IndexWriter(database, emptyManifest, smallSizes.writeBufferBytes, (error) => t.fail(error.message))
  const keyOf = (key: number): Buffer => tableKey(table.page, key, 0)
  await countBesideScans(t, {
    write: (counts) =>
      writer.commit(
        Array.from(counts, ([n, count]) => {
          const key = keyOf(n)
          return { type: 'put', key, value: encodeValue(key, valueOf(count)) }
        }),
      ),
    read: async (keys) => {
      const manifest = await readManifest(database, directory)
      if (manifest?.commit !== writer.manifest.commit) throw new Error(`the manifest of commit ${manifest?.commit}`)
      const values = await database.getMany(keys.map(keyOf))
      return values.map((value, n) => Number(decodeValue(keyOf(keys[n] as number), value as Buffer, 'a count')))
    },
    scan: () => database.scan(tableRange(table.page), false),
  })
})

t.test('the state store of a stream program never returns old values during concurrent scans', async (t) => {
  const database = await StateDatabase.openFree(temporaryDirectory(), systemClock, systemRandom)
  t.teardown(() => database.close())
  const store: Store = { name: 'counts', changelog: 'counts-changelog', isTable: false, isJoined: false }
  const prefix = entryPrefix({ store, partition: 0 })
  const keyOf = (key: number): Buffer => entryKey(prefix, 0, `key ${key}`)
  await countBesideScans(t, {
    write: (counts) =>
      database.write(
        Array.from(counts, ([key, count]) => ({ type: 'put', key: keyOf(key), value: valueOf(count) })),
        [],
      ),
    read: (keys) => Promise.resolve(keys.map((key) => Number(database.getSync(keyOf(key))))),
    scan: () => database.scan(bucketRange(prefix, 0), false),
  })
})
