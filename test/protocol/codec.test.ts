/** Tests the generated codecs with golden bytes and with invalid input. */
import t from 'tap'
import { AssertionError } from '../../lib/common/assert.ts'
import { codec } from '../../lib/protocol/codec.ts'
import { consumerMemberValue } from '../../lib/protocol/coordinator-records.ts'
import { DecodeError, Reader } from '../../lib/protocol/reader.ts'
import { bytes, float64, message, string, struct, uint16, uint32 } from '../../lib/protocol/schema.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { describeConfigs } from '../../lib/protocol/schemas/32-describe-configs.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { createTopics } from '../../lib/protocol/schemas/19-create-topics.ts'
import { describeTopicPartitions } from '../../lib/protocol/schemas/75-describe-topic-partitions.ts'
import { Writer } from '../../lib/protocol/writer.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'
import { hex } from '../support/hex.ts'
import { plainCodec } from './plain-codec.ts'
import { encode } from './encode.ts'

t.test('Metadata v1 requests and responses match their golden bytes', async (t) => {
  const request = hex(`
    00000002        // two topics
    0001 61         // "a"
    0002 c3a9       // "é"
  `)
  const topics = [{ name: 'a' }, { name: 'é' }]
  t.strictSame(encode(codec(metadata.request, 1), { topics }), request)
  assertMatch(t, codec(metadata.request, 1).decode(new Reader(request)), { topics, allowAutoTopicCreation: true })
  const response = hex(`
    00000001  00000007 0001 68 00002384 ffff    // broker 7, "h", 9092, no rack
    00000007                                    // controller
    00000001  0000 0001 61 00                   // topic "a", not internal
    00000001  0000 00000000 00000007            // partition 0, leader 7
    00000001 00000007  00000001 00000007        // replicas, in-sync replicas
  `)
  const value = {
    brokers: [{ nodeId: 7, host: 'h', port: 9092 }],
    controllerId: 7,
    topics: [
      {
        errorCode: 0,
        name: 'a',
        partitions: [{ errorCode: 0, partitionIndex: 0, leaderId: 7, replicaNodes: [7], isrNodes: [7] }],
      },
    ],
  }
  t.strictSame(encode(codec(metadata.response, 1), value), response)
  assertMatch(t, codec(metadata.response, 1).decode(new Reader(response)), value)
})

t.test('flexible Produce v9 and CreateTopics v7 messages match their golden bytes', async (t) => {
  const request = hex(`
    00              // no transactional id
    ffff 00007530   // acks -1, 30 s
    02 02 74        // one topic, "t"
    02 00000003     // one partition, index 3
    04 010203       // three bytes of records
    00 00 00        // tag sections of partition, topic, request
  `)
  const records = Buffer.from([1, 2, 3])
  const value = {
    transactionalId: null,
    acks: -1,
    timeoutMs: 30000,
    topicData: [{ name: 't', partitionData: [{ index: 3, records }] }],
  }
  t.strictSame(encode(codec(produce.request, 9), value), request)
  assertMatch(t, codec(produce.request, 9).decode(new Reader(request)), value)
  const response = hex(`
    00000000 02 02 74
    000102030405060708090a0b0c0d0e0f    // topic id
    0000 00 00000006 0003 01            // no error, null message, 6 partitions, factor 3, no configs
    01 00 02 001d                       // one tag: number 0, two bytes, error 29
    00
  `)
  const topics = [
    {
      name: 't',
      topicId: 'AAECAwQFBgcICQoLDA0ODw',
      errorCode: 0,
      errorMessage: null,
      topicConfigErrorCode: 29,
      numPartitions: 6,
      replicationFactor: 3,
    },
  ]
  t.strictSame(encode(codec(createTopics.response, 7), { topics }), response)
  assertMatch(t, codec(createTopics.response, 7).decode(new Reader(response)), { topics })
})

t.test('nullable structs and tagged fields match their golden bytes', async (t) => {
  const withCursor = hex('01 000007d0 01 02 74 00000005 00 00')
  const request = { topics: [], cursor: { topicName: 't', partitionIndex: 5 } }
  t.strictSame(encode(codec(describeTopicPartitions.request, 0), request), withCursor)
  assertMatch(t, codec(describeTopicPartitions.request, 0).decode(new Reader(withCursor)), request)
  t.strictSame(encode(codec(describeTopicPartitions.request, 0), { topics: [] }), hex('01 000007d0 ff 00'))
  const features = hex(`
    0000 01 00000000
    02              // two tags; zkMigrationReady and supportedFeatures are at their defaults
    01 08 0000000000000009
    02 08 02 02 66 0003 0001 00
  `)
  const response = {
    errorCode: 0,
    apiKeys: [],
    finalizedFeaturesEpoch: 9,
    finalizedFeatures: [{ name: 'f', maxVersionLevel: 3, minVersionLevel: 1 }],
  }
  t.strictSame(encode(codec(apiVersions.response, 3), response), features)
  assertMatch(t, codec(apiVersions.response, 3).decode(new Reader(features)), {
    ...response,
    supportedFeatures: [],
    zkMigrationReady: false,
  })
})

