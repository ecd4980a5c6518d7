/** Tests that a startup restores the saved logs, and finds exactly the batches whose records or files are lost. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { setBaseOffset } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { PageStore } from '../../../storage/index/page-store.ts'
import { ProducerSnapshots } from '../../../storage/index/producer-snapshots.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { StoredBatches } from '../../../storage/log/batch-reader.ts'
import { recordOf, restoreLog } from '../../../storage/log/log-record.ts'
import { unknownEnd } from '../../../storage/log/log-state.ts'
import { recover } from '../../../storage/recovery/recovery.ts'
import { SegmentInventory } from '../../../storage/recovery/segment-inventory.ts'
import { SegmentFolder } from '../../../storage/segment-files/segment-folder.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { Layouts } from '../drain/layouts.ts'
import { keepingLogger } from '../stores.ts'

/** Recovers the first log of `world`. The entry of a `j` takes one position, and `files` are the journal's ranges. */
async function recovered(world, { files = [[0, 100]], applied = 100, format = 4, readSync = undefined } = {}) {
  const { index, disk } = world
  const [segments, errors] = [new SegmentFolder(disk), []]
  const logger = {
    ...keepingLogger(),
    error: (fields) => errors.push(fields),
    warn: (_, message) => errors.push(message),
  }
  const journal = {
    files: files.map(([first, end]) => ({ first, end })),
    secure: async () => {},
    fileOf: () => undefined,
    contains: ({ position }) => files.some(([first, end]) => first <= position && position < end),
    failedWrites: { journalEnd: 0 },
  }
  const batches = new StoredBatches({ readSync }, segments)
  const manifest = { applied, nextLog: 2, lostSteps: false, ...(format === 4 && { segmentsFrom: 0 }) }
  const pages = new PageStore(index, { ...world.pages.sizes, cachedPages: 4 }, logger)
  const inventory = new SegmentInventory(segments, await disk.list())
  const result = await recover({ journal, segments, inventory, manifest, index, pages, batches, logger })
  const state = result.logs.get(1)
  return { ...result, state, segments, errors, lost: state.lostRanges.map(({ from, to }) => [from, to]) }
}

function saved(layout, format = 4) {
  const world = new Layouts()
  const { state } = world.log(layout)
  world.index.save(state, format)
  return Object.assign(world, { state })
}

t.test('the record of a log has its optional keys only if they are needed', async (t) => {
  const { state, pages } = saved('j^j')
  Object.assign(state, { cleanedTo: 1, purgedTo: 1 })
  const required = {
    ...{ topicId: 'topic', partition: 1, start: 1, end: 2, first: 0, bytes: 100, applied: 1, epochs: [[0, 1]] },
    ...{
      epochIds: [],
      producersAt: [],
      holes: [],
      segments: [[1, 100, 1_000_000, 1_000_001]],
      dropped: false,
      gone: false,
    },
  }
  t.strictSame(recordOf(state, 3), required)
  t.strictSame(recordOf(state, 4), { ...required, tail: [0, 2], files: 0 })
  const optional = [
    {},
    { cleaned: 2, purged: 0 },
    { purged: 2 },
    { unreplicated: [[0, 1]] },
    { producersAt: [2] },
    { producersAt: [2], producersEnd: 1 },
    { chunks: 1 },
    { holes: [{ from: 1, to: 2 }], dropped: true },
  ]
  await checkCombinations(t, { keys: optional }, ({ keys }) => {
    const record = { ...required, end: 1, ...keys }
    const restored = restoreLog(1, record, [], pages)
    deepStrictEqual([recordOf(restored, 3), restored.recordedStart], [record, 1])
    deepStrictEqual(restored.snapshots !== undefined, 'chunks' in keys || 'producersAt' in keys)
    deepStrictEqual(
      restored.lostRanges === new Layouts().log('').state.lostRanges,
      !('holes' in keys),
      'intact logs share an empty list',
    )
  })
})

