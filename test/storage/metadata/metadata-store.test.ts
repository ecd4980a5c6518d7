/** The metadata store behaves like a list of entries with a snapshot and a vote, and keeps the intact part of them. */
import assert from 'node:assert/strict'
import t from 'tap'
import { type Database, openMemory } from '../../../storage/leveldb/database.ts'
import { emptyManifest, IndexWriter, readManifest } from '../../../storage/index/index-writer.ts'
import { table, tableKey } from '../../../storage/leveldb/keys.ts'
import { encodeValue } from '../../../storage/leveldb/value-codec.ts'
import { StoredMetadata } from '../../../storage/metadata/metadata-store.ts'
import { type MetadataWrite, StorageError } from '../../../storage/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { CallTrace, settle } from '../call-trace.ts'
import { corruptRecord, numbersIn } from '../leveldb/databases.ts'
import { immortal, keepingLogger } from '../stores.ts'

const nothing: MetadataWrite = { quorumState: undefined, install: undefined, truncateTo: undefined, append: [] }
const entryAt = (offset: number) => ({ epoch: offset + 1, bytes: Buffer.from([offset % 256, 7]) })
/** The stored size of such an entry, with its epoch and checksum. */
const entryBytes = 10
const snapshotAt = (endOffset: number) => ({ endOffset, epoch: 3, bytes: Buffer.from(`snapshot ${endOffset}`) })
const vote = { epoch: 5, votedFor: 2, votedForDirectory: 'directory', recovering: false }

async function open(database: Database) {
  const manifest = (await readManifest(database, 'test')) ?? emptyManifest
  const writer = new IndexWriter(database, manifest, 1 << 20, (error) => writer.stop(error))
  const logger = keepingLogger()
  return { store: await StoredMetadata.open(database, writer, logger), writer, lines: logger.lines }
}

/** Opens a store with `count` entries. A test may replace the methods of `database`. */
async function filled(count: number) {
  const inner = await openMemory()
  const database = immortal(inner)
  const opened = await open(database)
  await opened.store.write({ ...nothing, append: range(0, count).map(entryAt) })
  return { ...opened, inner, database }
}

async function stateOf(store: StoredMetadata) {
  const { startOffset: start, endOffset: end, quorumState, lineage } = store
  const entries = await store.read(start, Infinity)
  return { start, end, entries, snapshot: await store.latestSnapshot(), quorumState, lineage }
}

t.test('random changes and restarts give the same state as a list, and leave no unused records', async (t) => {
  const random = seeded(chooseSeed())
  const database = await openMemory()
  let { store } = await open(database)
  const model = { start: 0, end: 0, entries: [], snapshot: undefined, quorumState: undefined, lineage: undefined }
  const sometimes = <T>(value: T) => (random.below(3) === 0 ? value : undefined)
  const steps = rounds(70)
  for (let step = 0; step < steps; step++) {
    assert.deepEqual(await stateOf(store), model)
    if (random.below(4) === 0) {
      const from = model.snapshot?.endOffset ?? 0
      model.snapshot = snapshotAt(from + random.below(Math.max(0, model.end - from) + 1))
      const start = Math.min(model.end, model.snapshot.endOffset - random.below(3))
      await store.saveSnapshot(model.snapshot, Math.max(0, start))
      for (; model.start < start; model.start++) model.entries.shift()
    } else {
      const voted = random.pick([vote, { votedFor: undefined, votedForDirectory: undefined }])
      const write = {
        quorumState: sometimes({ ...voted, epoch: step, recovering: random.below(2) === 0 }),
        install: sometimes(sometimes(snapshotAt(model.start + random.below(model.entries.length + 4)))),
        truncateTo: sometimes(model.end + 1 - random.below(6)),
        append: range(step, step + random.below(5)).map(entryAt),
        lineage: sometimes([{ epoch: step }]),
      }
      await store.write(write)
      if (write.install) Object.assign(model, { start: write.install.endOffset, entries: [], snapshot: write.install })
      model.entries = model.entries.filter((_, i) => model.start + i < (write.truncateTo ?? Infinity))
      model.entries.push(...write.append)
      model.end = model.start + model.entries.length
      model.quorumState = write.quorumState ?? model.quorumState
      model.lineage = write.lineage ?? model.lineage
    }
    await settle()
    assert.deepEqual(await numbersIn(database, table.metadataEntry), range(model.start, model.end))
    assert.deepEqual(
      await numbersIn(database, table.metadataSnapshot),
      model.snapshot ? [model.snapshot.endOffset] : [],
    )
    if (random.below(8) === 0) ({ store } = await open(database))
    assert.equal(store.lostEntries, false)
  }
  t.strictSame(await stateOf(store), model)
})

