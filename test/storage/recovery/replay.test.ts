/** Tests that replaying the journal after a kill restores exactly the state that the store had. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { storedCrc } from '../../../lib/common/record-batch.ts'
import { changedFile, wrapFolder } from '../../../storage/disk/folder.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { entryKind } from '../../../storage/journal/entry.ts'
import { recordOf } from '../../../storage/log/log-record.ts'
import { LogState, unknownEnd } from '../../../storage/log/log-state.ts'
import { ReferencedBatches } from '../../../storage/recovery/referenced-batches.ts'
import { replay } from '../../../storage/recovery/replay.ts'
import { SegmentInventory } from '../../../storage/recovery/segment-inventory.ts'
import { encodeReference } from '../../../storage/segment-files/reference.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { systemError } from '../call-trace.ts'
import { batchAt, Layouts } from '../drain/layouts.ts'
import { appendOne, keepingLogger, partition, readAll } from '../stores.ts'
import { TracedDisk } from '../traced-store.ts'

/** The limits with which every batch is written directly. */
const direct = { limits: { directBatchBytes: 1, directAfterBytes: 1 } }

/** Describes the logs of a store after its pending removals. */
async function describe({ logs }) {
  for (const _ of range(2)) await logs.checkpoint()
  const described = [...logs.all]
    .sort((a, b) => a.state.number - b.state.number)
    .map(async (log) => ({
      ...recordOf(log.state, 4),
      batches: await readAll(log, log.logStartOffset, 1e6, log.lastBatchEnd),
      files: log.state.files.list.reduce((sum, { bytes }) => sum + bytes, 0),
      producers: JSON.stringify([...log.producers.all()]),
      highWatermark: logs.savedHighWatermark(log.topicPartition),
    }))
  const liveBytes = logs.journal.files.reduce((sum, file) => sum + (logs.live?.sizeOf(file) ?? 0), 0)
  return { logs: await Promise.all(described), liveBytes }
}

t.test('every kind of change is replayed, whether or not a checkpoint precedes it', async (t) => {
  const changes = [
    (log) => [log.roll(), appendOne(log)],
    (log) => [log.truncateTo(1), appendOne(log)],
    (log) => [log.deleteTo(1), log.setEpochIds([{ epoch: 0, id: 5 }])],
    (log) => [log.setPurgedTo(2), log.replace(0, 2, [tinyBatch({ base: 1 })])],
    (log) => [log.resetTo(9)],
    (log, { logs }) => [logs.delete(log.topicPartition)],
  ]
  await checkCombinations(t, { change: changes, options: [{ format: 3 }, direct], isSaved: booleans }, async (row) => {
    const disk = new TracedDisk()
    const store = await disk.open(row.options)
    const log = await store.logs.open(partition(1))
    await Promise.all(range(3).map((sequence) => appendOne(log, { producerId: 1, producerEpoch: 0, sequence })))
    await store.logs.saveHighWatermarks([{ topicPartition: partition(1), highWatermark: 1 }])
    // Large batches of another log keep format 3 from moving batches out of the journal files.
    const other = await store.logs.open(partition(2))
    await appendOne(other, { payload: Buffer.alloc(2000) })
    if (row.isSaved) await store.logs.checkpoint()
    await Promise.all(row.change(log, store))
    await appendOne(other, { payload: Buffer.alloc(2000) })
    await store.logs.flush()
    const recovered = await disk.copy().open(row.options)
    deepStrictEqual([recovered.keptLogs, await describe(recovered)], [true, await describe(store)])
  })
})

