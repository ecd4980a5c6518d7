/** Peer connections over sockets: messages, requests, handshakes, reconnecting, stopping. */
import { connect, createServer, type Server } from 'node:net'
import { resolve } from 'node:path'
import t, { type Test } from 'tap'
import type { PeerError, Payload, PeerTarget } from '../../../lib/node/rpc/types.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { startChild, withoutSignals } from '../../support/children.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { keepBusy, resolveBoth } from '../../support/two-addresses.ts'
import { until, within } from '../../support/waiting.ts'
import { newIdentity, type PeerNodeOptions, startPeer, testCluster, type TestPeer, text, textOf } from './peer-nodes.ts'
import { RawPeer } from './raw-peer.ts'
import { RunningClock } from '../../../lib/io/running-clock.ts'

const start = (t: Test, nodeId: number, options: PeerNodeOptions = {}): Promise<TestPeer> =>
  startPeer((close) => t.teardown(close), { ...options, nodeId })
const openRaw = (t: Test, { port }: TestPeer): Promise<RawPeer> => RawPeer.open((close) => t.teardown(close), port)

/** The response's text, or the kind of the error. */
async function outcome(asked: Promise<Payload>): Promise<string> {
  return asked.then(textOf, (error: PeerError) => `${error.kind}: ${error.message}`)
}

const send = (from: TestPeer, to: PeerTarget, request: string, timeoutMs = 5000): Promise<string> =>
  outcome(from.peers.request(to, 'controller', text(request), timeoutMs))
const never = (): Promise<Payload> => new Promise(() => undefined)

t.test('one connection carries messages and requests in both directions', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  const large = Buffer.alloc(300_000, 5)
  const answer = await one.peers.request(
    two.target,
    'controller',
    text('request', large, Buffer.from('small'), new Uint8Array(0)),
    5000,
  )
  t.equal(textOf(answer), 'request')
  t.strictSame(
    answer.attachments.map((part) => part.length),
    [300_000, 5, 0],
  )
  t.ok(large.equals(answer.attachments[0] ?? large.subarray(1)))
  one.peers.send(two.target, 'raft', text('hello'))
  // Node 2 does not need the address of node 1, because it uses the connection that node 1 has opened.
  t.equal(await send(two, { nodeId: 1, address: undefined }, 'back'), 'back')
  two.peers.send({ nodeId: 1, address: undefined }, 'raft', text('and back'))
  await until('both messages', () => one.events.length === 2 && two.events.length === 2)
  t.strictSame(two.events, ['connected 1', 'raft from 1: hello'])
  t.strictSame(one.events, ['connected 2', 'raft from 2: and back'])
  t.ok(one.isConnected(2) && two.isConnected(1) && !one.isConnected(3))
})

t.test('peer requests switch from the incoming to the outgoing connection once it is established', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  const accepted = await openRaw(t, one)
  accepted.hello(two.local)
  await accepted.next('hello')
  void send(one, two.target, 'first')
  t.equal(textOf((await accepted.next('request')).payload), 'first')
  await until('node 1 has connected', () => two.events.includes('connected 1'))
  // Node 1 has finished the handshake by the time it responds.
  await send(two, { nodeId: 1, address: undefined }, 'ready?')
  t.equal(await send(one, two.target, 'second'), 'second')
})

t.test('messages arrive in order, including queued messages', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  for (let i = 0; i < 50; i++) one.peers.send(two.target, 'raft', text(String(i)))
  await until('all', () => two.events.length === 51)
  for (let i = 50; i < 500; i++) one.peers.send(two.target, 'raft', text(String(i)))
  await until('all', () => two.events.length === 501)
  t.strictSame(
    two.events.slice(1),
    Array.from({ length: 500 }, (_, i) => `raft from 1: ${i}`),
  )
})

t.test('only the newest messages stay queued while waiting for a connection', async (t) => {
  const [one, two] = [await start(t, 1, { limits: { maxQueuedMessages: 5, maxQueuedBytes: 1000 } }), await start(t, 2)]
  for (let i = 0; i < 20; i++) one.peers.send(two.target, 'raft', text(String(i)))
  one.peers.send(two.target, 'raft', text('too large', Buffer.alloc(2000)))
  await until('the last', () => two.events.includes('raft from 1: 19'))
  t.strictSame(
    two.events.slice(1),
    [15, 16, 17, 18, 19].map((i) => `raft from 1: ${i}`),
  )
})

