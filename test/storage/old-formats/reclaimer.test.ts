/** Tests which journal files of format 3 are deleted or emptied, and which batches are moved to empty them. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { entryBytes, entryKind } from '../../../storage/journal/entry.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { LiveBytes } from '../../../storage/old-formats/format-3/live-bytes.ts'
import { moveBatches } from '../../../storage/old-formats/format-3/move-batches.ts'
import { Reclaimer } from '../../../storage/old-formats/format-3/reclaimer.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { batchAt, Layouts } from '../drain/layouts.ts'
import { keepingLogger } from '../stores.ts'

/** The size of a journal entry, and of a file in which two entries take 40%. */
const [entry, fileBytes] = [entryBytes(100), 5 * entryBytes(100)]

/**
 * Creates a reclaimer for files of the given sizes, which an active file follows. `owners` lists, for each log, the
 * file of each batch. File -1 is the database of format 2.
 */
function reclaiming(sizes, owners = []) {
  const world = new Layouts()
  const { trace, pages } = world
  let end = 1000
  const files = [...sizes, 10].map((size, id) => ({ id, first: end, end: (end += size) }))
  const journal = {
    files,
    fileBytes: 4 * entry,
    fileOf: (position) => files.find((file) => file.first <= position && position < file.end),
    async remove(unused) {
      if (unused.length > 0) await trace.call(`remove ${unused.map(({ id }) => id).join()}`)
      journal.files = journal.files.filter((file) => !unused.includes(file))
    },
    removeOlder: () => trace.call('remove older', () => (journal.hasOlder = false)),
  }
  const live = new LiveBytes(journal)
  const logs = owners.map((ids, n) => {
    const log = world.log('')
    for (const [offset, id] of ids.entries()) {
      log.state.append(batchAt(offset), files[id]?.first ?? 1)
      live.add(log.state.number, files[id]?.first ?? 1, 100)
    }
    const replaceIf = (isCurrent, from, to) => trace.call(`move ${from}-${to} of ${n}`, isCurrent)
    return Object.assign(log, { logStartOffset: 0, storedEndOffset: ids.length, replaceIf })
  })
  const batches = {
    read: async (found) => found.map(({ base }) => (world.missing.has(base) ? undefined : batchAt(base))),
  }
  const parts = {
    ...{ journal, live, pages, batches, staged: new Set(), logger: keepingLogger() },
    writer: { manifest: { applied: end } },
    clock: {
      after: (delayMs, call) => world.clock?.after(delayMs, call) ?? void trace.call('pause').then(call),
    },
    isWritable: () => world.isStopped !== true,
    logs: () => logs,
    markDirty: (log) => void (log.isDirty = true),
    scheduleCheckpoint: () => trace.note('checkpoint soon'),
  }
  const reclaimer = new Reclaimer(parts)
  const checkpointed = async (changed = [], dropped = []) => {
    reclaimer.checkpointed({ changed, dropped })
    reclaimer.wake()
    return (await trace.settled()).filter((call) => /move/.test(call)).join(', ')
  }
  return { ...parts, files, world, trace, logs, reclaimer, checkpointed }
}

t.test('an unused file is deleted unless it is active, or recovery or a staged batch needs it', async (t) => {
  await checkCombinations(t, { user: ['recovery', 'staged'], from: [1019, 1020, 2000] }, async ({ user, from }) => {
    const { checkpointed, writer, staged, journal } = reclaiming([10, 10])
    if (user === 'recovery') writer.manifest.applied = from
    else staged.add({ oldestPosition: from })
    deepStrictEqual((await checkpointed()).startsWith(from < 1020 ? 'remove 0' : 'remove 0,1'), true)
    deepStrictEqual(journal.files.length, from < 1020 ? 2 : 1)
  })
  const { checkpointed, logs, live, files } = reclaiming([entry, entry], [[0], [1]])
  const forgotten = t.capture(live, 'forget')
  t.equal(await checkpointed(), '')
  t.equal(await checkpointed([], [logs[1].state]), 'remove 1', 'a deleted log releases its files')
  t.strictSame(forgotten.args(), [[files[1]]])
})

