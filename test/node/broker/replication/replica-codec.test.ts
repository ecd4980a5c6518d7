/** Tests the encoding of fetch session messages with round trips and invalid messages. */
import { deepStrictEqual, throws } from 'node:assert'
import { isDeepStrictEqual } from 'node:util'
import t, { type Test } from 'tap'
import {
  decodeResponse,
  decodeRequest,
  encodeResponse,
  encodeRequest,
  type OfPartition,
  requestCodec,
  responseCodec,
} from '../../../../lib/node/broker/replication/replica-codec.ts'
import { list, message, sint64, text } from '../../../../lib/common/message.ts'
import { MalformedMessageError, messageCodec } from '../../../../lib/node/rpc/message-codec.ts'
import type { FetchPosition, FetchResult } from '../../../../lib/node/replication/fetch-messages.ts'
import type { Payload } from '../../../../lib/node/rpc/types.ts'
import { assertThrows } from '../../../support/assertions.ts'
import { checkCombinations } from '../../../support/combinations.ts'
import { chooseSeed, seeded } from '../../../support/seed.ts'
import { decodePush, encodePushHeader } from '../../../../lib/node/broker/replication/stream-frames.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`
const largest = Number.MAX_SAFE_INTEGER

function refuses(t: Test, decode: () => unknown, what: string): void {
  try {
    decode()
    t.fail(what)
  } catch (error) {
    t.ok(error instanceof MalformedMessageError, `${what}: ${String(error)}`)
  }
}

t.test('requests and responses survive a round trip', async (t) => {
  const random = seeded(seed)
  const number = (least: number): number =>
    random.pick([least, 0, 1, 127, 128, random.below(2 ** 31), 2 ** 32, 2 ** 40 + random.below(1000), largest])
  const small = (least: number): number => random.pick([least, 0, random.below(1000), 0x7fffffff])
  // tap reports only a difference, because its comparison is slow.
  const isSame = (actual: unknown, expected: unknown): boolean =>
    isDeepStrictEqual(actual, expected) || t.strictSame(actual, expected, repeat)
  for (let round = 0; round < 300; round++) {
    const topicPartition = () => ({
      topicId: random.pick(['AAAAAAAAAAAAAAAAAAAAAg', 'ABEiM0RVZneImaq7zN3u_w']),
      partition: small(0),
    })
    // Followers that run earlier versions do not report their flushed log start.
    const reportsStart = random.below(2) === 0
    const position = (): FetchPosition => ({
      leaderEpoch: small(0),
      partitionEpoch: small(-1),
      fetchOffset: number(0),
      lastFetchedEpoch: small(-1),
      heldEndOffset: number(0),
      ...(reportsStart ? { heldStartOffset: number(0) } : {}),
      highWatermark: number(-1),
      logStartOffset: number(-1),
    })
    const changed = Array.from({ length: random.below(9) }, () => ({
      key: { topicPartition: topicPartition() },
      position: position(),
    }))
    const forgotten = Array.from({ length: random.below(4) }, () => ({ topicPartition: topicPartition() }))
    const numbers = { brokerEpoch: number(0), sessionId: random.below(2 ** 31), sequence: random.below(2 ** 31) }
    const seen = random.below(5) - 1
    const limits =
      random.below(2) === 0
        ? undefined
        : { maxWaitMs: random.below(1000), maxBytes: random.below(2 ** 31), maxPartitionBytes: random.below(2 ** 31) }
    const handles = changed.map(() => random.below(2 ** 32))
    const request = decodeRequest(encodeRequest({ ...numbers, seen, changed, forgotten }, limits, handles))
    const plain = {
      ...numbers,
      seen,
      changed: changed.map(({ key, position }) => ({ key: key.topicPartition, position })),
      forgotten: forgotten.map((key) => key.topicPartition),
    }
    if (!isSame(request, { request: plain, limits, handles })) return

    const batches = new Map<OfPartition, readonly Buffer[]>()
    const result = (key: OfPartition, fetchOffset: number): FetchResult => {
      const kind = random.below(5)
      if (kind === 1) return { kind: 'diverging', epoch: small(-1), endOffset: number(0) }
      if (kind === 2)
        return {
          kind: 'outOfRange',
          logStartOffset: number(0),
          ...random.pick([{}, { missedTombstones: true } as const]),
        }
      if (kind === 3) return { kind: 'refused', error: random.pick(['FENCED_LEADER_EPOCH', 'STALE_BROKER_EPOCH']) }
      const news = { kind: 'records', highWatermark: number(0), logStartOffset: number(0) } as const
      if (kind === 4 || fetchOffset === largest) return { ...news, endOffset: fetchOffset }
      batches.set(
        key,
        Array.from({ length: 1 + random.below(3) }, () => random.bytes(random.below(100))),
      )
      return { ...news, endOffset: fetchOffset + 1 }
    }
    const partitions = Array.from({ length: random.below(9) }, () => {
      const key = { topicPartition: topicPartition() }
      const fetchOffset = number(0)
      return {
        key,
        response: { leaderEpoch: small(0), fetchOffset, lastFetchedEpoch: small(-1), result: result(key, fetchOffset) },
      }
    })
    const response = decodeResponse(
      encodeResponse({ ...numbers, unknown: round % 2 === 0, partitions }, (key) => batches.get(key) ?? []),
    )
    const keyed = partitions.map(({ key, response: one }) => ({ key: key.topicPartition, response: one }))
    if (!isSame(response.response, { ...numbers, unknown: round % 2 === 0, partitions: keyed })) return
    if (
      !isSame(
        response.batches,
        partitions.map(({ key }) => batches.get(key) ?? []),
      )
    )
      return
  }
  // `isSame` fails the test at the first difference, and reports nothing for equal messages.
  t.pass('no message has changed')
})