t.test('two nodes can connect to each other at the same time', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  t.strictSame(await Promise.all([send(one, two.target, 'a'), send(two, one.target, 'b')]), ['a', 'b'])
  t.strictSame(await Promise.all([send(one, two.target, 'c'), send(two, one.target, 'd')]), ['c', 'd'])
  t.strictSame(
    [one.events, two.events],
    [['connected 2'], ['connected 1']],
    'notified once, regardless of the number of connections',
  )
  one.peers.cut()
  await until('the disconnect is detected', () => two.events.length > 1)
  t.strictSame(two.events, ['connected 1', 'disconnected 1'])
})

t.test('a peer with an unknown node id (a negative number) is reached through its address alone', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  const bootstrap = { ...two.target, nodeId: -3 }
  one.peers.send(bootstrap, 'raft', text('first'))
  t.equal(await send(one, bootstrap, 'request'), 'request')
  t.ok(one.isConnected(2))
  t.equal(await send(one, { nodeId: 2, address: undefined }, 'by its real id'), 'by its real id')
  t.strictSame(two.events, ['connected 1', 'raft from 1: first'])
  two.peers.cut()
  await until('the disconnect is detected', () => one.events.length === 3)
  t.strictSame(one.events, ['connected 2', 'disconnected 2', 'disconnected -3'])
  assertMatch(t, await send(one, bootstrap, 'nobody', 500), /^unreachable: node -3 at /)
})

t.test("splits the connect timeout between a host's two addresses, and lists both in errors", async (t) => {
  const [one, two] = [await start(t, 1, { limits: { connectTimeoutMs: 10_000 } }), await start(t, 2)]
  const unused = await freePort()
  resolveBoth(t, keepBusy)
  t.equal(await send(one, { nodeId: 2, address: `node:${two.port}` }, 'busy'), 'busy')
  assertMatch(
    t,
    await send(one, { nodeId: 3, address: `node:${unused}` }, 'refused'),
    /^unreachable: .+ connection failed: connect ECONNREFUSED 127\.0\.0\.1:\d+; connect E.* ::1:\d+/,
  )
})

t.test('failed requests report the reason', async (t) => {
  const late: (() => void)[] = []
  const one = await start(t, 1, { limits: { maxFrameBytes: 100_000 } })
  const two = await start(t, 2, {
    limits: { maxFrameBytes: 100_000 },
    respond: (_, __, payload) => {
      const request = textOf(payload)
      if (request === 'fail') return Promise.reject(new Error('there is no\nsuch thing'))
      if (request === 'throw') throw new Error('thrown')
      if (request === 'large') return Promise.resolve(text('', Buffer.alloc(100_001)))
      if (request === 'late') return new Promise((done) => late.push(() => done(text('late'))))
      return Promise.resolve(payload)
    },
  })
  t.equal(await send(one, two.target, 'fail'), 'failed: there is no such thing')
  t.equal(await send(one, two.target, 'throw'), 'failed: thrown')
  assertMatch(t, await send(one, two.target, 'large'), /^failed: response of 100025 bytes is too large/)
  assertMatch(
    t,
    await outcome(one.peers.request(two.target, 'raft', text('', Buffer.alloc(100_001)), 5000)),
    /^failed: request of 100025 bytes is too large/,
  )
  assertMatch(t, await send(one, two.target, 'late', 50), /^timeout: no response from node 2 within/)
  for (const answer of late) answer()
  t.equal(await send(one, two.target, 'after'), 'after', 'a late response is ignored')
  const { port } = await start(t, 3)
  assertMatch(
    t,
    await send(one, { nodeId: 4, address: undefined }, 'x'),
    /^unreachable: no connection with node 4, and no address/,
  )
  assertMatch(
    t,
    await send(one, { nodeId: 4, address: 'nonsense' }, 'x'),
    /^unreachable: node 4 at nonsense: invalid address "nonsense"/,
  )
  assertMatch(t, await send(one, one.target, 'x'), /^unreachable: a node cannot connect to itself/)
  assertMatch(
    t,
    await send(one, { nodeId: 5, address: `127.0.0.1:${await freePort()}` }, 'x'),
    /^unreachable: node 5 at .*ECONNREFUSED/,
  )
  assertMatch(
    t,
    await send(one, { nodeId: 4, address: `127.0.0.1:${port}` }, 'x'),
    /^refused: node 4 at .*belongs to node 3, not node 4/,
  )
})