t.test('files that are used to less than 40% are emptied once per checkpoint, the emptiest first', async (t) => {
  const owners = [
    [0, 0, 1, 2],
    [1, 3],
  ]
  const { checkpointed, reclaimer, trace, writer, files } = reclaiming(
    [fileBytes, fileBytes + 1, fileBytes, 999],
    owners,
  )
  writer.manifest.applied = files[2].end
  const expected = ['move 3-4 of 0', 'move 2-3 of 0, move 0-1 of 1'].join(', ')
  t.equal(await checkpointed(), expected)
  reclaimer.wake()
  t.strictSame(await trace.settled(), [])
  t.equal(await checkpointed(), expected)
})

t.test('full files below a quarter of the usual size are merged if there are more than 16', async (t) => {
  await checkCombinations(t, { count: [16, 17], size: [entry - 1, entry] }, async ({ count, size }) => {
    const { checkpointed } = reclaiming(Array(count).fill(size), [range(count)])
    const isMerged = count === 17 && size < entry
    deepStrictEqual(await checkpointed(), isMerged ? 'move 0-1 of 0' : '')
  })
})

t.test('a file whose batches are corrupt or belong to a damaged log is tried only once', async (t) => {
  await checkCombinations(t, { isDamaged: booleans }, async ({ isDamaged }) => {
    const { checkpointed, logs, world, batches } = reclaiming([fileBytes], [[0]])
    const reads = t.capture(batches, 'read', batches.read)
    if (isDamaged) logs[0].isDamaged = true
    else world.missing.add(0)
    deepStrictEqual([await checkpointed(), await checkpointed()], ['', ''])
    deepStrictEqual(reads().length, isDamaged ? 0 : 1)
  })
})

t.test('the batches of format 2 are moved once at most 256 MiB are live, and deleted once none is', async (t) => {
  const { checkpointed, journal, live, logs } = reclaiming([], [[-1, -1]])
  journal.hasOlder = true
  live.add(9, 1, (256 << 20) - 2 * entry - entryBytes(0) + 1)
  t.equal(await checkpointed(), '')
  live.removeLog(9)
  live.add(9, 1, (256 << 20) - 2 * entry - entryBytes(0))
  t.equal(await checkpointed(), 'move 0-2 of 0')
  t.equal(await checkpointed([], [logs[0].state, { number: 9 }]), 'remove older')
})

t.test('the reclaimer stops after the current step if it is closed or cannot write', async (t) => {
  await checkCombinations(t, { moment: ['remove 0', 'pause'], closes: booleans }, async ({ moment, closes }) => {
    const { checkpointed, reclaimer, trace, world } = reclaiming([10, fileBytes], [[1]])
    trace.during[moment] = () => void (closes ? reclaimer.close() : (world.isStopped = true))
    deepStrictEqual([await checkpointed(), await checkpointed()], ['remove 0', ''])
  })
  const { checkpointed, reclaimer, world } = reclaiming([10])
  world.clock = new SimulatedClock()
  await checkpointed()
  await reclaimer.close()
  t.strictSame(world.clock.delays, [], 'closing ends a pause')
})

t.test('a failed step is logged, and repeated after the next checkpoint', async (t) => {
  const { checkpointed, trace, logger } = reclaiming([10])
  trace.fail('remove 0', new Error('EIO'))
  t.strictSame([await checkpointed(), await checkpointed(), logger.lines.length], ['remove 0', 'remove 0', 1])
})

