/** Tests the responses to valid and invalid batches, as observed with Apache Kafka. */
import t from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import { Later } from '../../../../lib/io/later.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchOfSize, batchWith, someTime, edited, withSection } from '../batches.ts'
import { heldBroker, turns } from '../fixture.ts'

t.test('a batch is assigned its offset and leader epoch, and the response includes the offset', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  const a = await topic('a')
  assertMatch(t, await produce(a, batchOf(2)), {
    error: 'NONE',
    baseOffset: 0,
    logAppendTimeMs: -1,
    logStartOffset: 0,
    recordErrors: [],
    message: null,
  })
  assertMatch(t, await produce(a, batchOf(3)), { error: 'NONE', baseOffset: 2 })
  const [, second] = logs.log(a).batches
  t.equal(recordBatch.baseOffset(second as Buffer), 2)
  t.equal(recordBatch.partitionLeaderEpoch(second as Buffer), 3)
  t.equal(recordBatch.storedCrc(second as Buffer), recordBatch.computedCrc(second as Buffer))
})

t.test('a throttled topic waits for the drain, and delays no other connection', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  const [heavy, light, wait] = [await topic('heavy'), await topic('light'), new Later<void>()]
  logs.throttledTopics.set(heavy.topicId, wait)
  const waiting = produce(heavy, batchOf(1), { connection: {} })
  assertMatch(t, await produce(light, batchOf(1), { connection: {} }), { error: 'NONE' })
  t.equal(logs.log(heavy).logEndOffset, 0)
  logs.throttledTopics.clear()
  wait.resolve()
  assertMatch(t, await waiting, { error: 'NONE', baseOffset: 0 })
})

t.test('a batch with an expected offset is rejected if another batch was appended first', async (t) => {
  const { topic, produce, broker } = await heldBroker()
  const topicPartition = await topic('a')
  const appendAt = (expectedOffset) =>
    broker.produce({
      acks: -1,
      timeoutMs: 1000,
      transactionalId: null,
      partitions: [{ topicPartition, records: batchOf(1), expectedOffset }],
    })
  await produce(topicPartition, batchOf(2))
  assertMatch(t, await appendAt(0), [{ error: 'OFFSET_NOT_AVAILABLE', baseOffset: -1 }])
  assertMatch(t, await appendAt(2), [{ error: 'NONE', baseOffset: 2 }])
})

