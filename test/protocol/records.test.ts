/**
 * Record batches: building, splitting, checking and reading them, including invalid batches and batches from other
 * clients.
 */
import { deepStrictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import {
  baseOffset,
  batchHeaderBytes,
  computedCrc,
  isControl,
  isTransactional,
  lastOffset,
  lastSequence,
  producerEpoch,
  producerId,
  recordCount,
  rewriteCrc,
  storedCrc,
} from '../../lib/common/record-batch.ts'
import { murmur2, partitionForKey } from '../../lib/protocol/murmur2.ts'
import { DecodeError } from '../../lib/protocol/reader.ts'
import { BatchBuilder, buildBatch, type RecordInput } from '../../lib/protocol/records/batch-builder.ts'
import { readRecords, recordsSection } from '../../lib/protocol/records/batch-reader.ts'
import { CodecError } from '../../lib/protocol/records/codec-error.ts'
import { type CodecName, loadCodecs } from '../../lib/protocol/records/codecs.ts'
import { splitBatches } from '../../lib/protocol/records/split.ts'
import { RecordCursor } from '../../lib/protocol/records/record-cursor.ts'
import { checkStructure } from '../../lib/protocol/records/structure.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'
import { hex } from '../support/hex.ts'
import { chooseSeed, seeded } from '../support/seed.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`
t.comment(`repeat with: ${repeat}`)

const codecNames: readonly CodecName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

await loadCodecs()

t.test('a built batch matches its golden bytes', async (t) => {
  const expected = hex(`
    0000000000000000 00000044 ffffffff 02 00000000 0000 00000001    // offset, length, epoch, magic, CRC, attributes, last delta
    0000000000000064 0000000000000065                                // timestamps 100 and 101
    ffffffffffffffff ffff ffffffff 00000002                          // no producer, two records
    16 00 00 00 02 6b 02 76 02                                       // key "k", value "v", one header
    02 68 01                                                         // "h" without a value
    0c 00 02 02 01 00 00                                             // a millisecond later, no key, empty value
  `)
  const batch = buildBatch([
    { key: Buffer.from('k'), value: Buffer.from('v'), timestamp: 100, headers: [{ key: 'h', value: null }] },
    { value: Buffer.alloc(0), timestamp: 101 },
  ])
  expected.writeUInt32BE(storedCrc(batch), 17)
  t.strictSame(batch, expected)
  t.equal(computedCrc(batch), storedCrc(batch))
})

const arbitraryBytes = fc.option(
  fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes)),
  { nil: null },
)
const arbitraryRecord = fc.record({
  key: arbitraryBytes,
  value: arbitraryBytes,
  timestamp: fc.oneof(fc.integer({ min: 0, max: 2 ** 42 }), fc.constant(1_700_000_000_000)),
  headers: fc.array(
    fc.record({ key: fc.string({ maxLength: 100 }), value: arbitraryBytes }, { noNullPrototype: true }),
    { maxLength: 3 },
  ),
})

t.test('batches survive a round trip with every codec', async (t) => {
  for (const codec of codecNames) {
    const property = fc.property(
      fc.array(arbitraryRecord, { minLength: 1, maxLength: 40 }),
      fc.nat(2 ** 40),
      (inputs, offset) => {
        const batch = buildBatch(inputs, { codec, baseOffset: offset })
        deepStrictEqual(computedCrc(batch), storedCrc(batch))
        const records = readRecords(batch)
        deepStrictEqual(
          records.map(({ key, value, timestamp, headers }) => ({ key, value, timestamp, headers })),
          inputs.map((input) => ({ ...input })),
        )
        deepStrictEqual(
          records.map((record) => record.offset),
          inputs.map((_, i) => offset + i),
        )
        const structure = checkStructure(batch, recordsSection(batch))
        const base = inputs[0]?.timestamp ?? 0
        const largest = Math.max(...inputs.map((input) => input.timestamp))
        deepStrictEqual(structure, {
          fault: 'none',
          faultAt: -1,
          maxTimestampDelta: largest - base,
          minTimestampDelta: Math.min(...inputs.map((input) => input.timestamp)) - base,
          maxTimestampAt: inputs.findIndex((input) => input.timestamp === largest),
          firstNullKeyAt: inputs.findIndex((input) => input.key === null),
        })
      },
    )
    const result = fc.check(property, { seed, numRuns: 60 })
    t.notOk(result.failed, fc.defaultReportMessage(result) ?? codec, { repeat })
  }
})

