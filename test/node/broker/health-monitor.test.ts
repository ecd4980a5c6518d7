/** Tests which unacknowledged records a leader counts against a follower whose pings are on time. */
import t from 'tap'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { HealthMonitor } from '../../../lib/node/broker/health/health-monitor.ts'
import { latenessLimits } from '../../../lib/node/replication/lateness.ts'

const cases = [
  ['a follower that falls behind is slow', false, true, 'slow'],
  ['an overloaded leader tolerates a follower that falls behind', true, true, 'good'],
  ['an overloaded leader does not tolerate a follower that makes no progress', true, false, 'slow'],
]
for (const [name, isOverloaded, advances, expected] of cases) {
  let now = 0
  const clock = { monotonic: () => now, after: () => ({ cancel() {} }) }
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
