/** Limits on the memory and the CPU time that a produce request may use. */
import t from 'tap'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { compress } from '../../../../lib/protocol/records/codecs.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchOfSize, withSection } from '../batches.ts'
import { heldBroker, turns } from '../fixture.ts'

t.test('decompression bombs are rejected for every codec', async (t) => {
  const { topic, produce } = await heldBroker({ maxSectionBytes: 1_000_000 })
  const a = await topic('a')
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    const bomb = withSection(batchOf(1, { codec }), compress(codec, Buffer.alloc(8_000_000)))
    assertMatch(t, await produce(a, bomb), { error: 'MESSAGE_TOO_LARGE' }, codec)
  }
})

t.test('an expensive produce request yields to the event loop and keeps the append order', async (t) => {
  const { topic, broker, produce, logs, clock } = await heldBroker()
  const a = await topic('a', 20)
  let now = 0
  clock.monotonic = () => (now += 0.5) // Each append takes 0.5 ms.
  const partitions = Array.from({ length: 20 }, (_, partition) => ({ ...a, partition }))
  const many = broker.produce({
    acks: 1,
    timeoutMs: 1000,
    transactionalId: null,
    partitions: partitions.map((topicPartition) => ({ topicPartition, records: batchOf(1) })),
  })
  const next = produce({ ...a, partition: 19 }, batchOf(1))
  const appended = (): number => partitions.filter((each) => logs.log(each).logEndOffset > 0).length
  const other = produce({ ...a, partition: 19 }, batchOf(1), { connection: {} })
  await turns(1)
  t.ok(appended() < 20, 'one turn is not enough')
  assertMatch(t, await other, { baseOffset: 0 }, 'another connection does not wait for the whole request')
  t.strictSame(
    (await many).map(({ baseOffset }) => baseOffset),
    [...Array(19).fill(0), 1],
  )
  assertMatch(t, await next, { error: 'NONE', baseOffset: 2 })
})

t.test('many connections together cannot keep the event loop busy', async (t) => {
  const { topic, produce, logs, clock } = await heldBroker()
  const a = await topic('a')
  let now = 0
  clock.monotonic = () => (now += 10)
  const results = Array.from({ length: 30 }, () => produce(a, batchOf(1), { connection: {} }))
  t.ok(logs.log(a).logEndOffset < 5, 'most appends wait for a later turn')
  t.strictSame(
    (await Promise.all(results)).map(({ baseOffset }) => baseOffset),
    [...results.keys()],
  )
})

t.test('max.message.bytes raises the limit for decompressed records', async (t) => {
  const { topic, produce } = await heldBroker({ maxSectionBytes: 1_000_000 })
  const a = await topic('a', 1, { maxMessageBytes: 4_000_000 })
  assertMatch(t, await produce(a, batchOfSize(3_000_000, { codec: 'gzip' })), { error: 'NONE' })
  assertMatch(t, await produce(a, batchOfSize(5_000_000, { codec: 'gzip' })), { error: 'MESSAGE_TOO_LARGE' })
})

t.test(
  'max.decompressed.message.bytes applies to each record of a compressed batch, excluding its length prefix',
  async (t) => {
    const { topic, produce } = await heldBroker()
    const a = await topic('a', 1, { maxRecordBytes: 100 })
    const batch = (codec: 'none' | 'gzip', bytes: number): Buffer =>
      buildBatch([{ value: Buffer.alloc(10) }, { value: Buffer.alloc(bytes) }], { codec })
    // This is the largest record that Kafka 4.4 accepts.
    assertMatch(t, await produce(a, batch('gzip', 93)), { error: 'NONE' })
    assertMatch(t, await produce(a, batch('gzip', 94)), { error: 'INVALID_RECORD', message: /more than 100 bytes/ })
    assertMatch(t, await produce(a, batch('none', 94)), { error: 'NONE' })
  },
)
