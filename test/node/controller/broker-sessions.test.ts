/** Broker sessions of the active controller. */
import t from 'tap'
import { BrokerSessions } from '../../../lib/node/controller/broker-sessions.ts'
import type { BrokerImage } from '../../../lib/node/metadata/image.ts'
import { healthyBroker } from '../metadata/plain-records.ts'

const broker = (brokerId: number, brokerEpoch = 1, incarnationId = 'first'): BrokerImage => ({
  ...healthyBroker,
  brokerId,
  brokerEpoch,
  incarnationId,
})

const limits = { timeoutMs: 3000, graceMs: 150 }

t.test('a broker session expires after the timeout without heartbeats, and is reported once', (t) => {
  const sessions = new BrokerSessions(limits, [broker(1), broker(2)], 1000)
  sessions.touch(1, 1, 1000)
  sessions.touch(2, 1, 2000)
  t.equal(sessions.deadline(), 4000)
  t.strictSame(sessions.expired(3999), [])
  t.strictSame(sessions.expired(4000), [{ brokerId: 1, brokerEpoch: 1, reason: 'silent' }])
  t.strictSame(sessions.expired(4001), [])
  t.equal(sessions.deadline(), 5000)
  t.strictSame([sessions.state(broker(1)), sessions.state(broker(2))], ['expired', 'connected'])
  sessions.touch(1, 1, 4500)
  t.equal(sessions.state(broker(1)), 'connected', 'a heartbeat revives the session')
  t.strictSame(
    sessions
      .expired(7500)
      .map(({ brokerId }) => brokerId)
      .sort(),
    [1, 2],
  )
  t.equal(sessions.deadline(), undefined)
  t.end()
})

t.test('the session of a disconnected broker expires after the grace period, unless it reconnects', (t) => {
  const sessions = new BrokerSessions(limits, [], 0)
  sessions.touch(1, 1, 0)
  sessions.disconnected(1, 1000)
  sessions.disconnected(1, 1100)
  t.equal(sessions.state(broker(1)), 'disconnected')
  t.equal(sessions.deadline(), 1150, 'counted from the first disconnect')
  sessions.connected(1, 'first')
  t.equal(sessions.state(broker(1)), 'connected')
  t.strictSame(sessions.expired(1200), [])
  sessions.disconnected(1, 1300)
  sessions.touch(1, 1, 1400)
  t.strictSame(sessions.expired(1500), [], 'a heartbeat counts as a connection')
  sessions.disconnected(1, 2000)
  t.strictSame(sessions.expired(2150), [{ brokerId: 1, brokerEpoch: 1, reason: 'disconnected' }])
  t.equal(sessions.state(broker(1)), 'expired')
  t.end()
})

t.test('a new controller treats brokers as disconnected until their first heartbeat', (t) => {
  const sessions = new BrokerSessions(limits, [broker(1)], 0)
  t.equal(sessions.state(broker(1)), 'disconnected')
  t.equal(sessions.state(broker(2)), 'expired', 'an unregistered broker has no session')
  sessions.touch(1, 1, 5)
  t.equal(sessions.state(broker(1)), 'connected')
  t.end()
})

t.test('without a heartbeat to a new controller, sessions expire after half the timeout', (t) => {
  const sessions = new BrokerSessions(limits, [broker(1), broker(2)], 1000)
  sessions.touch(2, 1, 1400)
  t.equal(sessions.deadline(), 2500)
  t.strictSame(sessions.expired(2499), [])
  t.strictSame(sessions.expired(2500), [{ brokerId: 1, brokerEpoch: 1, reason: 'silent' }])
  t.equal(sessions.deadline(), 4400, 'after a heartbeat the whole timeout applies')
  t.end()
})

t.test('a connection from a restarted broker process shows that the previously registered process is dead', (t) => {
  const sessions = new BrokerSessions(limits, [], 0)
  sessions.touch(1, 1, 0)
  sessions.connected(1, 'second')
  t.equal(sessions.state(broker(1)), 'disconnected')
  sessions.touch(1, 1, 10)
  t.equal(sessions.state(broker(1)), 'connected', 'unless it sends another heartbeat')
  sessions.touch(1, 2, 20)
  t.equal(sessions.state(broker(1, 2, 'second')), 'connected')
  t.equal(sessions.state(broker(1)), 'expired', 'the previous registration has no session')
  sessions.touch(1, 1, 2999)
  t.equal(sessions.deadline(), 3020)
  sessions.remove(1)
  t.equal(sessions.state(broker(1, 2, 'second')), 'expired')
  sessions.connected(1, 'second')
  sessions.disconnected(1, 50)
  t.strictSame([sessions.deadline(), sessions.expired(9999)], [undefined, []])
  t.end()
})

t.test('a suspicion shortens the wait for a first heartbeat, but never a lease that was granted', async (t) => {
  const sessions = new BrokerSessions(limits, [broker(1)], 0)
  sessions.suspect(1)
  t.equal(sessions.deadline(), 750)
  sessions.touch(1, 1, 100)
  sessions.suspect(1)
  t.equal(sessions.deadline(), 3100)
})
