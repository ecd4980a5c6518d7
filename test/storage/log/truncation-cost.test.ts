/** The cost of a truncation or a deletion depends on what it removes, and not on the history of the log. */
import t from 'tap'
import { batchFlags, setBaseOffset, setPartitionLeaderEpoch } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { changedFile, wrapFolder } from '../../../storage/disk/folder.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { MemoryDisk } from '../../../storage/memory-disk.ts'
import type { PartitionLog } from '../../../storage/types.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { appendOne, openTestStore, partition } from '../stores.ts'

/** Opens a log on `disk`, and counts the bytes that are read with the event loop blocked. */
async function open(disk: MemoryDisk) {
  const blocked = { bytes: 0 }
  const openJournal = () =>
    wrapFolder(disk.openJournal(), (file) =>
      changedFile(file, { readSync: (target, at) => ((blocked.bytes += target.length), file.readSync(target, at)) }),
    )
  const limits = { directBatchBytes: Infinity }
  // Each step takes 10 µs on this clock, so the slices are the same on every machine.
  let steps = 0
  const turns = new Turns({ monotonic: () => steps++ / 100 })
  const store = await openTestStore(undefined, { ...disk, openJournal, limits, turns, tailCacheBytes: 0 })
  const checkpoint = () => (store.logs as NodeLogStore).checkpoint()
  return { store, log: await store.logs.open(partition(1)), blocked, checkpoint }
}

const produce = (log: PartitionLog, sequence: number) => appendOne(log, { producerId: 7, producerEpoch: 0, sequence })
const sequences = (log: PartitionLog) => log.producers.get(7)?.batches.map(({ firstSequence }) => firstSequence)

t.test('a truncation of uncommitted batches restores their producers without reading the log', async (t) => {
  const { store, log, blocked } = await open(new MemoryDisk())
  for (let sequence = 0; sequence < 30; sequence++) await produce(log, sequence)
  log.replicated(20)
  await log.truncateTo(20)
  t.strictSame({ sequences: sequences(log), ...blocked }, { sequences: [15, 16, 17, 18, 19], bytes: 0 })
  await log.truncateTo(10)
  t.strictSame(sequences(log), [5, 6, 7, 8, 9], 'committed batches are truncated by replaying the log')
  await store.close()
})

t.test('a truncation of plain batches reads nothing, even after a restart', async (t) => {
  const disk = new MemoryDisk()
  const first = await open(disk)
  await produce(first.log, 0)
  for (let i = 0; i < 30; i++) await appendOne(first.log)
  await first.store.close()
  const { store, log, blocked } = await open(disk)
  await log.truncateTo(20)
  t.strictSame({ sequences: sequences(log), ...blocked }, { sequences: [0], bytes: 0 })
  await store.close()
})

t.test('a replay starts at a recent checkpoint, even if no producer has written for a long time', async (t) => {
  const { store, log, blocked, checkpoint } = await open(new MemoryDisk())
  await produce(log, 0)
  await checkpoint()
  await appendOne(log, { payload: Buffer.alloc(8 << 20) })
  await checkpoint()
  await produce(log, 1)
  log.replicated(3)
  await log.truncateTo(2)
  t.strictSame({ sequences: sequences(log), ...blocked }, { sequences: [0], bytes: 0 })
  await store.close()
})

t.test('the checkpoint that deletes many aborted transactions lets the event loop run', async (t) => {
  const disk = new MemoryDisk()
  const { store, log, checkpoint } = await open(disk)
  const [count, producer] = [10_000, { producerId: 7, producerEpoch: 0 }]
  for (let base = 0; base < 2 * count; base += 2) {
    const marker = buildMarker({ ...producer, coordinatorEpoch: 0, outcome: 'abort' }, 0)
    setBaseOffset(marker, base + 1)
    setPartitionLeaderEpoch(marker, 0)
    void log.append([tinyBatch({ ...producer, base, attributes: batchFlags.transactional }), marker])
  }
  log.replicated(2 * count)
  await checkpoint()
  await log.deleteTo(2 * count - 2)
  let [turns, isDone] = [0, false]
  const turn = (): void => void (isDone || (turns++, setImmediate(turn)))
  turn()
  await checkpoint()
  isDone = true
  t.ok(count / turns < 500, `${count} deletions took ${turns} turns`)
  await store.close()
  const restarted = await open(disk)
  t.strictSame([restarted.log.isDamaged, restarted.log.transactions.aborted.length], [false, 1])
  await restarted.store.close()
})
