/** Tests which files a store accepts, writes directly and deletes, and how it finds faults in them. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { markGone } from '../../../storage/checkpoint/log-checkpoint.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { entryBytes, entryKind, headerBytes, writeHeader } from '../../../storage/journal/entry.ts'
import { table, tableRange } from '../../../storage/leveldb/keys.ts'
import { Deleter } from '../../../storage/checkpoint/deleter.ts'
import { LiveBytes } from '../../../storage/old-formats/format-3/live-bytes.ts'
import { SegmentInventory } from '../../../storage/recovery/segment-inventory.ts'
import { DirectPolicy } from '../../../storage/log/direct-policy.ts'
import { fileName } from '../../../storage/segment-files/names.ts'
import { prepareDirectory } from '../../../storage/disk/data-directory.ts'
import { fileHeaderBytes } from '../../../storage/journal/journal-file.ts'
import { scan } from '../../../storage/journal/scan.ts'
import { LogState, unknownEnd } from '../../../storage/log/log-state.ts'
import { verifyLog } from '../../../storage/log/verification.ts'
import { range } from '../../support/range.ts'
import { emptyPages, partition, temporaryDirectory } from '../stores.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'

const logWith = (...list) => ({ files: { list }, endOffset: 10, segments: { activeBase: 0 }, lostRanges: [] })

/** Creates a policy for which a busy log has at least 300 bytes, in batches of at least 100 bytes on average. */
function directPolicy(unsyncedFiles = 0) {
  const clock = { nowMs: 0, monotonic: () => clock.nowMs }
  const limits = { directBatchBytes: 100, directAfterBytes: 300, fileBytes: 1000, fileBatches: 5, smallFileBytes: 500 }
  const policy = new DirectPolicy({ newFile: () => 'new' }, { unsyncedFiles }, limits, clock)
  return { clock, policy, isDirect: (log, bytes) => policy.fileFor(log, 10, bytes) !== undefined }
}

t.test('a log writes directly once it has been busy, counted from its first large batch', async (t) => {
  const sizes = [1, 99, 100, 200]
  await checkCombinations(t, { a: sizes, b: sizes, c: sizes, d: sizes }, (batches) => {
    const [{ isDirect }, log] = [directPolicy(), logWith()]
    let [total, count, wasBusy] = [0, 0, false]
    for (const bytes of Object.values(batches)) {
      if (count > 0 || bytes >= 100) [total, count] = [total + bytes, count + 1]
      wasBusy ||= total >= 300 && total / count >= 100
      deepStrictEqual(isDirect(log, bytes), wasBusy)
    }
  })
  const [{ isDirect }, log] = [directPolicy(), logWith()]
  t.equal(
    range(2000).findIndex((i) => !isDirect(log, i === 0 ? 300 : 1)),
    1024,
    'many small batches end it',
  )
})

t.test('the load of a log counts only within a window of ten seconds', async (t) => {
  await checkCombinations(t, { nowMs: [9999, 10_000] }, ({ nowMs }) => {
    const [{ isDirect, clock }, log] = [directPolicy(), logWith()]
    isDirect(log, 200)
    clock.nowMs = nowMs
    deepStrictEqual(isDirect(log, 200), nowMs < 10_000)
  })
})

t.test('32 logs write directly, and an idle or deleted one gives up its place after ten seconds', async (t) => {
  await checkCombinations(t, { fate: ['busy', 'idle', 'deleted'], nowMs: [19_999, 20_000] }, ({ fate, nowMs }) => {
    const [{ isDirect, clock }, logs] = [directPolicy(), range(33).map(() => logWith())]
    deepStrictEqual(
      logs.findIndex((log) => !isDirect(log, 300)),
      32,
    )
    clock.nowMs = 10_000
    deepStrictEqual(
      logs.findIndex((log, i) => !isDirect(log, i === 5 && fate === 'idle' ? 1 : 300)),
      32,
    )
    logs[5].dropped = fate === 'deleted'
    clock.nowMs = nowMs
    deepStrictEqual(isDirect(logs[32], 300), fate !== 'busy' && nowMs === 20_000)
  })
})