t.test('the builder sets the header fields from its options', async (t) => {
  const records: RecordInput[] = [{ value: null }, { value: null }, { value: null }]
  const numbers = { producerId: 2 ** 40, producerEpoch: 7, baseSequence: 0x7ffffffe, baseOffset: 2 ** 45 }
  const batch = buildBatch(records, { ...numbers, transactional: true, control: true })
  t.equal(producerId(batch), 2 ** 40)
  t.equal(producerEpoch(batch), 7)
  t.equal(lastSequence(batch), 0)
  t.ok(isTransactional(batch) && isControl(batch))
  t.equal(baseOffset(batch), 2 ** 45)
  t.equal(lastOffset(batch), 2 ** 45 + 2)
  const stamped = buildBatch(
    [
      { value: null, timestamp: 5 },
      { value: null, timestamp: 9 },
      { value: null, timestamp: 7 },
    ],
    { logAppendTime: true },
  )
  t.strictSame(
    readRecords(stamped).map((record) => record.timestamp),
    [9, 9, 9],
  )
})

t.test("a builder's sizeBytes equals the size of the batch that it builds", async (t) => {
  const builder = new BatchBuilder(1)
  t.equal(builder.sizeBytes, batchHeaderBytes)
  for (let i = 0; i < 300; i++) t.equal(builder.append({ value: Buffer.alloc(i) }), i)
  const { sizeBytes } = builder
  t.equal(builder.count, 300)
  t.equal(builder.build().length, sizeBytes)
})

t.test('a records field is split into batches; a truncated last batch is reported', async (t) => {
  const [a, b] = [
    buildBatch([{ value: Buffer.from('a') }]),
    buildBatch([{ value: Buffer.from('b') }], { baseOffset: 1 }),
  ]
  t.strictSame(splitBatches(Buffer.concat([a, b])), { batches: [a, b], trailingBytes: 0, corrupt: false })
  const cut = Buffer.concat([a, b]).subarray(0, a.length + 30)
  t.strictSame(splitBatches(cut), { batches: [a], trailingBytes: 30, corrupt: false })
  t.strictSame(splitBatches(Buffer.alloc(0)), { batches: [], trailingBytes: 0, corrupt: false })
  for (const length of [-1, 0, 13, -2147483648]) {
    const bad = Buffer.from(b)
    bad.writeInt32BE(length, 8)
    t.strictSame(splitBatches(Buffer.concat([a, bad])), { batches: [a], trailingBytes: b.length, corrupt: true })
  }
  const huge = Buffer.from(b)
  huge.writeInt32BE(0x7fffffff, 8)
  assertMatch(t, splitBatches(huge), { batches: [], corrupt: false })
})

/** Builds a batch from a records section in hex and a record count. */
function batchOf(section: string, count: number): Buffer {
  const template = buildBatch([{ value: null }])
  const batch = Buffer.concat([template.subarray(0, batchHeaderBytes), hex(section)])
  batch.writeInt32BE(batch.length - 12, 8)
  batch.writeInt32BE(count - 1, 23)
  batch.writeInt32BE(count, 57)
  rewriteCrc(batch)
  return batch
}