t.test('an invalid batch gets the same error and log start offset as from Kafka', async (t) => {
  const { topic, produce, logs } = await heldBroker({ maxSectionBytes: 100_000 })
  const a = await topic('a')
  const small = await topic('small', 1, { maxMessageBytes: 1000 })
  const good = batchOf(2)
  const magicOf = (value: number): Buffer => edited(batchOf(2), (b) => b.writeInt8(value, 16))
  const cases: [string, Buffer, ErrorName, -1 | 0][] = [
    ['no bytes', Buffer.alloc(0), 'INVALID_RECORD', -1],
    ['a truncated batch', good.subarray(0, good.length - 5), 'INVALID_RECORD', -1],
    ['a truncated header', good.subarray(0, 30), 'INVALID_RECORD', -1],
    ['a length beyond the end', edited(batchOf(2), (b) => b.writeInt32BE(b.length - 12 + 4, 8)), 'INVALID_RECORD', -1],
    ['length field too small', edited(batchOf(2), (b) => b.writeInt32BE(b.length - 12 - 4, 8)), 'CORRUPT_MESSAGE', -1],
    ['a length that no batch has', edited(batchOf(2), (b) => b.writeInt32BE(3, 8)), 'CORRUPT_MESSAGE', -1],
    ['a length below the header', edited(batchOf(2), (b) => b.writeInt32BE(30, 8)), 'CORRUPT_MESSAGE', -1],
    [
      'incomplete header with a correct CRC',
      (() => {
        const b = Buffer.from(batchOf(2).subarray(0, 42))
        b.writeInt32BE(30, 8)
        return edited(b, () => {})
      })(),
      'CORRUPT_MESSAGE',
      -1,
    ],
    [
      'wrong CRC',
      (() => {
        const b = batchOf(2)
        b.writeUInt32BE(1, 17)
        return b
      })(),
      'CORRUPT_MESSAGE',
      -1,
    ],
    ['magic 0', magicOf(0), 'INVALID_RECORD', -1],
    ['magic 1', magicOf(1), 'INVALID_RECORD', -1],
    ['magic 3', magicOf(3), 'CORRUPT_MESSAGE', -1],
    ['two batches', Buffer.concat([batchOf(2), batchOf(2)]), 'INVALID_RECORD', -1],
    ['a batch and a broken one', Buffer.concat([batchOf(2), magicOf(3)]), 'CORRUPT_MESSAGE', -1],
    [
      'no records',
      edited(withSection(batchOf(1), Buffer.alloc(0)), (b) => {
        b.writeInt32BE(0, 57)
        b.writeInt32BE(-1, 23)
      }),
      'INVALID_RECORD',
      0,
    ],
    ['a count that is too high', edited(batchOf(2), (b) => b.writeInt32BE(3, 57)), 'INVALID_RECORD', 0],
    ['a count that is too low', edited(batchOf(2), (b) => b.writeInt32BE(1, 57)), 'INVALID_RECORD', 0],
    ['a last offset delta that lies', edited(batchOf(2), (b) => b.writeInt32BE(5, 23)), 'INVALID_RECORD', 0],
    [
      'record count and last offset delta too high',
      edited(batchOf(2), (b) => {
        b.writeInt32BE(3, 57)
        b.writeInt32BE(2, 23)
      }),
      'INVALID_RECORD',
      0,
    ],
    [
      'record count and last offset delta too low',
      edited(batchOf(2), (b) => {
        b.writeInt32BE(1, 57)
        b.writeInt32BE(0, 23)
      }),
      'INVALID_RECORD',
      0,
    ],
    ['garbage for records', withSection(batchOf(2), Buffer.alloc(20, 0xff)), 'UNKNOWN_SERVER_ERROR', 0],
    [
      'record longer than the batch',
      withSection(batchOf(1), Buffer.from([120, 0, 0, 0, 1, 1, 0])),
      'INVALID_RECORD',
      0,
    ],
    ['a base offset', edited(batchOf(2), (b) => recordBatch.setBaseOffset(b, 77)), 'INVALID_RECORD', 0],
    ['a control batch', batchOf(1, { control: true }), 'INVALID_RECORD', 0],
    ['an unknown codec', edited(batchOf(2), (b) => recordBatch.setCodec(b, 5)), 'UNKNOWN_SERVER_ERROR', 0],
    ['gzip that is none', edited(batchOf(2), (b) => recordBatch.setCodec(b, 1)), 'UNKNOWN_SERVER_ERROR', 0],
    ['snappy that is none', edited(batchOf(2), (b) => recordBatch.setCodec(b, 2)), 'UNKNOWN_SERVER_ERROR', 0],
    ['lz4 that is none', edited(batchOf(2), (b) => recordBatch.setCodec(b, 3)), 'UNKNOWN_SERVER_ERROR', 0],
    ['zstd that is none', edited(batchOf(2), (b) => recordBatch.setCodec(b, 4)), 'UNKNOWN_SERVER_ERROR', 0],
    [
      'producer id without a sequence',
      batchOf(2, { producerId: 7, producerEpoch: 0, baseSequence: -1 }),
      'INVALID_RECORD',
      0,
    ],
    ['too much when decompressed', batchOfSize(1_100_000, { codec: 'gzip' }), 'MESSAGE_TOO_LARGE', 0],
  ]
  for (const [what, records, error, logStartOffset] of cases) {
    assertMatch(t, await produce(a, records), { error, baseOffset: -1, logAppendTimeMs: -1, logStartOffset }, what)
  }
  assertMatch(
    t,
    await produce(small, batchOfSize(2000)),
    { error: 'MESSAGE_TOO_LARGE', logStartOffset: -1 },
    'larger than max.message.bytes',
  )
  assertMatch(
    t,
    await produce(small, batchOfSize(2000, { codec: 'gzip' })),
    { error: 'NONE' },
    'the limit applies to the compressed batch',
  )
  t.equal(logs.log(a).logEndOffset, 0, 'nothing was appended')
  assertMatch(
    t,
    await produce(a, Buffer.concat([batchOf(2), Buffer.from('xyz')])),
    { error: 'NONE', baseOffset: 0 },
    'a few trailing bytes are ignored',
  )
})

