/** Tests the conversion of format 2: its entries, its commits, when it reports a loss, and the old database. */
import { deepStrictEqual } from 'node:assert'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { crc32c } from '../../../lib/common/crc32c.ts'
import { entryKind, firstPosition } from '../../../storage/journal/entry.ts'
import { openLevel } from '../../../storage/leveldb/database.ts'
import { emptyManifest, readManifest } from '../../../storage/leveldb/index-writer.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { convert, isFormat2 } from '../../../storage/old-formats/format-2/convert.ts'
import { batchKey, parseEntryKey, stageKind } from '../../../storage/old-formats/format-2/entry-keys.ts'
import { OldBatches } from '../../../storage/old-formats/format-2/old-batches.ts'
import { oldEntries } from '../../../storage/old-formats/format-2/old-entries.ts'
import { assertRejects } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { CallTrace, range } from '../call-trace.ts'
import { MapDatabase } from '../map-database.ts'
import { batchAt, Layouts } from '../segments/layouts.ts'
import { keepingLogger, temporaryDirectory } from '../stores.ts'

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
  const done = convert({
    ...{ index, older: olderWith(entries), where: 'here', logger: keepingLogger() },
    manifest: { ...emptyManifest, applied: 2, nextLog: layouts.length + 1, durable: 1, verifyFrom: 1, ...manifest },
    savedProgress: { commit: 0, sequence: 0, isSameBoot: true, ...progress },
  })
  const record = () => JSON.parse(index.records.get(index.keysOf(table.log)[0]).subarray(0, -4))
  return { index, trace, done, record }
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
  const { trace, done } = converting([''], [])
  trace.fail('commit 1', new Error('failed'))
  t.strictSame(await trace.of(done), ['commit 1', 'rejected: io'])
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

t.test('the old database is never created, and is closed before it is deleted with its progress file', async (t) => {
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
  writeFileSync(join(directory, 'samsa-witness'), '')
  const [listed, close] = [[], older.database.close.bind(older.database)]
  older.database.close = () =>
    close()
      .then(() => OldBatches.open(temporaryDirectory()))
      .then(() => listed.push(...readdirSync(directory).sort()))
  await older.remove()
  t.strictSame([listed, readdirSync(directory)], [['batches', 'samsa-witness'], []])
})
