/** Replica fetches use separate connections, so that other traffic does not wait behind records. */
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import { NodeFaults } from '../../../lib/node/start/faults.ts'
import { encodeFrame, frameKinds } from '../../../lib/node/rpc/peer-frames.ts'
import type { PeerService, PeerTarget } from '../../../lib/node/rpc/types.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertRejects } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { until, within } from '../../support/waiting.ts'
import { type PeerNodeOptions, startPeer, type TestPeer, text, textOf } from './peer-nodes.ts'
import { RawPeer } from './raw-peer.ts'

const hourMs = 3_600_000
const limits = { connectTimeoutMs: hourMs, handshakeTimeoutMs: hourMs, closeAfterMs: hourMs }
const start = (t: Test, nodeId: number, options: PeerNodeOptions = {}): Promise<TestPeer> =>
  startPeer((close) => t.teardown(close), { limits, ...options, nodeId })
const ask = async (from: TestPeer, to: PeerTarget, service: PeerService, request: string): Promise<string> =>
  textOf(await within(`the response to "${request}"`, from.peers.request(to, service, text(request), hourMs)))

/** Starts a proxy to `peer` that stops forwarding responses on any connection that has received 100 kB. */
async function congestedProxy(t: Test, peer: TestPeer) {
  const sockets: Socket[] = []
  let isCongested = false
  const server = createServer((client) => {
    const upstream = connect(peer.port, '127.0.0.1')
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => undefined))
    client.pipe(upstream)
    upstream.on('data', (chunk) => {
      if (upstream.bytesRead < 100_000) client.write(chunk)
      else isCongested = true
    })
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  t.teardown(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  const target = { ...peer.target, address: `127.0.0.1:${(server.address() as AddressInfo).port}` }
  return { target, isCongested: () => isCongested }
}

t.test('controller requests and Raft messages are not delayed by a replica fetch response that is stuck', async (t) => {
  const leader = await start(t, 1, {
    respond: async (_, service, payload) => (service === 'replica' ? text('records', Buffer.alloc(1 << 20)) : payload),
  })
  const follower = await start(t, 2)
  const { target, isCongested } = await congestedProxy(t, leader)
  t.equal(await ask(follower, target, 'controller', 'register'), 'register')
  follower.peers.request(target, 'replica', text('fetch'), hourMs).catch(() => undefined)
  await until('the fetch response is stuck', isCongested)
  t.equal(await ask(follower, target, 'controller', 'heartbeat'), 'heartbeat')
  leader.peers.send({ nodeId: 2, address: undefined }, 'raft', text('metadata'))
  await until('the Raft message arrives', () => follower.events.length === 2)
  t.strictSame(follower.events, ['connected 1', 'raft from 1: metadata'])
  t.strictSame(leader.events, ['connected 2'], 'the second connection is not reported as another node')
})

t.test('a replica fetch does not time out while its response, or an earlier one, is arriving', async (t) => {
  const clock = new SimulatedClock()
  const follower = await start(t, 1, { clock })
  const leader = await RawPeer.open((close) => t.teardown(close), follower.port)
  await leader.greet(9)
  const fetch = () => follower.peers.request({ nodeId: 9, address: undefined }, 'replica', text('fetch'), 1000)
  const [first, second] = [fetch(), fetch()]
  const secondTimesOut = assertRejects(t, second, { kind: 'timeout' }, 'the timeout applies again afterwards')
  const { correlationId } = await leader.next('request')
  const response = Buffer.concat(encodeFrame(frameKinds.response, undefined, correlationId, text('records')))
  // Send a message in the same write. Its arrival shows that the first part of the response has been read.
  const message = encodeFrame(frameKinds.message, 'raft', 0, text('marker'))
  leader.socket.write(Buffer.concat([...message, response.subarray(0, 10)]))
  await until('the first part arrives', () => follower.events.length === 2)
  await clock.pass(10_000)
  leader.socket.write(response.subarray(10))
  t.equal(textOf(await first), 'records')
  await clock.pass(1000)
  await secondTimesOut
})

t.test('a channel that cannot connect borrows the connection of the other channel', async (t) => {
  const [one, two, three] = [await start(t, 1), await start(t, 2), await start(t, 3)]
  const closedPort = `127.0.0.1:${await freePort()}`
  await ask(two, one.target, 'controller', 'connect')
  t.equal(await ask(one, { nodeId: 2, address: closedPort }, 'replica', 'fetch'), 'fetch')
  await ask(three, one.target, 'replica', 'connect')
  t.equal(await ask(one, { nodeId: 3, address: undefined }, 'controller', 'no address'), 'no address')
  t.strictSame(one.events, ['connected 2', 'connected 3'])
})

t.test('a refusal is no hint of an exit if the address also refused while the node was connected', async (t) => {
  for (const [hasFirewall, cause] of [
    [false, 'portClosed'],
    [true, 'unknown'],
  ]) {
    const [one, two] = [await start(t, 1), await start(t, 2)]
    const target = { nodeId: 2, address: `127.0.0.1:${await freePort()}` }
    await ask(two, one.target, 'controller', 'connect')
    if (hasFirewall) await ask(one, target, 'replica', 'fetch')
    two.peers.cut()
    await until('the connection has closed', () => one.causes.length > 0)
    one.peers.connect(target)
    await until('the port has refused', () => one.reasons.at(-1).includes('ECONNREFUSED'))
    t.equal(one.causes.at(-1), cause)
  }
})

t.test('an injected rejection closes and refuses the connections of its direction, at either end', async (t) => {
  const refusedDiallers = { out: [1], in: [2], both: [1, 2] }
  for (const [direction, refused] of Object.entries(refusedDiallers))
    for (const dialler of [1, 2]) {
      const faults = new NodeFaults(systemRandom)
      const teardown = (close) => t.teardown(close)
      const nodes = [await startPeer(teardown, { nodeId: 1, faults }), await startPeer(teardown, { nodeId: 2 })]
      const [from, to] = dialler === 1 ? nodes : nodes.toReversed()
      const attempt = () =>
        ask(from, to.target, 'controller', 'sent').catch(({ kind }) => `${kind} ${from.causes.at(-1)}`)
      await attempt()
      faults.inject([{ kind: 'reject', peers: [2], direction }])
      const isRefused = refused.includes(dialler)
      if (isRefused) await until('both ends notice', () => nodes.every(({ causes }) => causes.length > 0))
      const during = await attempt()
      faults.heal('all')
      t.strictSame(
        { during, healed: await attempt() },
        { during: isRefused ? 'unreachable portClosed' : 'sent', healed: 'sent' },
        `${direction}, dialled by node ${dialler}`,
      )
    }
})

t.test('a peer whose release does not support channels uses one connection for all services', async (t) => {
  const one = await start(t, 1)
  const earlier = await RawPeer.open((close) => t.teardown(close), one.port)
  await earlier.greet(9)
  // Connecting to this address never completes, so a request that waited for its own connection would not be sent.
  const silent = createServer()
  await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done))
  t.teardown(() => silent.close())
  const target = { nodeId: 9, address: `127.0.0.1:${(silent.address() as AddressInfo).port}` }
  for (const service of ['replica', 'controller'] as const) {
    one.peers.request(target, service, text(service), hourMs).catch(() => undefined)
    t.equal(textOf((await earlier.next('request')).payload), service)
  }
})

t.test(
  'a node that only receives messages on a connection sends pings, so that the sender keeps the connection open',
  async (t) => {
    const clock = new SimulatedClock()
    const one = await start(t, 1, { clock })
    const sender = await RawPeer.open((close) => t.teardown(close), one.port)
    await sender.greet(9)
    for (let i = 1; i <= 4; i++) {
      await clock.pass(400)
      sender.write(3, 'raft', 0, text('data'))
      await until('the data arrives', () => one.events.length === i + 1)
    }
    await sender.next('ping')
    t.pass('the node has pinged although data arrived every 400 ms')
  },
)
