/**
 * Metadata responses wait briefly for a disconnected broker to be fenced, and keep listing a hung broker a little
 * longer.
 */
import t from 'tap'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { type BrokerImage, emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import { SuspectBrokers } from '../../../lib/node/membership/suspect-brokers.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { turns } from '../broker/fixture.ts'
import { healthyBroker } from '../metadata/plain-records.ts'

function imageWith(fenced: Readonly<Record<number, boolean>>): MetadataImage {
  const broker = (brokerId: number): BrokerImage => ({
    ...healthyBroker,
    brokerId,
    brokerEpoch: 1,
    fenced: fenced[brokerId] ?? true,
  })
  return { ...emptyImage, brokers: new Map(Object.keys(fenced).map((id) => [Number(id), broker(Number(id))])) }
}

/** Returns suspects whose view is updated first, as the peer router does. */
function watching(clock, image) {
  const view = new PeerView(2000)
  const suspects = new SuspectBrokers(clock, view, image)
  const { connected, disconnected } = SuspectBrokers.prototype
  const { incarnationId } = healthyBroker
  return Object.assign(suspects, {
    connected(nodeId) {
      view.connected({ nodeId, incarnationId })
      connected.call(suspects, nodeId)
    },
    disconnected(nodeId) {
      view.failed({ nodeId, isRefused: false, registered: incarnationId }, clock.monotonic())
      disconnected.call(suspects, nodeId)
    },
  })
}

/** Broker 1 of three, connected to the others. */
function suspectBrokers() {
  const clock = new SimulatedClock()
  const image = imageWith({ 1: false, 2: false, 3: false })
  const suspects = watching(clock, image)
  suspects.connected(2)
  suspects.connected(3)
  return { clock, suspects, image }
}

async function isOver(wait: Promise<void> | undefined): Promise<boolean> {
  let over = wait === undefined
  void wait?.then(() => (over = true))
  await turns()
  return over
}

t.test('a request does not wait for any broker to be fenced while all brokers are connected', async (t) => {
  const { suspects } = suspectBrokers()
  t.equal(suspects.settled(), undefined)
})

t.test('the wait for a disconnected broker ends when that broker is fenced', async (t) => {
  const { suspects, image } = suspectBrokers()
  suspects.disconnected(2)
  const wait = suspects.settled()
  t.notOk(await isOver(wait))
  suspects.apply(image)
  t.notOk(await isOver(wait), 'after an unrelated metadata change')
  suspects.apply(imageWith({ 1: false, 2: true, 3: false }))
  t.ok(await isOver(wait))
  t.equal(suspects.settled(), undefined)
})

t.test('the wait for a disconnected broker ends if it is unregistered or reconnects, or on shutdown', async (t) => {
  const ends: readonly ((suspects: SuspectBrokers) => void)[] = [
    (suspects) => suspects.apply(imageWith({ 1: false, 3: false })),
    (suspects) => suspects.connected(2),
    (suspects) => suspects.close(),
  ]
  for (const end of ends) {
    const { suspects } = suspectBrokers()
    suspects.disconnected(2)
    const wait = suspects.settled()
    t.notOk(await isOver(wait))
    end(suspects)
    t.ok(await isOver(wait))
  }
})

t.test('the wait for two disconnected brokers ends only when each is fenced or has reconnected', async (t) => {
  const { suspects } = suspectBrokers()
  suspects.disconnected(2)
  suspects.disconnected(3)
  const wait = suspects.settled()
  suspects.apply(imageWith({ 1: false, 2: true, 3: false }))
  t.notOk(await isOver(wait))
  suspects.connected(3)
  t.ok(await isOver(wait))
})

t.test('the wait for a disconnected broker times out after a second, even if reconnects keep failing', async (t) => {
  const { clock, suspects } = suspectBrokers()
  suspects.disconnected(2)
  const wait = suspects.settled()
  clock.advance(600)
  suspects.disconnected(2)
  t.notOk(await isOver(wait))
  clock.advance(400)
  t.ok(await isOver(wait))
  suspects.disconnected(2)
  t.equal(suspects.settled(), undefined, 'another failed attempt changes nothing')
})

t.test('does not wait for a broker that is already fenced or was never connected', async (t) => {
  const { suspects } = suspectBrokers()
  suspects.apply(imageWith({ 1: false, 2: true, 3: false, 7: false }))
  suspects.disconnected(2)
  suspects.disconnected(7)
  t.equal(suspects.settled(), undefined)
})

t.test('a broker that is fenced while it is still connected is treated as hung for up to 8 seconds', async (t) => {
  const ends: readonly ((suspects: SuspectBrokers, clock: SimulatedClock) => void)[] = [
    (suspects) => suspects.disconnected(2),
    (suspects) => suspects.apply(imageWith({ 1: false, 2: false })),
    (suspects) => suspects.apply(imageWith({ 1: false })),
    (_, clock) => clock.advance(8001),
    (suspects) => suspects.close(),
  ]
  for (const end of ends) {
    const clock = new SimulatedClock()
    const suspects = watching(clock, imageWith({ 1: false, 2: false }))
    suspects.connected(2)
    t.strictSame([...suspects.stillListed(0)], [])
    suspects.apply(imageWith({ 1: false, 2: true }))
    t.strictSame([...suspects.stillListed(0)], [2])
    suspects.apply(imageWith({ 1: false, 2: true, 3: true }))
    t.strictSame([...suspects.stillListed(0)], [2], 'not a broker that has just registered')
    end(suspects, clock)
    t.strictSame([...suspects.stillListed(0)], [])
  }
})

t.test('a broker that disconnects or completes a controlled shutdown is not considered hung', async (t) => {
  const dead = watching(new SimulatedClock(), imageWith({ 1: false, 2: false }))
  dead.apply(imageWith({ 1: false, 2: true }))
  t.strictSame([...dead.stillListed(0)], [])
  const stopping = imageWith({ 1: false, 2: false })
  const suspects = watching(new SimulatedClock(), stopping)
  suspects.connected(2)
  const two = stopping.brokers.get(2)
  if (two === undefined) throw new Error('no broker 2')
  suspects.apply({ ...stopping, brokers: new Map([...stopping.brokers, [2, { ...two, isShuttingDown: true }]]) })
  suspects.apply({
    ...stopping,
    brokers: new Map([...stopping.brokers, [2, { ...two, isShuttingDown: true, fenced: true }]]),
  })
  t.strictSame([...suspects.stillListed(0)], [])
})

t.test('a crashed broker is listed briefly, and only to clients that look for leaders', async (t) => {
  const disconnect = (suspects) => suspects.disconnected(2)
  const fence = (suspects) => suspects.apply(imageWith({ 1: false, 2: true, 3: false }))
  for (const events of [
    [disconnect, fence],
    [fence, disconnect],
  ]) {
    const { clock, suspects } = suspectBrokers()
    for (const event of events) event(suspects)
    t.strictSame([[...suspects.stillListed(1)], [...suspects.stillListed(0)]], [[2], []])
    for (let attempt = 0; attempt < 10; attempt++) {
      clock.advance(100)
      disconnect(suspects)
    }
    t.strictSame([...suspects.stillListed(1)], [], 'failed attempts to reconnect do not extend the time')
  }
})
