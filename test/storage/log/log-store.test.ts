/** Tests what the log store writes and waits for, and how it behaves after a failed write. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { fileName } from '../../../storage/journal/journal-file.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { systemError } from '../call-trace.ts'
import { noSpace } from '../failing-disk.ts'
import { appendOne, drain, partition } from '../stores.ts'
import { TracedDisk } from '../traced-store.ts'

const ioError = new StorageError('io', 'failed')
const writesIn = (calls) => calls.filter((call) => !call.startsWith('close '))

/** Opens a new store with one log, which has one batch. */
async function opened(options = {}) {
  const disk = new TracedDisk()
  const store = await disk.open(options)
  const log = await store.logs.open(partition(1))
  await appendOne(log)
  await disk.trace.settled()
  return { disk, store, log, logs: store.logs, trace: disk.trace, clock: disk.clock }
}

t.test('opening, deleting and verifying a log wait until the earlier entries are stored', async (t) => {
  const { logs, trace, log } = await opened()
  // The drain's throttle holds back all writes until the next turn.
  const held = (operation) => {
    logs.queue.allowUntil(0)
    void trace.call('held').then(() => logs.queue.allowUntil(Infinity))
    return trace.of(operation)
  }
  const [first, second] = [logs.open(partition(2)), logs.open(partition(2))]
  t.strictSame(await held(Promise.race([first, second])), ['held', 'write create', 'done'])
  t.equal(await first, await second)
  t.strictSame([logs.logCount, logs.partitions(), logs.isStalled], [2, [partition(1), partition(2)], false])
  t.strictSame([...logs.maintenance.dirty], [log, await first])
  t.strictSame(await held(logs.delete(partition(2))), ['held', 'write drop', 'done'])
  t.strictSame(await trace.of(logs.delete(partition(2))), ['done'])
  t.strictSame([logs.logCount, [...logs.maintenance.dirty]], [1, [log]])
  void appendOne(log)
  t.equal(logs.unstoredBytes, 48 + 61)
  const progress = []
  await held(logs.verify(partition(1), (bytes) => progress.push(bytes)))
  t.strictSame(progress, [122])
  t.strictSame(await logs.verify(partition(2)), [{ from: -1, to: -1, fault: 'there is no such log' }])
})

t.test('high watermarks of known logs are saved in one unflushed write, at most at the stored end', async (t) => {
  const { logs, trace, log } = await opened()
  const save = (...numbers) =>
    logs.saveHighWatermarks(numbers.map((n) => ({ topicPartition: partition(n), highWatermark: 2 })))
  t.strictSame(await trace.of(save(2)), ['done'])
  t.strictSame(await trace.of(save(2, 1)), ['write index', 'done'])
  t.strictSame(
    [1, 2].map((n) => logs.savedHighWatermark(partition(n))),
    [log.storedEndOffset, undefined],
  )
})

t.test('a write is flushed within a second, and saved by a checkpoint after `checkpointBytes`', async (t) => {
  const { trace, log, clock } = await opened({ checkpointBytes: 10_000 })
  clock.fire(1000)
  t.ok((await trace.settled()).includes('sync'))
  const commits = async (size) => (await trace.of(appendOne(log, { payload: Buffer.alloc(size) }))).includes('commit')
  t.strictSame({ small: await commits(5000), large: await commits(5000) }, { small: false, large: true })
})