t.test('requests in flight fail when the connection closes', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2, { respond: never })]
  const asked = [send(one, two.target, 'a'), send(one, two.target, 'b')]
  await until('connected', () => one.isConnected(2))
  two.peers.cut()
  for (const each of await Promise.all(asked)) assertMatch(t, each, /^closed: connection with node 2 closed/)
})

t.test('failed handshakes are logged once by both sides', async (t) => {
  const [one, stranger] = [await start(t, 1), await start(t, 3, { clusterId: 'BBBBBBBBBBBBBBBBBBBBBB' })]
  for (let i = 0; i < 4; i++)
    assertMatch(t, await send(stranger, one.target, 'x'), /^refused: .*belongs to cluster A+Q, node 3 to cluster B+/)
  t.strictSame(stranger.events, Array<string>(4).fill('disconnected 1'), 'one event for each attempt')
  t.strictSame([one.warnings.length, stranger.warnings.length], [1, 1], 'once on each side')
  assertMatch(t, one.warnings[0], /belongs to cluster/)
  assertMatch(t, stranger.warnings[0], /belongs to cluster/)
  t.strictSame(one.events, [], 'node 1 never saw a connection')
  const twin = await start(t, 1)
  assertMatch(t, await send(twin, { nodeId: -1, address: one.target.address }, 'x'), /^refused: .*two nodes have id 1/)
  assertMatch(
    t,
    await send(one, { nodeId: -1, address: one.target.address }, 'x'),
    /^refused: .*has connected to itself/,
  )
  t.equal(one.warnings.length, 2, 'the bootstrap servers may include this node, so there is no warning')
})

t.test('nodes on different releases negotiate a common protocol version', async (t) => {
  const one = await start(t, 1)
  const later = await openRaw(t, one)
  later.hello({ nodeId: 8, versions: { oldest: 1, newest: 7 } })
  await later.next('hello')
  later.request(1, 'request')
  t.equal(textOf((await later.next('response')).payload), 'request')
  const muchLater = await openRaw(t, one)
  muchLater.hello({ nodeId: 9, versions: { oldest: 6, newest: 7 } })
  assertMatch(
    t,
    textOf((await muchLater.next('rejection')).payload),
    /supports peer protocol 1 to 1 \(release 0\.1\.0\), node 9 6 to 7/,
  )
  await muchLater.whenClosed()
  later.write(3, undefined, 0, text('a service of a later release'))
  later.write(4, undefined, 2, text('a request to that service'))
  assertMatch(t, textOf((await later.next('error')).payload), /no service 0/)
  t.strictSame(one.events, ['connected 8'])
})

t.test('a node that has restarted can reconnect once its previous connections are idle', async (t) => {
  const one = await start(t, 1, { limits: { pingAfterMs: 100, closeAfterMs: 600_000 } })
  const young = await start(t, 2)
  const old = await openRaw(t, one)
  old.hello({ ...young.local, incarnationId: systemRandom.uuid() })
  await old.next('hello')
  await until('the new process is accepted', async () => (await send(young, one.target, 'x')) === 'x')
  t.strictSame(one.events, ['connected 2', 'disconnected 2', 'connected 2'])
  t.equal(await send(one, { nodeId: 2, address: undefined }, 'back'), 'back', 'without an address')
  t.equal(await send(one, young.target, 'which one?'), 'which one?')
  t.ok(one.isConnected(2))
})

t.test("a second process with a running node's id is rejected, and the original stays connected", async (t) => {
  const one = await start(t, 1)
  const [original, clone] = [await start(t, 2), await start(t, 2)]
  await send(original, one.target, 'x')
  await until('the clone is rejected as a duplicate', async () =>
    (await send(clone, one.target, 'x')).endsWith('and that process is running'),
  )
  t.strictSame(one.events, ['connected 2'])
  t.strictSame(original.events, ['connected 1'])
  t.equal(await send(original, one.target, 'still here'), 'still here')
})