t.test('a move takes the next run of stored batches in a range of positions, within one index page', async (t) => {
  const choices = {
    offset: [0, 1, 3],
    start: [0, 2],
    storedEnd: [4, 6],
    fault: ['none', 'missing', 'corrupt', 'changed'],
  }
  const positions = [
    [9, 10, 19, 19, 20, 10],
    [10, 20, 10, 9, 9, 10],
    [20, 20, 20, 9, 9, 9],
    [9, 20, 9, 10, 10, 9],
  ]
  await checkCombinations(t, { ...choices, positions }, async ({ offset, start, storedEnd, fault, positions }) => {
    const { logs, pages } = reclaiming([], [[]])
    const [log] = logs
    for (const [base, position] of positions.entries()) log.state.append(batchAt(base), position)
    log.state.raiseStart(start)
    const moved = []
    const replaceIf = async (isCurrent, ...replacement) => isCurrent() && moved.push(replacement) > 0
    Object.assign(log, { storedEndOffset: storedEnd, replaceIf })
    const read = async (locations) => {
      if (fault === 'changed') log.revision++
      return locations.map(({ base }, i) =>
        i > 0 || /none|changed/.test(fault) ? batchAt(base) : { corrupt: batchAt(9) }[fault],
      )
    }
    const isDue = (at) => at >= Math.max(offset, start) && at < storedEnd && positions[at] >= 10 && positions[at] < 20
    const from = range(6).find(isDue)
    const to = from === undefined ? Infinity : range(7).find((at) => at > from && (!isDue(at) || at === 3))
    const run = fault === 'none' && from !== undefined ? range(to).slice(from).map(batchAt) : []
    const result = await moveBatches({ pages, batches: { read } }, log, offset, [10, 20])
    deepStrictEqual([result, moved], [{ next: to, bytes: 100 * run.length }, run.length > 0 ? [[from, to, run]] : []])
  })
})

t.test('a move ends at 1 MiB, and starts at the log start if that is inside a batch', async (t) => {
  const { logs, pages, trace } = reclaiming([], [[]])
  const stored = [0, 2, 4].map((base) => tinyBatch({ base, count: 2, payload: Buffer.alloc((512 << 10) - 61) }))
  for (const batch of stored) logs[0].state.append(batch, 10)
  logs[0].state.raiseStart(1)
  logs[0].storedEndOffset = 6
  const batches = { read: async ({ length }) => stored.slice(0, length) }
  t.strictSame(await moveBatches({ pages, batches }, logs[0], 0, [10, 20]), { next: 4, bytes: 1 << 20 })
  t.strictSame(await trace.settled(), ['move 1-4 of 0'])
})

t.test('the live bytes of a file are the sum of the entries that were added and not removed', async (t) => {
  const random = seeded(chooseSeed())
  const live = new LiveBytes({ fileOf: (position) => position % 2 })
  let model = []
  const pageOf = (entries) => {
    const page = new IndexPage(0)
    for (const { position, size } of entries) page.add(0, 1, position, size, 0, 0)
    return page
  }
  await checkCombinations(t, { position: range(200) }, ({ position }) => {
    const [log, file, size] = [random.below(3), position % 2, random.below(50)]
    const remove = (isRemoved) => {
      const removed = model.filter(isRemoved)
      model = model.filter((batch) => !isRemoved(batch))
      return removed
    }
    const action = random.below(12)
    if (action < 8) model.push({ log, file, position, size })
    if (action < 4) live.addPage(log, pageOf(model.slice(-1)))
    else if (action < 8) live.wrote(file, [{ kind: entryKind.batch, log, value: Buffer.alloc(size) }])
    else if (action < 10) live.removePage(log, pageOf(remove((batch) => batch.log === log && batch.size <= size + 20)))
    else if (action === 10) {
      live.removeLog(log)
      remove((batch) => batch.log === log)
    } else {
      live.forget(file)
      remove((batch) => batch.file === file)
    }
    const inFile = model.filter((batch) => batch.file === file)
    deepStrictEqual(new Set(live.of(file).keys()), new Set(inFile.map((batch) => batch.log)))
    deepStrictEqual(
      [live.sizeOf(file), live.uses(file)],
      [inFile.reduce((sum, batch) => sum + entryBytes(batch.size), 0), inFile.length > 0],
    )
  })
})
