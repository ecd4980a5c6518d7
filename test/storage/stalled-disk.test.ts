/** A store reports a stall while a write, or a flush for which clients wait, takes longer than five seconds. */
import t, { type Test } from 'tap'
import type { DiskFault } from '../../storage/types.ts'
import { SimulatedClock } from '../node/quorum/simulated-time.ts'
import { appendOne, openTestStore, partition } from './stores.ts'

async function slowStore(t: Test) {
  const clock = new SimulatedClock()
  const disk = { fault: 'pass' as DiskFault }
  const store = await openTestStore(undefined, { clock, faults: { write: () => disk.fault } })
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
  return { logs: store.logs, log, disk, stalls }
}

t.test('a slow write is a stall until it completes', async (t) => {
  const { logs, log, disk, stalls } = await slowStore(t)
  await logs.flush()
  disk.fault = { delayMs: 8000 }
  void appendOne(log)
  t.strictSame(await stalls(), [false, true, false])
})

t.test('a slow flush is a stall only if it was requested', async (t) => {
  const { logs, log, disk, stalls } = await slowStore(t)
  await appendOne(log)
  disk.fault = { delayMs: 8000 }
  t.strictSame(await stalls(), [false, false, false])
  await appendOne(log)
  disk.fault = { delayMs: 8000 }
  void logs.flush()
  t.strictSame(await stalls(), [false, true, false])
})
