/** Tests the broker on the real store, in memory and on disk: records and producer state survive a restart. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import type { TopicPartition } from '../../../lib/common/ids.ts'
import { baseOffset, nextOffset, setBaseOffset } from '../../../lib/common/record-batch.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { readRecords } from '../../../lib/protocol/records/batch-reader.ts'
import { openStore } from '../../../storage/open.ts'
import type { LogStore, Store } from '../../../storage/types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { batchOf, batchWith, someTime, edited, withSection } from './batches.ts'
import { brokerOver, type Fixture, silent, TestQuorum } from './fixture.ts'
import { splitBatches } from '../../../lib/protocol/records/split.ts'

function open(directory: string | undefined): Promise<Store> {
  return openStore({
    directory,
    clock: systemClock,
    logger: silent,
    tailCacheBytes: 64 * 1024,
    onFailure: (error) => {
      throw error
    },
  })
}

/** Reads all values of a partition from the beginning. */
async function valuesOf({ fetch }: Fixture<LogStore>, tp: TopicPartition): Promise<string[]> {
  const values: string[] = []
  let offset = 0
  for (;;) {
    const result = await fetch(tp, offset, { partitionMaxBytes: 10_000 })
    if (result.error !== 'NONE') throw new Error(result.error)
    if (result.records.length === 0) return values
    for (const batch of splitBatches(Buffer.concat(result.records)).batches) {
      if (baseOffset(batch) !== offset) throw new Error(`${baseOffset(batch)} follows ${offset}`)
      values.push(...readRecords(batch).map((record) => String(record.value)))
      offset = nextOffset(batch)
    }
  }
}