t.test('after a fatal error, the failure is recorded and reported once, and nothing is written', async (t) => {
  const causes = {
    journal({ disk, log }) {
      disk.journalError = ioError
      return appendOne(log)
    },
    sync({ trace, logs }) {
      trace.fail('sync', systemError('ENOSPC'))
      return logs.flush()
    },
    commit({ trace, logs }) {
      trace.fail('commit', ioError)
      return logs.checkpoint()
    },
    watermark({ trace, logs }) {
      trace.fail('write index', ioError)
      return logs.saveHighWatermarks([{ topicPartition: partition(1), highWatermark: 1 }])
    },
  }
  await checkCombinations(t, { cause: Object.values(causes) }, async ({ cause }) => {
    const world = await opened()
    const { trace, logs, store, clock, disk } = world
    deepStrictEqual((await trace.of(cause(world))).slice(-2), ['fatal io', 'rejected: io'])
    logs.fail(ioError)
    logs.scheduleReclaim()
    clock.fire(1000)
    deepStrictEqual([logs.state, logs.isHalted, logs.resume(), clock.delays], ['failed', false, false, []])
    const calls = [
      logs.open(partition(2)),
      logs.delete(partition(1)),
      logs.saveHighWatermarks([]),
      store.saveHistory({}),
    ]
    deepStrictEqual(await Promise.all(calls.map((call) => call.catch(({ kind }) => kind))), ['io', 'io', 'io', 'io'])
    deepStrictEqual([logs.logCount, await logs.verify(partition(1), () => {})], [1, []])
    deepStrictEqual(writesIn(await trace.of(store.close())), ['done'])
    deepStrictEqual((await disk.namesIn('journal')).filter((name) => name.endsWith('.failed')).length, 1)
    deepStrictEqual((await trace.of(disk.open())).slice(-2), ['remove', 'done'])
    deepStrictEqual((await disk.namesIn('journal')).filter((name) => name.endsWith('.failed')).length, 0)
  })
})

t.test('a full disk stops all writes, then only appends, and listeners learn of each change once', async (t) => {
  const { logs, trace, log, disk, clock, store } = await opened()
  logs.onFull((isFull) => trace.note(`full: ${isFull}`))
  logs.onHalt(() => trace.note('halted'))
  assertThrows(t, () => logs.restart(), /only a halted store/)
  t.equal(logs.resume(), false)
  disk.journalError = noSpace
  t.strictSame(await trace.of(appendOne(log)), ['full: true', 'halted', 'rejected: full'])
  logs.fail(noSpace)
  clock.fire(1000)
  logs.onHalt(() => trace.note('halted'))
  t.strictSame([await trace.settled(), logs.state, logs.isHalted, logs.resume()], [['halted'], 'full', true, false])
  t.strictSame([log.logEndOffset, clock.delays, disk.logger.lines.length], [1, [], 1])

  logs.restart()
  t.ok(clock.delays.includes(3000), 'space is reclaimed')
  t.strictSame(await trace.of(appendOne(log)), ['rejected: full'])
  logs.fail(noSpace)
  t.strictSame(await trace.settled(), ['halted'])
  logs.restart()
  clock.fire(3000)
  await trace.settled()
  await logs.maintenance.drain.close()
  t.equal(store.layout().segmentBytes, 61, 'the journal is drained immediately')
  t.strictSame([logs.resume(), logs.state], [true, 'open'])
  t.strictSame(await trace.of(appendOne(log)), ['full: false', 'write batch', 'done'])
})

t.test('a commit that failed on a full disk is repeated once the index is reopened', async (t) => {
  const { logs, trace, store, disk } = await opened()
  trace.fail('commit', noSpace)
  const saving = store.saveHistory({ runNumber: 1 })
  await trace.settled()
  assertThrows(t, () => logs.restart(), { kind: 'full' })
  disk.clock.fire(0)
  await saving
  t.strictSame([store.history, logs.isHalted], [{ runNumber: 1 }, false])
})

t.test('a full disk rolls back the position of a checkpoint and the released batches of format 3', async (t) => {
  const { logs, trace, log, disk } = await opened({ format: 3 })
  disk.journalError = noSpace
  const { end } = logs.journal
  const trim = log.trim.bind(log)
  log.trim = () =>
    trace
      .settled()
      .then(() => logs.restart())
      .then(trim)
  void appendOne(log, { payload: Buffer.alloc(10) })
  log.truncateTo(1).catch(() => {})
  await logs.checkpoint()
  t.strictSame([disk.manifest.applied, logs.live.sizeOf(logs.journal.files[0])], [end, 109])
})