t.test('messages sent before stop() are delivered, and later messages are not', async (t) => {
  const [one, two] = [await start(t, 1), await start(t, 2)]
  await send(one, two.target, 'x')
  const large = Buffer.alloc(3_000_000)
  for (let i = 0; i < 5; i++) one.peers.send(two.target, 'raft', text(String(i), large))
  await within('the stop', one.peers.stop(5000))
  one.peers.send(two.target, 'raft', text('dead'))
  assertMatch(t, await send(one, two.target, 'dead'), /^unreachable: this node is stopping/)
  await until('the end', () => two.events.includes('disconnected 1'))
  t.strictSame(two.events, [
    'connected 1',
    'raft from 1: 0',
    'raft from 1: 1',
    'raft from 1: 2',
    'raft from 1: 3',
    'raft from 1: 4',
    'disconnected 1',
  ])
  t.strictSame(one.events, ['connected 2'], 'a stopped node gets no events')
  const again = await start(t, 3, { port: one.port })
  t.equal(again.port, one.port, 'its port is free')
})

t.test('a peer request that arrives before serve() is called is processed afterwards', async (t) => {
  const { peers, port } = await start(t, 1)
  peers.cut()
  const { createPeers } = await import('../../../lib/node/rpc/peers.ts')
  const { silentLogger } = await import('./peer-nodes.ts')
  const early = createPeers({}, { clock: systemClock, random: systemRandom, logger: silentLogger })
  t.teardown(() => early.cut())
  t.equal(await early.listen('127.0.0.1', port), port)
  const two = await start(t, 2)
  const asked = send(two, { nodeId: 1, address: `127.0.0.1:${port}` }, 'early')
  assertMatch(t, await outcome(early.request(two.target, 'raft', text('x'), 100)), /^unreachable/)
  early.serve(newIdentity(1), {
    message: () => undefined,
    request: (_, __, payload) => Promise.resolve(payload),
    connected: () => undefined,
    disconnected: () => undefined,
  })
  t.equal(await asked, 'early')
  await assertRejects(t, start(t, 3, { port }), { code: 'EADDRINUSE' })
})

t.test('a killed process is detected immediately, and a hung one by timeout', async (t) => {
  const one = await start(t, 1, { limits: { connectTimeoutMs: 60_000, pingAfterMs: 100, closeAfterMs: 1200 } })
  const fixture = resolve('dist-test/node/rpc/peer-process.fixture.js')
  const open = async (nodeId: number): Promise<{ readonly target: PeerTarget; kill(signal: NodeJS.Signals): void }> => {
    const child = await startChild(process.execPath, [fixture, testCluster, String(nodeId)])
    t.teardown(() => child.process.kill('SIGKILL'))
    const port = await until('its port', () => child.stdout().trim() || undefined)
    return { target: { nodeId, address: `127.0.0.1:${port}` }, kill: (signal) => child.process.kill(signal) }
  }
  const noticed = async (signal: NodeJS.Signals, nodeId: number): Promise<string | undefined> => {
    const node = await open(nodeId)
    await send(one, node.target, 'x')
    const asked = send(one, node.target, 'wait', 20_000)
    node.kill(signal)
    await until('the disconnect is detected', () => one.events.includes(`disconnected ${nodeId}`))
    assertMatch(t, await asked, /^closed: /)
    return one.reasons.at(-1)
  }
  assertMatch(
    t,
    await noticed('SIGKILL', 2),
    /connection (closed|failed)|the peer closed the connection/,
    'by the closed connection, not by timeout',
  )
  if (withoutSignals) t.pass('by silence', { skip: withoutSignals })
  else assertMatch(t, await noticed('SIGSTOP', 3), /nothing received for/, 'by silence')
})

t.test('an idle connection is kept alive', async (t) => {
  const limits = { pingAfterMs: 50, closeAfterMs: 400 }
  const [one, two] = [await start(t, 1, { limits }), await start(t, 2, { limits })]
  await send(one, two.target, 'x')
  const silent = await openRaw(t, one)
  await silent.greet()
  await silent.next('ping')
  await silent.whenClosed()
  assertMatch(t, one.reasons[0], /nothing received for/)
  t.strictSame(
    [one.events.filter((event) => event.endsWith(' 2')), two.events],
    [['connected 2'], ['connected 1']],
    'two nodes that answer pings stay connected',
  )
})