t.test('an intact log is restored with its files in order, without reading a closed page', async (t) => {
  await checkCombinations(t, { layout: ['', 'jjj[bb]j|[bbb]jjjj[b]', '[b][b][b]'] }, async ({ layout }) => {
    const world = new Layouts()
    world.segments.nextId = 9
    const newFile = world.segments.newFile.bind(world.segments)
    // Later files get lower ids, as after a rewrite.
    world.segments.newFile = (...args) => {
      world.segments.nextId -= 2
      return newFile(...args)
    }
    const { state } = world.log(layout)
    world.index.save(state)
    const result = await recovered(world, {
      files: [
        [0, 3],
        [3, 5],
        [5, 100],
      ],
    })
    deepStrictEqual([world.index.reads, result.errors, result.hasLoss], [layout === '' ? '' : 'P', [], false])
    deepStrictEqual([world.describe(result), recordOf(result.state, 4)], [layout, recordOf(state, 4)])
    deepStrictEqual([result.segments.folders, world.index.scans.includes('P values')], [world.segments.folders, false])
  })
})

t.test('a missing or corrupt record of the index loses exactly the offsets that it describes', async (t) => {
  // The pages start at multiples of 3, and the groups at multiples of 6. The last page starts at 12.
  const row = [
    [4, table.group, 0, [[0, 6]]],
    [4, table.group, 1, [[6, 12]]],
    [4, table.page, 4, [[12, 14]]],
    [4, table.file, 0, [[0, unknownEnd]]],
    [3, table.page, 0, [[0, 3]]],
    [3, table.page, 2, [[6, 9]]],
    [3, table.page, 4, [[12, 14]]],
  ]
  await checkCombinations(t, { row, isMissing: booleans }, async ({ row: [format, letter, i, lost], isMissing }) => {
    const world = saved(format === 4 ? `[b]${'j'.repeat(13)}` : 'j'.repeat(14), format)
    const { records } = world.index
    const key = world.index.keysOf(letter)[i]
    if (isMissing) records.delete(key)
    else records.set(key, Buffer.alloc(9))
    const result = await recovered(world, { format })
    deepStrictEqual(result.lost, lost)
    if (format === 4) deepStrictEqual([result.state.endOffset, result.segments.folders.size], [14, 1])
  })
})

t.test('format 3 ignores the pages below the first page of a log, and the pages of an unknown log', async (t) => {
  const world = saved('jjjjjj^jj', 3)
  const { index, state } = world
  const old = new Map(index.records)
  state.index.dropPagesBelow(6, state.source)
  index.save(state, 3)
  for (const [key, value] of old) if (!index.records.has(key)) index.records.set(key, value)
  index.save(world.log('j').state, 3)
  index.records.delete(index.keysOf(table.log)[1])
  const { state: restored, live } = await recovered(world, { format: 3 })
  t.strictSame([restored.index.firstOffset, live.sizeOf(undefined)], [6, 2 * 148])
})

t.test('the batches in a hole of the journal are lost, and only the pages near the hole are read', async (t) => {
  // The last column has a letter for each closed page that is read.
  const row = [
    [[[0, 14]], [], ''],
    [[[1, 14]], [[0, 1]], 'p'],
    [[[3, 14]], [[0, 3]], 'p'],
    [
      [
        [0, 4],
        [5, 14],
      ],
      [[4, 5]],
      'pp',
    ],
    [[[0, 13]], [[13, 14]], 'pppp'],
    [[[0, 9]], [[9, 14]], 'pppp'],
  ]
  await checkCombinations(
    t,
    { row, format: [3, 4], dropped: booleans },
    async ({ row: [files, lost, reads], format, dropped }) => {
      const world = new Layouts()
      world.index.save(Object.assign(world.log('j'.repeat(14)).state, { dropped }), format)
      const result = await recovered(world, { files, applied: 14, format })
      deepStrictEqual(
        [result.lost, world.index.reads.replace(/[^p]/g, '')],
        [dropped ? [] : lost, dropped || format === 3 ? '' : reads],
      )
    },
  )
})