t.test('batches are encoded and decoded without being copied', async (t) => {
  const key = { topicPartition: { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 0 } }
  const batch = Buffer.alloc(100)
  const response = {
    leaderEpoch: 0,
    fetchOffset: 0,
    lastFetchedEpoch: -1,
    result: { kind: 'records', endOffset: 1, highWatermark: 0, logStartOffset: 0 },
  } as const
  const payload = encodeResponse(
    { brokerEpoch: 1, sessionId: 0, sequence: 0, unknown: false, partitions: [{ key, response }] },
    () => [batch],
  )
  t.equal(payload.attachments[0], batch)
  t.equal(decodeResponse(payload).batches[0]?.[0], batch)
})

const rows = list(message({ topicId: [1, text], numbers: [2, list(sint64)] }))
const rowsOfRequest = messageCodec(message({ rows: [6, rows] }))
const rowsOfResponse = messageCodec(message({ rows: [5, rows] }))

t.test('replica fetch messages with out-of-range numbers, missing fields or extra batches are rejected', async (t) => {
  const topicId = 'AAAAAAAAAAAAAAAAAAAAAg'
  const request = (numbers: number[], id = topicId): Payload => ({
    header: rowsOfRequest.encode({ rows: [{ topicId: id, numbers }] }),
    attachments: [],
  })
  const sound = [3, 1, 1, 10, 1, 10, 5, 0]
  t.equal(decodeRequest(request(sound)).request.changed.length, 1)
  const bad: [string, number, number][] = [
    ['partition', 0, -1],
    ['partition', 0, 2 ** 31],
    ['leader epoch', 1, -1],
    ['leader epoch', 1, 2 ** 31],
    ['partition epoch', 2, -2],
    ['fetch offset', 3, -1],
    ['fetch offset', 3, 2 ** 53],
    ['last epoch', 4, -2],
    ['held', 5, -1],
    ['high watermark', 6, -2],
    ['log start', 7, -2],
  ]
  for (const [what, at, value] of bad)
    refuses(t, () => decodeRequest(request(sound.map((number, i) => (i === at ? value : number)))), `${what} ${value}`)
  refuses(t, () => decodeRequest(request(sound.slice(1))), 'an incomplete row')
  refuses(t, () => decodeRequest(request(sound, '')), 'no topic')
  refuses(t, () => decodeRequest(request(sound, 'x'.repeat(1000))), 'a long topic id')
  refuses(t, () => decodeRequest({ header: Buffer.alloc(17 << 20), attachments: [] }), 'a header that is too large')

  const response = (numbers: number[], ...attachments: Buffer[]): Payload => ({
    header: rowsOfResponse.encode({ rows: [{ topicId, numbers }] }),
    attachments,
  })
  const batch = Buffer.alloc(9)
  const records = [3, 1, 10, 1, 0, 1, 11, 5, 0]
  t.equal(decodeResponse(response(records, batch)).batches[0]?.length, 1)
  refuses(t, () => decodeResponse(response(records)), 'a missing batch')
  refuses(t, () => decodeResponse(response(records, batch, batch)), 'an extra batch')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 0, 0, 11, 5, 0])), 'records without batches')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 0, 1, 10, 5, 0], batch)), 'batches without records')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 0, -1, 11, 5, 0])), 'a negative number of batches')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 2, 1, 11, 5, 0], batch)), 'batches without a records result')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 4, 0, 0, 0, 0])), 'an unknown kind')
  refuses(t, () => decodeResponse(response([3, 1, 10, 1, 3, 0, 2, 0, 0])), 'an unknown error')
})

