/** Tests InterceptRequests over client connections: what a session sees, and what happens to the requests it holds. */
import t, { type Test } from 'tap'
import { errorCode } from '../../../lib/common/errors.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import type { RequestInput } from '../../../lib/protocol/schema.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { interceptRequests } from '../../../lib/protocol/schemas/10030-intercept-requests.ts'
import { Session } from '../../../lib/node/server/interception/session.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { clientDeps } from '../../../lib/client/api/open-cluster.ts'
import { assertMatch } from '../../support/assertions.ts'
import { createTopic, endOffset, readPartition } from '../../support/topics.ts'
import { until, within } from '../../support/waiting.ts'
import { testNode } from './node.ts'

async function setUp(t: Test, isEnabled = true) {
  const node = await testNode(t, { 'chaos.enabled': String(isEnabled) })
  const [wire, other] = [await node.wire(), await node.wire()]
  await createTopic(wire, 'orders', 1)
  const client = chaosClient([{ host: '127.0.0.1', port: node.port }], clientDeps())
  t.teardown(() => client.close())
  const connection = await client.anyBroker()
  const exchange = (input: Partial<RequestInput<typeof interceptRequests>>) =>
    connection.request(
      interceptRequests,
      { breakpoints: [], isTracing: false, releases: [], maxWaitMs: 0, ...input },
      { unadvertised: true, timeoutMs: 60_000 },
    )
  const nextHeld = (breakpoint: string) =>
    until('a held request', async () => (await exchange({ breakpoints: [breakpoint], maxWaitMs: 500 })).requests[0])
  const send = async () => {
    const records = buildBatch([{ value: Buffer.from('coffee'), timestamp: 1 }])
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }]
    const response = await wire.request(produce, 9, { acks: -1, timeoutMs: 30_000, topicData })
    const { errorCode: code, baseOffset } = response.responses[0]?.partitionResponses[0] ?? {}
    return { code, baseOffset }
  }
  await until('a leader', async () => (await send()).code === 0)
  return { client, exchange, nextHeld, send, other, end: () => endOffset(other, 'orders', 0) }
}

t.test('a held batch is not stored and not overtaken, and continues when the session ends', async (t) => {
  const { client, exchange, nextHeld, send, end } = await setUp(t)
  await exchange({ breakpoints: ['before-produce'] })
  const sent = Promise.all([send(), send()])
  assertMatch(t, await nextHeld('before-produce'), { holdId: 1, api: 'Produce', partitions: [{ topic: 'orders' }] })
  t.strictSame((await exchange({ maxWaitMs: 200 })).requests, [], 'the second batch waits behind the first')
  t.equal(await end(), 1)
  client.close()
  t.strictSame(await within('the responses', sent), [
    { code: 0, baseOffset: 1 },
    { code: 0, baseOffset: 2 },
  ])
})

t.test('an error after a batch is stored replaces only the response', async (t) => {
  const { exchange, nextHeld, send, end } = await setUp(t)
  await exchange({ breakpoints: ['after-produce'] })
  const sent = send()
  const { holdId } = await nextHeld('after-produce')
  t.equal(await end(), 2)
  await exchange({ releases: [{ holdId, isDropped: false, errorCode: errorCode('REQUEST_TIMED_OUT') }] })
  t.strictSame(await sent, { code: errorCode('REQUEST_TIMED_OUT'), baseOffset: -1 })
})

t.test('a trace reports which offsets a fetch has delivered', async (t) => {
  const { exchange, send, other } = await setUp(t)
  await Promise.all([send(), send()])
  await exchange({ isTracing: true })
  await readPartition(other, 'orders', 0, 1)
  const { requests } = await exchange({})
  t.strictSame(
    requests
      .filter(({ breakpoint }) => breakpoint === 'after-fetch')
      .map(({ holdId, partitions }) => [holdId, partitions]),
    [[0, [{ topic: 'orders', partition: 0, offset: 1, delivered: 2 }]]],
  )
})

t.test('rejects unknown breakpoints, and all sessions unless chaos.enabled is set', async (t) => {
  assertMatch(t, await (await setUp(t)).exchange({ breakpoints: ['during-produce'] }), {
    errorCode: errorCode('INVALID_REQUEST'),
    errorMessage: 'unknown breakpoint "during-produce".',
  })
  const { exchange, send } = await setUp(t, false)
  assertMatch(t, await exchange({ breakpoints: ['before-produce'] }), { errorMessage: /chaos\.enabled is false/ })
  t.strictSame(await within('the response', send()), { code: 0, baseOffset: 1 })
})

t.test('a session that does not collect its requests keeps a limited number, and reports the gap', async (t) => {
  const session = new Session('tool', systemClock)
  session.isTracing = true
  const ids = { clientId: 'app', groupId: null, memberId: null, transactionalId: null }
  for (let count = 0; count < 60_000; count++)
    void session.visit({ breakpoint: 'before-fetch', api: 'Fetch', acks: -1, partitions: [], ...ids })
  const { requests, isIncomplete } = await session.collect(0)
  t.strictSame([requests.length, isIncomplete], [50_000, true])
  t.strictSame(await session.collect(0), { requests: [], isIncomplete: false })
})
