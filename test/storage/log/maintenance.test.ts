/** Tests the steps of a checkpoint, and when the background tasks of a store run. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { keyPart, table, tableKey } from '../../../storage/leveldb/keys.ts'
import { Checkpointer } from '../../../storage/log/checkpointer.ts'
import { Deleter } from '../../../storage/log/deleter.ts'
import { Maintenance } from '../../../storage/log/maintenance.ts'
import { LiveBytes } from '../../../storage/old-formats/format-3/live-bytes.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { ManualClock, range } from '../call-trace.ts'
import { Layouts } from '../segments/layouts.ts'
import { keepingLogger } from '../stores.ts'

/** Creates the dependencies of the background tasks. `commits` gets the numbers of the logs of each commit. */
function partsOf(format = 4) {
  const world = new Layouts()
  const { trace } = world
  const [commits, logs] = [[], []]
  const writer = {
    manifest: { applied: 0, ...(format === 4 && { segmentsFrom: 0 }) },
    commit: (operations, change = (same) => same) =>
      trace.call('commit', () => {
        void world.index.write(operations)
        writer.manifest = change(writer.manifest)
        const saved = operations.filter(({ key }) => key.toString('latin1', 0, 1) === table.log)
        commits.push({ logs: saved.map(({ key }) => keyPart(key, 0)), applied: writer.manifest.applied })
      }),
  }
  const journal = { files: [{ end: 5 }], replayCost: 10, bytesBelow: () => 0, roll: () => trace.note('roll') }
  return {
    ...{ ...world, world, commits, writer, clock: new ManualClock(), logger: keepingLogger(), staged: new Set() },
    journal: Object.assign(journal, { end: 5, remove: async () => {}, fileOf: () => journal.files[0] }),
    queue: { end: 900, unstoredBytes: 20, stored: async () => {}, allowUntil() {} },
    limits: { ...world.limits, chunkProducers: 1, drainBytes: 100, drainDelayMs: 45_000 },
    deleter: { add: (item) => trace.note(`delete ${item.id ?? `log ${item}`}`), wake: () => trace.note('wake') },
    checkpointBytes: 1000,
    sync: () => trace.call('sync'),
    counters: () => ({ nextLog: 7 }),
    isStopped: () => world.isStopped === true,
    isFull: () => world.isFull === true,
    logs: () => logs,
    add: (layout) => logs[logs.push(world.log(layout)) - 1],
  }
}

t.test('a checkpoint syncs the journal before the index, and deletes files only afterwards', async (t) => {
  const parts = partsOf()
  const { trace, add, commits, writer } = parts
  const checkpointer = new Checkpointer(parts)
  const [log, dropped] = [add('[b]^[b]'), add('j').state]
  log.trim = () => trace.call('trim')
  log.state.applied = 2000
  checkpointer.dirty.add(log)
  trace.during.trim = () => checkpointer.dropped.push(Object.assign(dropped, { dropped: true }))
  const running = checkpointer.run()
  t.strictSame(await trace.of(running), ['trim', 'sync', 'commit', 'delete 1', 'delete log 2', 'wake', 'done'])
  t.strictSame(await running, { changed: [log], dropped: [dropped] })
  t.strictSame([commits, writer.manifest.nextLog], [[{ logs: [1, 2], applied: 900 }], 7])
  t.strictSame([log.state.applied, log.state.recordedStart, checkpointer.dirty.size], [899, 1, 0])
  await checkCombinations(t, { storedEnd: [800, 950] }, async ({ storedEnd }) => {
    checkpointer.dirty.add(log)
    trace.during.trim = () => checkpointer.rollBack(storedEnd)
    await checkpointer.run()
    deepStrictEqual(commits.at(-1), { logs: [1], applied: Math.min(900, storedEnd) })
  })
})

t.test('a step saves at most 200 logs or about 96 KiB, and a failed step is repeated', async (t) => {
  await checkCombinations(t, { isLarge: booleans, failing: [undefined, 'sync', 'commit'] }, async (row) => {
    const parts = partsOf()
    const { trace, add, commits } = parts
    const checkpointer = new Checkpointer(parts)
    const perStep = row.isLarge ? 2 : 200
    const logs = range(perStep + 2).map((i) => add(i < perStep ? '' : '[b]'))
    for (const log of logs) {
      if (row.isLarge) log.state.topicPartition.topicId = 'x'.repeat(log === logs[perStep] ? 1 : 48 << 10)
      checkpointer.dirty.add(log)
    }
    checkpointer.dropped.push(add('').state)
    trace.during.commit = () => {
      logs.at(-1).state.dropped = true
      if (row.failing === 'sync') trace.fail('sync', new Error('failed'))
      if (row.failing === 'commit') trace.fail('commit', new Error('failed'))
    }
    const outcome = (await trace.of(checkpointer.run())).at(-1)
    deepStrictEqual(
      [outcome, new Set(logs.map(({ trims }) => trims))],
      [row.failing ? 'rejected: failed' : 'done', new Set([1])],
    )
    if (row.failing) {
      const { files } = logs[perStep].state
      deepStrictEqual(files.takeUnsaved(), files.list)
      await checkpointer.run()
    }
    const last = [perStep + 1, ...(row.failing ? [] : [perStep + 2]), perStep + 3]
    deepStrictEqual(commits, [
      { logs: range(perStep).map((i) => i + 1), applied: 0 },
      { logs: last, applied: 900 },
    ])
  })
})

