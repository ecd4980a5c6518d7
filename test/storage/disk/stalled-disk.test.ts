/** Tests that a store reports a stall while a read, a write or a client-requested flush has taken over five seconds. */
import t, { type Test } from 'tap'
import { changedFile, wrapFolder } from '../../../storage/disk/folder.ts'
import type { DiskFault } from '../../../storage/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { range } from '../../support/range.ts'
import { appendOne, openTestStore, partition } from '../stores.ts'

async function slowStore(t: Test) {
  const clock = new SimulatedClock()
  const disk = { fault: 'pass' as DiskFault, readable: () => Promise.resolve() }
  const store = await openTestStore(undefined, {
    clock,
    tailCacheBytes: 0,
    faults: { write: () => disk.fault },
    openJournal: (open) =>
      wrapFolder(open(), (file) =>
        changedFile(file, { read: (parts, offset) => disk.readable().then(() => file.read(parts, offset)) }),
      ),
  })
  t.teardown(() => store.close())
  const log = await store.logs.open(partition(1))
  /** Returns whether the store is stalled 4, 6 and 11 seconds from now. */
  const stalls = async (): Promise<boolean[]> => {
    const found: boolean[] = []
    for (const ms of [4000, 2000, 5000]) {
      await clock.pass(ms)
      found.push(store.logs.isStalled)
      disk.fault = 'pass'
    }
    return found
  }
  return { logs: store.logs, log, disk, clock, stalls }
}

t.test('a slow write is reported as a stall until it completes', async (t) => {
  const { logs, log, disk, stalls } = await slowStore(t)
  await logs.flush()
  disk.fault = { delayMs: 8000 }
  void appendOne(log)
  t.strictSame(await stalls(), [false, true, false])
})

t.test('a slow flush is reported as a stall only if it was explicitly requested', async (t) => {
  const { logs, log, disk, stalls } = await slowStore(t)
  await appendOne(log)
  disk.fault = { delayMs: 8000 }
  t.strictSame(await stalls(), [false, false, false])
  await appendOne(log)
  disk.fault = { delayMs: 8000 }
  void logs.flush()
  t.strictSame(await stalls(), [false, true, false])
})

// If slow reads were not reported, a leader that cannot read for its followers would remove them from the ISR, and then
// could not hand over its leadership.
t.test('a slow read is reported as a stall until it completes', async (t) => {
  const { log, disk, clock, stalls } = await slowStore(t)
  await appendOne(log)
  disk.readable = () => new Promise((resolve) => clock.after(8000, resolve))
  const reading = log.read(0, { maxBytes: 1 << 20, endOffset: log.logEndOffset, atLeastOne: true })
  t.strictSame(await stalls(), [false, true, false])
  t.equal((await reading).nextOffset, log.logEndOffset)
})

t.test('many searches by timestamp do not make a working disk appear stalled', async (t) => {
  for (const search of [
    (log) => log.batchForTimestamp(0, log.logEndOffset),
    (log) => log.batchOfMaxTimestamp(log.logEndOffset),
  ]) {
    const { logs, log, disk, clock } = await slowStore(t)
    // The searches would share the read of a small batch.
    await appendOne(log, { payload: Buffer.alloc(100_000) })
    let lastRead = Promise.resolve()
    disk.readable = () => (lastRead = lastRead.then(() => new Promise((resolve) => clock.after(250, resolve))))
    const batches = []
    for (const _ of range(40)) void search(log).then((batch) => batches.push(batch))
    let wasStalled = false
    while (batches.length < 40) {
      await clock.pass(250)
      wasStalled ||= logs.isStalled
    }
    t.strictSame({ wasStalled, found: batches.filter(Boolean).length }, { wasStalled: false, found: 40 })
  }
})
