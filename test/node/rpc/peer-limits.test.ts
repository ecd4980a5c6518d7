/** Limits of peer connections, and injected faults. */
import t, { type Test } from 'tap'
import type { FaultDecision, PeerFaults } from '../../../lib/node/rpc/deps.ts'
import type { PeerError, Payload } from '../../../lib/node/rpc/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { pacedClock } from '../../support/clock.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { type PeerNodeOptions, startPeer, type TestPeer, text, textOf } from './peer-nodes.ts'
import { RawPeer } from './raw-peer.ts'

const seed = chooseSeed()

const start = (t: Test, nodeId: number, options: PeerNodeOptions = {}): Promise<TestPeer> =>
  startPeer((close) => t.teardown(close), { ...options, nodeId })
const openRaw = (t: Test, { port }: TestPeer): Promise<RawPeer> => RawPeer.open((close) => t.teardown(close), port)

async function request(from: TestPeer, to: TestPeer, request: string, timeoutMs = 5000): Promise<string> {
  return from.peers
    .request(to.target, 'controller', text(request), timeoutMs)
    .then(textOf, (error: PeerError) => error.kind)
}

t.test('connections that send no hello are closed, and block new connections only briefly', async (t) => {
  const [one, two] = [
    await start(t, 1, { limits: { maxPendingHandshakes: 2, handshakeTimeoutMs: 1000 } }),
    await start(t, 2),
  ]
  const silent = [await openRaw(t, one), await openRaw(t, one), await openRaw(t, one)]
  await until('the third is one too many', () => silent[2]?.closed)
  t.strictSame(
    silent.map(({ closed }) => closed),
    [false, false, true],
  )
  await until('the others have timed out', () => silent.every(({ closed }) => closed))
  t.equal(await request(two, one, 'x'), 'x')
})

t.test('clients that are not nodes are disconnected without a response', async (t) => {
  const one = await start(t, 1, { limits: { handshakeTimeoutMs: 60_000 } })
  const kafka = Buffer.from('00000017001200030000000100076b61666b612d7800', 'hex')
  const longHello = Buffer.from('00002000', 'hex')
  for (const [title, bytes] of Object.entries({
    http: Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'),
    kafka: Buffer.concat([kafka, kafka]),
    longHello,
  })) {
    const raw = await openRaw(t, one)
    raw.socket.write(bytes)
    await raw.whenClosed()
    t.equal(raw.socket.bytesRead, 0, title)
  }
  const wrongMagic = await openRaw(t, one)
  wrongMagic.hello({}, 1)
  await wrongMagic.whenClosed()
  const hasty = await openRaw(t, one)
  hasty.request(1, 'a request before the hello')
  await hasty.whenClosed()
  t.strictSame([one.events, hasty.frames, wrongMagic.frames], [[], [], []])
})

t.test('a frame over the limit closes the connection', async (t) => {
  const one = await start(t, 1, { limits: { maxFrameBytes: 50_000 } })
  const raw = await openRaw(t, one)
  await raw.greet()
  raw.request(1, 'a frame of the maximum size', Buffer.alloc(49_000))
  t.equal((await raw.next('response')).payload.attachments[0]?.length, 49_000)
  raw.request(2, 'too large', Buffer.alloc(51_000))
  await raw.whenClosed()
  assertMatch(t, one.reasons[0], /invalid frame: frame of \d+ bytes exceeds the limit of 50000/)
})

t.test('limits connections per node and in total', async (t) => {
  const one = await start(t, 1, { limits: { maxConnections: 6 } })
  const incarnationId = 'IIIIIIIIIIIIIIIIIIIIII'
  const same: RawPeer[] = []
  for (let i = 0; i < 5; i++) {
    const raw = await openRaw(t, one)
    raw.hello({ nodeId: 8, incarnationId })
    await raw.next('hello')
    same.push(raw)
  }
  await same[0]?.whenClosed()
  t.strictSame(
    same.map(({ closed }) => closed),
    [true, false, false, false, false],
    'the oldest is closed',
  )
  one.peers.send({ nodeId: 8, address: undefined }, 'raft', text('message'))
  one.peers.request({ nodeId: 8, address: undefined }, 'raft', text('request'), 10).catch(() => undefined)
  await same[4]?.next('message')
  await same[4]?.next('request')
  t.ok(
    same.slice(0, 4).every(({ frames }) => frames.length === 0),
    'the newest is used',
  )
  for (const nodeId of [20, 21]) await (await openRaw(t, one)).greet(nodeId)
  const more = await openRaw(t, one)
  more.hello({ nodeId: 22 })
  assertMatch(t, textOf((await more.next('rejection')).payload), /too many connections/)
  await more.whenClosed()
  t.strictSame(one.events, ['connected 8', 'connected 20', 'connected 21'])
})