t.test('many changed producers are encoded in several turns of the event loop, in format 4 only', async (t) => {
  const choices = { format: [3, 4], producersChanged: booleans, dropped: booleans }
  await checkCombinations(t, choices, async ({ format, ...flags }) => {
    const parts = partsOf(format)
    const [checkpointer, log] = [new Checkpointer(parts), parts.add('')]
    for (const base of range(24)) log.state.append(tinyBatch({ base, producerId: base }), 1)
    Object.assign(log.state, flags)
    checkpointer.dirty.add(log)
    let [turns, hasSynced] = [0, false]
    parts.sync = async () => void (hasSynced = true)
    const count = () => {
      if (hasSynced) return
      turns++
      setImmediate(count)
    }
    setImmediate(count)
    await checkpointer.run()
    deepStrictEqual(turns, format === 4 && flags.producersChanged && !flags.dropped ? 3 : 0)
  })
})

t.test('checkpoints run one at a time, and the next is due after `checkpointBytes` more bytes', async (t) => {
  const parts = partsOf()
  const maintenance = new Maintenance(parts)
  const due = [maintenance.checkpointAt]
  parts.trace.during.sync = () => due.push(maintenance.checkpointAt)
  const calls = await parts.trace.of(Promise.all(range(3).map(() => maintenance.checkpoint())))
  t.strictSame(calls, ['sync', 'commit', 'sync', 'commit', 'sync', 'commit', 'done'])
  t.strictSame([...due, maintenance.checkpointAt], [1000, Infinity, 1030])
})

t.test('a checkpoint forgets deleted logs, and starts the drain if the journal is large', async (t) => {
  const parts = partsOf()
  const maintenance = new Maintenance(parts)
  const [kept, deleted] = [parts.add('j'), Object.assign(parts.add('j'), { isDeleted: true })]
  maintenance.undrained.add(kept).add(deleted)
  maintenance.checkpointer.dropped.push(deleted.state)
  maintenance.drain = { wake: () => parts.trace.note('wake drain') }
  t.ok((await parts.trace.of(maintenance.checkpoint())).some((call) => call.startsWith('wake drain')))
  t.strictSame([...maintenance.undrained], [kept])
})

t.test('space is freed three seconds after a deletion, with a full drain if the disk is full', async (t) => {
  const choices = { isFull: booleans, stops: ['never', 'before', 'meanwhile'], hasDrain: booleans, fails: booleans }
  await checkCombinations(t, choices, async ({ isFull, stops, hasDrain, fails }) => {
    const parts = partsOf()
    const { trace, clock, world } = parts
    const maintenance = new Maintenance(parts)
    const methods = ['schedule', 'drainAll', 'batchesDeleted'].map((name) => [name, () => trace.note(name)])
    if (hasDrain) maintenance.drain = { ...Object.fromEntries(methods), wake() {} }
    Object.assign(world, { isFull, isStopped: stops === 'before' })
    maintenance.scheduleReclaim()
    maintenance.scheduleReclaim()
    deepStrictEqual(clock.delays, stops === 'before' ? [] : [3000])
    world.isStopped = stops !== 'never'
    if (fails) trace.fail('commit', new Error('failed'))
    clock.fire(3000)
    deepStrictEqual(await trace.settled(), [
      ...(hasDrain && stops !== 'before' ? ['schedule'] : []),
      ...(stops === 'never' ? ['sync', 'commit'] : []),
      ...(stops === 'never' && hasDrain && !fails ? [isFull ? 'drainAll' : 'batchesDeleted'] : []),
    ])
    maintenance.scheduleReclaim()
    deepStrictEqual(clock.delays, stops === 'never' ? [3000] : [])
  })
})

t.test('the drain is scheduled if there is anything to drain, and starts immediately after an upgrade', async (t) => {
  const reason = ['none', 'oldFile', 'undrainedLog', 'laterLog', 'unmigrated', 'largeJournal']
  await checkCombinations(t, { reason }, async ({ reason }) => {
    const parts = partsOf()
    const { journal, clock, trace, writer } = parts
    const maintenance = new Maintenance(parts)
    maintenance.scheduleDrain()
    if (reason === 'oldFile') journal.files.push({ end: 5 })
    if (reason === 'undrainedLog') maintenance.undrained.add(parts.add('j'))
    writer.manifest.segmentsFrom = 3
    journal.bytesBelow = (position) => (reason === 'unmigrated' && position >= 3 ? 1 : 0)
    maintenance.startDrain()
    maintenance.startDrain()
    if (reason === 'laterLog') maintenance.undrained.add(parts.add('j'))
    if (reason === 'largeJournal') journal.bytesBelow = (position) => (position === Infinity ? 100 : 0)
    if (/none|later|large/.test(reason)) maintenance.scheduleDrain()
    deepStrictEqual(clock.delays, /File|Log/.test(reason) ? [45_000] : [])
    deepStrictEqual(await trace.settled(), /unmigrated|large/.test(reason) ? ['roll', 'sync', 'commit'] : [])
    maintenance.scheduleReclaim()
    await maintenance.close()
    deepStrictEqual(clock.delays, [])
  })
})