t.test('suspending this process does not close connections', async (t) => {
  let ahead = 0
  const clock = new RunningClock({ ...systemClock, monotonic: () => systemClock.monotonic() + ahead })
  t.teardown(() => clock.close())
  const [one, two] = [await start(t, 1, { clock, limits: { pingAfterMs: 100, closeAfterMs: 1000 } }), await start(t, 2)]
  await send(one, two.target, 'x')
  ahead = 60_000
  const raw = await openRaw(t, one)
  await raw.greet()
  await raw.next('ping')
  t.ok(one.isConnected(2))
  t.notOk(one.events.includes('disconnected 2'))
})

t.test('reconnects with backoff, except after a long-lived connection', async (t) => {
  let [accepted, probes] = [0, 0]
  const server: Server = createServer((socket) => {
    accepted++
    socket.destroy()
  })
  const port = await new Promise<number>((done) =>
    server.listen(0, '127.0.0.1', () => done((server.address() as { port: number }).port)),
  )
  t.teardown(() => server.close())
  /**
   * Counts the attempts of node 1. Connections are accepted in order, so once a probe connection is accepted, all
   * earlier ones have been counted.
   */
  const attempts = async (): Promise<number> => {
    probes++
    await new Promise((done) => connect({ host: '127.0.0.1', port }).resume().once('close', done))
    return accepted - probes
  }
  const clock = new SimulatedClock()
  const one = await start(t, 1, { clock, limits: { minBackoffMs: 20, maxBackoffMs: 1000 } })
  const target = { nodeId: 2, address: `127.0.0.1:${port}` }
  one.peers.send(target, 'raft', text('x'))
  await until('the first attempt fails', () => one.events.length === 1)
  for (const [failures, longestMs] of [20, 40, 80, 160, 320, 640, 1000, 1000].entries()) {
    one.peers.send(target, 'raft', text('x'))
    await clock.pass(longestMs / 2 - 2)
    t.equal(await attempts(), failures + 1, `no attempt for ${longestMs / 2} ms`)
    // Stop advancing the clock as soon as the attempt has failed, because the next backoff starts at that moment.
    for (let ms = 0; ms < longestMs / 2 + 3 && one.events.length < failures + 2; ms++) await clock.pass(1)
    await until('the next attempt fails', () => one.events.length === failures + 2)
    t.equal(await attempts(), failures + 2, 'and then one')
  }
  await new Promise((done) => server.close(done))
  const two = await start(t, 2, { port, limits: { maxBackoffMs: 0 } })
  // Node 2 connects first, so node 1 can use that connection without waiting for its own backoff.
  await send(two, one.target, 'x')
  t.equal(await send(one, target, 'x'), 'x')
  // Node 1 also dials after its backoff, and that connection must be old too. Its handshake needs only a few turns.
  await clock.pass(1050)
  for (let trips = 0; trips < 10; trips++) await send(one, target, 'x')
  await clock.pass(1050)
  two.peers.cut()
  await until('the disconnect is detected', () => !one.isConnected(2))
  const three = await start(t, 2, { port })
  t.equal(await within('immediately, without advancing the clock', send(one, three.target, 'x')), 'x')
})

t.test('connecting times out if the peer does not respond with a hello', async (t) => {
  const server: Server = createServer()
  const port = await new Promise<number>((done) =>
    server.listen(0, '127.0.0.1', () => done((server.address() as { port: number }).port)),
  )
  t.teardown(() => server.close())
  const one = await start(t, 1, { limits: { connectTimeoutMs: 100 } })
  assertMatch(
    t,
    await send(one, { nodeId: 2, address: `127.0.0.1:${port}` }, 'x'),
    /^unreachable: node 2 at .*: no response within 100 ms/,
  )
  t.strictSame(one.events, ['disconnected 2'])
  assertMatch(
    t,
    await send(one, { nodeId: 2, address: `127.0.0.1:${port}` }, 'x', 30),
    /^unreachable: no connection with node 2 at .* within 30 ms/,
  )
})
