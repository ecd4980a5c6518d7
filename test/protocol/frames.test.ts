/** Frames of the client protocol: headers and lengths. */
import t from 'tap'
import {
  correlationIdOf,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
} from '../../lib/protocol/frames.ts'
import { readRequestHeader } from '../../lib/protocol/request-header.ts'
import { DecodeError } from '../../lib/protocol/reader.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'
import { hex } from '../support/hex.ts'

t.test('requests with both header versions match their golden bytes', async (t) => {
  const old = hex('00000011 0003 0001 00000007 0003 6b6361 00000000')
  t.strictSame(Buffer.concat(encodeRequest(metadata, 1, 7, 'kca', { topics: [] })), old)
  const header = readRequestHeader(old.subarray(4))
  assertMatch(t, header, { apiKey: 3, apiVersion: 1, correlationId: 7, clientId: 'kca', api: { name: 'Metadata' } })
  t.strictSame(decodeRequest(metadata, 1, header.body).topics, [])

  const flexible = hex('00000010 0003 0009 00000008 ffff 00 00 01 00 00 00')
  t.strictSame(Buffer.concat(encodeRequest(metadata, 9, 8, null, { topics: null })), flexible)
  const second = readRequestHeader(flexible.subarray(4))
  assertMatch(t, second, { apiVersion: 9, correlationId: 8, clientId: null })
  assertMatch(t, decodeRequest(metadata, 9, second.body), { topics: null, allowAutoTopicCreation: true })
})

t.test('tagged fields in headers are skipped; unknown newer versions use flexible headers', async (t) => {
  const tagged = readRequestHeader(hex('0012 0003 00000001 0001 61 02 00 02 ffff 05 00 02 61 02 62 00'))
  assertMatch(t, decodeRequest(apiVersions, 3, tagged.body), { clientSoftwareName: 'a', clientSoftwareVersion: 'b' })
  assertMatch(t, readRequestHeader(hex('0012 0063 00000001 0001 61 00')), { apiVersion: 99, clientId: 'a' })
  assertThrows(t, () => readRequestHeader(hex('0012 0063 00000001 0001 61')), DecodeError)
})

t.test('a header with an unknown API key is decoded, and a truncated header throws', async (t) => {
  assertMatch(t, readRequestHeader(hex('03e7 0000 00000001')), { apiKey: 999, api: undefined, correlationId: 1 })
  const whole = hex('0003 0001 00000007 0003 6b6361')
  for (let end = 0; end < whole.length; end++)
    assertThrows(t, () => readRequestHeader(whole.subarray(0, end)), DecodeError)
})

t.test('flexible responses use header v1, except that ApiVersions always uses v0', async (t) => {
  t.strictSame(
    Buffer.concat(encodeResponse(apiVersions, 3, 5, { errorCode: 35, apiKeys: [] })).subarray(4, 10),
    hex('00000005 0023'),
  )
  t.strictSame(
    Buffer.concat(encodeResponse(metadata, 9, 5, { brokers: [], topics: [] })).subarray(4, 13),
    hex('00000005 00 00000000'),
  )
  t.strictSame(
    Buffer.concat(encodeResponse(metadata, 1, 5, { brokers: [], topics: [] })).subarray(4, 12),
    hex('00000005 00000000'),
  )
  for (const version of [0, 3, 4]) {
    const frame = Buffer.concat(
      encodeResponse(apiVersions, version, 6, {
        errorCode: 35,
        apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 4 }],
      }),
    )
    t.equal(frame.readInt32BE(0), frame.length - 4)
    t.equal(correlationIdOf(frame.subarray(4)), 6)
    assertMatch(t, decodeResponse(apiVersions, version, frame.subarray(4)), {
      errorCode: 35,
      apiKeys: [{ apiKey: 18 }],
    })
  }
})

t.test('a Fetch response frame includes its batches in its length without copying them', async (t) => {
  const batches = [Buffer.alloc(5000, 1), Buffer.alloc(7000, 2)]
  const partitions = [
    { partitionIndex: 0, errorCode: 0, highWatermark: 9, abortedTransactions: null, records: batches },
  ]
  const pieces = encodeResponse(fetch, 12, 1, {
    throttleTimeMs: 0,
    errorCode: 0,
    responses: [{ topic: 't', partitions }],
  })
  t.ok(
    batches.every((batch) => pieces.includes(batch)),
    'not copied',
  )
  const frame = Buffer.concat(pieces)
  t.equal(frame.readInt32BE(0), frame.length - 4)
  t.strictSame(
    decodeResponse(fetch, 12, frame.subarray(4)).responses[0]?.partitions[0]?.records,
    Buffer.concat(batches),
  )
})
