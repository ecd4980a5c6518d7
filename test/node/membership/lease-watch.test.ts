/** A broker without a lease asks its peers what it has missed. */
import t from 'tap'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'
import { LeaseWatch } from '../../../lib/node/membership/lease-watch.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { range } from '../../support/range.ts'

t.test('a broker asks all peers in turn, because only the last one may reach the controller', async (t) => {
  const [clock, peers, asked] = [new SimulatedClock(), range(8).map((index) => index + 2), new Set()]
  const lease = new LeaseWatch(leaseTimes(2000, 500), {
    nodeId: 1,
    clock,
    logger: silentLogger,
    pausedMs: () => 0,
    majoritySilentMs: () => 0,
    observe: () => ({ received: 0, applied: 0, peers, mayHaveQuorum: true, disk: 'good' }),
    ping: async (id) => void asked.add(id),
  })
  lease.responded(clock.monotonic(), { isFenced: false })
  for (const _ of range(80)) clock.advance(50)
  lease.close()
  t.strictSame([...asked].sort(), peers)
})

t.test('a fenced peer is no relay, although it responds with a lease', async (t) => {
  for (const isFenced of [true, false]) {
    const clock = new SimulatedClock()
    const [peers, fencedPeers] = isFenced ? [[], [2]] : [[2], []]
    const lease = new LeaseWatch(leaseTimes(2000, 500), {
      nodeId: 1,
      clock,
      logger: silentLogger,
      pausedMs: () => 0,
      majoritySilentMs: () => 0,
      observe: () => ({ received: 0, applied: 0, peers, fencedPeers, mayHaveQuorum: true, disk: 'good' }),
      ping: async () => ({ leasedEndOffset: 5, replacedEndOffset: 0 }),
    })
    lease.responded(clock.monotonic(), { isFenced: false })
    for (const _ of range(80)) await clock.pass(50)
    t.equal(lease.relay, isFenced ? undefined : 2)
    lease.close()
  }
})