t.test('a deletion on a full disk waits until the store writes again, fails or is closed', async (t) => {
  const row = [
    [({ logs }) => logs.restart(), 'done'],
    [({ logs }) => [logs.restart(), logs.fail(noSpace), setImmediate(() => logs.restart())], 'done'],
    [({ logs }) => logs.fail(ioError), 'rejected: io'],
    [({ store }) => store.close(), 'rejected: full'],
  ]
  await checkCombinations(t, { row }, async ({ row: [end, outcome] }) => {
    const world = await opened()
    const { logs, trace } = world
    logs.fail(noSpace)
    const deleting = logs.delete(partition(1)).then(
      () => 'done',
      ({ kind }) => `rejected: ${kind}`,
    )
    deepStrictEqual([await trace.settled(), logs.logCount], [[], 1])
    await end(world)
    deepStrictEqual([await deleting, logs.logCount], [outcome, outcome === 'done' ? 0 : 1])
  })
})

t.test('a closed store rejects all calls, and its timers write nothing', async (t) => {
  const { trace, store, logs, log, clock } = await opened()
  await log.deleteTo(1)
  await trace.of(store.close())
  await store.close()
  for (const delay of [...clock.delays]) clock.fire(delay)
  t.strictSame(await trace.settled(), [])
  await assertRejects(t, logs.open(partition(2)), { kind: 'closed' })
  await assertRejects(t, store.saveHistory({}), { kind: 'closed' })
})

t.test('a shutdown is not clean if a write fails, which is an error unless the disk is full', async (t) => {
  const choices = { error: [noSpace, ioError], failing: ['commit', 'marker', 'earlier'] }
  await checkCombinations(t, choices, async ({ error, failing }) => {
    const { trace, store, disk } = await opened()
    if (failing === 'marker') trace.during.commit = () => void (disk.journalError = error)
    else trace.fail('commit', error)
    const earlier = failing === 'earlier' ? store.saveHistory({}).catch(({ kind }) => kind) : undefined
    await trace.settled()
    const outcome = error === ioError && failing !== 'earlier' ? 'rejected: io' : 'done'
    deepStrictEqual((await trace.of(store.close())).at(-1), outcome)
    deepStrictEqual(await earlier, earlier && (error === ioError ? 'io' : 'closed'))
    deepStrictEqual((await disk.open()).closedCleanly, false)
  })
})

t.test('a commit that is in flight during the shutdown precedes the marker of the clean shutdown', async (t) => {
  const { trace, store, disk } = await opened()
  trace.during.commit = () => void setImmediate(() => void store.saveHistory({}).catch(() => {}))
  await store.close()
  t.equal((await disk.open()).closedCleanly, true)
  const other = await opened()
  other.trace.during.commit = () => void other.store.saveHistory({}).catch(() => {})
  await other.store.close()
  t.equal((await other.disk.open()).closedCleanly, true)
})

t.test('a startup commits before it returns, and saves the logs only if the journal has changed them', async (t) => {
  await checkCombinations(
    t,
    { end: ['closed', 'saved', 'killed'], isDrained: booleans },
    async ({ end, isDrained }) => {
      const { store, logs, disk, trace, log } = await opened()
      if (isDrained) await drain(store)
      else await logs.checkpoint()
      if (end === 'closed') await store.close()
      if (end === 'killed') await log.deleteTo(1)
      await trace.settled()
      const [before, record] = [disk.manifest, disk.index.records.get(disk.index.keysOf(table.log)[0])]
      const next = await disk.open()
      deepStrictEqual(
        [next.closedCleanly, next.keptLogs, disk.manifest.commit > before.commit],
        [end === 'closed', true, true],
      )
      deepStrictEqual(disk.manifest.applied > before.applied, end !== 'closed')
      deepStrictEqual(disk.index.records.get(disk.index.keysOf(table.log)[0]) !== record, end === 'killed')
      deepStrictEqual(next.logs.maintenance.undrained.size, isDrained && end !== 'killed' ? 0 : 1)
    },
  )
})