t.test('a startup resumes deletions, and closing waits for them', async (t) => {
  const parts = partsOf()
  const maintenance = new Maintenance(parts)
  maintenance.deleter.add({ ...parts.add('[b]').state.files.list[0], bytes: 0 })
  maintenance.opened()
  t.strictSame(await parts.trace.of(maintenance.close()), ['remove 1', 'done'])
})

t.test('format 3 reclaims space at startup and after checkpoints, until the store leaves that format', async (t) => {
  const parts = partsOf(3)
  const { trace, clock, journal } = parts
  const live = new LiveBytes(journal)
  const maintenance = new Maintenance({ ...parts, live })
  const [log, idle] = [parts.add('jjj^jjj^j'), parts.add('j')]
  Object.assign(log.state, { recordedStart: 3, trimmedTo: 6 })
  maintenance.opened()
  await trace.settled()
  t.strictSame([log.state.index.firstOffset, [...maintenance.dirty], clock.delays], [3, [log], [3000, 2]])
  clock.fire(2)
  await trace.settled()
  live.add(2, 0, 100)
  live.release(2, [idle.state.index.tail])
  await trace.of(maintenance.checkpoint())
  t.strictSame([log.state.index.firstOffset, live.uses(journal.files[0]), clock.delays], [6, false, [3000, 2]])
  idle.state.trimmedTo = 1
  await maintenance.leaveFormat3()
  t.strictSame([[...maintenance.dirty], idle.state.trimmedTo, clock.delays], [[log, idle], 0, [3000]])
  live.add(2, 0, 100)
  maintenance.checkpointer.dropped.push(idle.state)
  await maintenance.checkpoint()
  t.equal(live.uses(journal.files[0]), true, 'the live bytes are no longer maintained')
})

t.test('leaving format 3 waits for the current step of the reclaimer', async (t) => {
  const parts = partsOf(3)
  parts.journal.remove = () => parts.trace.call('remove')
  const maintenance = new Maintenance({ ...parts, live: new LiveBytes(parts.journal) })
  maintenance.opened()
  t.strictSame(await parts.trace.of(maintenance.leaveFormat3()), ['remove', 'done'])
})

t.test('the deleter turns to new files after each log, reads only keys, and stops between two scans', async (t) => {
  const row = [
    ['nothing', 'lock, commit, done', 14],
    ['file', 'lock, commit, lock, remove 1, commit, done', 14],
    ['early wake', 'lock, commit, lock, commit, done', 14],
    ['stop', 'lock, done', 1],
    ['late stop', 'lock, done', 7],
    ['many records', 'lock, commit, commit, done', 14],
  ]
  await checkCombinations(t, { row }, async ({ row: [event, calls, scans] }) => {
    const parts = partsOf()
    const { trace, index, segments, world } = parts
    segments.lock.run = (job) => trace.call('lock').then(job)
    const deleter = new Deleter(parts)
    deleter.wake()
    const put = (page) => ({ type: 'put', key: tableKey(table.page, 7, page), value: Buffer.alloc(0) })
    await index.write(range(event === 'many records' ? 512 : 1).map(put))
    const addFile = () => {
      deleter.add({ ...parts.add('[b]').state.files.list[0], bytes: 0 })
      deleter.wake()
    }
    const scan = index.scan.bind(index)
    index.scan = (keys, keysOnly) => {
      if (index.scans.length === 0 && event === 'file') addFile()
      if (index.scans.length === { stop: 0, 'late stop': 6 }[event]) world.isStopped = true
      if (event === 'many records' && index.scans.length === 1) deepStrictEqual(index.records.size, 0)
      return scan(keys, keysOnly)
    }
    for (const log of [7, 8]) deleter.add(log)
    deleter.wake()
    const removeLog = segments.removeLog.bind(segments)
    segments.removeLog = async (log) => (event === 'early wake' && log === 8 ? deleter.wake() : removeLog(log))
    deepStrictEqual([(await trace.of(deleter.settled())).join(', '), index.scans.length], [calls, scans])
    deepStrictEqual(
      index.scans.filter((one) => !one.endsWith('keys')),
      [],
    )
    deleter.wake()
    if (!event.includes('stop')) deepStrictEqual(await trace.settled(), [])
  })
})