t.test(
  'a direct write continues its file unless that is full, interrupted or large and of an earlier segment',
  async (t) => {
    const obstacles = [undefined, { bytes: 1000 }, { batches: 5 }, { to: 9 }, { writer: 'drain' }]
    const choices = { obstacle: obstacles, activeBase: [0, 10], bytes: [499, 999], unsyncedFiles: [47, 48] }
    await checkCombinations(t, choices, ({ obstacle, activeBase, bytes, unsyncedFiles }) => {
      const last = { writer: 'direct', from: 0, to: 10, bytes, batches: 4, ...obstacle }
      const file = directPolicy(unsyncedFiles).policy.fileFor({ ...logWith(last), segments: { activeBase } }, 10, 300)
      const replaced = [unsyncedFiles < 48 ? 'new' : undefined, obstacle?.writer]
      deepStrictEqual(
        [file, last.writer],
        obstacle === undefined && (activeBase === 0 || bytes < 500) ? [last, 'direct'] : replaced,
      )
    })
  },
)

t.test('a startup deletes unused segment data, but no foreign files and nothing of a damaged log', async (t) => {
  const pathOf = (file) => `a-0.1/${fileName(file)}`
  const used = { log: 1, id: 3, from: 0, bytes: 100 }
  const strays = [pathOf({ id: 8, from: 5 }), `copy-0.1/${fileName(used)}`]
  const states = { healthy: {}, deleted: { dropped: true }, damaged: { lostRanges: [{ from: 0, to: 1 }] } }
  await checkCombinations(t, { state: [...Object.keys(states), 'unknown'], bytes: [99, 100, 101] }, async (row) => {
    const [removed, logged] = [[], []]
    const remove = (item) => turn().then(() => removed.push(item))
    const segments = { nextId: 1, folders: new Map(), pathOf, disk: { remove }, removeExcess: remove }
    const others = [...strays, 'a-0.1/notes.txt', 'lost+found/'].map((name) => ({ name, bytes: 10 }))
    const listed = [{ name: 'a-0.1/', bytes: 0 }, { name: pathOf(used), bytes: row.bytes }, ...others]
    const inventory = new SegmentInventory(segments, listed)
    const logs = new Map(row.state === 'unknown' ? [] : [[1, { ...logWith(used), ...states[row.state] }]])
    inventory.locateFolders(logs)
    deepStrictEqual([segments.nextId, segments.folders.get(1)], [9, logs.has(1) ? 'a-0.1' : undefined])
    deepStrictEqual([inventory.locate({ log: 1, id: 20 }), segments.nextId], [0, 21], 'no id is used twice')
    await inventory.removeUnused(logs, { info: ({ bytes }) => logged.push(bytes) })
    const expected = {
      healthy: [[...(row.bytes > 100 ? [used] : []), ...strays], [row.bytes - 80]],
      unknown: [['a-0.1', 'copy-0.1'], [row.bytes + 20]],
    }
    deepStrictEqual([removed, logged], expected[row.state] ?? [[], []])
  })
})

/** Starts to delete a file and logs 1 and 2. `beforeWrite` runs with the number of each write, and may throw. */
function deleting(pagesPerLog, beforeWrite) {
  const tables = [table.directory, table.group, table.file, table.producers, table.producerChunk, table.aborted]
  const keysOf = (log) =>
    [...tables, ...Array(pagesPerLog).fill(table.page)].map((name) => Buffer.from(tableRange(name, log).gte))
  const kept = [0, 3].flatMap(keysOf)
  const disk = {
    files: new Set([{ id: 7 }, 1, 2]),
    keys: new Set([...kept, ...[1, 2].flatMap(keysOf)]),
    kept,
    tombstones: [],
  }
  const run = { writes: 0, warnings: 0, commits: [], isStopped: false }
  const write = () => turn().then(() => beforeWrite(run.writes++, run))
  const remove = (item) => write().then(() => disk.files.delete(item))
  const commit = async (operations) => {
    await write()
    run.commits.push(operations.length)
    for (const operation of operations) if (!disk.keys.delete(operation.key)) disk.tombstones.push(operation)
  }
  const deleter = new Deleter({
    segments: { lock: { run: (job) => job() }, removeLog: remove, removeExcess: remove },
    index: {
      scan: ({ gte, lt }) =>
        [...disk.keys].filter((key) => key.compare(gte) >= 0 && key.compare(lt) < 0).map((key) => [[key]]),
    },
    writer: { commit },
    logger: { warn: () => run.warnings++ },
    isStopped: () => run.isStopped,
  })
  for (const item of disk.files) deleter.add(item)
  deleter.wake()
  return { deleter, disk, run }
}