t.test('schema features that no API uses yet, such as nullable tagged fields, match their golden bytes', async (t) => {
  const schema = message('Odd', '0-1', '1+', {
    second: bytes('1+', { tag: 2 }),
    first: struct(
      '1+',
      { name: string('1+', { nullable: '1+', default: null }) },
      { tag: 1, nullable: '1+', default: null },
    ),
    plain: float64('0+'),
    small: uint16('0+'),
    old: string('0+', { inflexible: true }),
    large: uint32('1+', { default: 7 }),
  })
  const value = {
    second: Buffer.from('b'),
    first: { name: null },
    plain: 1.5,
    small: 65535,
    old: 'o',
    large: 0xffffffff,
  }
  const expected = hex('3ff8000000000000 ffff 0001 6f ffffffff 02 01 03 01 00 00 02 02 02 62')
  for (const side of [codec(schema, 1), plainCodec(schema, 1)]) {
    t.strictSame(encode(side, value), expected)
    t.strictSame(side.decode(new Reader(expected)), value)
    const least = { plain: 0, small: 0, old: '', large: 7 }
    t.strictSame(side.decode(new Reader(encode(side, least))), { ...least, second: Buffer.alloc(0), first: null })
    assertThrows(
      t,
      () => side.decode(new Reader(hex('3ff8000000000000 ffff 0001 6f ffffffff 01 02 03 02 62 00'))),
      DecodeError,
      'a tag that is longer than its value',
    )
  }
  t.strictSame(encode(codec(schema, 0), value), hex('3ff8000000000000 ffff 0001 6f'))
})

t.test('UUIDs that collide in the string cache are decoded correctly', async (t) => {
  for (let round = 0; round < 2; round++) {
    for (let index = 0; index < 16; index++) {
      const raw = Buffer.from('00112233445566778899aabbccddeeff', 'hex')
      t.equal(new Reader(raw).uuid(), 'ABEiM0RVZneImaq7zN3u_w')
      raw[index] = (raw[index] as number) ^ 0x80
      t.equal(new Reader(raw).uuid(), raw.toString('base64url'), 'a UUID that differs from a cached one in one byte')
      if (index < 4) raw[index + 12] = (raw[index + 12] as number) ^ 0x80
      else if (index >= 12) raw[index - 12] = (raw[index - 12] as number) ^ 0x80
      t.equal(new Reader(raw).uuid(), raw.toString('base64url'))
    }
    t.equal(new Reader(Buffer.alloc(16)).uuid(), 'AAAAAAAAAAAAAAAAAAAAAA')
  }
})

t.test('trailing bytes, any negative length, unknown tags and invalid UTF-8 are tolerated, as in Kafka', async (t) => {
  const decode = (version: number, text: string) => codec(metadata.request, version).decode(new Reader(hex(text)))
  t.strictSame(
    decode(1, '00000001 0001 61 ffffff').topics?.map((topic) => topic.name),
    ['a'],
  )
  t.equal(decode(1, 'fffffffe').topics, null)
  t.strictSame(
    decode(1, '00000001 0001 ff').topics?.map((topic) => topic.name),
    ['�'],
  )
  t.strictSame(
    decode(9, '02 02 61 01 63 02 aabb 00 00 00 02 05 00 ff7f 01 00').topics?.map((topic) => topic.name),
    ['a'],
  )
})

t.test('encoding a value that does not fit its type throws AssertionError', async (t) => {
  const bad = (value: object) => () => encode(codec(metadata.response, 1), value)
  assertThrows(t, bad({ brokers: [{ nodeId: 2 ** 31, host: 'h', port: 1 }], topics: [] }), AssertionError)
  assertThrows(t, bad({ brokers: [{ nodeId: 1.5, host: 'h', port: 1 }], topics: [] }), AssertionError)
  assertThrows(t, bad({ brokers: [{ nodeId: 1, host: null, port: 1 }], topics: [] }), AssertionError)
  assertThrows(t, bad({ brokers: [{ nodeId: 1, host: 'x'.repeat(40000), port: 1 }], topics: [] }), AssertionError)
  assertThrows(t, bad({ brokers: null, topics: [] }), AssertionError)
  assertThrows(t, () => codec(metadata.request, 14), AssertionError)
})

