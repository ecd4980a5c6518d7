/**
 * Tests the upgrade from format 2. `format-2.json` contains all database keys and values of two stores that version
 * 0.1.0 wrote. One store was closed, and the other was copied while it was open.
 */
import { deepStrictEqual } from 'node:assert'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { crc32c } from '../../../lib/common/crc32c.ts'
import { baseOffset } from '../../../lib/common/record-batch.ts'
import { entryKind, firstPosition } from '../../../storage/journal/entry.ts'
import { type Database, openLevel } from '../../../storage/leveldb/database.ts'
import { emptyManifest, readManifest } from '../../../storage/index/index-writer.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { convert, isFormat2 } from '../../../storage/old-formats/format-2/convert.ts'
import { batchKey, parseEntryKey, stageKind } from '../../../storage/old-formats/format-2/entry-keys.ts'
import { OldBatches } from '../../../storage/old-formats/format-2/old-batches.ts'
import { oldEntries } from '../../../storage/old-formats/format-2/old-entries.ts'
import type { StoreOptions } from '../../../storage/open.ts'
import { type Store, StorageError } from '../../../storage/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { hurriedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import { CallTrace } from '../call-trace.ts'
import { reserveWith } from '../failing-disk.ts'
import { smallSizes } from '../leveldb/databases.ts'
import { MapDatabase } from '../map-database.ts'
import { batchAt, Layouts } from '../drain/layouts.ts'
import { drain, immortal, keepingLogger, openTestStore, partition, readAll, temporaryDirectory } from '../stores.ts'
import { inspectUnchanged } from '../unchanged-files.ts'

type Pairs = readonly (readonly [string, string])[]
type OldStore = Readonly<Record<'index' | 'batches', Pairs>> & { readonly witness: string }

const stores = JSON.parse(readFileSync('test/storage/old-formats/format-2.json', 'utf8')) as Record<
  'closed' | 'killed',
  OldStore
>
const bootId = '0d0c1c3e-6a7f-4a0e-9f5e-3c5a2f1b7a10'

const quick = hurriedClock(5)

/** Creates a data directory that contains the given store. */
async function directoryWith({ witness, ...databases }: OldStore): Promise<string> {
  const directory = join(temporaryDirectory(), 'node')
  mkdirSync(directory)
  for (const [name, pairs] of Object.entries(databases)) {
    const database = await openLevel(join(directory, name), true, smallSizes)
    const buffers = pairs.map(([key, value]) => [Buffer.from(key, 'base64'), Buffer.from(value, 'base64')] as const)
    await database.write(
      buffers.map(([key, value]) => ({ type: 'put', key, value })),
      true,
    )
    await database.close()
  }
  writeFileSync(join(directory, 'samsa-witness'), Buffer.from(witness, 'base64'))
  writeFileSync(join(directory, 'samsa-format'), '2\n')
  return directory
}

const open = (directory: string, options: Partial<StoreOptions> = {}): Promise<Store> =>
  openTestStore(directory, { bootId: () => Promise.resolve(bootId), clock: quick, ...options })