for (const kind of ['memory', 'disk'] as const) {
  t.test(`produced records and producer state survive a restart (${kind})`, async (t) => {
    const directory = kind === 'memory' ? undefined : await mkdtemp(join(tmpdir(), 'samsa-broker-'))
    const quorum = new TestQuorum()
    let store = await open(directory)
    let f: Fixture<LogStore> = await brokerOver(store.logs, quorum, { flushBeforeAck: kind === 'disk' })
    const tp = await f.topic('t', 3)
    const expected: string[][] = [[], [], []]
    const sent: Promise<unknown>[] = []
    for (let i = 0; i < 600; i++) {
      const value = `${i} ${'x'.repeat(i % 700)}`
      expected[i % 3]?.push(value)
      const options = {
        producerId: i % 3,
        producerEpoch: 0,
        baseSequence: Math.floor(i / 3),
        codec: i % 2 === 0 ? ('zstd' as const) : ('none' as const),
      }
      sent.push(
        f.produce(
          { ...tp, partition: i % 3 },
          batchWith([{ value: Buffer.from(value), timestamp: someTime + i }], options),
        ),
      )
    }
    for (const [i, result] of (await Promise.all(sent)).entries())
      assertMatch(t, result, { error: 'NONE', baseOffset: Math.floor(i / 3) })
    const check = async (): Promise<void> => {
      for (let partition = 0; partition < 3; partition++)
        t.strictSame(await valuesOf(f, { ...tp, partition }), expected[partition])
      assertMatch(t, await f.broker.listOffset({ ...tp, partition: 1 }, someTime + 301, -1, 'readUncommitted'), {
        offset: 100,
        timestamp: someTime + 301,
      })
      assertMatch(t, await f.broker.listOffset({ ...tp, partition: 2 }, -3, -1, 'readUncommitted'), { offset: 199 })
      const repeat = batchWith([{ value: Buffer.from('again'), timestamp: someTime }], {
        producerId: 0,
        producerEpoch: 0,
        baseSequence: 199,
      })
      assertMatch(
        t,
        await f.produce(tp, repeat),
        { error: 'NONE', baseOffset: 199 },
        'a duplicate from before the restart',
      )
      assertMatch(t, await f.produce(tp, batchOf(1, { producerId: 0, producerEpoch: 0, baseSequence: 300 })), {
        error: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
      })
      assertMatch(t, f.broker.endOffsetForEpoch(tp, 3, -1), { leaderEpoch: 3, endOffset: 200 })
      const producers = {
        error: 'NONE',
        producers: [
          { producerId: 0, producerEpoch: 0, lastSequence: 199, coordinatorEpoch: -1, currentTxnStartOffset: -1 },
        ],
      }
      assertMatch(t, f.broker.activeProducers(tp), producers)
    }
    await check()
    if (directory !== undefined) {
      await f.broker.close()
      await store.close()
      store = await open(directory)
      f = await brokerOver(store.logs, quorum)
      await check()
    }
    t.strictSame(await f.broker.deleteRecords(tp, 150, 1000), { error: 'NONE', logStartOffset: 150 })
    assertMatch(t, await f.fetch(tp, 149), { error: 'OFFSET_OUT_OF_RANGE' })
    t.strictSame((await f.fetch(tp, 150)).records.map((batch) => baseOffset(batch))[0], 150)
    quorum.remove(quorum.image.topicsByName.get('t')!)
    assertMatch(t, await f.fetch(tp, 150), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await f.broker.close()
    t.strictSame(store.logs.partitions(), [])
    await store.close()
    if (directory !== undefined) await rm(directory, { recursive: true })
  })
}

t.test('lookups by timestamp find only records that have not been removed', async (t) => {
  const store = await open(undefined)
  const f = await brokerOver(store.logs, new TestQuorum())
  const tp = await f.topic('t')
  const sent = [1000, 4000, 2000, 4000].map((after, i) =>
    batchOf(1, { producerId: i, producerEpoch: 0, baseSequence: 0, leaderEpoch: 3 }, someTime + after),
  )
  for (const batch of sent) await f.produce(tp, Buffer.from(batch))
  const log = await store.logs.open(tp)
  // This is an empty batch as compaction leaves it, which keeps its timestamp.
  const emptied = (i: number): Buffer =>
    edited(withSection(sent[i] as Buffer, Buffer.alloc(0)), (batch) => {
      setBaseOffset(batch, i)
      batch.writeInt32BE(0, 57)
    })
  const listOffset = (timestamp: number) => f.broker.listOffset(tp, timestamp, -1, 'readUncommitted')
  t.ok(await log.replace(1, 2, [emptied(1)]))
  assertMatch(t, await listOffset(-3), { offset: 3, timestamp: someTime + 4000 }, 'the next record of that time')
  assertMatch(t, await listOffset(someTime + 3000), { offset: 3 })
  t.ok(await log.replace(3, 4, [emptied(3)]))
  assertMatch(t, await listOffset(-3), { offset: 2, timestamp: someTime + 2000 }, 'the largest remaining timestamp')
  assertMatch(t, await listOffset(someTime + 3000), { error: 'NONE', offset: -1 })
  t.ok(await log.replace(0, 3, [0, 1, 2].map(emptied)))
  assertMatch(t, await listOffset(-3), { error: 'NONE', offset: -1, timestamp: -1 }, 'no records')
  await f.broker.close()
  await store.close()
})

t.test('a log truncated inside a compaction gap ends at the truncation offset, and stays readable', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'samsa-broker-'))
  let store = await open(directory)
  const quorum = new TestQuorum()
  let f = await brokerOver(store.logs, quorum)
  const tp = await f.topic('t')
  for (let i = 0; i < 300; i++) void f.produce(tp, batchOf(1))
  await f.produce(tp, batchOf(1))
  let log = await store.logs.open(tp)
  t.ok(await log.replace(10, 290, []))
  await f.broker.close()
  t.strictSame([log.lastBatchEnd, log.logEndOffset], [301, 301], 'the gap is not at the end')
  await log.truncateTo(200)
  await store.close()
  store = await open(directory)
  log = await store.logs.open(tp)
  t.strictSame([log.lastBatchEnd, log.logEndOffset], [10, 200], 'also after a restart')
  f = await brokerOver(store.logs, quorum)
  for (const from of [10, 100, 199]) {
    const { records } = await f.fetch(tp, from)
    t.strictSame(
      records.map((batch) => [baseOffset(batch), nextOffset(batch), readRecords(batch).length]),
      [[199, 200, 0]],
      `from ${from}`,
    )
  }
  t.strictSame(
    (await f.fetch(tp, 9)).records.map((batch) => baseOffset(batch)),
    [9],
  )
  t.strictSame((await f.fetch(tp, 200)).records, [])
  assertMatch(t, await f.produce(tp, batchOf(1)), { baseOffset: 200 })
  t.strictSame(
    (await f.fetch(tp, 100)).records.map((batch) => baseOffset(batch)),
    [200],
    'the next record continues at the end',
  )
  await f.broker.close()
  await store.close()
  await rm(directory, { recursive: true })
})
