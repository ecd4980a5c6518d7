/**
 * The log features that replication needs: high watermarks that survive a restart, logs that start inside a batch, and
 * producer state after a truncation.
 */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { baseOffset } from '../../lib/common/record-batch.ts'
import { changedFile, wrapFolder } from '../../storage/disk/folder.ts'
import type { NodeLogStore } from '../../storage/log/log-store.ts'
import { producersKey } from '../../storage/index/producer-snapshots.ts'
import type { StoredLog } from '../../storage/log/stored-log.ts'
import type { PartitionLog, Store } from '../../storage/types.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { tinyBatch } from '../support/tiny-batch.ts'
import { Disk } from './failing-disk.ts'
import { appendOne, copyStore, openTestStore, partition, readAll, small, temporaryDirectory } from './stores.ts'

const [a, b] = [partition(1), partition(2)]

/** Returns a copy of the directory as a killed process would leave it. */
function copyOf(directory: string): string {
  const copy = temporaryDirectory()
  copyStore(directory, copy)
  return copy
}

t.test('saved high watermarks survive a restart and a kill', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, small)
  const [one, two] = [await store.logs.open(a), await store.logs.open(b)]
  t.equal(store.logs.savedHighWatermark(a), undefined)
  for (let i = 0; i < 5; i++) await Promise.all([appendOne(one), appendOne(two)])
  await store.logs.saveHighWatermarks([
    { topicPartition: a, highWatermark: 3 },
    { topicPartition: b, highWatermark: 1 },
    { topicPartition: partition(9), highWatermark: 7 },
  ])
  await store.logs.saveHighWatermarks([{ topicPartition: a, highWatermark: 4 }])
  const saved = (from: Store) => [a, b].map((topicPartition) => from.logs.savedHighWatermark(topicPartition))
  t.strictSame(saved(store), [4, 1])
  const killed = await openTestStore(copyOf(directory), small)
  t.strictSame(saved(killed), [4, 1])
  await killed.close()
  await store.close()
  const again = await openTestStore(directory, small)
  t.strictSame(saved(again), [4, 1])
  await again.close()
})

t.test('a truncation lowers the high watermark, and a reset removes it', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, small)
  const [one, two] = [await store.logs.open(a), await store.logs.open(b)]
  for (let i = 0; i < 5; i++) await Promise.all([appendOne(one), appendOne(two)])
  await store.logs.saveHighWatermarks([
    { topicPartition: a, highWatermark: 5 },
    { topicPartition: b, highWatermark: 5 },
  ])
  await one.truncateTo(2)
  for (let i = 0; i < 5; i++) await appendOne(one, { epoch: 1 })
  await two.resetTo(20)
  t.strictSame([store.logs.savedHighWatermark(a), store.logs.savedHighWatermark(b)], [2, undefined])
  for (const directoryAfter of [copyOf(directory), directory]) {
    if (directoryAfter === directory) await store.close()
    const again = await openTestStore(directoryAfter, small)
    t.strictSame([again.logs.savedHighWatermark(a), again.logs.savedHighWatermark(b)], [2, undefined])
    await again.logs.delete(a)
    await again.logs.open(a)
    t.equal(again.logs.savedHighWatermark(a), undefined, 'a new log has none')
    await again.close()
  }
})

/** The visible state of a log. */
async function shown(log: PartitionLog): Promise<unknown> {
  const batches = await readAll(log)
  return {
    start: log.logStartOffset,
    end: log.logEndOffset,
    stored: log.storedEndOffset,
    epochs: log.epochs.entries,
    bases: batches.map((batch) => baseOffset(batch)),
    bytes: log.sizeBytes,
  }
}