t.test('compressed batches are stored unchanged', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  const a = await topic('a')
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    const batch = batchOf(50, { codec })
    const section = Buffer.from(batch.subarray(61))
    assertMatch(t, await produce(a, batch), { error: 'NONE' }, codec)
    t.strictSame(logs.log(a).batches.at(-1)?.subarray(61), section)
  }
})

t.test('a topic with its own compression.type recompresses batches', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  for (const [name, from, codec] of [
    ['z', 'none', 'zstd'],
    ['u', 'gzip', 'none'],
    ['g', 'lz4', 'gzip'],
  ] as const) {
    const tp = await topic(name, 1, { codec })
    assertMatch(t, await produce(tp, batchOf(50, { codec: from })), { error: 'NONE', baseOffset: 0 })
    const stored = logs.log(tp).batches[0] as Buffer
    t.equal(recordBatch.codecOf(stored), { none: 0, gzip: 1, zstd: 4 }[codec])
    t.equal(recordBatch.batchSizeBytes(stored), stored.length)
    t.equal(readRecords(stored)[49]?.value?.toString(), 'v49')
  }
  const tight = await topic('tight', 1, { codec: 'none', maxMessageBytes: 1000 })
  assertMatch(
    t,
    await produce(tight, batchOfSize(2000, { codec: 'gzip' })),
    { error: 'MESSAGE_TOO_LARGE' },
    'the result exceeds the limit',
  )
})

t.test('invalid acks values are rejected, and every valid value waits for the write', async (t) => {
  const { topic, produce, logs, clock } = await heldBroker()
  const a = await topic('a')
  for (const acks of [2, -2, 77])
    assertMatch(t, await produce(a, batchOf(1), { acks }), { error: 'INVALID_REQUIRED_ACKS', logStartOffset: -1 })
  assertMatch(
    t,
    await produce(a, Buffer.alloc(0), { acks: 2 }),
    { error: 'INVALID_RECORD' },
    'the batch is checked first',
  )
  logs.held = true
  // acks=0 has no response, but the client's next request must see its records.
  for (const acks of [0, 1, -1]) {
    let done = false
    const answer = produce(a, batchOf(1), { acks, timeoutMs: 0 }).finally(() => (done = true))
    await turns()
    clock.advance(5000)
    await turns()
    t.notOk(done, `acks=${acks} waits for the write`)
    logs.release()
    assertMatch(t, await answer, { error: 'NONE' })
  }
})

t.test('with log.flush.before.ack, acknowledgements and the high watermark wait for a flush', async (t) => {
  const { topic, produce, fetch, logs } = await heldBroker({ flushBeforeAck: true })
  const a = await topic('a')
  const flushed: (() => void)[] = []
  logs.flush = () => new Promise((resolve) => flushed.push(resolve))
  let done = false
  const answer = produce(a, batchOf(1)).finally(() => (done = true))
  await turns()
  t.equal(flushed.length, 1)
  t.notOk(done)
  assertMatch(t, await fetch(a, 0), { highWatermark: 0, records: [] })
  flushed[0]?.()
  assertMatch(t, await answer, { error: 'NONE' })
  assertMatch(t, await fetch(a, 0), { highWatermark: 1 })
})

