/** Tests the options and defaults of a store, its descriptions of itself, and its upgrade to format 4. */
import { deepStrictEqual } from 'node:assert'
import fs, { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { deferred } from '../../storage/deferred.ts'
import { changedFile, wrapFolder } from '../../storage/disk/folder.ts'
import { firstPosition } from '../../storage/journal/entry.ts'
import { openLevel } from '../../storage/leveldb/database.ts'
import { isCorruption, StorageError } from '../../storage/types.ts'
import { assertRejects, containing } from '../support/assertions.ts'
import { booleans, checkCombinations } from '../support/combinations.ts'
import { systemError } from './call-trace.ts'
import { identity } from './content.ts'
import { replaceBuiltins } from './disk/builtins.ts'
import { reserveWith } from './failing-disk.ts'
import { appendMetadata, appendOne, drain, partition, temporaryDirectory } from './stores.ts'
import { TracedDisk } from './traced-store.ts'

const formatIn = (directory) => readFileSync(join(directory, 'samsa-format'), 'utf8')

t.test('a storage error has a kind and a cause, and only the kind `corrupt` counts as corruption', async (t) => {
  const error = new StorageError('corrupt', 'bad', { cause: 1 })
  t.strictSame([error.name, error.kind, error.message, error.cause], ['StorageError', 'corrupt', 'bad', 1])
  t.strictSame([error, new StorageError('io', ''), { kind: 'corrupt' }].map(isCorruption), [true, false, false])
})

t.test('a new store has format 4 unless format 3 is requested, and keeps its format', async (t) => {
  await checkCombinations(t, { format: [undefined, 3, 4] }, async (options) => {
    const disk = new TracedDisk()
    const store = await disk.open(options)
    const format = options.format ?? 4
    deepStrictEqual([store.layout().format, store.keptLogs, store.closedCleanly], [format, true, false])
    deepStrictEqual((await disk.open({ format: 7 - format })).layout().format, format)
  })
})

t.test('the identity and the history are flushed before their promises resolve', async (t) => {
  const disk = new TracedDisk()
  const store = await disk.open()
  await disk.trace.settled()
  t.strictSame([store.identity, store.history], [undefined, undefined])
  const voters = [{ id: 1, directoryId: 'd', address: 'a:1' }]
  t.strictSame(await disk.trace.of(store.saveIdentity({ ...identity, initialVoters: voters, other: 1 })), [
    'commit',
    'done',
  ])
  t.strictSame(await disk.trace.of(store.saveHistory({ runNumber: 3 })), ['commit', 'done'])
  await appendMetadata(store, [{ epoch: 1, bytes: Buffer.of(1) }])
  const next = await disk.open()
  t.strictSame([next.identity, next.history], [{ ...identity, initialVoters: voters }, { runNumber: 3 }])
  await next.saveIdentity({ ...identity, initialVoters: undefined })
  t.strictSame(next.identity, identity, 'format 1 has no initial voters')
  for await (const { epoch } of next.salvagedMetadata()) t.equal(epoch, 1)
})

t.test('a store reports its memory and the sizes of its files before and after its upgrade', async (t) => {
  const disk = new TracedDisk()
  let free = Infinity
  const store = await disk.open({ format: 3, tailCacheBytes: 400, reserve: reserveWith(() => free) })
  const logs = await Promise.all([1, 2].map((n) => store.logs.open(partition(n))))
  const appends = logs.map((log) => appendOne(log, { producerId: 1 }))
  t.strictSame(store.memoryUse, { tailCache: 2 * (61 + 256), writeQueue: 2 * (61 + 48), drain: 0 })
  await Promise.all(appends)
  t.strictSame(store.memoryUse, { tailCache: 61 + 256, writeQueue: 0, drain: 0 })
  const journalBytes = store.logs.journal.end - firstPosition
  const common = {
    segmentBytes: 0,
    drainProblem: undefined,
    missingFiles: [],
    unreadableFile: undefined,
    producers: 2,
    isDiskSlow: false,
  }
  t.strictSame(store.layout(), { ...common, format: 3, journalBytes, unmigratedBytes: journalBytes })
  free = 0
  await store.upgradeFormat()
  await drain(store)
  const stuck = store.layout()
  t.strictSame(
    [stuck.unmigratedBytes, stuck.drainProblem],
    [journalBytes, 'copying 61 bytes: no space left on the device'],
  )
  free = Infinity
  await drain(store)
  t.strictSame(store.layout(), { ...common, format: 4, journalBytes: 48, unmigratedBytes: 0, segmentBytes: 122 })
})

t.test('a deferred drain starts on request, once the store has format 4, and names its folders', async (t) => {
  const order = ['start upgrade', 'upgrade start', 'upgrade', 'start', 'close start']
  await checkCombinations(t, { order, format: [3, 4] }, async ({ order, format }) => {
    const disk = new TracedDisk()
    const store = await disk.open({ format, defersDrain: true })
    await appendOne(await store.logs.open(partition(1)))
    const steps = {
      start: () => store.startDrain(() => 'orders'),
      upgrade: () => store.upgradeFormat(),
      close: () => store.close(),
    }
    for (const step of order.split(' ')) await steps[step]()
    const drains = /^(?!close).*start/.test(order) && (format === 4 || order.includes('upgrade'))
    deepStrictEqual([store.logs.maintenance.drain !== undefined, store.logs.direct !== undefined], [drains, drains])
    await drain(store)
    deepStrictEqual(await disk.namesIn('segments'), drains ? [`orders-0.1/${'0'.repeat(20)}.1.log`] : [])
  })
})

t.test('concurrent upgrades share one commit, and the drain starts only after the reclaimer has stopped', async (t) => {
  await checkCombinations(t, { hasLog: booleans }, async ({ hasLog }) => {
    const disk = new TracedDisk()
    const { trace } = disk
    const store = await disk.open({ format: 3 })
    const { logs } = store
    if (hasLog) await logs.open(partition(1))
    await trace.settled()
    const { end } = logs.journal
    logs.maintenance.leaveFormat3 = () => trace.call('stop reclaimer')
    logs.useSegments = () => trace.note('start drain')
    trace.during['stop reclaimer'] = () => store.startDrain(() => undefined)
    const calls = await trace.of(Promise.race([store.upgradeFormat(), store.upgradeFormat()]))
    deepStrictEqual(calls, ['commit', 'stop reclaimer', 'start drain', 'done'])
    deepStrictEqual(
      [disk.manifest.segmentsFrom, await trace.of(store.upgradeFormat())],
      [hasLog ? end : firstPosition, ['done']],
    )
  })
})

t.test('an upgrade needs twice the space of the remaining batches of format 2, and an open store', async (t) => {
  const choices = { hasOlder: booleans, bytes: [0, 100], lacking: [0, 1], closes: booleans }
  await checkCombinations(t, choices, async ({ hasOlder, bytes, lacking, closes }) => {
    const store = await new TracedDisk().open({ format: 3, reserve: reserveWith(() => 2 * bytes - lacking) })
    Object.defineProperty(store.logs.journal, 'hasOlder', { value: hasOlder })
    store.logs.live.add(1, 1, bytes - 48)
    store.logs.useSegments = () => {}
    if (closes) await store.close()
    const isFull = hasOlder && bytes > 0 && lacking > 0
    deepStrictEqual(
      await store.upgradeFormat().catch(({ kind }) => kind),
      isFull ? 'full' : closes ? 'closed' : undefined,
    )
    store.logs.live.removeLog(1)
    if (!closes) await store.upgradeFormat()
    deepStrictEqual(store.layout().format, closes ? 3 : 4)
  })
})

t.test('a failed startup closes everything that it has opened', async (t) => {
  const failing = () => {
    throw systemError('EIO')
  }
  const row = [
    [{ bootId: failing }, ['close index', 'rejected: EIO']],
    [{ openSegments: failing }, ['close index', 'rejected: io']],
    [{}, ['commit', 'close journal', 'close segments', 'close index', 'rejected: full']],
  ]
  await checkCombinations(t, { row }, async ({ row: [options, calls] }) => {
    const disk = new TracedDisk()
    disk.trace.fail('commit', new StorageError('full', 'no space'))
    deepStrictEqual(new Set(await disk.trace.of(disk.open(options))), new Set(calls))
  })
})

t.test('injected faults apply to the journal, the index and the reserve', async (t) => {
  const disk = new TracedDisk()
  let fault = 'pass'
  const store = await disk.open({ faults: { write: () => fault } })
  const log = await store.logs.open(partition(1))
  fault = 'full'
  await assertRejects(t, appendOne(log), { kind: 'full' })
  await assertRejects(t, store.logs.index.write([], false), { kind: 'full' })
  disk.clock.fire(0)
  await disk.trace.settled()
  t.equal(store.logs.state, 'full')
})

t.test('the format file of a directory follows its index, and never falls', async (t) => {
  const [disk, directory] = [new TracedDisk(), temporaryDirectory()]
  const first = await disk.open({ directory, format: 3, reserveBytes: 1 })
  t.strictSame([formatIn(directory), readdirSync(directory).sort()], ['3\n', ['journal', 'samsa-format', 'segments']])
  await first.close()
  writeFileSync(join(directory, 'samsa-format'), '2\n')
  const failing = disk.open({ directory, bootId: () => Promise.reject(new Error('failed')) })
  await assertRejects(t, failing, { message: 'failed' })
  t.equal(formatIn(directory), '3\n', 'the format is raised before anything else is written')

  const second = await disk.open({ directory })
  await disk.trace.settled()
  let closed: Promise<string> | undefined
  disk.trace.during.commit = () => void (closed = second.close().then(() => formatIn(directory)))
  const upgrading = second.upgradeFormat().catch(({ kind }) => kind)
  t.strictSame([await upgrading, await closed], ['closed', '4\n'], 'closing waits for the format file')

  const third = await disk.open({ directory })
  await third.upgradeFormat()
  await third.close()
  writeFileSync(join(directory, 'samsa-format'), '')
  await (await disk.open({ directory })).close()
  t.equal(formatIn(directory), '4\n')
  await assertRejects(
    t,
    new TracedDisk().open({ directory }),
    containing(`${directory}: the index is damaged: it is empty`),
  )
})

const skip = process.platform === 'win32' && 'Windows cannot sync a directory'

t.test(
  'every startup syncs the folders before it writes, and the first one also syncs the parents',
  { skip },
  async (t) => {
    const [disk, home] = [new TracedDisk(), temporaryDirectory()]
    const directory = join(home, 'node')
    const traced =
      (name, action) =>
      (path, ...rest) => {
        const label = path === home ? 'parent' : basename(path)
        return path.startsWith(home)
          ? disk.trace.call(`${name} ${label}`, () => action(path, ...rest))
          : action(path, ...rest)
      }
    replaceBuiltins(t, fs.promises, ({ mkdir, open, writeFile }) => ({
      mkdir: traced('mkdir', mkdir),
      open: traced('sync', open),
      writeFile: traced('write', writeFile),
    }))
    const folders = ['mkdir node', 'mkdir journal', 'mkdir segments', 'sync node']
    const opening = disk.open({ directory })
    const calls = await disk.trace.of(opening)
    t.strictSame(calls.slice(0, 9), [
      ...folders,
      'commit',
      'sync parent',
      'write samsa-format.new',
      'sync node',
      'commit',
    ])
    await disk.trace.of((await opening).close())
    const later = await disk.trace.of(disk.open({ directory }))
    t.strictSame(
      later.filter((call) => !/^(commit|sync|remove)$/.test(call)),
      [...folders, 'done'],
    )
  },
)

t.test('a store in a directory holds its reserve, and closing waits for that', async (t) => {
  const [disk, directory] = [new TracedDisk(), temporaryDirectory()]
  const store = await disk.open({ directory, reserveBytes: 1 })
  disk.clock.fire(1000)
  await disk.trace.settled()
  await store.close()
  t.equal(existsSync(join(directory, 'samsa-reserve')), true)

  const reserve = { hold: () => disk.trace.call('hold') }
  const next = await disk.open({ reserve })
  await disk.trace.settled()
  next.logs.sync = async () => {}
  disk.clock.fire(1000)
  next.logs.journal.close = () => disk.trace.call('close journal')
  const closing = deferred()
  disk.trace.during.hold = () => {
    closing.resolve(next.close())
    return turn()
  }
  const calls = await disk.trace.of(closing.promise)
  t.strictSame([calls.filter((call) => call.includes('hold')), calls.slice(-2)], [['hold'], ['close journal', 'done']])
})

t.test('replaced files count as a loss, unless the store was closed or is a complete copy', async (t) => {
  const directory = temporaryDirectory()
  const options = {
    directory,
    openJournal: (open) => ({
      ...wrapFolder(open(), (file) => changedFile(file, { sync: async () => {} })),
      sync: async () => {},
    }),
  }
  let disk = new TracedDisk()
  let store = await disk.open(options)
  await store.saveHistory({ runNumber: 1 })
  await checkCombinations(
    t,
    { end: ['killed', 'complete', 'closed'], isReplaced: booleans },
    async ({ end, isReplaced }) => {
      await store.lossReported()
      await store.logs.flush()
      const { journalFile } = disk.manifest
      store.logs.journal.onNewFile()
      if (end === 'closed') {
        await store.close()
        deepStrictEqual([disk.manifest.journalFile, disk.clock.delays], [undefined, []])
      } else await store.logs.journal.close()
      disk = disk.copy()
      disk.changeManifest({ journalFile: { ...journalFile, ...(isReplaced && { ino: -1 }) } })
      store = await disk.open({ ...options, isCompleteCopy: end === 'complete' })
      deepStrictEqual(store.keptLogs, end !== 'killed' || !isReplaced)
    },
  )
  await store.close()
})

t.test('a journal file that recovery replaces is forgotten first, unless it was replaced already', async (t) => {
  const [disk, directory] = [new TracedDisk(), temporaryDirectory()]
  await disk.open({ directory })
  const name = '9999999999999999.journal'
  writeFileSync(join(directory, 'journal', name), '')
  const { ino, birthtimeMs } = fs.statSync(join(directory, 'journal', name))
  await checkCombinations(t, { isReplaced: booleans }, async ({ isReplaced }) => {
    await disk.trace.settled()
    disk.changeManifest({ journalFile: { name, ino: isReplaced ? -1 : ino, birthtimeMs } })
    let isKnown
    disk.trace.during.sync = () => (isKnown = disk.manifest.journalFile !== undefined)
    const [first] = await disk.trace.of(disk.open({ directory }))
    deepStrictEqual([first, isKnown], isReplaced ? ['sync', true] : ['commit', false])
  })
})

t.test('errors name a store without a directory as "memory"', async (t) => {
  await checkCombinations(t, { fields: [{ commit: 99 }, { nextLog: 5 }] }, async ({ fields }) => {
    const disk = new TracedDisk()
    await disk.open()
    disk.changeManifest(fields)
    deepStrictEqual(await disk.open().catch(({ message }) => message.split(':', 2)), [
      'memory',
      ' the index is damaged',
    ])
  })
})

t.test('remaining batches of format 2 are no proof that a store has kept its writes', async (t) => {
  const [disk, directory] = [new TracedDisk(), temporaryDirectory()]
  await disk.open({ directory })
  await (await openLevel(join(directory, 'batches'), true, {})).close()
  const store = await disk.open({ directory, defersDrain: true, bootId: async () => 'after a reboot' })
  t.strictSame([store.logs.journal.hasOlder, store.keptLogs], [true, false])
  await store.lossReported()
  await store.close()
  const next = await disk.open({ directory, defersDrain: true })
  t.equal(next.keptLogs, true, 'the store is not converted again')
  await next.close()
  disk.changeManifest({ nextLog: 5 })
  // The database of format 2 is unlocked before the index, whose lock protects the directory.
  disk.trace.during['close index'] = async () => (await openLevel(join(directory, 'batches'), false, {})).close()
  const calls = await disk.trace.of(disk.open({ directory }))
  t.strictSame(calls.slice(-2), ['close index', 'rejected: corrupt'])
})

t.test('the index keeps commit entries for as long as its write buffers may hold them', async (t) => {
  await checkCombinations(t, { index: [undefined, { writeBufferBytes: 1 }] }, async ({ index }) => {
    const disk = new TracedDisk()
    const store = await disk.open({ index })
    for (let runNumber = 0; runNumber < 70; runNumber++) await store.saveHistory({ runNumber })
    deepStrictEqual(disk.manifest.firstCommit > 1, index !== undefined)
  })
})