t.test('requests fail as busy and messages are dropped while a peer is not reading', async (t) => {
  const one = await start(t, 1, { limits: { maxUnsentBytes: 3_000_000 } })
  const raw = await openRaw(t, one)
  await raw.greet()
  raw.socket.pause()
  const large = Buffer.alloc(500_000)
  const target = { nodeId: 9, address: undefined }
  let busy = ''
  for (let i = 0; i < 100; i++) {
    one.peers.send(target, 'raft', text(String(i), large))
    await new Promise((done) => setImmediate(done))
  }
  busy = await one.peers.request(target, 'raft', text('x'), 100).then(textOf, (error: PeerError) => error.kind)
  t.equal(busy, 'busy')
  raw.socket.resume()
  await until('the buffered messages arrive', () => raw.frames.length > 5)
  const asked = await until('requests work again', async () => {
    const kind = await one.peers.request(target, 'raft', text('x'), 10).then(textOf, (error: PeerError) => error.kind)
    return kind === 'timeout'
  })
  t.ok(asked)
  const messages = raw.frames.filter(({ kind }) => kind === 3).map(({ payload }) => Number(textOf(payload)))
  t.strictSame(
    messages,
    messages.map((_, i) => i),
    'the first messages arrive, complete and in order',
  )
  t.ok(messages.length < 60, `${messages.length} of 100: the socket buffers plus 3 MB`)
})

t.test('a peer that sends requests without reading is disconnected', async (t) => {
  const one = await start(t, 1, { limits: { maxUnsentBytes: 20_000 } })
  const raw = await openRaw(t, one)
  await raw.greet()
  raw.socket.pause()
  const large = Buffer.alloc(100_000)
  let asked = 0
  await until('it is disconnected', () => {
    for (let i = 0; i < 50 && raw.socket.writableLength < 5_000_000; i++)
      raw.request(++asked, 'x', asked < 200 ? large : Buffer.alloc(0))
    return one.events.includes('disconnected 9')
  })
  assertMatch(t, one.reasons[0], /the peer does not read responses/)
})

t.test('the number of in-flight peer requests is limited', async (t) => {
  const limits = { maxRequests: 3, maxRequestBytes: 100_000 }
  const one = await start(t, 1, { limits })
  const answers: ((answer: Payload) => void)[] = []
  const two = await start(t, 2, { limits, respond: () => new Promise((done) => answers.push(done)) })
  const asked = [1, 2, 3].map(() => request(one, two, 'x'))
  await until('all have arrived', () => answers.length === 3)
  await assertRejects(
    t,
    one.peers.request(two.target, 'raft', text('one more'), 5000),
    { kind: 'busy', message: 'too many requests to node 2 are in flight' },
    'not even sent',
  )
  const raw = await openRaw(t, two)
  await raw.greet()
  for (let id = 1; id <= 5; id++) raw.request(id, 'x')
  t.strictSame(
    [(await raw.next('error')).correlationId, (await raw.next('error')).correlationId],
    [4, 5],
    'the limit is per connection',
  )
  for (const answer of answers.splice(0)) answer(text('done'))
  t.strictSame(await Promise.all(asked), ['done', 'done', 'done'])
  await until('they are answered', () => raw.frames.length === 3)
  raw.request(6, 'large', Buffer.alloc(200_000))
  raw.request(7, 'small')
  t.equal((await raw.next('error')).correlationId, 7, 'a single large request is accepted, but no second one')
  t.strictSame(two.events, ['connected 1', 'connected 9'])
})

/** Faults that the test sets. */
class Faults implements PeerFaults {
  sends: FaultDecision = 'pass'
  hears: FaultDecision = 'pass'
  readonly asked = new Set<string>()

  outgoing(to: number | undefined): FaultDecision {
    this.asked.add(`to ${to}`)
    return this.sends
  }

  incoming(from: number | undefined): FaultDecision {
    this.asked.add(`from ${from}`)
    return this.hears
  }
}

t.test('faults: an isolated node is disconnected until it is healed', async (t) => {
  const faults = new Faults()
  const limits = {
    pingAfterMs: 50,
    closeAfterMs: 250,
    connectTimeoutMs: 100,
    handshakeTimeoutMs: 100,
    maxBackoffMs: 50,
  }
  const [one, two] = [await start(t, 1, { faults, limits }), await start(t, 2, { limits })]
  t.equal(await request(one, two, 'x'), 'x')
  t.strictSame([...faults.asked].sort(), ['from 2', 'to 2'])
  faults.sends = faults.hears = 'drop'
  t.equal(await request(one, two, 'lost', 50), 'timeout')
  await until('both notice', () => !one.isConnected(2) && !two.isConnected(1))
  t.equal(await request(one, two, 'x', 300), 'unreachable')
  t.equal(await request(two, one, 'x', 300), 'unreachable')
  faults.sends = faults.hears = 'pass'
  await until('it has reconnected', async () => (await request(two, one, 'x', 300)) === 'x')
  t.equal(await request(one, two, 'x'), 'x')
})

