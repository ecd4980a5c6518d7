/** ListOffsets, DeleteRecords and the sizes of replicas. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchWith, someTime } from '../batches.ts'
import { heldBroker } from '../fixture.ts'

t.test('ListOffsets resolves the special timestamps', async (t) => {
  const { topic, produce, broker } = await heldBroker()
  const a = await topic('a')
  const empty = await topic('empty')
  for (const after of [1000, 3000, 2000, 3000]) await produce(a, batchOf(1, {}, someTime + after))
  const listOffset = (timestamp: number, tp = a) => broker.listOffset(tp, timestamp, -1, 'readUncommitted')
  t.strictSame(await listOffset(-1), { error: 'NONE', offset: 4, timestamp: -1, leaderEpoch: 3 })
  t.strictSame(await listOffset(-2), { error: 'NONE', offset: 0, timestamp: -1, leaderEpoch: 3 })
  t.strictSame(
    await listOffset(-3),
    { error: 'NONE', offset: 1, timestamp: someTime + 3000, leaderEpoch: 3 },
    'the first record with the largest timestamp',
  )
  t.strictSame(await listOffset(-4), { error: 'NONE', offset: 0, timestamp: -1, leaderEpoch: 3 })
  for (const none of [-5, -6])
    t.strictSame(await listOffset(none), { error: 'NONE', offset: -1, timestamp: -1, leaderEpoch: -1 })
  assertMatch(t, await listOffset(-7), { error: 'UNSUPPORTED_VERSION', offset: -1 })
  t.strictSame(await listOffset(-1, empty), { error: 'NONE', offset: 0, timestamp: -1, leaderEpoch: 3 })
  t.strictSame(await listOffset(-2, empty), { error: 'NONE', offset: 0, timestamp: -1, leaderEpoch: 3 })
  t.strictSame(await listOffset(-3, empty), { error: 'NONE', offset: -1, timestamp: -1, leaderEpoch: -1 })
  t.strictSame(await listOffset(0, empty), { error: 'NONE', offset: -1, timestamp: -1, leaderEpoch: -1 })
  assertMatch(t, await broker.listOffset(a, -1, 4, 'readUncommitted'), {
    error: 'UNKNOWN_LEADER_EPOCH',
    offset: -1,
    leaderEpoch: -1,
  })
  assertMatch(t, await broker.listOffset(a, -1, 3, 'readCommitted'), { error: 'NONE', offset: 4 })
  assertMatch(t, await broker.listOffset({ ...a, partition: 4 }, -1, -1, 'readUncommitted'), {
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
  })
})

t.test('ListOffsets finds the exact record for a timestamp in batches of every codec', async (t) => {
  const value = Buffer.from('v')
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
    const { topic, produce, broker } = await heldBroker()
    const a = await topic('a')
    for (let i = 0; i < 3; i++) {
      await produce(
        a,
        batchWith(
          [0, 7, 5].map((after) => ({ value, timestamp: someTime + 10 * i + after })),
          { codec },
        ),
      )
    }
    const listOffset = (after: number) => broker.listOffset(a, someTime + after, -1, 'readUncommitted')
    t.strictSame(await listOffset(0), { error: 'NONE', offset: 0, timestamp: someTime, leaderEpoch: 3 }, codec)
    assertMatch(t, await listOffset(1), { offset: 1, timestamp: someTime + 7 })
    assertMatch(t, await listOffset(8), { offset: 3, timestamp: someTime + 10 })
    assertMatch(t, await listOffset(16), { offset: 4, timestamp: someTime + 17 })
    assertMatch(t, await listOffset(27), { offset: 7, timestamp: someTime + 27 })
    assertMatch(t, await listOffset(28), { error: 'NONE', offset: -1, timestamp: -1, leaderEpoch: -1 })
    await broker.deleteRecords(a, 2, 1000)
    assertMatch(
      t,
      await listOffset(6),
      { offset: 3, timestamp: someTime + 10 },
      'records below the log start are not found, although their batch is in the log',
    )
    assertMatch(t, await listOffset(0), { offset: 2, timestamp: someTime + 5 })
    assertMatch(t, await broker.listOffset(a, -3, -1, 'readUncommitted'), { offset: 7 })
  }
})

t.test('ListOffsets uses the append time in a LogAppendTime topic', async (t) => {
  const { topic, produce, broker, clock } = await heldBroker()
  const l = await topic('l', 1, { timestamps: 'LogAppendTime' })
  for (let i = 0; i < 3; i++) {
    await produce(l, batchOf(2, {}, 5))
    clock.advance(100)
  }
  assertMatch(t, await broker.listOffset(l, someTime + 100, -1, 'readUncommitted'), {
    offset: 2,
    timestamp: someTime + 100,
  })
  assertMatch(t, await broker.listOffset(l, -3, -1, 'readUncommitted'), { offset: 4, timestamp: someTime + 200 })
  assertMatch(t, await broker.listOffset(l, 6, -1, 'readUncommitted'), { offset: 0, timestamp: someTime })
})

t.test('ListOffsets does not return records above the high watermark', async (t) => {
  const { topic, produce, broker, logs } = await heldBroker()
  const a = await topic('a')
  await produce(a, batchOf(1, {}, someTime))
  logs.held = true
  const pending = produce(a, batchOf(1, {}, someTime + 5))
  assertMatch(t, await broker.listOffset(a, -1, -1, 'readUncommitted'), { offset: 1 })
  assertMatch(t, await broker.listOffset(a, someTime + 5, -1, 'readUncommitted'), { offset: -1 })
  assertMatch(t, await broker.listOffset(a, -3, -1, 'readUncommitted'), { offset: 0 })
  logs.release()
  await pending
  assertMatch(t, await broker.listOffset(a, someTime + 5, -1, 'readUncommitted'), { offset: 1 })
})

t.test('DeleteRecords advances the log start offset', async (t) => {
  const { topic, produce, fetch, broker } = await heldBroker()
  const a = await topic('a')
  for (let i = 0; i < 3; i++) await produce(a, batchOf(1))
  t.strictSame(await broker.deleteRecords(a, 1, 1000), { error: 'NONE', logStartOffset: 1 })
  t.strictSame(await broker.deleteRecords(a, 1, 1000), { error: 'NONE', logStartOffset: 1 })
  t.strictSame(
    await broker.deleteRecords(a, 0, 1000),
    { error: 'NONE', logStartOffset: 1 },
    'no effect below the log start',
  )
  assertMatch(t, await broker.listOffset(a, -2, -1, 'readUncommitted'), { offset: 1, leaderEpoch: 3 })
  assertMatch(t, await fetch(a, 0), { error: 'OFFSET_OUT_OF_RANGE' })
  assertMatch(t, await fetch(a, 1), { error: 'NONE', logStartOffset: 1 })
  t.strictSame(await broker.deleteRecords(a, 4, 1000), { error: 'OFFSET_OUT_OF_RANGE', logStartOffset: -1 })
  t.strictSame(await broker.deleteRecords(a, -5, 1000), { error: 'OFFSET_OUT_OF_RANGE', logStartOffset: -1 })
  t.strictSame(await broker.deleteRecords(a, -1, 1000), { error: 'NONE', logStartOffset: 3 })
  assertMatch(t, await broker.listOffset(a, -1, -1, 'readUncommitted'), { offset: 3 })
  assertMatch(t, await produce(a, batchOf(1)), { baseOffset: 3, logStartOffset: 3 })
  assertMatch(t, await broker.deleteRecords({ ...a, partition: 3 }, 1, 1000), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  const compacted = await topic('compacted', 1, { compacted: true, deletes: false })
  t.strictSame(await broker.deleteRecords(compacted, -1, 1000), { error: 'POLICY_VIOLATION', logStartOffset: -1 })
  const internal = await topic('__consumer_offsets', 1, { compacted: true, deletes: false })
  assertMatch(t, await broker.deleteRecords(internal, 0, 1000), { error: 'INVALID_TOPIC_EXCEPTION' })
})

t.test('producer state survives the deletion of records', async (t) => {
  const { topic, produce, broker } = await heldBroker()
  const a = await topic('a')
  const batch = (): Buffer => batchOf(1, { producerId: 1, producerEpoch: 0, baseSequence: 0 })
  await produce(a, batch())
  await broker.deleteRecords(a, -1, 1000)
  assertMatch(t, await produce(a, batch()), { error: 'NONE', baseOffset: 0 })
})

t.test('the broker reports the size of each replica', async (t) => {
  const { topic, produce, broker } = await heldBroker()
  const a = await topic('a', 2)
  await produce(a, batchOf(2))
  t.strictSame(Array.from(broker.replicaSizes()), [
    { topicPartition: { ...a, partition: 0 }, sizeBytes: batchOf(2).length, offsetLag: 0 },
    { topicPartition: { ...a, partition: 1 }, sizeBytes: 0, offsetLag: 0 },
  ])
})
