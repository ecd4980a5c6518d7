/** Tests partition histories: paging, unknown values, nodes that die, brokers without the API. */
import t from 'tap'
import { describeHistory, isHistoryUnsupported } from '../../lib/client/admin/history.ts'
import { errorCode } from '../../lib/common/errors.ts'
import type { RequestOf, ResponseInput } from '../../lib/protocol/schema.ts'
import { describePartitionHistory } from '../../lib/protocol/schemas/10002-describe-partition-history.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { FakeCluster } from './fake-cluster.ts'

type Response = ResponseInput<typeof describePartitionHistory>
type Event = Response['events'][number]

const topicId = 'topicAAAAAAAAAAAAAAAAA'
const query = { topic: 't', partition: undefined, since: -1, maxEvents: 100 }
const bootstrap = [1, 2].map((id) => ({ host: 'fake', port: 9000 + id }))
const deleted = (offset: number): Event => ({ offset, timestamp: offset, kind: 'deleted', topicId })

function response(events: readonly Event[], isCutOff = false): Response {
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    events: [...events],
    isCutOff,
    logStart: { offset: 1, timestamp: 1 },
    partitions: [],
    brokers: [],
  }
}

/** Returns the newest requested events, `size` per page. */
function paged(events: readonly Event[], size: number) {
  return ({ beforeOffset, maxEvents }: RequestOf<typeof describePartitionHistory>): Response => {
    const older = events.filter(({ offset }) => beforeOffset < 0 || offset < beforeOffset)
    const count = Math.min(size, maxEvents)
    return response(older.slice(-count), older.length > count)
  }
}

t.test('pages of partition history are combined, oldest first, up to the event limit', async (t) => {
  const fake = new FakeCluster(2)
  fake.intercept(
    describePartitionHistory,
    paged(
      Array.from({ length: 10 }, (_, index) => deleted(index + 1)),
      3,
    ),
  )
  const all = await describeHistory(fake.client({ bootstrap }), query, 5000)
  t.strictSame(
    all.events.map(({ offset }) => offset),
    [1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
  )
  t.notOk(all.isCutOff)
  assertMatch(t, all, { logStart: { offset: 1 }, answeredBy: /^fake:900[12]$/ })
  const some = await describeHistory(fake.client({ bootstrap }), { ...query, maxEvents: 5 }, 5000)
  t.strictSame(
    some.events.map(({ offset }) => offset),
    [6, 7, 8, 9, 10],
  )
  t.ok(some.isCutOff)
})

t.test('paging through partition history ends even if a node returns the same page again', async (t) => {
  const fake = new FakeCluster(1)
  let requests = 0
  fake.intercept(describePartitionHistory, () => (requests++, response([deleted(7)], true)))
  t.equal((await describeHistory(fake.client({ bootstrap }), query, 5000)).events.length, 2)
  t.equal(requests, 2)
})

t.test('unknown values in a partition history event become null, and an unknown event kind throws', async (t) => {
  const fake = new FakeCluster(1)
  const none = {
    leader: -2,
    replicas: null,
    isr: null,
    elr: null,
    lastKnownElr: null,
    addingReplicas: null,
    removingReplicas: null,
  }
  const changed = {
    offset: 5,
    timestamp: -1,
    kind: 'changed',
    topicId,
    partition: 0,
    leaderEpoch: 3,
    before: none,
    after: { ...none, leader: -1, isr: [] },
  }
  fake.intercept(describePartitionHistory, () => response([changed]))
  assertMatch(t, (await describeHistory(fake.client({ bootstrap }), query, 5000)).events, [
    { before: { leader: null, isr: null }, after: { leader: -1, isr: [] }, reason: null, because: -1 },
  ])
  fake.intercept(describePartitionHistory, () => response([{ ...deleted(1), kind: 'improved' }]))
  await assertRejects(t, describeHistory(fake.client({ bootstrap }), query, 5000), {
    kind: 'corrupt',
    message: /does not know: improved/,
  })
  fake.intercept(describePartitionHistory, () => ({
    ...response([]),
    errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION'),
    errorMessage: 'no such topic',
  }))
  const error: unknown = await describeHistory(fake.client({ bootstrap }), query, 5000).catch(
    (reason: unknown) => reason,
  )
  assertMatch(t, error, { error: 'UNKNOWN_TOPIC_OR_PARTITION', detail: 'no such topic' })
  t.equal(
    fake.requests.filter(({ api }) => api === 'DescribePartitionHistory').length,
    3,
    'and it is not requested again',
  )
})

t.test(
  'the request is retried on another node after one dies, and repeated disconnects mean that the API is unsupported',
  async (t) => {
    const fake = new FakeCluster(2)
    let requests = 0
    fake.intercept(describePartitionHistory, () => (requests++ === 0 ? 'close' : response([deleted(1)])))
    t.equal((await describeHistory(fake.client({ bootstrap }), query, 5000)).events.length, 1)
    requests = 0
    fake.intercept(describePartitionHistory, () => (requests++, 'close' as const))
    const error: unknown = await describeHistory(fake.client({ bootstrap }), query, 60_000).then(
      () => undefined,
      (reason: unknown) => reason,
    )
    t.ok(isHistoryUnsupported(error), String(error))
    t.equal(requests, 3)
  },
)
