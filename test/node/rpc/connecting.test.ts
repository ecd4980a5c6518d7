/** Connecting to other nodes with slow or failing DNS, growing timeouts, and the log of failures. */
import { createServer, type AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import type { PeerError, PeerTarget } from '../../../lib/node/rpc/types.ts'
import { HostLookup } from '../../../lib/node/rpc/host-lookup.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertRejects } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { replaceLookup } from '../../support/two-addresses.ts'
import { until } from '../../support/waiting.ts'
import { type PeerNodeOptions, startPeer, type TestPeer, text, textOf } from './peer-nodes.ts'

const start = (t: Test, nodeId: number, options: PeerNodeOptions = {}): Promise<TestPeer> =>
  startPeer((close) => t.teardown(close), { ...options, nodeId })
const ask = (from: TestPeer, to: PeerTarget): Promise<string> =>
  from.peers.request(to, 'controller', text('ok'), 3_600_000).then(textOf, (error: PeerError) => error.message)

/** Replaces DNS by a list of pending lookups, which the test completes with an IP address or an error code. */
function pendingLookups(t: Test): ((result: string) => void)[] {
  const pending: ((result: string) => void)[] = []
  replaceLookup(t, (_host, _options, callback) =>
    pending.push((result) =>
      result.startsWith('E')
        ? callback(Object.assign(new Error(result), { code: result }))
        : callback(null, [{ address: result, family: 4 }]),
    ),
  )
  return pending
}

t.test('a slow DNS lookup does not count towards the connection setup timeout', async (t) => {
  const clock = new SimulatedClock()
  const [one, two] = [await start(t, 1, { clock }), await start(t, 2)]
  const own = { nodeId: 2, directoryId: 'd', clusterId: 'c', isFormatted: true, voters: [] }
  two.peers.introduce(() => own)
  const lookups = pendingLookups(t)
  const address = `two.test:${two.port}`
  const results = Promise.all([ask(one, { nodeId: 2, address }), one.peers.askIntroduction(address)])
  await clock.pass(20_000)
  t.equal(lookups.length, 1, 'both attempts share one lookup')
  lookups[0]?.('127.0.0.1')
  t.strictSame(await results, ['ok', own])
})

t.test('the previous DNS result is used only while the name server is slow or unavailable', async (t) => {
  const clock = new SimulatedClock()
  const lookups = pendingLookups(t)
  const hosts = new HostLookup(clock)
  const resolve = async (): Promise<string | undefined> => (await hosts.addressesOf('node.test', {}))[0]?.address
  const answered = (result: string): Promise<string | undefined> => {
    const resolved = resolve()
    lookups.shift()?.(result)
    return resolved
  }
  await assertRejects(t, answered('EAI_AGAIN'), { code: 'EAI_AGAIN' })
  t.equal(await answered('10.0.0.1'), '10.0.0.1')
  t.equal(await answered('10.0.0.2'), '10.0.0.2', 'a changed result applies immediately')
  t.equal(await answered('EAI_AGAIN'), '10.0.0.2')
  const slow = resolve()
  await clock.pass(200)
  t.equal(await slow, '10.0.0.2')
  lookups.shift()?.('10.0.0.3')
  await clock.pass(1)
  t.equal(await answered('EAI_AGAIN'), '10.0.0.3', 'the late result is remembered')
  await assertRejects(t, answered('ENOTFOUND'), { code: 'ENOTFOUND' })
  await assertRejects(t, answered('EAI_AGAIN'), { code: 'EAI_AGAIN' }, 'a name that no longer exists is forgotten')
})

t.test('the connection setup timeout doubles up to its maximum', async (t) => {
  const silent = createServer()
  await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done))
  t.teardown(() => silent.close())
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`
  const clock = new SimulatedClock()
  const one = await start(t, 1, { clock, limits: { connectTimeoutMs: 100, maxConnectTimeoutMs: 300 } })
  for (const timeoutMs of [100, 200, 300, 300]) {
    const result = ask(one, { nodeId: 2, address })
    await clock.pass(timeoutMs)
    t.equal(await result, `node 2 at ${address}: no response within ${timeoutMs} ms`)
  }
})

t.test('an address that stays unreachable is logged as a warning, once per outage', async (t) => {
  const clock = new SimulatedClock()
  const one = await start(t, 1, { clock })
  const port = await freePort()
  const address = `127.0.0.1:${port}`
  const failAfter = async (ms: number): Promise<void> => {
    await clock.pass(ms)
    await ask(one, { nodeId: 2, address })
  }
  const reason = `connection failed: connect ECONNREFUSED ${address}`
  const warning = `cannot connect to a peer ${JSON.stringify({ peer: 2, address, reason })}`
  for (const ms of [0, 2000]) await failAfter(ms)
  t.strictSame(one.warnings, [], 'a restart is not a warning')
  for (const ms of [2000, 2000]) await failAfter(ms)
  t.strictSame(one.warnings, [warning])
  const two = await start(t, 2, { port })
  await clock.pass(2000)
  t.equal(await ask(one, two.target), 'ok')
  two.peers.cut()
  await until('the disconnect is detected', () => !one.isConnected(2))
  for (const ms of [2000, 4000]) await failAfter(ms)
  t.strictSame(one.warnings, [warning, warning])
})