t.test('pipelined requests keep their order while writes are slow or the log is still opening', async (t) => {
  const { broker, topic, quorum, logs } = await heldBroker()
  const a = await topic('a')
  logs.opensHeld = true
  const b = await topic('b')
  const order: string[] = []
  const send = (name: string, topicPartitions: (typeof a)[], connection: object = t): Promise<void> =>
    broker
      .produce({
        acks: 1,
        timeoutMs: 1000,
        transactionalId: null,
        connection,
        partitions: topicPartitions.map((topicPartition) => ({ topicPartition, records: batchOf(1) })),
      })
      .then((results) => void order.push(`${name}:${results.map((r) => `${r.error} ${r.baseOffset}`).join()}`))
  const sent = [send('1', [b]), send('2', [a, b]), send('3', [a]), send('4', [a], {})]
  await turns()
  t.strictSame(order, ['4:NONE 0'], 'another connection does not wait')
  logs.releaseOpens()
  await Promise.all(sent)
  t.strictSame(order.toSorted(), ['1:NONE 0', '2:NONE 1,NONE 1', '3:NONE 2', '4:NONE 0'])
  t.equal(quorum.image.topicsById.size, 2)
})

t.test('producing to an unknown partition or to a broker that is not its leader returns an error', async (t) => {
  const { topic, produce } = await heldBroker()
  const a = await topic('a', 2)
  assertMatch(t, await produce({ topicId: 'unknown', partition: 0 }, batchOf(1)), {
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
  })
  assertMatch(t, await produce({ ...a, partition: 7 }, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  assertMatch(t, await produce({ ...a, partition: -1 }, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  const elsewhere = await topic('elsewhere', 1, {}, { replicas: [2], isr: [2], leader: 2 })
  assertMatch(t, await produce(elsewhere, batchOf(1)), { error: 'NOT_LEADER_OR_FOLLOWER' })
  const following = await topic('following', 1, {}, { replicas: [1, 2], isr: [1, 2], leader: 2 })
  assertMatch(t, await produce(following, batchOf(1)), { error: 'NOT_LEADER_OR_FOLLOWER' })
  assertMatch(t, await produce(following, Buffer.alloc(0)), { error: 'INVALID_RECORD' }, 'the batch is checked first')
})

t.test('acks=all is rejected while the ISR is below min.insync.replicas', async (t) => {
  const { topic, produce } = await heldBroker()
  const one = await topic('one', 1, { minInSyncReplicas: 3 })
  assertMatch(t, await produce(one, batchOf(1)), { error: 'NONE' }, 'capped by the number of replicas')
  const lonely = await topic('lonely', 1, { minInSyncReplicas: 2 }, { replicas: [1, 2], isr: [1] })
  assertMatch(t, await produce(lonely, batchOf(1)), { error: 'NOT_ENOUGH_REPLICAS', logStartOffset: 0 })
  assertMatch(t, await produce(lonely, batchOf(1), { acks: 1 }), { error: 'NONE' })
})

t.test('duplicates from idempotent producers are detected, and sequence gaps are rejected', async (t) => {
  const { topic, produce, logs } = await heldBroker()
  const a = await topic('a')
  const from = (baseSequence: number, producerEpoch = 0, producerId = 9): Buffer =>
    batchOf(2, { producerId, producerEpoch, baseSequence })
  assertMatch(t, await produce(a, from(0)), { error: 'NONE', baseOffset: 0 })
  assertMatch(t, await produce(a, from(2)), { error: 'NONE', baseOffset: 2 })
  assertMatch(
    t,
    await produce(a, from(2)),
    { error: 'NONE', baseOffset: 2, logAppendTimeMs: someTime, logStartOffset: 0 },
    'a duplicate',
  )
  assertMatch(
    t,
    await produce(a, from(0), { acks: 1 }),
    { error: 'NONE', baseOffset: 0, logAppendTimeMs: someTime },
    'an older duplicate',
  )
  assertMatch(
    t,
    await produce(a, from(10)),
    { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', baseOffset: -1, logStartOffset: 0 },
    'a gap',
  )
  assertMatch(t, await produce(a, from(3)), { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }, 'an overlap')
  assertMatch(
    t,
    await produce(a, from(4, 1)),
    { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' },
    'a new producer epoch starts at 0',
  )
  assertMatch(t, await produce(a, from(0, 1)), { error: 'NONE', baseOffset: 4 })
  assertMatch(t, await produce(a, from(4, 0)), { error: 'INVALID_PRODUCER_EPOCH', logStartOffset: 0 })
  assertMatch(
    t,
    await produce(a, from(5, 3, 2 ** 50)),
    { error: 'NONE', baseOffset: 6 },
    'an unknown producer may start with any sequence',
  )
  assertMatch(t, await produce(a, from(0, -1, 2 ** 50)), { error: 'INVALID_PRODUCER_EPOCH' })

  logs.held = true
  const first = produce(a, from(2, 1))
  let repeated = false
  const repeat = produce(a, from(2, 1), { acks: 1 }).finally(() => (repeated = true))
  await turns()
  t.notOk(repeated, 'a duplicate waits for the pending write of the original')
  logs.fail('full')
  assertMatch(t, await first, { error: 'KAFKA_STORAGE_ERROR' })
  assertMatch(t, await repeat, { error: 'KAFKA_STORAGE_ERROR' }, 'and fails with it')
  t.equal(logs.log(a).logEndOffset, 8)
})

t.test('a transactional batch requires a transactional id and a coordinator', async (t) => {
  const { topic, produce } = await heldBroker()
  const a = await topic('a')
  const transactional = (producerId: number): Buffer =>
    batchOf(1, { producerId, producerEpoch: 0, baseSequence: producerId < 0 ? -1 : 0, transactional: true })
  assertMatch(t, await produce(a, transactional(4)), {
    error: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    logStartOffset: -1,
  })
  assertMatch(t, await produce(a, transactional(4), { transactionalId: 't' }), { error: 'NOT_ENOUGH_REPLICAS' })
  assertMatch(
    t,
    await produce(a, batchOf(1, { producerId: 4, producerEpoch: 0, baseSequence: 0 }), { transactionalId: 't' }),
    { error: 'NONE' },
  )
})

t.test('a compacted topic requires keys, and the error lists the records that have none', async (t) => {
  const { topic, produce } = await heldBroker()
  const c = await topic('c', 1, { compacted: true })
  const [k, v] = [Buffer.from('k'), Buffer.from('v')]
  const answer = await produce(c, batchWith([{ key: k, value: v }, { value: v }, { key: k, value: v }, { value: v }]))
  assertMatch(t, answer, { error: 'INVALID_RECORD', logStartOffset: 0, message: /c-0/ })
  t.strictSame(
    answer.recordErrors.map((each) => each.batchIndex),
    [1, 3],
  )
  assertMatch(
    t,
    await produce(c, batchWith([{ value: v }], { codec: 'lz4' })),
    { error: 'INVALID_RECORD', recordErrors: [{ batchIndex: 0 }] },
    'also in a compressed batch',
  )
  assertMatch(t, await produce(c, batchWith([{ key: k, value: null }])), { error: 'NONE' }, 'a tombstone')
  assertMatch(t, await produce(c, batchWith([{ key: Buffer.alloc(0), value: v }])), { error: 'NONE' }, 'an empty key')
})

t.test('a CreateTime topic rejects timestamps outside its limits', async (t) => {
  const { topic, produce, clock, logs } = await heldBroker()
  const now = clock.now()
  const a = await topic('a', 1, { timestampBeforeMaxMs: 1000, timestampAfterMaxMs: 500 })
  const value = Buffer.from('v')
  const at = (...offsets: number[]): Buffer => batchWith(offsets.map((offset) => ({ value, timestamp: now + offset })))
  assertMatch(t, await produce(a, at(-1000, 0, 500)), { error: 'NONE' }, 'exactly at the limits')
  const late = await produce(a, at(0, -1001, 501, 1))
  assertMatch(t, late, { error: 'INVALID_TIMESTAMP', logStartOffset: 0 })
  t.strictSame(
    late.recordErrors.map((each) => each.batchIndex),
    [1, 2],
  )
  assertMatch(t, await produce(a, at(-1001)), { error: 'INVALID_TIMESTAMP' }, 'too old')
  assertMatch(t, await produce(a, at(501)), { error: 'INVALID_TIMESTAMP' }, 'too new')
  assertMatch(
    t,
    await produce(a, batchWith([{ value, timestamp: -1 }])),
    { error: 'NONE' },
    'no timestamp is always allowed',
  )
  const ancient = await topic('ancient')
  assertMatch(t, await produce(ancient, batchOf(1, {}, -5)), { error: 'NONE' })
  t.equal(
    recordBatch.maxTimestamp(logs.log(ancient).batches[0] as Buffer),
    -1,
    'a largest timestamp below -1 is stored as -1',
  )
  const lying = edited(at(0, 100), (b) => recordBatch.setMaxTimestamp(b, now + 999_999))
  assertMatch(t, await produce(a, lying), { error: 'NONE' })
  t.equal(
    recordBatch.maxTimestamp(logs.log(a).batches.at(-1) as Buffer),
    now + 100,
    'a wrong largest timestamp is corrected',
  )
})

t.test("a LogAppendTime topic stamps the batch with the broker's time", async (t) => {
  const { topic, produce, clock, logs } = await heldBroker()
  const l = await topic('l', 1, { timestamps: 'LogAppendTime', timestampBeforeMaxMs: 1 })
  for (const codec of ['none', 'zstd'] as const) {
    assertMatch(t, await produce(l, batchOf(2, { codec }, 5)), { error: 'NONE', logAppendTimeMs: clock.now() })
    const stored = logs.log(l).batches.at(-1) as Buffer
    t.ok(recordBatch.isLogAppendTime(stored))
    t.strictSame(
      readRecords(stored).map((record) => record.timestamp),
      [clock.now(), clock.now()],
    )
    clock.advance(10)
  }
  assertMatch(t, await produce(l, batchOf(2, { logAppendTime: true })), {
    error: 'INVALID_TIMESTAMP',
    recordErrors: [{ batchIndex: 0 }, { batchIndex: 1 }],
  })
  const a = await topic('a')
  assertMatch(t, await produce(a, batchOf(2, { logAppendTime: true })), { error: 'NONE' })
  t.notOk(recordBatch.isLogAppendTime(logs.log(a).batches[0] as Buffer), 'a CreateTime topic resets the timestamp type')
})

t.test('a produce response contains at most 1,000 record errors', async (t) => {
  const { topic, produce } = await heldBroker()
  const c = await topic('c', 1, { compacted: true })
  const answer = await produce(c, batchWith(Array.from({ length: 5000 }, () => ({ value: null }))))
  t.equal(answer.recordErrors.length, 1000)
  assertMatch(t, answer.message, /5000/)
})

t.test('a full disk blocks writes until there is space, but does not block reads', async (t) => {
  const { topic, produce, fetch, logs } = await heldBroker()
  const a = await topic('a')
  await produce(a, batchOf(2))
  logs.held = true
  const failing = [produce(a, batchOf(1)), produce(a, batchOf(1), { acks: 1 })]
  await turns()
  logs.fail('full')
  for (const answer of await Promise.all(failing))
    assertMatch(t, answer, { error: 'KAFKA_STORAGE_ERROR', baseOffset: -1, logStartOffset: -1 })
  assertMatch(t, await produce(a, batchOf(1)), { error: 'KAFKA_STORAGE_ERROR', message: /full/ })
  assertMatch(t, await fetch(a, 0), { error: 'NONE', highWatermark: 2 })
  logs.state = 'open'
  logs.held = false
  assertMatch(t, await produce(a, batchOf(1)), { error: 'NONE', baseOffset: 2 })
  assertMatch(t, await fetch(a, 2), { highWatermark: 3, logStartOffset: 0 })
})

t.test('a log that rejects appends can still be read, and other logs are not affected', async (t) => {
  const { topic, produce, fetch, logs } = await heldBroker()
  const a = await topic('a')
  const b = await topic('b')
  await produce(a, batchOf(1))
  logs.held = true
  const lost = produce(a, batchOf(1))
  await turns()
  logs.fail('corrupt')
  logs.held = false
  assertMatch(t, await lost, { error: 'KAFKA_STORAGE_ERROR', baseOffset: -1 })
  assertMatch(t, await fetch(a, 0), { error: 'NONE', highWatermark: 1, records: { length: 1 } })
  assertMatch(t, await produce(b, batchOf(1)), { error: 'NONE' })
})
