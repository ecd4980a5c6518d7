/**
 * Range replacement, as used by compaction, with a crash at every write. The range must have either all old or all new
 * batches, other batches must not change, and no garbage may be left. If the disk fails instead, the node stops.
 */
import t, { type Test } from 'tap'
import { baseOffset, nextOffset } from '../../../lib/common/record-batch.ts'
import { changedFile, wrapFolder } from '../../../storage/disk/folder.ts'
import { type PartitionLog, type Store, StorageError } from '../../../storage/types.ts'
import { hurriedClock } from '../../support/clock.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { Disk, type Process } from '../failing-disk.ts'
import { appendOne, immortal, openTestStore, partition, small } from '../stores.ts'

const quick = hurriedClock(1)

function openOn(disk: Disk, process: Process): Promise<Store> {
  return openTestStore(undefined, {
    ...small,
    clock: quick,
    openIndex: () => disk.openIndex(undefined, process),
    openJournal: () => disk.openJournal(undefined, process),
    openSegments: () => disk.openSegments(undefined, process),
  })
}

/** Returns the number of journal bytes that no log uses. */
async function unusedBytes(disk: Disk, logs: readonly PartitionLog[]): Promise<number> {
  const files = await disk.journal.list()
  return files.reduce((sum, { bytes }) => sum + bytes, 0) - logs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

async function contentOf(log: PartitionLog): Promise<Buffer[]> {
  const batches: Buffer[] = []
  for (let at = log.logStartOffset; at < log.logEndOffset;) {
    const slice = await log.read(at, { maxBytes: 1 << 20, endOffset: log.logEndOffset, atLeastOne: true })
    if (slice.batches.length === 0) break
    batches.push(...slice.batches)
    at = slice.nextOffset
  }
  return batches
}

const shown = (batches: readonly Buffer[]): string[] =>
  batches.map((batch) => `${baseOffset(batch)}-${nextOffset(batch)} ${batch.length}`)

const big = (base: number, bytes: number): Buffer => tinyBatch({ base, payload: Buffer.alloc(bytes, base) })

/**
 * Compacts the first of two logs while both grow. `noted` is called when the replacement begins, and when it is done.
 */
async function compactOnce(store: Store, noted: (done: boolean) => void): Promise<void> {
  const [log, other] = [await store.logs.open(partition(1)), await store.logs.open(partition(2))]
  for (let i = 0; i < 12; i++) await log.append([big(log.logEndOffset, 60_000)])
  await appendOne(other)
  const replaced = log.replace(
    2,
    10,
    [3, 4, 6, 8].map((base) => big(base, 150_000)),
  )
  // If an append fails first, this promise is never awaited.
  replaced.catch(() => undefined)
  noted(false)
  // Both logs grow in the meantime.
  for (let i = 0; i < 3; i++) await Promise.all([appendOne(other), appendOne(log)])
  if (!(await replaced)) throw new Error('not replaced')
  noted(true)
  for (let i = 0; i < 3; i++) await Promise.all([appendOne(other), appendOne(log)])
}

/** Checks the log after a crash: all old or all new batches in the range, and any number of the other appends. */
function checkRange(
  t: Test,
  batches: readonly Buffer[],
  states: { readonly begun: boolean; readonly done: boolean },
  where: string,
): void {
  const [below, inside, above] = [
    batches.filter((one) => nextOffset(one) <= 2),
    batches.filter((one) => nextOffset(one) > 2 && baseOffset(one) < 10),
    batches.filter((one) => baseOffset(one) >= 10),
  ]
  const isOld =
    inside.every((one) => one.length < 100_000) &&
    inside.map((one) => baseOffset(one)).every((base, i) => base === i + 2)
  const isNew =
    JSON.stringify(inside.map((one) => baseOffset(one))) === '[3,4,6,8]' && inside.every((one) => one.length > 100_000)
  if (!(states.begun ? (!states.done && isOld && inside.length === 8) || isNew : isOld))
    t.fail(`${where}: ${shown(batches).join()}`)
  if (states.begun && below.length !== 2) t.fail(`${where}: ${shown(below).join()} below`)
  if (above.some((one, i) => baseOffset(one) !== 10 + i)) t.fail(`${where}: ${shown(above).join()} above`)
}

t.test('replacing batches during compaction is atomic if the process crashes at any write', async (t) => {
  let crashes = 0
  for (let writes = 12; ; writes++) {
    const disk = await Disk.make()
    const process = { writesLeft: writes }
    const store = await openOn(disk, process)
    const states = { begun: false, done: false }
    let ended = false
    const run = compactOnce(store, (done) => Object.assign(states, { begun: true, done }))
      .then(() => store.close())
      .then(() => (ended = true))
    await Promise.race([run, until('the process is dead', () => ended || process.writesLeft < 0)])
    crashes++
    // The second process replaces the first and is killed immediately. The third checks that the second left nothing
    // half done.
    const second = await openOn(disk, { writesLeft: 1e9 })
    const log = await second.logs.open(partition(1))
    checkRange(t, await contentOf(log), states, `crash ${writes}`)
    const before = shown(await contentOf(log))
    await appendOne(log)
    const third = await openOn(disk, { writesLeft: 1e9 })
    const logs = [await third.logs.open(partition(1)), await third.logs.open(partition(2))]
    const [again, segments] = [logs[0] as PartitionLog, logs[0]?.segments ?? []]
    if (JSON.stringify(shown(await contentOf(again)).slice(0, -1)) !== JSON.stringify(before))
      t.fail(`crash ${writes}: ${shown(await contentOf(again)).join()}`)
    if (segments.reduce((sum, one) => sum + one.sizeBytes, 0) !== again.sizeBytes)
      t.fail(`crash ${writes}: ${JSON.stringify(segments)}`)
    for (const n of [1, 2])
      if ((await third.logs.verify(partition(n), () => undefined)).length > 0) t.fail(`crash ${writes}: faults`)
    await until('unused space is free', async () => (await unusedBytes(disk, logs)) < 400_000)
    await third.close()
    if (ended) break
  }
  t.ok(crashes > 20, `${crashes} crashes`)
})

t.test('a disk failure at any write or sync while compaction replaces batches stops the node', async (t) => {
  let failures = 0
  for (let calls = 15; ; calls++) {
    let callsLeft = calls
    const guarded = <T>(call: () => T): T => {
      if (callsLeft-- <= 0) throw new StorageError('io', 'EIO: i/o error')
      return call()
    }
    const disk = await Disk.make()
    let hasEnded = false
    const store = await openTestStore(undefined, {
      ...small,
      clock: quick,
      async openIndex() {
        const index = await disk.openIndex()
        return {
          ...immortal(index),
          write: async (operations, sync) => guarded(() => index.write(operations, sync)),
          clear: async (range) => guarded(() => index.clear(range)),
        }
      },
      openJournal: () =>
        wrapFolder(disk.openJournal(), (file) =>
          changedFile(file, {
            write: (parts, offset, now) => guarded(() => file.write(parts, offset, now)),
            sync: async () => guarded(() => file.sync()),
          }),
        ),
      onFailure: () => void (hasEnded = true),
    })
    let isDone = false
    compactOnce(store, () => undefined).then(
      () => (isDone = true),
      () => undefined,
    )
    await until(`the replacement completes or the node stops, after ${calls} calls`, () =>
      callsLeft < 0 ? hasEnded : isDone,
    )
    if (!hasEnded) callsLeft = Infinity
    await store.close()
    if (!hasEnded) break
    failures++
  }
  t.ok(failures > 10, `${failures} failures`)
})
