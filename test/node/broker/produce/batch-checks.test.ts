/** Checks the rules for a producer's batch at their boundaries. produce.test.ts has Kafka's observed responses. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { singleBatch } from '../../../../lib/node/broker/produce/batch-format.ts'
import { adoptValidation, validateBatch } from '../../../../lib/node/broker/produce/batch-validation.ts'
import { isTransactionalBatch } from '../../../../lib/node/broker/produce/transactional-produce.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { batchOf, batchOfSize, batchWith, edited, someTime as now, withSection } from '../batches.ts'
import { plainConfig } from '../fixture.ts'

const keyedBatch = (records) => batchWith(records.map((record) => ({ key: null, value: null, ...record })))
const validate = (batch, config = {}) =>
  validateBatch(batch, { config: { ...plainConfig, ...config }, now, maxSectionBytes: 1 << 20, partitionName: 'a-0' })

t.test('the records must be one complete batch of magic 2, which only an incomplete batch may follow', async (t) => {
  const good = batchOf(1)
  const choices = { length: [13, 14, 49], magic: [-1, 0, 2, 3], size: [11, 12, 16, 17, 25, 26, 61], isSecond: booleans }
  await checkCombinations(t, choices, ({ length, magic, size, isSecond }) => {
    const part = Buffer.alloc(61)
    part.writeInt32BE(length, 8)
    part.writeInt8(magic, 16)
    const result = singleBatch(Buffer.concat([...(isSecond ? [good] : []), part.subarray(0, size)]))
    const fault = size >= 12 && length < 14 ? 'size' : size >= 17 && (magic < 0 || magic > 2) ? 'magic' : undefined
    const isComplete = size >= 12 + length
    if (fault !== undefined) {
      const message = { size: 'invalid record batch size: 25 bytes', magic: `unknown record batch magic: ${magic}` }
      deepStrictEqual([result.refused, result.message], ['CORRUPT_MESSAGE', isSecond ? null : message[fault]])
    } else if (isSecond && !isComplete) deepStrictEqual(result, good)
    else if (isSecond || !isComplete || magic !== 2) deepStrictEqual(result.refused, 'INVALID_RECORD')
    else if (size === 12 + length) deepStrictEqual(result, part.subarray(0, size))
    else deepStrictEqual(result.refused, 'CORRUPT_MESSAGE', 'zeros follow the batch')
  })
})

t.test('only a whole header of magic 2 can mark a batch as transactional', async (t) => {
  await checkCombinations(t, { size: [60, 61], magic: [1, 2], transactional: booleans }, (row) => {
    const records = batchOf(1, { producerId: 1, producerEpoch: 0, baseSequence: 0, ...row }).subarray(0, row.size)
    records[16] = row.magic
    deepStrictEqual(isTransactionalBatch({ records }), row.size === 61 && row.magic === 2 && row.transactional)
  })
})

t.test('the limits of the header are exact', async (t) => {
  const errorOf = (batch, config) => validate(batch, config).refused
  const stub = (offset) => edited(batchOf(1), (batch) => batch.writeInt32BE(offset, 4)).subarray(0, 60)
  t.strictSame([errorOf(stub(0)), errorOf(stub(1))], ['CORRUPT_MESSAGE', 'INVALID_RECORD'])
  const empty = edited(withSection(batchOf(1), Buffer.alloc(0)), (batch) => {
    batch.writeInt32BE(-1, 23)
    batch.writeInt32BE(0, 57)
  })
  t.equal(errorOf(empty), 'INVALID_RECORD', 'no records')
  const unsequenced = edited(batchOf(1), (batch) => batch.writeBigInt64BE(0n, 43))
  t.equal(errorOf(unsequenced), 'INVALID_RECORD', 'producer id 0 needs a sequence number too')
  const unknownCodec = edited(batchOf(1), (batch) => batch.writeInt16BE(0x25, 21))
  t.equal(errorOf(unknownCodec), 'UNKNOWN_SERVER_ERROR', 'the codec is checked before the control flag')
  t.equal(errorOf(withSection(batchOf(1, { codec: 'gzip' }), Buffer.alloc(9))), 'UNKNOWN_SERVER_ERROR', 'not gzip')
  const { length } = batchOfSize(500)
  for (const codec of ['none', 'gzip']) {
    const at = (maxMessageBytes) => errorOf(batchOfSize(500, { codec }), { maxMessageBytes, codec: 'none' })
    t.strictSame([at(length - 1), at(length)], ['MESSAGE_TOO_LARGE', undefined], 'the size in the codec of the topic')
  }
})

t.test('only more than 8 KB to compress, or 128 KB to decompress, need the codec thread', async (t) => {
  const choices = { bytes: [8000, 9000, 130_000, 132_000], sent: ['none', 'gzip'], codec: [undefined, 'none', 'gzip'] }
  await checkCombinations(t, choices, ({ bytes, sent, codec }) => {
    const batch = batchOfSize(bytes, { codec: sent })
    const result = validate(batch, { codec })
    const isRecompressed = codec !== undefined && codec !== sent
    const isLarge = isRecompressed ? bytes > 8192 : sent === 'gzip' && bytes > 131_072
    deepStrictEqual([result === 'large', result.batch === batch], [isLarge, !isLarge && !isRecompressed])
  })
})

t.test('a batch is rejected exactly if one of its records violates a config of the topic', async (t) => {
  const times = [-1, now - 101, now - 100, now + 50, now + 51]
  const choices = { first: times, second: times, keyless: [-1, 0, 1], compacted: booleans, isMarked: booleans }
  await checkCombinations(t, { ...choices, timestamps: ['CreateTime', 'LogAppendTime'] }, (row) => {
    const { compacted, isMarked, timestamps } = row
    const isCreateTime = timestamps === 'CreateTime'
    // The records of a marked batch are read with its highest timestamp.
    if (isMarked && isCreateTime && row.first !== row.second) return
    const records = [row.first, row.second].map((timestamp, i) => ({
      timestamp,
      key: i === row.keyless ? null : Buffer.of(i),
    }))
    const batch = edited(keyedBatch(records), (bytes) => recordBatch.setLogAppendTime(bytes, isMarked))
    const result = validate(batch, { compacted, timestamps, timestampBeforeMaxMs: 100, timestampAfterMaxMs: 50 })
    const faults = records.map(({ key, timestamp }) => {
      if (compacted && key === null) return 'key'
      return (isCreateTime ? timestamp === now - 101 || timestamp === now + 51 : isMarked) ? 'timestamp' : undefined
    })
    const invalid = [0, 1].filter((index) => faults[index] !== undefined)
    if (invalid.length > 0) {
      const error = faults.includes('timestamp') ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD'
      deepStrictEqual([result.refused, result.recordErrors.map(({ batchIndex }) => batchIndex)], [error, invalid])
      if (error === 'INVALID_RECORD') deepStrictEqual(result.message.split(',')[0], '1 invalid records')
      return
    }
    deepStrictEqual(
      [result.logAppendTimeMs, readRecords(result.batch).map(({ timestamp }) => timestamp)],
      isCreateTime ? [-1, [row.first, row.second]] : [now, [now, now]],
    )
    deepStrictEqual(recordBatch.storedCrc(result.batch), recordBatch.computedCrc(result.batch))
  })
})

t.test('a timestamp beyond 2^53 is rejected, even if the topic has no limits', async (t) => {
  const unlimited = { timestampBeforeMaxMs: 2 ** 63, timestampAfterMaxMs: 2 ** 63 }
  await checkCombinations(t, { sign: [-1, 1], delta: [0, 1] }, ({ sign, delta }) => {
    const batch = edited(keyedBatch([{ timestamp: now }, { timestamp: now + sign * delta }]), (bytes) =>
      bytes.writeBigInt64BE(BigInt(sign * Number.MAX_SAFE_INTEGER), 27),
    )
    deepStrictEqual(validate(batch, unlimited).refused, delta === 0 ? undefined : 'INVALID_TIMESTAMP')
  })
})

t.test('the records of a valid batch are not compared with the config one by one', async (t) => {
  await checkCombinations(t, { compacted: booleans, timestamps: ['CreateTime', 'LogAppendTime'] }, (row) => {
    const limitMs = row.timestamps === 'CreateTime' ? 100 : 0
    const key = row.compacted ? Buffer.of(1) : null
    const configReads = (count) => {
      let reads = 0
      const settings = { ...plainConfig, ...row, timestampBeforeMaxMs: limitMs, timestampAfterMaxMs: limitMs }
      const config = new Proxy(settings, { get: (_, name) => (reads++, settings[name]) })
      const records = Array.from({ length: count }, (_, index) => ({ key, timestamp: now + [0, -100, 100][index % 3] }))
      deepStrictEqual(validateBatch(keyedBatch(records), { config, now }).refused, undefined)
      return reads
    }
    deepStrictEqual(configReads(9), configReads(3))
  })
})

t.test('a result from the codec thread gets the current time only if the topic uses LogAppendTime', async (t) => {
  await checkCombinations(t, { timestamps: ['CreateTime', 'LogAppendTime'] }, ({ timestamps }) => {
    const { batch, logAppendTimeMs } = adoptValidation(validate(batchOf(1), { timestamps }), now + 7)
    const expected = timestamps === 'CreateTime' ? [-1, now] : [now + 7, now + 7]
    deepStrictEqual([logAppendTimeMs, readRecords(batch)[0].timestamp], expected)
  })
})

t.test('a record in the middle of a batch is checked against the timestamp limits too', async (t) => {
  await checkCombinations(t, { deltaMs: [-101, 101] }, ({ deltaMs }) => {
    const batch = keyedBatch([now, now + deltaMs, now].map((timestamp) => ({ timestamp })))
    const limits = deltaMs < 0 ? { timestampBeforeMaxMs: 100 } : { timestampAfterMaxMs: 100 }
    deepStrictEqual(validate(batch, limits).refused, 'INVALID_TIMESTAMP')
  })
})
