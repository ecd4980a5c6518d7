/** The reserve of disk space, and the steps with which a store uses it to recover from a full disk. */
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join, sep } from 'node:path'
import { deflateSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { DiskReserve, unlimitedReserve } from '../../../storage/disk/disk-reserve.ts'
import { type FullDiskParts, FullDiskRecovery } from '../../../storage/store/full-disk-recovery.ts'
import { assertRejects } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { keepingLogger } from '../stores.ts'
import { replaceBuiltins } from './builtins.ts'
import { CallTrace, fullError, ioError, settle } from '../call-trace.ts'

const folder = join('data', 'samsa-reserve')
const probe = join('data', 'samsa-reserve.try')

/** Replaces the file system with a map of file sizes. Writes fail above `quota`, which `statfs` does not report. */
function fakeDisk(t: Test) {
  const sizes = new Map<string, number>()
  const trace = new CallTrace()
  const disk = { sizes, trace, capacity: Infinity, quota: Infinity, written: [] as Buffer[], afterListing() {} }
  const used = () => [...sizes.values()].reduce((sum, size) => sum + size, 0)
  const below = (path: string) => [...sizes.keys()].filter((name) => name.startsWith(path + sep))
  replaceBuiltins(t, fs.promises, () => ({
    statfs: async () => ({ bavail: (disk.capacity - used()) / 2, bsize: 2 }),
    stat: async (path) => ({ size: sizes.get(path) ?? assert.fail('ENOENT') }),
    async readdir(path) {
      const names = below(path).map((name) => name.slice(path.length + 1))
      disk.afterListing()
      return names
    },
    async mkdir(path) {
      trace.note('mkdir')
      sizes.set(path, 0)
    },
    async writeFile(path, pieces) {
      trace.note(`write ${path}`)
      const bytes = pieces.reduce((sum, { length }) => sum + length, 0)
      sizes.delete(path)
      if (used() + bytes > disk.quota) throw fullError
      sizes.set(path, bytes)
      disk.written = pieces
    },
    rm: (path, options) =>
      trace.call('rm', () => {
        assert.ok(options.force === true || sizes.has(path), 'ENOENT')
        assert.ok(options.recursive === true || path !== folder, 'EISDIR')
        for (const name of [path, ...below(path)]) sizes.delete(name)
      }),
  }))
  return Object.assign(disk, { used })
}

t.test('space is reserved only if the reserve and the spare space both fit', async (t) => {
  const disk = fakeDisk(t)
  const choices = { bytes: [0, 160], spare: [0, 200], capacity: [159, 160, 359, 360], quota: [159, 160, 199, 200] }
  await checkCombinations(t, choices, async ({ bytes, spare, capacity, quota }) => {
    Object.assign(disk, { capacity, quota }).sizes.clear()
    const isHeld = capacity >= bytes + spare && quota >= Math.max(bytes, spare)
    assert.equal(await new DiskReserve('data', bytes).hold(spare), isHeld)
    assert.deepEqual([disk.used(), disk.sizes.size], isHeld && bytes > 0 ? [160, 17] : [0, 0])
    assert.equal(disk.trace.take().includes(`write ${probe}`), spare > 0 && capacity >= bytes + spare)
  })
})

t.test('a restart writes only the missing part of the reserve, with incompressible content', async (t) => {
  const disk = fakeDisk(t)
  await new DiskReserve('data', 1 << 20).hold(0)
  disk.sizes.set(join(folder, '3'), 1)
  disk.capacity = 1 << 20
  disk.trace.take()
  t.equal(await new DiskReserve('data', 1 << 20).hold(0), true)
  t.strictSame(disk.trace.take(), [`write ${join(folder, '3')}`])
  t.ok(deflateSync(Buffer.concat(disk.written)).length > 60_000)
})

t.test("a release succeeds if space was held, or if there is room for LevelDB's log and 1 MiB", async (t) => {
  const disk = fakeDisk(t)
  await checkCombinations(t, { wasHeld: booleans, isShort: booleans }, async ({ wasHeld, isShort }) => {
    disk.sizes.set(join('data', 'index', '1.log'), 30).set(join('data', 'index', '2.ldb'), 500)
    disk.quota = 530 + 30 + (1 << 20) - (isShort ? 1 : 0)
    const reserve = new DiskReserve('data', 160)
    if (wasHeld) await reserve.hold(0)
    assert.deepEqual([await reserve.release(), disk.used()], [wasHeld || !isShort, 530])
    assert.equal(await reserve.release(), !isShort)
  })
})

t.test('a log that LevelDB deletes during a release needs no space', async (t) => {
  const disk = fakeDisk(t)
  const deleted = join('data', 'index', '1.log')
  disk.sizes.set(deleted, 500).set(join('data', 'index', '2.log'), 30)
  disk.afterListing = () => disk.sizes.delete(deleted)
  disk.quota = 30 + 30 + (1 << 20)
  t.equal(await new DiskReserve('data', 160).release(), true)
})

t.test('a disk without inodes counts as full, and other errors are reported', async (t) => {
  const { trace } = fakeDisk(t)
  trace.fail('mkdir', fullError)
  t.equal(await new DiskReserve('data', 160).hold(0), false)
  trace.fail('write', ioError)
  await assertRejects(t, new DiskReserve('data', 160).hold(0), { kind: 'io' })
})

t.test('the reserve of a store in memory always has space', async (t) => {
  const results = [
    unlimitedReserve.hold(1),
    unlimitedReserve.release(),
    unlimitedReserve.free().then(({ total }) => total.bytes),
  ]
  t.strictSame(await Promise.all(results), [true, true, Infinity])
})

function setUp(hasSpace: boolean, isFull = false) {
  const [trace, clock, logger] = [new CallTrace(), new SimulatedClock(), keepingLogger()]
  const logs = {
    state: isFull ? 'full' : 'open',
    isHalted: isFull,
    halt: (): void => undefined,
    onHalt(listener: () => void) {
      logs.halt = listener
      if (isFull) listener()
    },
    restart: () => trace.note('restart') ?? (logs.isHalted = false),
    resume: () => trace.note('resume') ?? true,
  }
  const reserve = {
    hold: (spareBytes: number) => trace.call(`hold ${spareBytes}`, () => hasSpace),
    release: () => trace.call('release', () => true),
  }
  const index = { failure: new Error('full'), reopen: () => trace.call('reopen') }
  const recovery = new FullDiskRecovery({ logs, reserve, index, clock, logger } as unknown as FullDiskParts)
  const callsWithin = async (ms: number): Promise<string[]> => {
    await clock.pass(ms)
    await settle()
    return trace.take()
  }
  return { recovery, logs, trace, clock, logger, callsWithin }
}

t.test('space is reserved a second after the startup, with a warning if there is none', async (t) => {
  await checkCombinations(t, { hasSpace: booleans }, async ({ hasSpace }) => {
    const { logger, callsWithin } = setUp(hasSpace)
    assert.deepEqual([await callsWithin(999), await callsWithin(1)], [[], ['hold 0']])
    assert.equal(logger.lines.length, hasSpace ? 0 : 1)
  })
})

t.test('a full store is reopened immediately, and tries every second to resume appends', async (t) => {
  await checkCombinations(t, { hasSpace: booleans, state: ['full', 'failed'] }, async ({ hasSpace, state }) => {
    const { logs, callsWithin } = setUp(hasSpace)
    Object.assign(logs, { state, isHalted: true }).halt()
    const hold = `hold ${12 << 20}`
    const first = ['release', 'reopen', 'restart', hold, ...(hasSpace ? ['resume'] : [])]
    const expected = state === 'full' ? [first, [], hasSpace ? [] : [hold]] : [[], [], []]
    assert.deepEqual([await callsWithin(0), await callsWithin(999), await callsWithin(1)], expected)
  })
})

t.test('a store whose disk has filled up while it was opening recovers too', async (t) => {
  t.equal((await setUp(true, true).callsWithin(0)).at(-1), 'resume')
})

t.test('closing waits for the current step, and prevents further steps', async (t) => {
  const { recovery, logs, trace, clock, callsWithin } = setUp(true)
  const finish = trace.hold('hold')
  await callsWithin(1000)
  Object.assign(logs, { state: 'full', isHalted: true }).halt()
  await callsWithin(0)
  void recovery.close().then(() => trace.note('closed'))
  t.strictSame(await callsWithin(0), ['...'])
  finish()
  t.strictSame({ calls: await callsWithin(0), timers: clock.timers }, { calls: ['closed'], timers: 0 })
})