t.test('structural errors in records are detected and classified', async (t) => {
  const good = '0c 00 00 00 01 01 00'
  const cases: readonly [string, string, number, string, number][] = [
    ['good', good, 1, 'none', -1],
    ['fewer records than the count', good, 2, 'count', 1],
    ['more bytes than records', `${good} 00`, 1, 'count', 1],
    ['no records', '', 1, 'count', 0],
    ['count of zero', good, 0, 'count', 0],
    ['count below zero', good, -5, 'count', 0],
    ['offset delta 1 first', '0c 00 00 02 01 01 00', 1, 'offsets', 0],
    ['the same offset twice', `${good} ${good}`, 2, 'offsets', 1],
    ['length over the end', '0e 00 00 00 01 01 00', 1, 'malformed', 0],
    ['length below zero', '01', 1, 'malformed', 0],
    ['length too small', '0a 00 00 00 01 01', 1, 'malformed', 0],
    ['key over the end', '0c 00 00 00 7e 01 00', 1, 'malformed', 0],
    ['key of 2^31', '16 00 00 00 feffffff0f 01 00 00', 1, 'malformed', 0],
    ['value over the record', `0c 00 00 00 01 04 00 ${good}`, 2, 'malformed', 0],
    ['bytes after the headers', '0e 00 00 00 01 01 00 00', 1, 'malformed', 0],
    ['headers below zero', '0c 00 00 00 01 01 01', 1, 'malformed', 0],
    ['more headers than bytes', '0c 00 00 00 01 01 7e', 1, 'malformed', 0],
    ['a header without a key', '10 00 00 00 01 01 02 01 01', 1, 'malformed', 0],
    ['a header over the end', '10 00 00 00 01 01 02 04 01', 1, 'malformed', 0],
    ['a varint without end', 'ffffffffffffff', 1, 'length', 0],
    ['a varlong without end', '1a 00 ffffffffffffffffffffff 00', 1, 'malformed', 0],
  ]
  for (const [name, section, count, fault, faultAt] of cases) {
    const batch = batchOf(section, count)
    assertMatch(t, checkStructure(batch, recordsSection(batch)), { fault, faultAt }, name)
  }
})

t.test('timestamp deltas of every varlong size survive a round trip', async (t) => {
  for (const delta of [
    0,
    1,
    -1,
    63,
    64,
    2 ** 27 - 1,
    2 ** 27,
    2 ** 31,
    -(2 ** 31),
    2 ** 34,
    2 ** 45,
    -(2 ** 45),
    2 ** 52,
  ]) {
    const batch = buildBatch([
      { value: null, timestamp: 2 ** 46 },
      { value: null, timestamp: 2 ** 46 + delta },
    ])
    const structure = checkStructure(batch, recordsSection(batch))
    t.equal(delta < 0 ? structure.minTimestampDelta : structure.maxTimestampDelta, delta)
    t.equal(readRecords(batch)[1]?.timestamp, 2 ** 46 + delta)
  }
})

t.test('mutated records either pass the structure check and are readable, or throw only DecodeError', async (t) => {
  const random = seeded(seed)
  let passed = 0
  let rejected = 0
  for (const inputs of fc.sample(fc.array(arbitraryRecord, { minLength: 1, maxLength: 6 }), { seed, numRuns: 200 })) {
    const batch = buildBatch(inputs)
    for (let round = 0; round < 50; round++) {
      const bad = Buffer.from(batch)
      for (let left = 1 + random.below(3); left > 0; left--)
        bad[batchHeaderBytes + random.below(bad.length - batchHeaderBytes)] = random.below(256)
      const { fault } = checkStructure(bad, recordsSection(bad))
      try {
        const records = readRecords(bad)
        if (fault === 'none')
          deepStrictEqual(
            records.map((record) => record.offset),
            inputs.map((_, i) => i),
          )
        passed++
      } catch (error) {
        if (fault === 'none' || !(error instanceof DecodeError))
          t.fail(`${fault}, ${String(error)}: ${bad.toString('hex')}`, { repeat })
        rejected++
      }
    }
  }
  t.ok(passed > 100 && rejected > 100, `${passed} passed, ${rejected} rejected`)
})

t.test('a key or value that extends into the next record is rejected', async (t) => {
  for (const section of ['0c 00 00 00 0e 01 00', '0c 00 00 00 01 0e 00']) {
    const batch = batchOf(`${section} 0c 00 00 02 01 01 00`, 2)
    assertThrows(t, () => readRecords(batch), DecodeError)
    assertThrows(
      t,
      () => new RecordCursor(batch, recordsSection(batch)).next(),
      DecodeError,
      'even if the headers are not read',
    )
  }
})