t.test('a startup completes the deletion of a log at whichever step it was interrupted', async (t) => {
  await checkCombinations(t, { isSaved: booleans }, async ({ isSaved }) => {
    const { store, logs, disk } = await opened()
    await drain(store)
    await logs.saveHighWatermarks([{ topicPartition: partition(1), highWatermark: 1 }])
    await logs.delete(partition(1))
    logs.maintenance.deleter.wake = () => {}
    if (isSaved) await store.close()
    const next = await disk.open()
    await next.logs.maintenance.deleter.settled()
    const record = disk.index.records.get(disk.index.keysOf(table.log)[0]).subarray(0, -4).toString()
    deepStrictEqual([next.logs.logCount, await disk.namesIn('segments'), record], [0, [], '{"gone":true}'])
    deepStrictEqual(disk.index.keysOf(table.highWatermark), [])
  })
})

t.test('after journal entries are lost, no log is created and no file is deleted until that is reported', async (t) => {
  await checkCombinations(t, { isLost: booleans, format: [3, 4] }, async ({ isLost, format }) => {
    const { logs, disk, trace } = await opened({ format })
    await logs.flush()
    await logs.open(partition(2))
    await logs.flush()
    const stray = `t-0.9/${'0'.repeat(20)}.5.log`
    disk.segments.create(stray)
    const [name] = await disk.namesIn('journal')
    const file = disk.journal.open(name)
    const content = Buffer.alloc(file.bytes)
    file.readSync(content, 0)
    // The first of the two create markers becomes unreadable.
    if (isLost) content[content.indexOf('topicId')] ^= 1
    void file.write([content], 0, true)
    await trace.settled()
    const opening = disk.open()
    const calls = await trace.of(opening)
    const next = await opening
    deepStrictEqual(
      calls.filter((call) => /during (commit|remove segment)/.test(call)),
      [],
    )
    deepStrictEqual([next.keptLogs, disk.manifest.lostSteps], [!isLost, isLost])
    deepStrictEqual(await disk.namesIn('segments'), isLost || format === 3 ? [stray] : [])
    deepStrictEqual(
      await next.logs.open(partition(3)).then(
        () => 'created',
        ({ kind }) => kind,
      ),
      isLost ? 'corrupt' : 'created',
    )
    await trace.settled()
    deepStrictEqual(await trace.of(next.lossReported()), isLost ? ['commit', 'done'] : ['done'])
    await next.logs.open(partition(3))
    const last = await disk.open()
    deepStrictEqual([last.keptLogs, last.logs.logCount], [true, isLost ? 2 : 3])
  })
})

t.test('a startup deletes an empty journal file before it writes, and a failed drain is fatal', async (t) => {
  const { disk, store, logs, trace } = await opened()
  await store.close()
  disk.journal.create(fileName(logs.journal.end))
  await trace.settled()
  const opening = disk.open({ reserve: { free: () => Promise.reject(ioError) } })
  const calls = await trace.of(opening)
  t.ok(calls.slice(0, calls.indexOf('commit')).includes('remove'))
  t.strictSame(await trace.of(drain(await opening)), ['fatal io', 'done'])
})

t.test('closing a full store rejects the commits that wait for space, such as a commit of the deleter', async (t) => {
  const { store, logs, trace } = await opened()
  await logs.delete(partition(1))
  trace.during.commit = () => trace.fail('commit', noSpace)
  const halted = new Promise((resolve) => logs.onHalt(resolve))
  await Promise.all([logs.checkpoint(), halted])
  await trace.settled()
  t.strictSame(writesIn(await trace.of(store.close())), ['done'])
})

t.test('appends that are truncated before they are stored do not count as stored', async (t) => {
  const { log } = await opened()
  const ends = []
  // The first write is large, so the later entries are written separately.
  log.write([tinyBatch({ base: 1, count: 5, payload: Buffer.alloc(1 << 20) })], () => ends.push(log.storedEndOffset))
  void log.truncateTo(1)
  await appendOne(log, { count: 3 })
  t.strictSame([...ends, log.storedEndOffset], [1, 4])
})

t.test('logs of format 3 are saved in format 4 at the first startup after an interrupted upgrade', async (t) => {
  const { disk, store } = await opened({ format: 3 })
  await store.close()
  disk.changeManifest({ segmentsFrom: disk.manifest.applied })
  await disk.open({ defersDrain: true })
  t.ok(disk.index.records.get(disk.index.keysOf(table.log)[0]).includes('"tail":[0,1]'))
})