t.test('an empty log accepts a first batch that starts below the log start offset and ends above it', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, small)
  const log = await store.logs.open(a)
  await appendOne(log, { count: 3 })
  await log.resetTo(105)
  await assertRejects(
    t,
    async () => log.append([tinyBatch({ base: 100, count: 5, epoch: 4 })]),
    /batch 100 to 105 does not follow the log end 105$/,
    'a batch that ends at the log start does not belong to the log',
  )
  await log.append([tinyBatch({ base: 103, count: 5, epoch: 4 }), tinyBatch({ base: 108, count: 2, epoch: 5 })])
  await assertRejects(
    t,
    async () => log.append([tinyBatch({ base: 109, count: 5, epoch: 5 })]),
    /batch 109 to 114 does not follow the log end 110$/,
    'only the first',
  )
  const before = await shown(log)
  assertMatch(t, before, {
    start: 105,
    end: 110,
    stored: 110,
    epochs: [
      { epoch: 4, startOffset: 105 },
      { epoch: 5, startOffset: 108 },
    ],
    bases: [103, 108],
  })
  for (const directoryAfter of [copyOf(directory), directory]) {
    if (directoryAfter === directory) await store.close()
    const again = await openTestStore(directoryAfter, small)
    const opened = await again.logs.open(a)
    t.strictSame(await shown(opened), before, 'the same when it is opened again')
    t.equal((await opened.read(105, { maxBytes: 1, endOffset: 110, atLeastOne: true })).batches.length, 1)
    await opened.deleteTo(107)
    await opened.truncateTo(108)
    assertMatch(t, await shown(opened), { start: 107, end: 108, bases: [103] })
    await again.close()
  }
})

t.test('a log emptied by truncation accepts a first batch that starts below the log start offset', async (t) => {
  // The new leader's batches may have different boundaries.
  for (const base of [1, 0]) {
    const directory = temporaryDirectory()
    const store = await openTestStore(directory, small)
    const log = await store.logs.open(a)
    await log.append([tinyBatch({ base: 0 }), tinyBatch({ base: 1, count: 5 })])
    await log.deleteTo(3)
    await log.truncateTo(4)
    t.strictSame([log.logStartOffset, log.logEndOffset], [3, 3])
    await log.append([tinyBatch({ base, count: 6 - base, epoch: 1 })])
    const before = await shown(log)
    assertMatch(t, before, { start: 3, end: 6, bases: [base] })
    for (const directoryAfter of [copyOf(directory), directory]) {
      if (directoryAfter === directory) await store.close()
      const again = await openTestStore(directoryAfter, small)
      t.strictSame(await shown(await again.logs.open(a)), before, 'the same when it is opened again')
      t.strictSame(await again.logs.verify(a, () => undefined), [])
      await again.close()
    }
  }
})

t.test('a truncation restores the producer state, even below the cached batches', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory, { ...small, tailCacheBytes: 2000 })
  let log = await store.logs.open(a)
  for (let i = 0; i < 600; i++)
    await appendOne(log, {
      producerId: i % 3,
      producerEpoch: 0,
      sequence: Math.floor(i / 3),
      payload: new Uint8Array(300),
    })
  for (const to of [590, 400, 31, 3]) {
    const cut = log.truncateTo(to)
    for (let id = 0; id < 3; id++) {
      // The offsets of this producer are id, id + 3, …
      const last = Math.floor((to - 1 - id) / 3)
      t.equal(log.producers.get(id)?.batches.at(-1)?.lastSequence, last, `producer ${id} at ${to}`)
      const repeat = tinyBatch({
        base: to,
        producerId: id,
        producerEpoch: 0,
        sequence: last,
        payload: new Uint8Array(300),
      })
      assertMatch(t, log.producers.check(repeat), { kind: 'duplicate', batch: { firstOffset: id + 3 * last } })
    }
    await cut
    await store.close()
    store = await openTestStore(directory, { ...small, tailCacheBytes: 2000 })
    log = await store.logs.open(a)
    t.equal(log.logEndOffset, to)
    t.equal(log.producers.get(1)?.batches.at(-1)?.lastSequence, Math.floor((to - 2) / 3), 'the same after a restart')
  }
  await store.close()
})

t.test('a long truncation reads only a few batches to restore the producer state', async (t) => {
  let reads = 0
  const store = await openTestStore(undefined, {
    ...small,
    openJournal: (open) =>
      wrapFolder(open(), (file) =>
        changedFile(file, {
          readSync: (target, offset) => {
            reads++
            return file.readSync(target, offset)
          },
        }),
      ),
  })
  const log = await store.logs.open(a)
  for (let i = 0; i < 2000; i++) {
    await appendOne(log, { producerId: 1, producerEpoch: 0, sequence: i, payload: new Uint8Array(100) })
    if (i % 10 === 0) await (store.logs as NodeLogStore).checkpoint()
  }
  for (const to of [1900, 1500]) {
    reads = 0
    await log.truncateTo(to)
    t.equal(log.producers.get(1)?.batches.at(-1)?.lastSequence, to - 1)
    t.ok(reads < 500, `${reads} batches of ${to}`)
  }
  await store.close()
})