t.test('directly written batches are copied and flushed, or kept in place if the disk is full', async (t) => {
  const row = [
    [undefined, false, 'sync 1, write 2, write 2, sync 2, commit, remove 1, done'],
    ['ENOSPC', false, 'sync 1, write 2, write 2, remove 2, sync 1, commit, done'],
    ['ENOSPC', true, 'sync 1, write 2, write 2, remove 2, close index, rejected: full'],
    ['EIO', false, 'sync 1, write 2, write 2, remove 2, close index, rejected: io'],
  ]
  await checkCombinations(t, { row }, async ({ row: [code, hasFailedWrite, expected] }) => {
    const disk = new TracedDisk()
    const { trace } = disk
    const { logs } = await disk.open(direct)
    const log = await logs.open(partition(1))
    await Promise.all([appendOne(log), appendOne(log)])
    if (hasFailedWrite) logs.journal.failedWrites.mark(1)
    await trace.settled()
    const idOf = (name) => name.split('.').at(-2)
    const traced = wrapFolder(disk.segments, (file, name) =>
      changedFile(file, {
        write: (parts, at) =>
          trace.call(`write ${idOf(name)}`, () =>
            at > 0 && code ? Promise.reject(systemError(code)) : file.write(parts, at),
          ),
        sync: () => trace.call(`sync ${idOf(name)}`),
      }),
    )
    const opening = disk.open({
      openSegments: () => ({ ...traced, remove: (name) => trace.call(`remove ${idOf(name)}`) }),
    })
    const calls = (await trace.of(opening)).filter((call) => !/^(sync$|close (journal|segments))/.test(call))
    deepStrictEqual(calls.join(', '), expected)
    if (expected.endsWith('done'))
      deepStrictEqual(await readAll(await (await opening).logs.open(partition(1))), await readAll(log))
  })
})

t.test('the batch of a reference is needed only if the saved log does not include the reference', async (t) => {
  await checkCombinations(t, { saved: ['nothing', 'log', 'deletion', 'tombstone'] }, async ({ saved }) => {
    const disk = new TracedDisk()
    const { logs } = await disk.open(direct)
    const log = await logs.open(partition(1))
    await logs.checkpoint()
    await appendOne(log)
    await logs.flush()
    if (/deletion|tombstone/.test(saved)) await logs.delete(partition(1))
    else await logs.open(partition(2))
    if (saved === 'deletion') logs.maintenance.deleter.wake = () => {}
    // The checkpoint saves the log, but not its own position, as if it were interrupted before its last step.
    logs.maintenance.checkpointer.dirty.add({
      ...log,
      state: log.state,
      trim: async () => logs.maintenance.checkpointer.rollBack(disk.manifest.applied),
    })
    if (saved !== 'nothing') await logs.checkpoint()
    await disk.trace.settled()
    const copy = disk.copy()
    await copy.open({ defersDrain: true })
    if (saved === 'log') deepStrictEqual((await copy.namesIn('segments')).length, 1, 'a saved batch is not copied')
    await disk.segments.remove(`${partition(1).topicId}-0.1`)
    const errors = () => disk.logger.lines.filter(({ level }) => level === 'error').map(({ message }) => message)
    await disk.open()
    const expected = {
      nothing: ['a stored batch is damaged'],
      log: ['a segment file is missing or too short: put it back, and restart the node'],
    }
    deepStrictEqual(errors(), expected[saved] ?? [])
  })
})

const entryOf = (kind, fields = {}, status = 'entry') => ({
  kind: status,
  entry: { kind: entryKind[kind], log: 1, offset: 4, position: 200, value: Buffer.alloc(0), ...fields },
})

/** Replays entries over log 1, which has the offsets [2, 4). */
async function replayed(entries, manifest = {}) {
  const { pages } = new Layouts()
  const state = new LogState(partition(1), 1, 2, pages)
  state.append(tinyBatch({ base: 2, count: 2 }), 100)
  const [checked, errors] = [[], []]
  const source = {
    ...{ pages, logger: { ...keepingLogger(), error: (fields) => errors.push(fields) } },
    manifest: { applied: 50, nextLog: 2, lostSteps: false, ...manifest },
    live: { add() {}, addPage() {}, removePage() {}, removeLog: (number) => checked.push(`log ${number} is unused`) },
    findMissing: (_, page) => checked.push(page.endOffset),
  }
  const saved = {
    logs: new Map([[1, state]]),
    ungrouped: new Map([[state, 4]]),
    gone: new Set(),
    highWatermarks: new Map(),
  }
  return { ...(await replay(source, saved, entries)), state, checked, errors }
}

