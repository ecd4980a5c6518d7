/** Connection limits: total, per address, creation rate and file descriptors. Also connections made before startup. */
import t from 'tap'
import { pacedClock } from '../../../support/clock.ts'
import { until } from '../../../support/waiting.ts'
import { Fixture, produceFrame, versionsFrame } from './listener-fixture.ts'

t.test('connections above max.connections wait for a slot, unless their client disconnects', async (t) => {
  const fixture = await Fixture.start(t)
  fixture.limit({ maxConnections: 2 })
  const first = await fixture.client(t)
  await fixture.client(t)
  const impatient = await fixture.client(t)
  impatient.send(versionsFrame(1))
  const patient = await fixture.client(t)
  patient.send(versionsFrame(2))
  await until('both connections are waiting', () => fixture.quotas.waitingCount === 2)
  impatient.socket.end()
  await until('the disconnected client is closed', () => impatient.closed)
  t.strictSame([first.closed, patient.closed, patient.frames.length], [false, false, 0])
  first.socket.destroy()
  await until('the remaining client gets a slot', () => patient.frames.length === 1)
  t.strictSame([impatient.correlations, fixture.listener.connectionCount], [[], 2])

  const third = await fixture.client(t)
  third.send(versionsFrame(3))
  await until('it waits', () => fixture.quotas.waitingCount === 1)
  fixture.limit({ maxConnections: 3 })
  await until('a higher limit applies immediately', () => third.frames.length === 1)
  fixture.limit({ maxConnections: 1 })
  await until('a lower limit applies immediately', () => fixture.listener.connectionCount === 1)
  t.strictSame([patient.closed, third.closed], [true, false], 'the most recently active connection is kept')
})

t.test('at the file descriptor limit, only the longest-idle connection is closed', async (t) => {
  const fixture = await Fixture.start(t, { maxSockets: 2, clock: pacedClock() })
  const busy = await fixture.client(t)
  busy.send(produceFrame(1))
  const idle = await fixture.client(t)
  await until(
    'both connections are accepted',
    () => fixture.listener.connectionCount === 2 && fixture.produced.length === 1,
  )
  const early = await fixture.client(t)
  await until('a third connection is rejected', () => early.closed)
  t.notOk(idle.closed, 'a briefly inactive connection is not considered idle')
  fixture.aheadMs = 5001
  const late = await fixture.client(t)
  late.send(versionsFrame(1))
  await until('the new connection is served', () => late.frames.length === 1)
  await until('the idle connection is closed', () => idle.closed)
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the busy connection is still served', () => busy.frames.length === 1)
})

t.test('max.connections counts all listeners', async (t) => {
  const one = await Fixture.start(t)
  const other = await Fixture.start(t, { quotas: one.quotas })
  one.limit({ maxConnections: 1 })
  const served = await one.client(t)
  await until('the only slot is taken', () => one.listener.connectionCount === 1)
  const waiting = await other.client(t)
  waiting.send(versionsFrame(1))
  await until('a connection to the other listener waits', () => one.quotas.waitingCount === 1)
  served.socket.destroy()
  await until('the waiting connection gets the free slot', () => waiting.frames.length === 1)
})

const onlyLinux = { skip: process.platform === 'linux' ? false : 'other systems have one loopback address' }
t.test('connections above the per-IP limit are closed', onlyLinux, async (t) => {
  // IPv4 clients have IPv6 addresses here, if the system has IPv6.
  const fixture = await Fixture.start(t, { host: '' })
  fixture.limit({ maxPerIp: 1, maxPerIpOverrides: new Map([['127.0.0.2', 2]]) })
  const clients = [await fixture.client(t)]
  for (const address of ['127.0.0.1', '127.0.0.2', '127.0.0.2', '127.0.0.2'])
    clients.push(await fixture.client(t, address))
  for (const client of clients) client.send(versionsFrame(1))
  await until('each is served or closed', () => clients.every(({ closed, frames }) => closed || frames.length === 1))
  t.strictSame(
    clients.map(({ closed }) => closed),
    [false, true, false, false, true],
  )
  clients[0]?.socket.destroy()
  await until('the client has disconnected', () => fixture.listener.connectionCount === 2)
  const next = await fixture.client(t)
  next.send(versionsFrame(1))
  await until('a new connection from its address is served', () => next.frames.length === 1)
})

t.test('connections above max.connection.creation.rate wait for the next second', async (t) => {
  const fixture = await Fixture.start(t)
  fixture.limit({ maxCreationRate: 2 })
  const startedAt = performance.now()
  const clients = await Promise.all(Array.from({ length: 5 }, () => fixture.client(t)))
  const servedAfter: number[] = []
  for (const { socket } of clients) socket.once('data', () => servedAfter.push(performance.now() - startedAt))
  for (const client of clients) client.send(versionsFrame(1))
  await until('all are served', () => servedAfter.length === 5)
  t.ok(Number(servedAfter[2]) >= 999 && Number(servedAfter[4]) >= 1999, servedAfter.join(', '))
})

t.test('connections opened during startup are served once the node is ready', async (t) => {
  const fixture = new Fixture()
  fixture.port = await fixture.listener.bind()
  t.teardown(() => fixture.listener.stop(100))
  const client = await fixture.client(t)
  client.send(versionsFrame(1))
  const gone = await fixture.client(t)
  const reset = await fixture.client(t)
  await until('all are accepted', () => fixture.quotas.waitingCount === 3)
  gone.socket.destroy()
  reset.socket.resetAndDestroy()
  await until('disconnected clients stop waiting', () => fixture.quotas.waitingCount === 1)
  fixture.serve()
  await until('the answer', () => client.frames.length === 1)
  client.socket.destroy()
  await until('none is left', () => fixture.listener.connectionCount === 0)
  await fixture.listener.stop(60_000)
})