t.test('random bytes are either decoded or rejected as malformed', async (t) => {
  const random = seeded(seed)
  const sound = encodeRequest(
    {
      brokerEpoch: 5,
      sessionId: 3,
      sequence: 0,
      seen: -1,
      changed: [
        {
          key: { topicPartition: { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition: 1 } },
          position: {
            leaderEpoch: 1,
            partitionEpoch: 1,
            fetchOffset: 10,
            lastFetchedEpoch: 1,
            heldEndOffset: 10,
            highWatermark: 5,
            logStartOffset: 0,
          },
        },
      ],
      forgotten: [],
    },
    { maxWaitMs: 500, maxBytes: 1, maxPartitionBytes: 1 },
  ).header
  let refused = 0
  for (let round = 0; round < 5000; round++) {
    const bytes = random.below(3) === 0 ? random.bytes(random.below(60)) : Buffer.from(sound)
    if (bytes.length > 0) bytes[random.below(bytes.length)] = random.below(256)
    const payload = {
      header: bytes.subarray(0, random.below(4) === 0 ? random.below(bytes.length + 1) : bytes.length),
      attachments: random.below(3) === 0 ? [random.bytes(3)] : [],
    }
    for (const decode of [decodeRequest, decodeResponse]) {
      try {
        decode(payload)
      } catch (error) {
        if (!(error instanceof MalformedMessageError)) throw new Error(`${repeat}: ${String(error)}`, { cause: error })
        refused++
      }
    }
  }
  t.ok(refused > 5000, `${refused} refused`)
})

t.test('a response whose header exceeds 16 MiB is rejected before it is decoded', async (t) => {
  const header = Buffer.alloc((16 << 20) + 1)
  assertThrows(t, () => decodeResponse({ header, attachments: [] }), /response has a header of 16777217 bytes/)
})

