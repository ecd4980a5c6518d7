/** Tests when the drain runs a round, how it throttles appends, and which journal files it deletes. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { firstPosition } from '../../../storage/journal/entry.ts'
import { Drain } from '../../../storage/segments/drain.ts'
import { StorageError } from '../../../storage/types.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { ManualClock, range, systemError } from '../call-trace.ts'
import { keepingLogger } from '../stores.ts'
import { Layouts } from './layouts.ts'

const delayMs = 45_000

/** Creates a drain for a journal whose files end at `ends`. A round starts at 1,000 bytes. */
function draining(ends, layouts = [], first = 0) {
  const world = new Layouts()
  const { trace } = world
  const journal = {
    files: ends.map((end, i) => ({ first: ends[i - 1] ?? first, end })),
    end: ends.at(-1),
    bytesBelow: () => journal.end - journal.files[0].first,
    grow: (bytes) => (journal.files.at(-1).end = journal.end += bytes),
    roll() {
      trace.note('roll')
      trace.during.checkpoint ??= () => journal.files.push({ first: journal.end, end: journal.end })
    },
    remove: (files) =>
      trace.call(`remove [${files.map(({ end }) => end - first).join()}]`, () => journal.files.splice(0, files.length)),
    removeOlder: () => trace.call('remove older'),
  }
  const logs = layouts.map((layout) => world.log(layout))
  const allowed = []
  const parts = {
    ...world,
    journal,
    limits: { ...world.limits, drainBytes: 1000, drainDelayMs: delayMs },
    queue: { stored: () => trace.call('stored'), allowUntil: (position) => allowed.push(position) },
    writer: { manifest: { applied: 0 } },
    clock: new ManualClock(),
    logger: keepingLogger(),
    undrained: new Set(logs),
    staged: new Set(),
    isStopped: () => world.isStopped === true,
    checkpoint: () => trace.call('checkpoint', () => (parts.writer.manifest.applied = world.applied ?? journal.end)),
    fail: ({ kind }) => trace.note(`fail ${kind}`),
  }
  return { ...parts, world, logs, allowed, drain: new Drain(parts) }
}

const removals = (calls) => calls.filter((call) => /^(roll|remove)/.test(call))

t.test('a round copies the batches, saves their locations, and only then deletes the journal files', async (t) => {
  const { drain, trace, clock, undrained, logger } = draining([1, 50], ['jj'])
  drain.schedule()
  drain.schedule()
  t.strictSame(clock.delays, [delayMs])
  t.strictSame(await trace.of(drain.drainAll()), [
    ...['roll', 'stored', 'read 2', 'write 1 at 0', 'sync 1', 'sync names'],
    ...['checkpoint', 'stored', 'remove [1,50]', 'done'],
  ])
  t.strictSame([clock.delays, undrained.size, drain.problem, logger.lines], [[], 0, undefined, []])
  drain.schedule()
  clock.fire(delayMs)
  t.strictSame(removals(await trace.settled()), ['roll', 'remove [50]'])
})

t.test('the journal size that starts a round grows with the number of logs, by at most a factor of 16', async (t) => {
  const row = [
    [0, 1000],
    [256, 1000],
    [512, 2000],
    [5000, 16_000],
  ]
  await checkCombinations(t, { row, lacking: [0, 1] }, async ({ row: [size, bytes], lacking }) => {
    const { drain, trace, undrained } = draining([bytes - lacking])
    Object.defineProperty(undrained, 'size', { value: size })
    drain.wake()
    drain.wake()
    deepStrictEqual(removals(await trace.settled()), lacking === 0 ? ['roll', `remove [${bytes}]`] : [])
  })
})

t.test('a round covers at least one file, and at most half the free space or 48 times the starting size', async (t) => {
  const row = [
    [[10, 20, 30], 60, ['roll', 'remove [10,20,30]']],
    [[10, 20, 30], 59, ['remove [10,20]', 'roll', 'remove [30]']],
    [[10, 20, 30], 0, ['remove [10]', 'remove [20]', 'roll', 'remove [30]']],
    [[10, 48_000], Infinity, ['roll', 'remove [10,48000]']],
    [[10, 48_001], Infinity, ['remove [10]', 'roll', 'remove [48001]']],
  ]
  await checkCombinations(t, { row }, async ({ row: [ends, free, expected] }) => {
    const { drain, trace, world, journal, undrained, reserve } = draining(ends)
    // Each file has the batch of another log.
    for (const { first } of journal.files) {
      const log = world.log('j')
      log.state.index.tail.positions[0] = first
      undrained.add(log)
    }
    // The steps of a round, which hold the lock, always have enough space.
    let isInStep = false
    reserve.freeBytes = async () => (isInStep ? Infinity : free)
    world.segments.lock.run = (step) => {
      isInStep = true
      return step().finally(() => (isInStep = false))
    }
    deepStrictEqual(removals(await trace.of(drain.drainAll())), expected)
  })
})

t.test('a journal file is kept while a log, a staged batch or the next recovery needs it', async (t) => {
  await checkCombinations(t, { user: ['log', 'staged', 'recovery'], from: [9, 10, 20] }, async ({ user, from }) => {
    const { drain, trace, world, staged, undrained, clock } = draining([10, 20, 30])
    if (user === 'log') undrained.add({ state: { isDrained: false, index: { oldestPosition: from } } })
    if (user === 'staged') staged.add({ oldestPosition: from })
    if (user === 'recovery') world.applied = from
    drain.batchesDeleted()
    const removed = `remove [${[10, 20].filter((end) => end <= from).join()}]`
    const isUseless = from === 9 && user !== 'recovery'
    deepStrictEqual(await trace.settled(), isUseless ? [] : ['checkpoint', 'stored', removed])
    deepStrictEqual(clock.delays, user === 'log' && !isUseless ? [delayMs] : [])
  })
  const { drain, trace } = draining([10])
  drain.batchesDeleted()
  t.strictSame(await trace.settled(), [], 'the only file is never deleted')
})