async function check(t: Test, store: Store): Promise<void> {
  const [first, second] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
  t.strictSame([first.logStartOffset, first.logEndOffset], [7, 20])
  t.equal(first.producers.get(5)?.batches.at(-1)?.lastSequence, 19)
  t.strictSame(
    (await readAll(first)).map((batch) => baseOffset(batch)),
    [7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
  )
  t.strictSame(
    (await readAll(second)).map((batch) => baseOffset(batch)),
    [0, 1, 2, 4, 6, 8, 9, 10],
  )
  t.equal(second.epochs.latest, 2)
  t.equal(store.logs.savedHighWatermark(partition(1)), 9)
  t.strictSame(store.logs.partitions().length, 2, 'the third log was deleted')
  t.strictSame(Buffer.from((await store.metadata.read(0, 1000))[0]?.bytes ?? []).toString(), 'metadata')
  t.equal(store.identity?.clusterId, 'c')
  for (const { topicPartition } of [first, second])
    t.strictSame(await store.logs.verify(topicPartition, () => undefined), [])
}

for (const [state, content] of Object.entries(stores)) {
  t.test(`a format 2 store that was ${state} can be inspected without a conversion on disk`, async (t) => {
    await inspectUnchanged(await directoryWith(content), (store) => check(t, store))
  })

  t.test(`a format 2 store that was ${state} is upgraded without losing data`, async (t) => {
    const directory = await directoryWith(content)
    const store = await open(directory)
    t.ok(store.keptLogs)
    await check(t, store)
    await until('the old batches are in the journal', () => !readdirSync(directory).includes('batches'))
    await check(t, store)
    await store.close()
    const again = await open(directory)
    t.ok(again.keptLogs)
    await check(t, again)
    await again.close()
  })
}

t.test('batches of format 2 move to segment files when the upgrade is finalized', async (t) => {
  const directory = await directoryWith(stores.killed)
  let free = 0
  const store = await openTestStore(directory, { reserve: reserveWith(() => free) })
  await assertRejects(t, store.upgradeFormat(), { kind: 'full' })
  free = 1e9
  await store.upgradeFormat()
  await drain(store)
  t.notOk(existsSync(join(directory, 'batches')))
  await store.close()
  const again = await open(directory)
  await check(t, again)
  await again.close()
})

/** Fails all writes after the first `count`, to simulate a killed process. */
function writing(count: number, index: Database): Database {
  let left = count
  return {
    ...immortal(index),
    write: (operations, sync) =>
      left-- > 0 ? index.write(operations, sync) : Promise.reject(new StorageError('io', 'killed')),
    close: () => index.close(),
  }
}

t.test('the upgrade completes after the process is killed at any write', async (t) => {
  for (let writes = 0, isDone = false; !isDone; writes++) {
    const directory = await directoryWith(stores.killed)
    const failing = { openIndex: async (plain: () => Promise<Database>) => writing(writes, await plain()) }
    const store = await open(directory, { ...failing, onFailure: () => undefined }).catch((error: unknown) => {
      assertMatch(t, error, { message: 'killed' })
      return undefined
    })
    isDone = store !== undefined
    await store?.close().catch(() => undefined)
    const next = await open(directory)
    await check(t, next)
    await next.close()
  }
})

t.test('an interrupted deletion of the old batches is completed at the next startup', async (t) => {
  const directory = await directoryWith(stores.closed)
  const store = await open(directory)
  await until('they are deleted', () => !existsSync(join(directory, 'samsa-witness')))
  await store.close()
  mkdirSync(join(directory, 'batches.deleted'))
  const next = await open(directory)
  await check(t, next)
  t.notOk(existsSync(join(directory, 'batches.deleted')))
  await next.close()
})

/** Creates the database of format 2 from rows of a sequence number, a kind, an offset, a value and a log number. */
function olderWith(entries) {
  const database = new MapDatabase()
  for (const [position, kind, base, value, log = 1] of entries) {
    const key = batchKey({ position, log, base, epoch: 0 })
    key[12] = kind
    key.writeUInt32BE(crc32c(key.subarray(0, 25)), 25)
    void database.write([{ type: 'put', key, value }])
  }
  return { database }
}

/** Converts a store whose logs have these layouts. The batch at offset `i` has the sequence number `i`. */
function converting(layouts, entries, manifest = {}, progress = {}) {
  const [world, trace] = [new Layouts(), new CallTrace()]
  const { index } = world
  for (const layout of layouts) index.save(world.log(layout).state, 3)
  const write = index.write.bind(index)
  const logsIn = (operations) => operations.filter(({ key }) => key.toString('latin1', 0, 1) === table.log).length
  index.write = (operations) => trace.call(`commit ${logsIn(operations)}`, () => write(operations))
  const older = olderWith(entries)
  const done = convert({
    ...{ index, older, where: 'here', logger: keepingLogger() },
    manifest: { ...emptyManifest, applied: 2, nextLog: layouts.length + 1, durable: 1, verifyFrom: 1, ...manifest },
    savedProgress: { commit: 0, sequence: 0, isSameBoot: true, ...progress },
  })
  const record = () => JSON.parse(index.records.get(index.keysOf(table.log)[0]).subarray(0, -4))
  return { index, trace, done, record, older }
}

const batchEntries = (...offsets) => offsets.map((offset) => [offset, entryKind.batch, offset, batchAt(offset)])

t.test('a conversion reports a loss unless all acknowledged batches provably exist', async (t) => {
  const choices = { missing: [undefined, 1, 2], isSameBoot: booleans, isClosed: booleans }
  const flags = { untoldLoss: [undefined, false, true], flushesBeforeAck: [undefined, true] }
  await checkCombinations(t, { ...choices, ...flags }, async ({ missing, isSameBoot, isClosed, ...manifest }) => {
    const entries = batchEntries(...[1, 2].filter((offset) => offset !== missing))
    if (isClosed) entries.push([3, entryKind.closed, 0, Buffer.from('{"commit":0}')])
    const { index, done, record } = converting(['_jj'], entries, manifest, { isSameBoot })
    await done
    // Entry 2 was not flushed, so a power loss explains its absence if it was the last entry.
    const isTorn = missing === 2 && !isClosed
    const isUnproven = isTorn || (!isSameBoot && !isClosed)
    const untoldLoss =
      manifest.untoldLoss || (missing !== undefined && !isTorn) || (isUnproven && !manifest.flushesBeforeAck)
    const saved = await readManifest(index, 'here')
    deepStrictEqual([saved.untoldLoss, saved.applied, 'durable' in saved], [untoldLoss, firstPosition, false])
    deepStrictEqual([record().end, isFormat2(saved)], [isTorn ? 2 : 3, false])
  })
})

t.test('a conversion saves 200 logs at a time, and then the manifest', async (t) => {
  await checkCombinations(t, { count: [200, 201] }, async ({ count }) => {
    const { trace, done } = converting(Array(count).fill(''), [])
    deepStrictEqual(await trace.of(done), ['commit 200', ...(count > 200 ? ['commit 1'] : []), 'commit 0', 'done'])
  })
  const { trace, done, older } = converting([''], [])
  trace.fail('commit 1', new Error('failed'))
  t.strictSame(await trace.of(done), ['commit 1', 'rejected: io'])
  t.strictSame(older.database.scans, ['\0 keys', '\0 values'], 'only the replay reads the batches')
  await assertRejects(t, converting([], [], {}, { commit: 1 }).done, /it ends at commit 0, but commit 1 was stored/)
})

t.test('a conversion removes the batches below the log start from the index', async (t) => {
  const sizeOfPage = async (layout) => {
    const { index, done } = converting([layout], batchEntries(1, 2))
    await done
    return index.records.get(index.keysOf(table.page)[0])
  }
  t.strictSame(await sizeOfPage('_j^j'), await sizeOfPage('__j'))
})

t.test(
  'a stage marker covers the next entries of its log, and a corrupt replacement has an unknown kind',
  async (t) => {
    const { batch, staged, replace } = entryKind
    const replacement = encodeValue(Buffer.alloc(0), Buffer.of(7))
    await checkCombinations(t, { count: [Buffer.of(0, 0, 0, 2), Buffer.of(2)] }, async ({ count }) => {
      const older = olderWith([
        [1, stageKind, 0, count],
        [2, batch, 2, batchAt(2), 2],
        ...batchEntries(3, 4),
        [5, replace, 0, replacement],
        [6, replace, 0, replacement.subarray(1)],
      ])
      const source = { older, manifest: { applied: 0 }, savedProgress: { sequence: 0 } }
      const entries = []
      for await (const { kind, entry } of oldEntries(source, { tornAt: new Map() }))
        entries.push([kind, entry.kind, entry.value.length])
      const kinds = [batch, count.length === 4 ? staged : batch, batch, replace, 255]
      deepStrictEqual(
        entries,
        range(5).map((i) => ['entry', kinds[i], [100, 100, 100, 1, 4][i]]),
      )
    })
    const key = batchKey({ position: 1, log: 1, base: 0, epoch: 0 })
    t.strictSame([key.subarray(0, 28), Buffer.concat([key, key])].map(parseEntryKey), [undefined, undefined])
  },
)

t.test('the old database is never created, and is closed before it is deleted', async (t) => {
  const directory = temporaryDirectory()
  mkdirSync(join(directory, 'batches.deleted', 'a', 'b', 'c'), { recursive: true })
  t.strictSame([await OldBatches.open(directory), readdirSync(directory)], [undefined, []])
  mkdirSync(join(directory, 'batches'))
  await assertRejects(t, OldBatches.open(directory), { kind: 'corrupt' })
  const location = { position: 1, log: 1, base: 0, epoch: 0 }
  const database = await openLevel(join(directory, 'batches'), true, {})
  await database.write([{ type: 'put', key: batchKey(location), value: batchAt(0) }], false)
  await database.close()
  const older = await OldBatches.open(directory)
  t.strictSame(older.readSync(location), batchAt(0))
  const [listed, close] = [[], older.database.close.bind(older.database)]
  older.database.close = () =>
    close()
      .then(() => OldBatches.open(temporaryDirectory()))
      .then(() => listed.push(...readdirSync(directory).sort()))
  await older.remove()
  t.strictSame([listed, readdirSync(directory)], [['batches'], []])
})