t.test('a long error message is truncated', async (t) => {
  const errorMessage = `unknown: ${'é'.repeat(32_767)}`
  const response = { configs: [], errorCode: 1, errorMessage, resourceType: 2, resourceName: 'x' }
  const writer = new Writer()
  codec(describeConfigs.response, 1).encode(writer, { results: [response] })
  const [result] = codec(describeConfigs.response, 1).decode(new Reader(Buffer.concat(writer.finish()))).results
  t.equal(result?.errorMessage, errorMessage.slice(0, 10_000))
})

t.test('int64 values beyond 2^53 are rounded, and values beyond 64 bits are clamped', async (t) => {
  const written = (value: number) => {
    const writer = new Writer()
    writer.int64(value)
    return Buffer.concat(writer.finish()).readBigInt64BE()
  }
  for (const value of [0, -1, 1, 2 ** 32, -(2 ** 32), Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER, 2 ** 60]) {
    t.equal(written(value), BigInt(value))
    const writer = new Writer()
    writer.int64(value)
    t.equal(new Reader(Buffer.concat(writer.finish())).int64(), value)
  }
  t.equal(written(2 ** 63), 2n ** 63n - 1n)
  t.equal(written(-(2 ** 70)), -(2n ** 63n))
  assertThrows(t, () => written(0.5), AssertionError)
  assertThrows(t, () => written(NaN), AssertionError)
})

t.test('unsigned varints are limited to 32 bits', async (t) => {
  for (const value of [0, 127, 128, 16383, 16384, 2 ** 21, 2 ** 28 - 1, 2 ** 28, 0xffffffff]) {
    const writer = new Writer()
    writer.uvarint(value)
    t.equal(new Reader(Buffer.concat(writer.finish())).uvarint(), value)
  }
  assertThrows(t, () => new Reader(hex('ffffffff10')).uvarint(), DecodeError)
  assertThrows(t, () => new Reader(hex('808080808001')).uvarint(), DecodeError)
  assertThrows(t, () => new Reader(hex('8080')).uvarint(), DecodeError)
})

t.test('a writer keeps its content when its buffer grows', async (t) => {
  const writer = new Writer(1)
  const expected: number[] = []
  for (let i = 0; i < 5000; i++) {
    writer.uvarint(i & 0x7f)
    writer.bool(i % 2 === 0)
    expected.push(i & 0x7f, i % 2 === 0 ? 1 : 0)
  }
  t.strictSame(Buffer.concat(writer.finish()), Buffer.from(expected))
})

t.test('record buffers are referenced instead of copied', async (t) => {
  const [first, second] = [Buffer.alloc(4096, 1), Buffer.alloc(4096, 2)]
  const writer = new Writer()
  codec(produce.request, 9).encode(writer, {
    acks: 1,
    timeoutMs: 1,
    topicData: [{ name: 't', partitionData: [{ index: 0, records: [first, second] }] }],
  })
  const pieces = writer.finish()
  t.ok(pieces.includes(first) && pieces.includes(second), 'both are pieces of the frame')
  const frame = Buffer.concat(pieces)
  const decoded = codec(produce.request, 9).decode(new Reader(frame)).topicData[0]?.partitionData[0]?.records
  t.equal(decoded?.buffer, frame.buffer, 'a decoded one is a view of the frame')
  t.strictSame(decoded, Buffer.concat([first, second]))
  const both = Buffer.alloc(8192, 3)
  const joined = new Writer()
  joined.sized([both.subarray(0, 4096), both.subarray(4096)], true)
  t.strictSame(joined.finish().slice(1), [both], 'adjacent buffers are merged')
})

t.test('invalid array lengths are rejected before memory is allocated', async (t) => {
  const huge = (version: number, text: string) => () => codec(metadata.request, version).decode(new Reader(hex(text)))
  assertThrows(t, huge(1, '7fffffff 0001 61'), /array of 2147483647/)
  assertThrows(t, huge(9, 'ffffffff0f 02 61 00'), /array of 4294967294/)
  const manyEmpty = Buffer.concat([hex('000f4240'), Buffer.alloc(2_000_000)])
  assertThrows(t, () => codec(metadata.request, 1).decode(new Reader(manyEmpty, 500_000)), /too many array elements/)
  t.equal(codec(metadata.request, 1).decode(new Reader(manyEmpty)).topics?.length, 1_000_000)
})

t.test('decodes a null struct in a tagged field as Kafka encodes it', (t) => {
  // Apache Kafka 4.4.0 wrote this member to its offsets topic. It ends with tag 0, size 1 and the null marker 0.
  const value = Buffer.from('AAAAAApzYW1zYS1jbGkLLzEyNy4wLjAuMQICdAEABJPgAAEAAQA=', 'base64').subarray(2)
  const member = codec(consumerMemberValue, 0).decode(new Reader(value))
  assertMatch(t, member, { clientId: 'samsa-cli', rebalanceTimeoutMs: 300_000, classicMemberMetadata: null })
  t.end()
})
