/** The space of deleted data is freed soon and without a restart, and other data is not affected. */
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { baseOffset } from '../../../lib/common/record-batch.ts'
import { DiskReserve } from '../../../storage/disk/disk-reserve.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import type { PartitionLog, Store, StoreFormat } from '../../../storage/types.ts'
import { hurriedClock } from '../../support/clock.ts'
import { seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { openTestStore, partition, readAll, small, temporaryDirectory } from '../stores.ts'
import { reserveWith } from '../failing-disk.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { moveBatches } from '../../../storage/old-formats/format-3/move-batches.ts'

// The timeout is long, because each test fills a store and waits for the disk.

/** Shortens all waits. */
const quick = hurriedClock(20)

function megabytes(directory: string): number {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  return (
    files.reduce(
      (sum, entry) => sum + (statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size ?? 0),
      0,
    ) / 1e6
  )
}

interface TwoLogs {
  readonly directory: string
  readonly store: Store
  readonly first: PartitionLog
  readonly other: PartitionLog
}

const noise = seeded(1).bytes(10_000)
/** Returns 8 KB of random bytes, which differ for each number below 2,000. */
const payloadAt = (n: number): Buffer => noise.subarray(n, n + 8000)

/** Two interleaved logs, with 8 MB and 1 MB in batches of 8 KB. */
async function twoLogs(format: StoreFormat): Promise<TwoLogs> {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, { ...small, format, clock: quick })
  const [first, other] = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
  for (let i = 0; i < 1000; i++) {
    const append = first.append([tinyBatch({ base: i, payload: payloadAt(i) })])
    if (i % 8 === 0)
      await Promise.all([append, other.append([tinyBatch({ base: i / 8, payload: payloadAt(1000 + i) })])])
  }
  return { directory, store, first, other }
}

async function checkOther({ store, other }: TwoLogs): Promise<number> {
  const faults = [
    ...(await store.logs.verify(partition(1), () => undefined)),
    ...(await store.logs.verify(partition(2), () => undefined)),
  ]
  return faults.length + (await readAll(other)).length
}

const deletions = {
  'all records are deleted': ({ first }: TwoLogs) => first.deleteTo(first.logEndOffset),
  'the log is reset': ({ first }: TwoLogs) => first.resetTo(0),
  'the log is truncated': ({ first }: TwoLogs) => first.truncateTo(0),
  'the log is deleted': ({ store }: TwoLogs) => store.logs.delete(partition(1)),
}

for (const format of [3, 4] as const) {
  for (const [what, doIt] of Object.entries(deletions)) {
    t.test(`format ${format}: ${what}`, async (t) => {
      const it = await twoLogs(format)
      t.ok(megabytes(it.directory) > 8.5, `${megabytes(it.directory)} MB are there`)
      await doIt(it)
      await until('the space is free', () => megabytes(it.directory) < 2.5)
      if (what !== 'the log is deleted') t.equal(await checkOther(it), 125, 'the other log has not changed')
      await it.store.close()
    })
  }

  t.test(`format ${format}: compacting a log frees its space and leaves other logs unchanged`, async (t) => {
    const it = await twoLogs(format)
    const { first } = it
    for (let from = 0; from < 1000; from += 200) {
      const kept = (await readAll(first, from, 1 << 20, from + 200)).filter((batch) => baseOffset(batch) % 10 === 9)
      t.ok(await first.replace(from, from + 200, kept))
    }
    await until('the space is free', () => megabytes(it.directory) < 3.5)
    t.equal(await checkOther(it), 125, 'the other log has not changed')
    t.equal((await readAll(first)).length, 100)
    await it.store.close()
    const again = await openTestStore(it.directory, small)
    const log = await again.logs.open(partition(1))
    t.equal((await readAll(log)).length, 100)
    t.equal(log.logEndOffset, 1000)
    await again.close()
  })
}

t.test('format 3: live batches are moved in groups of about 1 MiB, and each move reports its size', async (t) => {
  const store = await openTestStore(undefined, { format: 3 })
  t.teardown(() => store.close())
  const log = (await store.logs.open(partition(1))) as StoredLog
  const batch = (base: number): Buffer => tinyBatch({ base, payload: Buffer.alloc(600_000) })
  await log.append([0, 1, 2].map(batch))
  const size = batch(0).length
  t.strictSame(await moveBatches(store.logs as NodeLogStore, log, 0, [0, Infinity]), { next: 2, bytes: 2 * size })
  t.strictSame(await moveBatches(store.logs as NodeLogStore, log, 2, [0, Infinity]), { next: 3, bytes: size })
})

t.test('the reserve occupies its configured size while it is held, whatever an earlier process has left', async (t) => {
  const directory = temporaryDirectory()
  const usedBytes = (): number =>
    readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .map((name) => statSync(join(directory, name)))
      .reduce((sum, stats) => sum + (stats.isFile() ? stats.size : 0), 0)
  for (const bytes of [1600, 1600, 1_120_000, 160]) {
    const reserve = new DiskReserve(directory, bytes)
    t.strictSame([await reserve.hold(100), usedBytes()], [true, bytes])
    t.strictSame([await reserve.release(), usedBytes()], [true, 0])
    t.strictSame([await reserve.hold(0), usedBytes()], [true, bytes])
  }
})

t.test('a restart on a nearly full disk can release the earlier reserve', async (t) => {
  const directory = temporaryDirectory()
  mkdirSync(join(directory, 'index'))
  for (const bytes of [1600, 3200]) {
    await new DiskReserve(directory, 1600).hold(0)
    const restarted = new DiskReserve(directory, bytes)
    restarted.free = reserveWith(() => 100).free
    t.equal(await restarted.hold(0), bytes === 1600)
    t.strictSame([await restarted.release(), readdirSync(directory)], [true, ['index']])
  }
})