t.test('a record cursor iterates over a batch one record at a time', async (t) => {
  const batch = buildBatch(
    [
      { value: Buffer.from('a'), timestamp: 3 },
      { value: null, timestamp: 4, headers: [{ key: 'h', value: Buffer.from('x') }] },
    ],
    { baseOffset: 10 },
  )
  const cursor = new RecordCursor(batch, recordsSection(batch))
  t.ok(cursor.next())
  assertMatch(t, cursor, { index: 0, offset: 10, timestamp: 3, key: null, value: Buffer.from('a') })
  t.ok(cursor.next())
  assertMatch(t, cursor, { index: 1, offset: 11, timestamp: 4, value: null })
  t.strictSame(cursor.headers(), [{ key: 'h', value: Buffer.from('x') }])
  t.strictSame(cursor.headers(), [{ key: 'h', value: Buffer.from('x') }], 'asked twice')
  t.notOk(cursor.next())
})

t.test('unknown codec ids throw CodecError', async (t) => {
  for (const number of [5, 6, 7]) {
    const batch = buildBatch([{ value: null }])
    batch.writeInt16BE(number, 21)
    assertThrows(t, () => recordsSection(batch), CodecError)
  }
})

const require = createRequire(join(process.cwd(), 'package.json'))

t.test('batches built by kafkajs are decoded correctly', async (t) => {
  const { RecordBatch: makeBatch } = require('kafkajs/src/protocol/recordBatch/v0') as {
    RecordBatch: (options: object) => Promise<{ buffer: Buffer }>
  }
  const makeRecord = require('kafkajs/src/protocol/recordBatch/record/v0') as (options: object) => unknown
  const given = Array.from({ length: 30 }, (_, i) => ({
    offsetDelta: i,
    timestampDelta: i,
    key: i % 3 === 0 ? null : `k${i}`,
    value: `value ${i}`,
    headers: { h: 'x' },
  }))
  for (const compression of [0, 1]) {
    const header = {
      compression,
      firstTimestamp: 1000,
      maxTimestamp: 1029,
      lastOffsetDelta: 29,
      producerId: -1,
      producerEpoch: -1,
    }
    const encoder = await makeBatch({ ...header, records: given.map(makeRecord) })
    const batch = encoder.buffer
    assertMatch(t, splitBatches(batch), { batches: [batch], trailingBytes: 0 })
    t.equal(computedCrc(batch), storedCrc(batch))
    assertMatch(t, checkStructure(batch, recordsSection(batch)), {
      fault: 'none',
      maxTimestampDelta: 29,
      maxTimestampAt: 29,
      firstNullKeyAt: 0,
    })
    const seen = readRecords(batch).map(({ key, value, timestamp, headers }) => [
      key === null ? null : String(key),
      String(value),
      timestamp,
      String(headers[0]?.value),
    ])
    t.strictSame(
      seen,
      given.map(({ key, value, timestampDelta }) => [key, value, 1000 + timestampDelta, 'x']),
    )
  }
})

interface Captured {
  readonly client: string
  readonly codec: CodecName
  readonly batch: string
}

t.test('batches captured from librdkafka and Java clients are decoded correctly', async (t) => {
  const captured = JSON.parse(
    readFileSync(join('test', 'protocol', 'captured-batches.json'), 'utf8'),
  ) as readonly Captured[]
  t.ok(captured.length >= 5)
  for (const { client, codec, batch: text } of captured) {
    const batch = Buffer.from(text, 'base64')
    assertMatch(t, splitBatches(batch), { batches: [batch], trailingBytes: 0, corrupt: false }, `${client} ${codec}`)
    t.equal(computedCrc(batch), storedCrc(batch))
    t.equal(codecNames[batch.readInt16BE(21) & 7], codec)
    assertMatch(t, checkStructure(batch, recordsSection(batch)), { fault: 'none' })
    const values = readRecords(batch).map((record) => String(record.value))
    t.strictSame(
      values,
      Array.from({ length: recordCount(batch) }, (_, i) => `${client} line ${i}: the same words again and again`),
    )
  }
})

t.test('murmur2 produces the same hashes as Kafka', async (t) => {
  const vectors: readonly [string, number][] = [
    ['21', -973932308],
    ['foobar', -790332482],
    ['a-little-bit-long-string', -985981536],
    ['a-little-bit-longer-string', -1486304829],
    ['lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8', -58897971],
  ]
  for (const [text, hash] of vectors) t.equal(murmur2(Buffer.from(text)), hash, text)
  t.equal(murmur2(Buffer.from([97, 98, 99])), 479470107)
  t.equal(partitionForKey(Buffer.from('21'), 7), (-973932308 & 0x7fffffff) % 7)
})