t.test("the leader's log state is valid only for a truncation, and epoch ids only for records", async (t) => {
  const results: FetchResult[] = [
    { kind: 'records', endOffset: 4, highWatermark: 4, logStartOffset: 0 },
    { kind: 'diverging', epoch: 1, endOffset: 2 },
    { kind: 'outOfRange', logStartOffset: 9 },
    { kind: 'refused', error: 'FENCED_LEADER_EPOCH' },
  ]
  const partitions = results.map((result, partition) => ({
    key: { topicPartition: { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition } },
    response: { leaderEpoch: 3, fetchOffset: 4, lastFetchedEpoch: 1, result },
  }))
  const plain = encodeResponse({ brokerEpoch: 1, sessionId: 1, sequence: 0, unknown: false, partitions }, () => [])
  const offsets = { logStartOffset: 2, highWatermark: 3, nextEpochStart: 4, unverifiedEnd: -1 }
  const [leader, ids] = [{ partitionEpoch: 1, isOtherHistory: true, ...offsets }, [{ epoch: 1, id: 11 }]]
  const additions = { leaderLogs: [undefined, { leader }, { leader }], epochIds: [{ epochIds: ids }] }
  await checkCombinations(t, { field: ['leaderLogs', 'epochIds'], row: [0, 1, 2, 3, 4] }, ({ field, row }) => {
    const header = responseCodec.encode({ ...responseCodec.decode(plain.header), [field]: [{ row, leader, ids }] })
    const decode = () => decodeResponse({ ...plain, header }).response.partitions.map(({ response }) => response.result)
    const added = additions[field][row]
    if (added === undefined) throws(decode, MalformedMessageError)
    else deepStrictEqual(decode(), results.with(row, { ...results[row], ...added }))
  })
})

t.test('epoch ids and leader logs stay with their rows, and rows of a topic share its id', async (t) => {
  const key = { topicPartition: { topicId: 'a'.repeat(64), partition: 0 } }
  const ids = { brokerEpoch: 1, sessionId: 1, sequence: 1 }
  const fields = { leaderEpoch: 1, fetchOffset: 4, lastFetchedEpoch: 1 }
  const position = { ...fields, partitionEpoch: 1, heldEndOffset: 4, highWatermark: 0, logStartOffset: 0 }
  const request = (positions, seen = -1) =>
    encodeRequest({ ...ids, seen, changed: positions.map((one) => ({ key, position: one })), forgotten: [] }, undefined)
  const positions = [position, position, { ...position, lastFetchedEpochId: 9 }]
  t.strictSame(
    decodeRequest(request(positions)).request.changed.map((row) => row.position),
    positions,
  )
  const { changed, epochIds, handles } = requestCodec.decode(request([position, position]).header)
  t.strictSame([changed.length, epochIds, handles], [1, [], []])
  refuses(t, () => decodeRequest(request([], -2)), 'a sequence number below -1')
  const leader = {
    partitionEpoch: 1,
    logStartOffset: 0,
    highWatermark: 2,
    nextEpochStart: 3,
    unverifiedEnd: -1,
    isOtherHistory: true,
  }
  const results = [
    { kind: 'refused', error: 'STALE_BROKER_EPOCH' },
    { kind: 'diverging', epoch: 1, endOffset: 2, leader },
    { kind: 'records', endOffset: 4, highWatermark: 3, logStartOffset: 2, epochIds: [{ epoch: 1, id: 9 }] },
    { kind: 'outOfRange', logStartOffset: 5, leader },
  ]
  const partitions = results.map((result) => ({ key, response: { ...fields, result } }))
  const { response, endedStreams } = decodeResponse(encodeResponse({ ...ids, unknown: false, partitions }, () => []))
  t.strictSame([response.partitions.map((row) => row.response.result), endedStreams], [results, []])
})

t.test('a push whose offsets are not safe integers is rejected', async (t) => {
  await checkCombinations(t, { index: [0, 1, 2], value: [largest, largest + 1] }, ({ index, value }) => {
    const frame = encodePushHeader({ handle: 1, fetchOffset: 0, highWatermark: 0, logStartOffset: 0 }).subarray(4)
    frame.writeBigInt64BE(BigInt(value), 5 + 8 * index)
    if (value === largest) decodePush(frame)
    else throws(() => decodePush(frame), /out of range/)
  })
})