t.test('corrupt producer snapshots are rebuilt from the batches', async (t) => {
  const disk = await Disk.make()
  const open = async () =>
    openTestStore(undefined, {
      ...small,
      openIndex: () => disk.openIndex(),
      openJournal: () => disk.openJournal(),
      openSegments: () => disk.openSegments(),
    })
  const lastSequence = (log: PartitionLog) => log.producers.get(1)?.batches.at(-1)?.lastSequence
  let store = await open()
  let log = await store.logs.open(a)
  for (let sequence = 0; sequence < 6; sequence++) {
    await appendOne(log, { producerId: 1, producerEpoch: 0, sequence })
    if (sequence < 4) await (store.logs as NodeLogStore).checkpoint()
  }
  const { number } = (log as StoredLog).state
  const damage = (...offsets: number[]) =>
    disk.index.write(
      offsets.map((at) => ({ type: 'put', key: producersKey(number, at), value: Buffer.alloc(9) })),
      true,
    )
  await damage(4, 3)
  await log.truncateTo(5)
  t.equal(lastSequence(log), 4, 'by an older state')
  // After a kill, recovery performs the same truncation.
  store = await open()
  log = await store.logs.open(a)
  t.equal(lastSequence(log), 4)
  await store.close()
  await damage(1, 2, 3, 4, 5)
  store = await open()
  log = await store.logs.open(a)
  t.equal(lastSequence(log), 4, 'without any state')
  await appendOne(log, { producerId: 1, producerEpoch: 0, sequence: 5 })
  await store.close()
})

t.test('a truncation of committed batches removes producers whose batches are all below the log start', async (t) => {
  const directory = temporaryDirectory()
  const open = async () => {
    const store = await openTestStore(directory, small)
    return { store, log: await store.logs.open(a) }
  }
  const lastSequences = (log: PartitionLog) => [1, 2].map((id) => log.producers.get(id)?.batches.at(-1)?.lastSequence)
  let { store, log } = await open()
  await appendOne(log, { producerId: 1, producerEpoch: 0, sequence: 0 })
  await store.close() // saves the producer state
  ;({ store, log } = await open())
  await appendOne(log, { producerId: 1, producerEpoch: 0, sequence: 1 })
  for (const sequence of [0, 1]) await appendOne(log, { producerId: 2, producerEpoch: 0, sequence })
  log.replicated(4)
  await log.deleteTo(2)
  t.strictSame(lastSequences(log), [1, 1])
  for (const [to, expected] of [
    [3, [undefined, 0]],
    [2, [undefined, undefined]],
  ] as const) {
    await log.truncateTo(to)
    t.strictSame(lastSequences(log), expected)
    await store.close()
    ;({ store, log } = await open())
    t.strictSame(lastSequences(log), expected, 'the same after a restart')
  }
  t.equal(log.producers.check(tinyBatch({ base: 2, producerId: 1, producerEpoch: 0, sequence: 2 })).kind, 'next')
  await store.close()
})

t.test('a log with missing batches reports the loss until it is emptied', async (t) => {
  const directory = temporaryDirectory()
  let store = await openTestStore(directory, small)
  let log = await store.logs.open(a)
  for (let i = 0; i < 5; i++) await appendOne(log)
  t.notOk(log.isDamaged)
  await store.close()
  const [first = ''] = readdirSync(join(directory, 'journal')).sort()
  rmSync(join(directory, 'journal', first))
  store = await openTestStore(directory, small)
  t.notOk(store.keptLogs, 'the loss is reported')
  log = await store.logs.open(a)
  t.ok(log.isDamaged)
  t.equal(log.logEndOffset, 5, 'its end does not show the loss')
  await assertRejects(t, appendOne(log), { kind: 'corrupt', message: /are damaged/ })
  await log.resetTo(0)
  t.notOk(log.isDamaged)
  for (let i = 0; i < 3; i++) await appendOne(log, { epoch: 1 })
  await store.close()
  store = await openTestStore(directory, small)
  log = await store.logs.open(a)
  t.notOk(log.isDamaged)
  t.equal((await readAll(log)).length, 3)
  await store.close()
})