t.test('the journal must reach the last entry of every saved log', async (t) => {
  await checkCombinations(t, { applied: [13, 14] }, async ({ applied }) => {
    const { lostEntries, end } = await recovered(saved('j'.repeat(14)), { files: [], applied })
    deepStrictEqual([lostEntries, end], [applied === 13, 14])
  })
  const { lost } = await recovered(saved('jjjj'), { files: [[0, 3]], applied: 3 })
  t.strictSame(lost, [[3, unknownEnd]])
})

t.test('the batches beyond the end of a short segment file are lost, and only its pages are read', async (t) => {
  await checkCombinations(t, { bytes: [0, 199, 200, 300] }, async ({ bytes }) => {
    const world = saved('[bbb][bbb][bbb][b]')
    const path = world.segments.pathOf(world.state.files.list[1])
    world.disk.open(path).truncate(bytes)
    const { lost, errors } = await recovered(world)
    const error = { topicId: 'topic', partition: 1, file: path, bytes, expectedBytes: 300 }
    const expected = bytes === 300 ? [[], [], 'P'] : [[[3 + Math.floor(bytes / 100), 6]], [error], 'Pdp']
    deepStrictEqual([lost, errors, world.index.reads], expected)
  })
})

t.test('producers and transactions are restored, and a corrupt snapshot is rebuilt from the batches', async (t) => {
  const marker = buildMarker({ producerId: 0, producerEpoch: 0, coordinatorEpoch: 0, outcome: 'abort' }, 0)
  setBaseOffset(marker, 5)
  marker.writeInt32BE(0, 12)
  const batches = [
    ...range(5).map((base) => tinyBatch({ base, producerId: base, producerEpoch: 0, attributes: 16 })),
    marker,
  ]
  await checkCombinations(t, { lostTable: [undefined, table.producerChunk, table.aborted] }, async ({ lostTable }) => {
    const world = new Layouts()
    const { state } = world.log('')
    for (const [position, batch] of batches.entries()) state.append(batch, position)
    world.index.save(state)
    if (lostTable !== undefined) world.index.records.delete(world.index.keysOf(lostTable)[0])
    const { state: restored, lost } = await recovered(world, { readSync: ({ position }) => batches[position] })
    deepStrictEqual(JSON.stringify([...restored.producers.all()]), JSON.stringify([...state.producers.all()]))
    deepStrictEqual(restored.producersChanged, lostTable === table.producerChunk)
    if (lostTable === table.aborted) return deepStrictEqual(lost, [[0, unknownEnd]])
    deepStrictEqual(
      [restored.transactions.aborted, restored.transactions.unreplicated],
      [state.transactions.aborted, [{ firstOffset: 0, lastOffset: 5 }]],
    )
    // The chunks of the restored snapshot are deleted together with that snapshot.
    restored.raiseStart(6)
    restored.append(tinyBatch({ base: 6, producerId: 9 }), 6)
    restored.raiseStart(7)
    restored.producers.clear()
    world.index.save(restored)
    deepStrictEqual(world.index.keysOf(table.producerChunk), [])
  })
})

t.test('a drained log needs no journal, and its files are found in time to rebuild its producers', async (t) => {
  await checkCombinations(t, { snapshot: ['none', 'dropped', 'corrupt'] }, async ({ snapshot }) => {
    const world = new Layouts()
    const { state } = world.log('[bbbb]')
    if (snapshot !== 'none') state.snapshots = new ProducerSnapshots(1, snapshot === 'corrupt' ? [4] : [], 1)
    world.index.save(state)
    const { lost, errors } = await recovered(world, { files: [] })
    deepStrictEqual([lost, errors], [[], snapshot === 'corrupt' ? ['rebuilding producer state from the batches'] : []])
    if (snapshot !== 'corrupt') deepStrictEqual(world.index.reads, 'P')
  })
})

t.test('a startup waits until the excess bytes of a file are removed', async (t) => {
  const { state, segments, disk, trace } = saved('[bb]')
  state.truncateIndex(1)
  const removing = new SegmentInventory(segments, await disk.list()).removeUnused(
    new Map([[1, state]]),
    keepingLogger(),
  )
  t.strictSame(await trace.of(removing), ['shorten 1 to 100', 'done'])
})
