/** Tests client faults: their timing with a simulated clock, and their selection and removal on a real node. */
import t, { type Test } from 'tap'
import { plainClientFault } from '../../../lib/common/client-faults.ts'
import { errorCode } from '../../../lib/common/errors.ts'
import { ClientFaultFilter } from '../../../lib/node/server/interception/client-fault-filter.ts'
import { faultLists } from '../../../lib/protocol/fault-fields.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { heartbeat } from '../../../lib/protocol/schemas/12-heartbeat.ts'
import { injectFaults } from '../../../lib/protocol/schemas/10001-inject-faults.ts'
import { type ClientFaultOptions, parseClientFault } from '../../../lib/tools/chaos/client-fault-options.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { endOffset } from '../../support/topics.ts'
import { until, within } from '../../support/waiting.ts'
import { batchOf, createTopic, testNode } from './node.ts'

/** Returns the delays of responses of 500 bytes to requests of 500 bytes, which all arrive at the same time. */
async function delaysOf(options: ClientFaultOptions, connections: readonly number[]): Promise<readonly number[]> {
  const delays: number[] = []
  const clock = { monotonic: () => 0, after: (ms: number) => ({ cancel() {}, index: delays.push(ms) }) }
  const dispatcher = { filter: undefined }
  const filter = new ClientFaultFilter({ dispatcher, clock })
  filter.update([parseClientFault('slow', options)])
  const signals = connections.map(() => new AbortController().signal)
  const request = { schema: produce, clientId: 'app', request: {}, bytes: 500, handle: () => [Buffer.alloc(500)] }
  const replies = connections.map((index) => dispatcher.filter({ ...request, connection: { signal: signals[index] } }))
  await new Promise(setImmediate)
  filter.update([])
  await within('the healed responses', Promise.all(replies))
  t.equal(dispatcher.filter, undefined, 'requests bypass the filter once no fault is left')
  return delays
}

t.test('each connection has its own bandwidth, and no response waits for more than a minute', async (t) => {
  t.strictSame(await delaysOf({ bandwidth: '10kB', delay: '5ms' }, [0, 0, 1, 0]), [105, 205, 105, 305])
  t.strictSame(await delaysOf({ bandwidth: '1' }, [0, 0]), [60_000, 60_000])
})

t.test('jitter and shares depend only on the seed', async (t) => {
  const run = (seed: number) =>
    delaysOf({ delay: '100ms', jitter: '20ms', share: '25%', seed }, [...Array.from({ length: 400 }).keys()])
  const delays = await run(7)
  t.strictSame(await run(7), delays)
  t.strictNotSame(await run(8), delays)
  t.ok(delays.length > 70 && delays.length < 130, `${delays.length} of 400 requests are delayed`)
  t.strictSame([Math.floor(Math.min(...delays) / 5), Math.ceil(Math.max(...delays) / 5)], [16, 24])
})

async function setUp(t: Test) {
  const node = await testNode(t, { 'chaos.enabled': 'true' })
  const [control, wire] = [await node.wire(), await node.wire()]
  const [orders] = [await createTopic(control, 'orders'), await createTopic(control, 'other')]
  const command = (heal: boolean, faults = []) =>
    control.request(injectFaults, 0, { heal, healPeers: null, ...faultLists(faults) })
  const send = async (name = 'orders', via = wire) => {
    const topicData = [{ name, partitionData: [{ index: 0, records: batchOf('coffee') }] }]
    const { responses } = await via.request(produce, 9, { acks: -1, timeoutMs: 30_000, topicData })
    return responses[0]?.partitionResponses[0]?.errorCode
  }
  for (const name of ['orders', 'other']) await until('a leader', async () => (await send(name)) === 0)
  const inject = (effect: string, options: ClientFaultOptions = {}) =>
    command(false, [parseClientFault(effect, options)])
  return { node, wire, orders, send, command, inject, end: () => endOffset(control, 'orders', 0) }
}