t.test('a read returns the entries that fit, at least one, and none outside of the log', async (t) => {
  const { store } = await filled(6)
  await store.saveSnapshot(snapshotAt(2), 2)
  await checkCombinations(t, { from: range(1, 8), maxBytes: [0, 19, 20, 21, 30, 100] }, async ({ from, maxBytes }) => {
    const end = Math.min(6, from + Math.max(1, Math.floor(maxBytes / entryBytes)))
    assert.deepEqual(await store.read(from, maxBytes), from < 2 ? [] : range(from, end).map(entryAt))
  })
})

t.test('a read rejects if an entry has disappeared since the startup', async (t) => {
  const { store, database } = await filled(4)
  for (const offset of [1, 3]) await corruptRecord(database, tableKey(table.metadataEntry, offset), 'missing')
  await assertRejects(t, store.read(0, 100), { kind: 'corrupt', message: /entry 1 is missing/ })
  await assertRejects(t, store.read(3, 100), { kind: 'corrupt', message: /entry 3 is missing/ })
})

/** The part of a log with six entries that must remain after a startup. */
function intactPart(start: number, snapshotEnd: number, isSnapshotIntact: boolean, faulty: readonly number[]) {
  const snapshot = isSnapshotIntact && snapshotEnd > 0 ? snapshotAt(snapshotEnd) : undefined
  const faults = faulty.filter((offset) => offset >= start)
  if (snapshot === undefined && start > 0) return { start: 0, end: 0, snapshot, isLost: true }
  if (faults.length === 0) return { start, end: 6, snapshot, isLost: false }
  if (snapshot !== undefined && faults.every((offset) => offset < snapshotEnd))
    return { start: snapshotEnd, end: Math.max(6, snapshotEnd), snapshot, isLost: false }
  return { start, end: Math.min(...faults), snapshot, isLost: true }
}

t.test('a startup keeps the intact part of the log, and the first write makes a loss durable', async (t) => {
  const choices = {
    layout: [{}, { snapshotEnd: 4 }, { start: 2, snapshotEnd: 4 }, { start: 2, snapshotEnd: 8 }],
    isSnapshotIntact: [true, false],
    faulty: [[], [0], [3], [4], [5], [3, 5]],
  } as const
  const random = seeded(chooseSeed())
  await checkCombinations(t, choices, async ({ layout, isSnapshotIntact, faulty }) => {
    const { start = 0, snapshotEnd = 0 } = layout
    const { store: first, database } = await filled(6)
    const [voted, how] = [random.pick([undefined, vote]), random.pick(['missing', 'corrupt'] as const)]
    await first.write({ ...nothing, quorumState: voted })
    if (snapshotEnd > 0) await first.saveSnapshot(snapshotAt(snapshotEnd), start)
    await settle()
    if (!isSnapshotIntact && snapshotEnd > 0)
      await corruptRecord(database, tableKey(table.metadataSnapshot, snapshotEnd), how)
    for (const offset of faulty) await corruptRecord(database, tableKey(table.metadataEntry, offset), how)

    const { store, lines } = await open(database)
    const { isLost, ...part } = intactPart(start, snapshotEnd, isSnapshotIntact, faulty)
    const expected = { ...part, entries: range(part.start, part.end).map(entryAt), lineage: undefined }
    assert.deepEqual(await stateOf(store), { ...expected, quorumState: voted && { ...voted, recovering: isLost } })
    assert.equal(store.lostEntries, isLost)
    assert.equal(lines.length, isLost || part.start > start ? 1 : 0)
    const salvaged = []
    for await (const entry of store.salvaged()) salvaged.push(entry)
    const readable = range(start, 6).filter((offset) => !faulty.includes(offset))
    assert.deepEqual(salvaged, readable.map(entryAt))

    await (part.snapshot && how === 'corrupt' ? store.saveSnapshot(part.snapshot, 0) : store.write(nothing))
    await settle()
    assert.deepEqual(await numbersIn(database, table.metadataEntry), range(part.start, part.end))
    const neverVoted = { epoch: 0, votedFor: undefined, votedForDirectory: undefined }
    const quorumState = isLost ? { ...(voted ?? neverVoted), recovering: true } : voted
    const { store: restarted } = await open(database)
    assert.deepEqual(await stateOf(restarted), { ...expected, quorumState })
    assert.equal(restarted.lostEntries, false)
    await store.write({ ...nothing, quorumState: vote })
    await store.write(nothing)
    assert.deepEqual(store.quorumState, vote, 'the replica can finish its recovery')
  })
})