t.test('faults: a one-way fault drops frames in only one direction', async (t) => {
  const faults = new Faults()
  const [one, two] = [await start(t, 1, { faults }), await start(t, 2)]
  t.equal(await request(one, two, 'x'), 'x')
  faults.hears = 'drop'
  one.peers.send(two.target, 'raft', text('it hears'))
  two.peers.send(one.target, 'raft', text('unheard'))
  await until('the message', () => two.events.includes('raft from 1: it hears'))
  t.equal(await request(one, two, 'x', 50), 'timeout')
  faults.hears = 'pass'
  t.equal(await request(one, two, 'x'), 'x')
  t.notOk(one.events.includes('raft from 2: unheard'))
})

t.test('faults: a slow connection preserves frame order', async (t) => {
  const faults = new Faults()
  const [one, two] = [await start(t, 1, { faults }), await start(t, 2)]
  t.equal(await request(one, two, 'x'), 'x')
  const begun = pacedClock().monotonic()
  faults.sends = { delayMs: 60 }
  one.peers.send(two.target, 'raft', text('0'))
  faults.sends = { delayMs: 20 }
  one.peers.send(two.target, 'raft', text('1'))
  faults.sends = 'pass'
  one.peers.send(two.target, 'raft', text('2'))
  t.equal(await request(one, two, 'y'), 'y')
  t.ok(pacedClock().monotonic() - begun >= 60)
  t.strictSame(two.events.slice(1), ['raft from 1: 0', 'raft from 1: 1', 'raft from 1: 2'])
})

t.test('faults: a delayed hello also delays later frames', async (t) => {
  const faults = new Faults()
  faults.hears = { delayMs: 80 }
  const [one, two] = [await start(t, 1, { faults }), await start(t, 2)]
  // The peer considers the connection established once it has responded to the hello, and sends its queued frames.
  for (let i = 0; i < 3; i++) two.peers.send({ nodeId: 1, address: undefined }, 'raft', text('too early'))
  const answer = request(one, two, 'first')
  await until('two sees one', () => two.events.includes('connected 1'))
  for (let i = 0; i < 3; i++) two.peers.send(one.target, 'raft', text(String(i)))
  t.equal(await answer, 'first')
  await until('the messages', () => one.events.length >= 4)
  t.strictSame(one.events, ['connected 2', 'raft from 2: 0', 'raft from 2: 1', 'raft from 2: 2'])
  t.strictSame(two.events, ['connected 1'], 'the connection was never lost')
})

t.test('faults: frames to unidentified peers are dropped too', async (t) => {
  const faults = new Faults()
  faults.sends = 'drop'
  const [one, two] = [await start(t, 1, { faults, limits: { connectTimeoutMs: 50 } }), await start(t, 2)]
  t.equal(
    await one.peers
      .request({ ...two.target, nodeId: -2 }, 'raft', text('x'), 100)
      .then(textOf, (error: PeerError) => error.kind),
    'unreachable',
  )
  t.strictSame(two.events, [], 'there was no connection')
  t.ok(faults.asked.has('to undefined'))
})

t.test('faults: dropped frames do not keep a connection alive', async (t) => {
  const faults = new Faults()
  const [one, two] = [await start(t, 1, { faults, limits: { pingAfterMs: 50, closeAfterMs: 200 } }), await start(t, 2)]
  t.equal(await request(one, two, 'x'), 'x')
  faults.hears = 'drop'
  await until('node 1 has disconnected from node 2', () => {
    two.peers.send(one.target, 'raft', text('unheard'))
    return one.events.includes('disconnected 2')
  })
  assertMatch(t, one.reasons[0], /nothing received/)
})

t.test('faults: retries succeed if every tenth frame is lost, without duplicates', async (t) => {
  const random = seeded(seed)
  const faults: PeerFaults = {
    outgoing: () => (random.below(10) === 0 ? 'drop' : 'pass'),
    incoming: () => (random.below(10) === 0 ? 'drop' : { delayMs: random.below(4) }),
  }
  const limits = { connectTimeoutMs: 100, handshakeTimeoutMs: 100, maxBackoffMs: 20 }
  const [one, two] = [await start(t, 1, { faults, limits }), await start(t, 2, { limits })]
  const outcomes = new Map<string, number>()
  for (let i = 0; i < 200; i++) {
    let said = ''
    for (let attempt = 0; said !== `request ${i}`; attempt++) {
      if (attempt > 50) throw new Error(`seed ${seed}: request ${i} is never answered, but ${said}`)
      said = await request(one, two, `request ${i}`, 60)
      outcomes.set(said.split(' ')[0] ?? '', (outcomes.get(said.split(' ')[0] ?? '') ?? 0) + 1)
    }
  }
  t.equal(outcomes.get('request'), 200, 'a response always matches its request')
  t.ok((outcomes.get('timeout') ?? 0) > 5, [...outcomes].join(' '))
})