t.test('the batches of format 2 are deleted once nothing refers to them', async (t) => {
  await checkCombinations(t, { hasOlder: booleans, isUsed: booleans }, async ({ hasOlder, isUsed }) => {
    const { drain, trace, journal, staged } = draining([firstPosition + 10], [], firstPosition)
    journal.hasOlder = hasOlder
    staged.add({ oldestPosition: firstPosition - Number(isUsed) })
    const calls = await trace.of(drain.drainAll())
    deepStrictEqual(calls.slice(-2), [hasOlder && !isUsed ? 'remove older' : 'remove []', 'done'])
  })
})

t.test('a large journal starts further rounds only while they delete files', async (t) => {
  await checkCombinations(t, { start: ['wake', 'batchesDeleted'], isStuck: booleans }, async ({ start, isStuck }) => {
    const { drain, trace, world, journal } = draining([10, 2000])
    if (isStuck) world.applied = 0
    trace.during['remove [10,2000]'] = () => journal.grow(1000)
    drain[start]()
    await trace.settled()
    drain.wake()
    deepStrictEqual([await trace.settled(), journal.files[0].first], [[], isStuck ? 0 : start === 'wake' ? 3000 : 2000])
  })
})

t.test('only a round that is due rewrites stale files', async (t) => {
  const { drain, trace, world, logs, clock } = draining([1000], ['[bx]'])
  drain.wake()
  await trace.settled()
  t.strictSame([world.describe(logs[0]), clock.delays], ['S[b_]', [delayMs]])
  clock.fire(delayMs)
  await trace.settled()
  t.strictSame([world.describe(logs[0]), clock.delays], ['D[b]_', []])
})

t.test('above three times the starting size, appends get one byte for every two bytes drained', async (t) => {
  await checkCombinations(t, { growth: [0, 2900, 5000] }, async ({ growth }) => {
    const { drain, journal, allowed } = draining([500], ['jjj'])
    journal.grow(growth)
    const limit = Math.max(3500, journal.end)
    await drain.drainAll()
    deepStrictEqual(allowed, [limit, limit + 100, limit + 150, Infinity])
  })
  const { drain, journal, allowed, undrained, world } = draining([500])
  await drain.drainAll()
  undrained.add(world.log('n'))
  await drain.drainAll()
  t.strictSame(allowed, [journal.end + 3000, Infinity], 'the journal of the startup counts only until it is drained')
})

t.test('a failed round is retried later, and is fatal unless the disk is full or the store is closed', async (t) => {
  await checkCombinations(t, { kind: ['full', 'closed', 'io'], stops: booleans }, async ({ kind, stops }) => {
    const { drain, trace, world, clock, logger } = draining([2000])
    trace.during.stored = () => {
      world.isStopped = stops
      throw new StorageError(kind, 'failed')
    }
    deepStrictEqual(await trace.of(drain.drainAll()), ['roll', 'stored', ...(kind === 'io' ? ['fail io'] : []), 'done'])
    deepStrictEqual([drain.problem.kind, clock.delays, logger.lines.length], [kind, stops ? [] : [delayMs], +!stops])
  })
  const { drain, trace, allowed, logger } = draining([10, 20], ['j'])
  const warnings = t.capture(logger, 'warn')
  trace.fail('sync 1', systemError('EIO'))
  await drain.drainAll()
  t.equal(allowed.at(-1), Infinity, 'appends are not throttled after a failure')
  t.strictSame(warnings.args()[0][0], { error: drain.problem.message, journalBytes: 20 })
})

t.test('closing waits for the current step, and nothing runs afterwards', async (t) => {
  const { drain, trace, world, clock } = draining([2000], ['j'])
  drain.schedule()
  drain.wake()
  world.isStopped = true
  t.strictSame([await trace.of(drain.close()), clock.delays], [['roll', 'stored', 'done'], []])
  t.strictSame([await trace.of(drain.drainAll()), clock.delays], [['done'], []])
})

t.test('many tiny batches are read 8,192 at a time, and a checkpoint follows every 131,072 of them', async (t) => {
  const { drain, trace, world, limits, batches, logs } = draining(
    [10],
    range(9).map(() => ''),
  )
  Object.assign(limits, { fileBytes: 1e9, fileBatches: 1e9, copyBytes: 1e9 })
  world.pages.sizes.pageEntries = 4096
  for (const [i, { state }] of logs.entries())
    for (let at = 0; at < (i < 8 ? 16_384 : 1); at++) state.index.add(at, at + 1, 0, 1, 0, 0)
  const memory = Buffer.alloc(8192)
  const bytes = range(8192).map((at) => memory.subarray(at, at + 1))
  const reads = []
  batches.read = async ({ length }) => bytes.slice(0, (reads[reads.length] = length))
  const calls = await trace.of(drain.drainAll())
  t.strictSame(reads, [...Array(16).fill(8192), 1])
  t.strictSame(
    calls.filter((call) => /checkpoint|sync names/.test(call)),
    [...Array(8).fill('sync names'), 'checkpoint', 'sync names', 'checkpoint'],
  )
})