t.test('a startup does not mistake an I/O error for corruption', async (t) => {
  const { store, inner } = await filled(2)
  await store.saveSnapshot(snapshotAt(1), 0)
  for (const error of [new StorageError('io', 'unreadable'), Object.assign(new Error('other'), { kind: 'corrupt' })])
    await assertRejects(t, open({ ...immortal(inner), get: () => Promise.reject(error) }), error)
})

t.test('salvaging skips only entries with a wrong checksum, and reports other errors', async (t) => {
  const { store, database } = await filled(1)
  const key = tableKey(table.metadataEntry, 0)
  await database.write([{ type: 'put', key, value: encodeValue(key, Buffer.alloc(0)) }], false)
  await assertRejects(t, store.salvaged().next(), RangeError)
})

t.test('a startup reads an intact log in chunks, and continues after a read that was corrupt only once', async (t) => {
  const { inner } = await filled(20)
  const scansAtStartup = async (failures: number): Promise<number> => {
    let scans = 0
    const scan: Database['scan'] = (keys, keysOnly) => {
      if (keys.gte.toString('latin1', 0, 1) === table.metadataEntry && scans++ < failures)
        throw new StorageError('corrupt', 'bit flip')
      return inner.scan(keys, keysOnly)
    }
    const { store } = await open({ ...immortal(inner), scan })
    t.strictSame([store.endOffset, store.lostEntries], failures < 2 ? [20, false] : [0, true])
    return scans
  }
  t.equal(await scansAtStartup(0), 1)
  t.equal(await scansAtStartup(1), 21)
  t.equal(await scansAtStartup(2), 2)
})

t.test('reads that race with a write return the state after the write', async (t) => {
  const { store, database, inner } = await filled(4)
  await store.saveSnapshot(snapshotAt(1), 0)
  const trace = new CallTrace()
  const acknowledge = trace.hold('acknowledge')
  database.write = (operations, sync) => inner.write(operations, sync).then(() => trace.call('acknowledge'))
  const writing = store.write({ ...nothing, install: snapshotAt(2), append: [entryAt(9)] })
  await settle()
  const reads = Promise.all([store.read(3, 100), store.latestSnapshot()])
  await settle()
  acknowledge()
  t.strictSame(await reads, [[], snapshotAt(2)])
  await writing
})

t.test('a read that fails is not repeated unless the log has changed', async (t) => {
  const { store, database } = await filled(1)
  const scans = t.capture(database, 'scan', () => assert.fail('unreadable'))
  await assertRejects(t, store.read(0, 100), /unreadable/)
  t.equal(scans().length, 1)
})

t.test('entries below the log start are deleted in writes of 5000, and only if they exist', async (t) => {
  const database = await openMemory()
  const deletions: number[] = []
  const writer = {
    manifest: emptyManifest,
    async commit(operations, change = (manifest) => manifest) {
      await trace.call('commit', () => deletions.push(operations.filter(({ type }) => type === 'del').length))
      writer.manifest = change(writer.manifest)
    },
  }
  const trace = new CallTrace()
  const store = await StoredMetadata.open(database, writer as IndexWriter, keepingLogger())
  writer.manifest = { ...emptyManifest, metadata: { start: 0, end: 10_002, snapshot: null } }
  await store.saveSnapshot(snapshotAt(10_000), 10_000)
  await settle()
  t.strictSame(deletions.splice(0), [0, 5000, 5000])
  t.strictSame(trace.take(), ['commit', 'commit', 'commit'])
  await store.write({ ...nothing, install: snapshotAt(20_000) })
  await settle()
  t.strictSame(deletions, [1, 2], 'the old snapshot, and then the two entries')
})

t.test('a startup deletes the entries that an interrupted deletion has left below the log start', async (t) => {
  const { store, writer, database } = await filled(4)
  writer.onCommit(() => writer.stop(new StorageError('closed', 'killed')))
  await store.saveSnapshot(snapshotAt(3), 3)
  await settle()
  t.strictSame(await numbersIn(database, table.metadataEntry), [0, 1, 2, 3])
  const trace = new CallTrace()
  const release = trace.hold('clear')
  const opening = open({ ...database, clear: (keys) => trace.call('clear', () => database.clear(keys)) })
  t.equal(await Promise.race([opening, settle()]), undefined)
  release()
  await opening
  t.strictSame(await numbersIn(database, table.metadataEntry), [3])
})
