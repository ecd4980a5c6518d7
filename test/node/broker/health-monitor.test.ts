/** Tests the evidence that a broker counts against its peers, and the order in which it reports itself as slow. */
import t from 'tap'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { HealthMonitor } from '../../../lib/node/broker/health/health-monitor.ts'
import { latenessLimits } from '../../../lib/node/replication/lateness.ts'
import { SimulatedClock } from '../../support/clock.ts'

const cases = [
  ['a follower that falls behind is slow', false, true, 'slow'],
  ['an overloaded leader tolerates a follower that falls behind', true, true, 'good'],
  ['an overloaded leader does not tolerate a follower that makes no progress', true, false, 'slow'],
]
for (const [name, isOverloaded, advances, expected] of cases) {
  let now = 0
  const clock = { now: () => now, monotonic: () => now, after: () => ({ cancel() {} }) }
  const image = { brokers: new Map([1, 2, 3].map((id) => [id, { brokerEpoch: 1, fenced: false }])) }
  const monitor = new HealthMonitor(
    { nodeId: 1, limits: latenessLimits(2000), pingIntervalMs: 500 },
    {
      clock,
      realClock: clock,
      logger: silentLogger,
      image: () => image,
      ping: async () => ({}),
      isOverloaded: () => isOverloaded,
    },
  )
  monitor.start(() => undefined)
  await Promise.resolve()
  now = 5000
  const followers = [
    { id: 2, brokerEpoch: 1, advancedAt: now },
    { id: 3, brokerEpoch: 1, advancedAt: advances ? now : 0, mark: { at: 3000 } },
  ]
  monitor.watchFollowers({ followers: new Map(followers.map((one) => [one.id, one])), isr: { isr: [1, 2, 3] } })
  t.equal(monitor.standingOf(3), expected, name)
}

function monitorWith(ping) {
  const clock = new SimulatedClock()
  const image = { brokers: new Map([1, 2].map((id) => [id, { brokerEpoch: 1, fenced: false }])) }
  const monitor = new HealthMonitor(
    { nodeId: 1, limits: latenessLimits(2000), pingIntervalMs: 500 },
    {
      clock,
      realClock: clock,
      logger: silentLogger,
      image: () => image,
      ping: (...request) => ping(clock, ...request),
    },
  )
  monitor.start(() => undefined)
  return { clock, monitor }
}

t.test('a heartbeat reports the broker as slow immediately, but the peers are notified first', async (t) => {
  let isTold = false
  const { clock, monitor } = monitorWith(async (_, nodeId, timeoutMs, slowBroker) => {
    isTold ||= slowBroker === 1
    return {}
  })
  await clock.pass(3010)
  monitor.awaitsDisk(Promise.resolve(), 2000)
  await clock.pass(0)
  t.strictSame([isTold, monitor.announceVerdicts().own, isTold], [false, 'slow', true])
})

t.test('a peer that reports itself as slow stays slow until it responds to a later ping', async (t) => {
  const { clock, monitor } = monitorWith((clock) => clock.sleep(10).then(() => ({ standing: 'good' })))
  await clock.pass(505)
  monitor.reportedSlow(2)
  await clock.pass(100)
  t.equal(monitor.standingOf(2), 'slow')
  await clock.pass(500)
  t.equal(monitor.standingOf(2), 'good')
})