t.test('the deleter retries any failed write when it is woken, and does nothing more once it is stopped', async (t) => {
  const choices = { failing: [0, 1, 2, 3], stops: booleans, wakesEarly: booleans }
  await checkCombinations(t, choices, async ({ failing, stops, wakesEarly }) => {
    const { deleter, disk, run } = deleting(1, (number, state) => {
      if (number !== failing) return
      state.isStopped = stops
      if (wakesEarly) deleter.wake()
      throw new Error('EIO')
    })
    await deleter.settled()
    if (!wakesEarly) deleter.wake()
    await deleter.settled()
    if (stops) return deepStrictEqual([run.writes, run.warnings], [failing + 1, 0])
    deepStrictEqual([disk.files.size, [...disk.keys], run.warnings], [0, disk.kept, 1])
    deepStrictEqual(
      disk.tombstones,
      (failing === 1 ? [2, 1] : [1, 2]).map((log) => markGone(log)),
    )
  })
})

t.test('a journal file of format 3 is in use until a checkpoint has saved the removal of its batches', async (t) => {
  const moments = ['never', 'before', 'during']
  const choices = { first: moments, second: moments, storedEnd: [2, 3], succeeds: booleans }
  await checkCombinations(t, choices, ({ first, second, storedEnd, succeeds }) => {
    const live = new LiveBytes({ fileOf: () => 'file' })
    const batches = [first, second].map((moment, i) => ({ moment, position: i + 1, size: 100 << i }))
    for (const kind of Object.values(entryKind))
      live.wrote(
        'file',
        batches.map(({ size }) => ({ kind, log: 1, value: Buffer.alloc(size) })),
      )
    live.add(2, 0, 50)
    live.removeLog(2)
    const release = (now) => {
      const page = new IndexPage(0)
      for (const { moment, position, size } of batches) if (moment === now) page.add(0, 1, position, size, 0, 0)
      live.release(1, [page])
    }
    release('before')
    live.rollBack(storedEnd)
    const saved = live.beginCheckpoint()
    release('during')
    if (succeeds) saved()
    const kept = batches.filter(({ moment, position }) => !succeeds || moment !== 'before' || position >= storedEnd)
    const bytes = kept.reduce((sum, { size }) => sum + entryBytes(size), 0)
    deepStrictEqual([live.sizeOf('file'), live.uses('file')], [bytes, bytes > 0])
  })
})

t.test('a data directory must have a readable format, or no sign of another program', async (t) => {
  const cases = [
    ...['journal/', 'segments/', 'index/', 'lost+found/', '.snapshot/', 'notes.txt'].map((name) => [name, '', true]),
    ...['orders-0/', 'meta.properties'].map((name) => [name, '', 'format']),
    ...['', '2\n', '3\n', '4\n'].map((text) => ['samsa-format', text, false]),
    ...['1\n', '5\n'].map((text) => ['samsa-format', text, 'format']),
    ['samsa-format/', '', 'io'],
  ]
  const root = temporaryDirectory()
  await checkCombinations(t, { row: [...cases.entries()] }, async ({ row: [i, [name, text, expected]] }) => {
    const directory = join(root, String(i), 'node')
    deepStrictEqual(await prepareDirectory(directory), true)
    if (name.endsWith('/')) mkdirSync(join(directory, name))
    else writeFileSync(join(directory, name), text)
    deepStrictEqual(await prepareDirectory(directory).catch(({ kind }) => kind), expected)
  })
})