t.test('a slow request takes effect, and healing releases its response', async (t) => {
  const { wire, send, command, inject, end } = await setUp(t)
  await inject('slow', { delay: '60s', api: 'Produce' })
  const sent = send()
  await until('the batch is stored', async () => (await end()) === 2)
  t.equal(wire.inFlight, 1)
  await command(true)
  t.equal(await within('the response', sent), 0)
})

t.test('a silent connection loses its later requests too, and is closed when the fault expires', async (t) => {
  const { node, send, command, inject, end } = await setUp(t)
  assertMatch(t, await inject('silence', { topic: 'orders', for: '500ms' }), { clientFaults: [{ effect: 'silence' }] })
  const sent = Promise.allSettled([send(), send('other')])
  t.equal(await send('other', await node.wire()), 0, 'other connections are served')
  assertMatch(t, await within('the closed connection', sent), [{ status: 'rejected' }, { status: 'rejected' }])
  t.strictSame([(await command(false)).clientFaults, await end()], [[], 1])
})

t.test('refusing every request does not affect the request that heals it', async (t) => {
  const { node, send, command, inject } = await setUp(t)
  await inject('refuse')
  await assertRejects(t, send(), /ECONNRESET/)
  await command(true)
  t.equal(await send('orders', await node.wire()), 0)
})

t.test('an error affects only the selected client, topic and group', async (t) => {
  const { wire, orders, send, inject, end } = await setUp(t)
  const [error, code] = ['NOT_LEADER_OR_FOLLOWER', errorCode('NOT_LEADER_OR_FOLLOWER')]
  const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 1000 }
  const topics = [{ topicId: orders.topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }]
  const { sessionId } = await wire.request(fetch, 13, { ...request, sessionEpoch: 0, topics })
  await inject('error', { error, api: 'Produce', clientId: 'another' })
  await inject('error', { error, api: 'Produce,Fetch', topic: 'orders' })
  await inject('error', { error: 'NOT_COORDINATOR', api: 'Heartbeat', group: 'billing' })
  t.strictSame([await send(), await send('other'), await end()], [code, 0, 1])
  const incremental = await wire.request(fetch, 13, { ...request, sessionId, sessionEpoch: 1, topics: [] })
  t.equal(incremental.errorCode, code, 'a fetch session names its topics')
  const fails = async (groupId: string) =>
    (await wire.request(heartbeat, 4, { groupId, generationId: 1, memberId: 'billing' })).errorCode ===
    errorCode('NOT_COORDINATOR')
  t.strictSame([await fails('billing'), await fails('shipping')], [true, false])
})

t.test('a node rejects invalid faults and too many faults, and keeps the earlier ones', async (t) => {
  const { command } = await setUp(t)
  const refuse = (clientId: string) => ({ ...plainClientFault, effect: 'refuse', clientId })
  await command(
    false,
    Array.from({ length: 100 }, (_, index) => refuse(`client-${index}`)),
  )
  assertMatch(t, await command(false, [refuse('one more')]), { errorMessage: /at most 100 client faults/ })
  assertMatch(t, await command(true, [{ ...refuse('a'), share: NaN }]), { errorMessage: /the share must be/ })
  t.equal((await command(false, [refuse('client-7')])).clientFaults.length, 100)
})

t.test('options that could have no effect are rejected', async (t) => {
  const cases = [
    ['slow', {}, /needs a delay/],
    ['silence', { delay: '1s' }, /has no delay/],
    ['error', { error: 'CORRUPT_MESSAGE' }, /needs the APIs/],
    ['refuse', { api: 'Fetch', group: 'billing' }, /Fetch requests name no group/],
    ['refuse', { api: 'Heartbeat', topic: 'orders' }, /Heartbeat requests name no topic/],
    ['refuse', { clientId: 'samsa-control' }, /faults never affect/],
    ['refuse', { for: 'long' }, /"long" is not a valid duration/],
  ] as const
  for (const [effect, options, message] of cases) assertThrows(t, () => parseClientFault(effect, options), message)
})
