/** Tests Produce and Fetch against an in-memory node, over a socket. */
import t from 'tap'
import { errorCode, errorName } from '../../../../lib/common/errors.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../../lib/protocol/schemas/02-list-offsets.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { deleteTopics } from '../../../../lib/protocol/schemas/20-delete-topics.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, connectedNode, createTopic } from '../node.ts'

function writeOf(topic: object, index: number, records: Buffer, acks = -1) {
  return { acks, timeoutMs: 60_000, topicData: [{ ...topic, partitionData: [{ index, records }] }] }
}

function readOf(topic: string, topicId: string, maxWaitMs: number) {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100_000 }]
  return { maxWaitMs, minBytes: 1, topics: [{ topic, topicId, partitions }], forgottenTopicsData: [] }
}

t.test('Fetch returns the produced records unchanged, for every version pair that clients use', async (t) => {
  const { wire } = await connectedNode(t)
  for (const [produceVersion, fetchVersion] of [
    [3, 4],
    [7, 11],
    [9, 12],
    [13, 18],
  ] as const) {
    const { name, topicId } = await createTopic(wire, `rw.${produceVersion}`)
    const write = await wire.request(produce, produceVersion, writeOf({ name, topicId }, 0, batchOf('one', 'two')))
    assertMatch(t, write.responses, [{ partitionResponses: [{ errorCode: 0, baseOffset: 0 }] }])
    const read = await wire.request(fetch, fetchVersion, readOf(name, topicId, 500))
    const [partition] = read.responses[0]?.partitions ?? []
    assertMatch(t, partition, { errorCode: 0, highWatermark: 2, lastStableOffset: 2 })
    t.ok(partition?.records?.includes('one') === true && partition.records.includes('two'))
  }
})

t.test('zstd batches are accepted only from Produce v7 onwards', async (t) => {
  const { wire } = await connectedNode(t)
  const { name, topicId } = await createTopic(wire, 'zstd')
  await loadCodecs()
  for (const [version, error] of [
    [6, 76],
    [7, 0],
  ] as const) {
    const records = buildBatch([{ value: Buffer.from('v'), timestamp: 1 }], { codec: 'zstd' })
    const response = await wire.request(produce, version, writeOf({ name, topicId }, 0, records))
    assertMatch(t, response.responses, [{ partitionResponses: [{ errorCode: error }] }], `version ${version}`)
  }
})

t.test(
  'with acks=0 there is no response, the next request sees the write, and an error closes the connection',
  async (t) => {
    const { node, wire } = await connectedNode(t)
    const { name, topicId } = await createTopic(wire, 'zero')
    const write = (index: number) => wire.encode(produce, 9, writeOf({ name, topicId }, index, batchOf('x'), 0))
    for (let i = 0; i < 20; i++) wire.sendRaw(write(0))
    const latest = await wire.request(listOffsets, 5, {
      replicaId: -1,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
    })
    assertMatch(t, latest.topics, [{ partitions: [{ offset: 20 }] }])
    wire.sendRaw(write(7))
    await wire.closed
    const again = await node.wire()
    assertMatch(t, await again.request(apiVersions, 0, { clientSoftwareName: '', clientSoftwareVersion: '' }), {
      errorCode: 0,
    })
  },
)

t.test('a fetch session returns only changes over a real connection', async (t) => {
  const { wire } = await connectedNode(t)
  const { name, topicId } = await createTopic(wire, 's', 2)
  const send = (sessionId: number, sessionEpoch: number, partitions: number[] = [], maxWaitMs = 10) =>
    wire.request(fetch, 12, {
      maxWaitMs,
      minBytes: 1,
      sessionId,
      sessionEpoch,
      topics:
        partitions.length === 0
          ? []
          : [
              {
                topic: name,
                topicId,
                partitions: partitions.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1000 })),
              },
            ],
      forgottenTopicsData: [],
    })
  const opened = await send(0, 0, [0, 1])
  t.ok(opened.sessionId > 0)
  t.strictSame(
    opened.responses.flatMap(({ partitions }) => partitions.map(({ partitionIndex }) => partitionIndex)),
    [0, 1],
  )
  t.strictSame((await send(opened.sessionId, 1)).responses, [], 'nothing has changed')
  await wire.request(produce, 9, writeOf({ name }, 1, batchOf('x')))
  const news = await send(opened.sessionId, 2, [], 1000)
  t.strictSame(
    news.responses.flatMap(({ partitions }) => partitions.map(({ partitionIndex }) => partitionIndex)),
    [1],
  )
  t.equal((await send(opened.sessionId, 2)).errorCode, errorCode('INVALID_FETCH_SESSION_EPOCH'))
  t.equal((await send(12345, 1)).errorCode, errorCode('FETCH_SESSION_ID_NOT_FOUND'))
})

t.test('a long poll ends when records arrive, and does not block other clients', async (t) => {
  const { node, wire } = await connectedNode(t)
  const { name, topicId } = await createTopic(wire, 'poll')
  const waiting = wire.request(fetch, 12, readOf(name, topicId, 30_000))
  const other = await node.wire()
  await other.request(produce, 9, writeOf({ name }, 0, batchOf('x')))
  assertMatch(t, (await waiting).responses, [{ partitions: [{ highWatermark: 1 }] }])
})

t.test('a Fetch that waits while its topic is deleted gets an error code that its version supports', async (t) => {
  const { node, wire } = await connectedNode(t)
  for (let version = fetch.versions.min; version <= fetch.versions.max; version++) {
    const consumer = await node.wire()
    const { name, topicId } = await createTopic(consumer, `gone-${version}`)
    const waiting = consumer.request(fetch, version, readOf(name, topicId, 30_000))
    // The node reads both connections, and starts fetches in order, so the first one waits once this one has ended.
    await wire.request(fetch, version, readOf(name, topicId, 0))
    await wire.request(deleteTopics, 5, { topicNames: [name], timeoutMs: 60_000 })
    const [error] = (await waiting).responses.flatMap(({ partitions }) => partitions.map(({ errorCode: code }) => code))
    t.equal(errorName(error ?? 0), 'UNKNOWN_TOPIC_OR_PARTITION', `version ${version}`)
  }
})