t.test('a fault in the journal is a torn tail only if a crash explains it and nothing proves its fsync', async (t) => {
  const choices = {
    fault: ['header', 'value', 'cutHeader', 'cutValue'],
    next: ['none', 'unsynced', 'synced'],
    crash: ['kill', 'powerLoss', 'failedWrite'],
    syncedTo: [100, 200],
  }
  await checkCombinations(t, choices, async ({ fault, next, crash, syncedTo }) => {
    // Each entry has its own file. The second entry has the fault, and the third is only a header.
    const files = [0, 100, 200].slice(0, next === 'none' ? 2 : 3).map((first) => {
      const bytes = Buffer.alloc(first === 200 ? headerBytes : 100)
      const entry = { kind: entryKind.roll, log: 1, offset: 0, epoch: 0, value: bytes.subarray(headerBytes) }
      writeHeader(bytes, 0, entry, first, next === 'synced' ? first : Math.min(first, 100))
      if (first === 100) bytes[fault === 'header' ? 0 : 99] ^= 1
      const end = first + ((first === 100 && { cutHeader: headerBytes - 1, cutValue: 99 }[fault]) || bytes.length)
      const read = async ([target], at) => bytes.copy(target, 0, at - fileHeaderBytes)
      return { first, end, isOfThisBoot: crash !== 'powerLoss', file: { read } }
    })
    const seen = []
    for await (const { kind, entry, position, to } of scan(files, {
      from: 0,
      syncedTo,
      hasFailedWrites: () => crash === 'failedWrite',
    }))
      seen.push(`${kind} ${entry?.position ?? `${position}-${to}`}`)
    const isExplained = crash !== 'kill' || (fault.startsWith('cut') && next === 'none')
    const rest = [fault === 'value' ? 'damaged 100' : 'gap 100-200', ...(next === 'none' ? [] : ['entry 200'])]
    deepStrictEqual(seen, ['entry 0', ...(isExplained && next !== 'synced' && syncedTo === 100 ? [] : rest)])
  })
})

const emptyIndex = await emptyPages()

/** Verifies a log of three batches after `damage`, and returns the ranges of its faults. */
async function verified(damage, duringRead = () => {}) {
  const log = {
    state: new LogState(partition(1), 1, 0, emptyIndex),
    revision: 0,
    storedEndOffset: 3,
    recordFindings() {},
  }
  const stored = range(3).map((base) => tinyBatch({ base }))
  for (const [position, batch] of stored.entries()) log.state.append(batch, position)
  damage(log, stored)
  const read = async (locations) => {
    const batches = locations.map(({ base }) => stored[base])
    duringRead(log, stored)
    return batches
  }
  const faults = await verifyLog(log, { batches: { read }, pages: emptyIndex }, () => {})
  return faults.map(({ from, to }) => [from, to])
}

t.test('a verification reports each bad batch of the stored range once, in order with the known losses', async (t) => {
  const choices = {
    bad: [0, 1, 2],
    batch: [undefined, tinyBatch({ base: 9 })],
    start: [0, 1],
    end: [2, 3],
    lostTo: [1, 2, unknownEnd],
  }
  await checkCombinations(t, choices, async ({ bad, batch, start, end, lostTo }) => {
    const faults = await verified((log, stored) => {
      stored[bad] = batch
      log.storedEndOffset = end
      log.state.raiseStart(start)
      log.state.lose(1, lostTo)
    })
    const known = lostTo > 1 ? [[1, Math.min(lostTo, 3)]] : []
    const isNew = bad >= start && bad < end && (bad < 1 || bad >= lostTo)
    deepStrictEqual(faults, isNew ? [...known, [bad, bad + 1]].sort((a, b) => a[0] - b[0]) : known)
  })
})

t.test('a verification reports an inconsistent index, but no batch that was moved or deleted meanwhile', async (t) => {
  const [wholeLog, removeFirst] = [[-1, -1], (_, stored) => (stored[0] = undefined)]
  const move = (log, stored) => {
    log.revision++
    stored[0] = tinyBatch({ base: 0 })
  }
  t.strictSame(await verified(({ state }) => state.sizeBytes++), [wholeLog, wholeLog])
  t.strictSame(await verified(({ state }) => state.segments.add(1, 0)), [wholeLog])
  t.strictSame(await verified(({ state }) => (state.index.tail.positions[2] = 0)), [[2, 3]])
  t.strictSame(await verified(({ state }) => (state.index.tail.ends[0] = 2)), [[1, 2]])
  t.strictSame(await verified(({ state }) => (state.index.tail.ends[1] = 1)), [[1, 1]])
  t.strictSame(await verified(removeFirst, move), [])
  t.strictSame(await verified(removeFirst, ({ state }) => state.raiseStart(1)), [])
})
