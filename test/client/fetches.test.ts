/** Tests replica selection (KIP-392) and fetch sessions (KIP-227) on a fake cluster. */
import t from 'tap'
import { errorCode } from '../../lib/common/errors.ts'
import { Fetcher } from '../../lib/client/consumer/fetcher.ts'
import { LeaderEpochs } from '../../lib/client/consumer/leader-epochs.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import type { RequestOf, ResponseInput } from '../../lib/protocol/schema.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { offsetForLeaderEpoch } from '../../lib/protocol/schemas/23-offset-for-leader-epoch.ts'
import { FakeCluster } from './fake-cluster.ts'

type Request = RequestOf<typeof fetch>
type Response = ResponseInput<typeof fetch>

const topicId = 'TTTTTTTTTTTTTTTTTTTTTA'

/** Creates a consumer of a topic that broker 1 leads. `respondWith` sets the fetch responses. */
function setup(partitions: number, rackId = '') {
  const fake = new FakeCluster(2)
  fake.topicIds.set('t', topicId)
  for (const partition of fake.addTopic('t', partitions)) partition.leader = 1
  const requests: (Request & { readonly broker: number })[] = []
  const consumer = new Fetcher(fake.client(), { rackId })
  consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic: 't', partition, offset: 0 })))
  const respondWith = (respond: (request: Request, broker: number) => Partial<Response>): void =>
    fake.intercept(fetch, (request, broker) => {
      requests.push({ ...request, broker })
      return { throttleTimeMs: 0, errorCode: 0, responses: [], ...respond(request, broker) }
    })
  return { fake, consumer, requests, respondWith }
}

function responseOf(partitionIndex: number, offset: number | undefined, more: object = {}) {
  const records = offset === undefined ? null : buildBatch([{ value: Buffer.from('x') }], { baseOffset: offset })
  const partition = { partitionIndex, errorCode: 0, highWatermark: 9, abortedTransactions: null, records, ...more }
  return [{ topic: '', topicId, partitions: [partition] }]
}

t.test('the consumer fetches from the preferred read replica, and returns to the leader if it fails', async (t) => {
  const { consumer, requests, respondWith } = setup(1, 'here')
  let isBroken = false
  respondWith(({ rackId, topics }, broker) => {
    const offset = topics[0]?.partitions[0]?.fetchOffset ?? 0
    if (broker === 1 && rackId === 'here') return { responses: responseOf(0, undefined, { preferredReadReplica: 2 }) }
    if (broker === 2 && isBroken)
      return { responses: responseOf(0, undefined, { errorCode: errorCode('OFFSET_OUT_OF_RANGE') }) }
    return { responses: responseOf(0, offset) }
  })
  const offsets: (number | undefined)[] = []
  const read = async (): Promise<void> => void offsets.push((await consumer.next())?.records[0]?.offset)
  await read()
  await read()
  t.strictSame([...new Set(requests.map(({ broker }) => broker))], [1, 2])
  isBroken = true
  while (requests.at(-1)?.rackId !== '') await read()
  await read()
  t.equal(requests.at(-1)?.broker, 1)
  t.strictSame(
    offsets,
    offsets.map((_, index) => index),
    'each record once',
  )
  consumer.close()
})

t.test('a fetch session lists only changed partitions, and sends a full request after a session error', async (t) => {
  const { consumer, requests, respondWith } = setup(20)
  let error: Parameters<typeof errorCode>[0] = 'NONE'
  respondWith(() => {
    const code = errorCode(error)
    error = 'NONE'
    if (code !== 0) return { errorCode: code }
    return { sessionId: 7, responses: responseOf(3, requests.length === 1 ? 0 : undefined) }
  })
  const partitionCount = ({ topics }: Request): number =>
    topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
  const next = async (count: number): Promise<void> => {
    while (requests.length < count) await new Promise((resolve) => setImmediate(resolve))
  }
  await consumer.next()
  await next(3)
  t.strictSame(
    requests.slice(0, 3).map((request) => [request.sessionId, request.sessionEpoch, partitionCount(request)]),
    [
      [0, 0, 20],
      [7, 1, 1],
      [7, 2, 0],
    ],
  )
  for (const sessionError of [
    'FETCH_SESSION_ID_NOT_FOUND',
    'INVALID_FETCH_SESSION_EPOCH',
    'FETCH_SESSION_TOPIC_ID_ERROR',
  ] as const) {
    const before = requests.length
    error = sessionError
    await next(before + 3)
    t.ok(
      requests.slice(before).some((request) => request.sessionEpoch === 0 && partitionCount(request) === 20),
      sessionError,
    )
  }
  consumer.close()
})

t.test('a committed offset is not reset by a leader that is older than the committed record', async (t) => {
  const fake = new FakeCluster(2)
  const [partition] = fake.addTopic('t', 1)
  Object.assign(partition, { leader: 1, leaderEpoch: 11 })
  const retries: string[] = []
  const consumer = new Fetcher(fake.client(), {
    onRetry: ({ message }) => {
      retries.push(message)
      Object.assign(partition, { leader: 2, leaderEpoch: 12 })
    },
  })
  // Broker 1 does not know that it was replaced, so it does not know epoch 12 either.
  fake.intercept(offsetForLeaderEpoch, (_, broker) => {
    const end = broker === 1 ? { leaderEpoch: -1, endOffset: -1 } : { leaderEpoch: 12, endOffset: 4 }
    return { throttleTimeMs: 0, topics: [{ topic: 't', partitions: [{ partition: 0, errorCode: 0, ...end }] }] }
  })
  partition.batches.push(buildBatch([{ value: Buffer.from('x') }], { baseOffset: 3 }))
  consumer.assign([{ topic: 't', partition: 0, offset: 3, epochs: LeaderEpochs.committed(3, 12) }])
  t.equal((await consumer.next())?.records[0]?.offset, 3)
  t.strictSame(retries, [
    'The known leader of partition 0 of "t" has epoch 11, but the record before offset 3 has epoch 12. ' +
      'Waiting for the newer leader. If the offset was copied from another cluster, reset it.',
  ])
  consumer.close()
})
