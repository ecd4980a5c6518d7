/** Tracking of the clients that quotas throttle. */
import t from 'tap'
import { ThrottledClients } from '../../../../lib/node/server/throttling/throttled-clients.ts'
import { assertMatch } from '../../../support/assertions.ts'

t.test(
  'overlapping throttle periods count once, and only the 1,000 most recently throttled clients are tracked',
  (t) => {
    let now = 1000
    const clients = new ThrottledClients({ now: () => 0, monotonic: () => now, after: () => ({ cancel: () => {} }) })
    const app = { user: 'app', clientId: 'a' }
    const pausedMs = () => clients.all()[0]?.pausedMs
    clients.record(app, 'producer_byte_rate', 4000)
    t.equal(pausedMs(), 0, 'the throttle period has just started')
    now += 1000
    clients.record(app, 'producer_byte_rate', 5000)
    now += 2000
    t.equal(pausedMs(), 3000)
    now += 10_000
    t.equal(pausedMs(), 6000)
    assertMatch(t, clients.current(), [{ ...app, quota: 'producer_byte_rate', sinceMs: 1000 }])
    now += 10_000
    t.strictSame(clients.current(), [], 'the client is within its quota again')
    for (let i = 0; i < 1000; i++) clients.record({ user: 'app', clientId: `${i}` }, 'consumer_byte_rate', 1)
    t.equal(clients.all().length, 1000)
    t.notOk(
      clients.all().some(({ clientId }) => clientId === app.clientId),
      'the oldest client is evicted',
    )
    t.end()
  },
)