t.test(
  'after a gap in the journal, only an append, a truncation or its creation confirms the end of a log',
  async (t) => {
    const row = [
      [entryOf('batch', { value: tinyBatch({ base: 4 }) }), 1, true],
      [entryOf('truncate'), 1, true],
      [entryOf('create', { log: 2, value: Buffer.from(JSON.stringify(partition(2))) }), 2, true],
      [entryOf('roll'), 1, false],
      [entryOf('staged'), 1, false],
    ]
    await checkCombinations(t, { row }, async ({ row: [entry, number, isConfirmed] }) => {
      const { logs } = await replayed([{ kind: 'gap', position: 150, to: 200 }, entry])
      const { lostRanges, applied } = logs.get(number)
      deepStrictEqual(lostRanges, isConfirmed ? [] : [{ from: 4, to: unknownEnd }])
      deepStrictEqual(applied, entry.entry.kind === entryKind.staged ? 100 : 200)
    })
    t.equal((await replayed([{ kind: 'gap', position: 150, to: 200 }])).end, 200)
    t.strictSame((await replayed([entryOf('roll', {}, 'damaged')])).errors, [{ from: 200, to: 248 }])
    t.equal((await replayed([entryOf('batch', {}, 'damaged')])).state.applied, 200)
  },
)

t.test('a roll applies only at the log end, and a replacement only within the index', async (t) => {
  const segmentsAfter = async (offset) =>
    (await replayed([entryOf('roll', { offset })])).state.segments.records().length
  t.strictSame([await segmentsAfter(4), await segmentsAfter(5)], [2, 1])
  await checkCombinations(t, { from: [1, 2] }, async ({ from }) => {
    const value = Object.assign(new IndexPage(from), { endOffset: 4 }).pack()
    const { lostEntries, checked } = await replayed([entryOf('replace', { value })])
    deepStrictEqual([lostEntries, checked], from === 2 ? [false, [4]] : [true, []])
  })
})

t.test('a log that was saved in format 3 is saved again once the store has format 4', async (t) => {
  t.strictSame([(await replayed([])).changed.size, (await replayed([], { segmentsFrom: 1 })).changed.size], [0, 1])
})

t.test('a deleted log no longer uses the journal files of format 3', async (t) => {
  t.strictSame((await replayed([entryOf('drop')])).checked, ['log 1 is unused'])
})

/** Replays the batches of a layout, of which those in files are references, into an empty log. */
async function copied(layout, afterBatch = () => {}) {
  const world = new Layouts()
  const { files, index } = world.log(layout).state
  const offsets = range(index.endOffset).filter((offset) => layout.replace(/[[\]]/g, '')[offset] !== '_')
  const inventory = new SegmentInventory(world.segments, await world.disk.list())
  const references = new ReferencedBatches(undefined, world.segments, inventory, 'copy')
  const log = world.log('')
  for (const offset of offsets) {
    const [batch, file] = [batchAt(offset), files.list.find(({ from, to }) => from <= offset && offset < to)]
    if (file !== undefined) {
      const value = encodeReference({
        file,
        fileOffset: 100 * offsets.filter((at) => at >= file.from && at < offset).length,
        size: 100,
        crc: storedCrc(batch),
      })
      deepStrictEqual(await references.resolve(log.state, { log: 1, offset, epoch: 0, value }), true)
    }
    log.state.append(batch, offset, undefined, file && references.current.file)
    afterBatch(log.state, offset, world)
  }
  return { layout: world.describe(log), calls: await world.trace.settled() }
}

t.test('a copy has consecutive batches of one original, and is not extended once it is closed', async (t) => {
  const row = [
    ['[bb][bb]j[b]', () => {}, 'W[bb]W[bb]jW[b]'],
    ['[bbb]', ({ files }, offset) => offset === 1 && files.markStale(0, 1), 'S[bb]W[b]'],
    ['[b_b]', (state, offset) => offset === 0 && (state.index.tail.endOffset = 2), 'W[b]_W[b]'],
  ]
  await checkCombinations(t, { row }, async ({ row: [layout, afterBatch, expected] }) => {
    deepStrictEqual((await copied(layout, afterBatch)).layout, expected)
  })
})

t.test('the copies are flushed whenever more than 32 of them are open', async (t) => {
  const { calls } = await copied('[b]'.repeat(35), (_, offset, { trace }) => trace.note(`appended ${offset}`))
  const flushes = calls.flatMap((call, i) => (call === 'sync names' ? calls[i + 1] : []))
  t.strictSame(flushes, ['appended 32'])
})

t.test('a reference beyond the end of its file is rejected without a read', async (t) => {
  const { segments } = new Layouts()
  const reads = t.capture(segments, 'readSync')
  const references = new ReferencedBatches(undefined, segments, { locate: () => 199 }, 'copy')
  const value = encodeReference({ file: { id: 1, from: 0 }, fileOffset: 100, size: 100, crc: 0 })
  t.strictSame([await references.resolve(undefined, { log: 1, value }), reads()], [false, []])
})
