/** A lease is renewed only once the broker has applied the metadata that the renewal requires. */
import t from 'tap'
import { Lease } from '../../../../lib/node/start/membership/lease.ts'
import { SimulatedClock } from '../../../support/clock.ts'

/** Returns the end of an expired lease, after a renewal at 3 s whose metadata is applied `delayMs` later. */
async function endAfter(delayMs: number, meanwhile = (_: Lease) => {}): Promise<number> {
  const clock = new SimulatedClock()
  const appliedEndOffset = () => (clock.monotonic() >= 3000 + delayMs ? 8 : 7)
  const deps = { clock, appliedEndOffset, onChange() {}, onOverdue() {} }
  const lease = new Lease({ heartbeatMs: 500, sessionTimeoutMs: 2000 }, deps)
  lease.renew({ sentAt: 0, endOffset: 7 })
  await clock.pass(3000)
  lease.renew({ sentAt: 3000, endOffset: 8 })
  meanwhile(lease)
  await clock.pass(3000)
  return lease.endsAt
}

t.test('a renewal waits for the metadata, and counts from its heartbeat', async (t) => {
  t.equal(await endAfter(0), 5000)
  t.equal(await endAfter(1000), 5000)
  t.equal(await endAfter(1800), 2000, 'a renewal that would not last until the next heartbeat is ignored')
  t.equal(await endAfter(Infinity), 2000)
})

t.test('shortening a lease never extends it, and cancels the waiting renewals', async (t) => {
  t.equal(await endAfter(0, (lease) => lease.shorten(500)), 3500)
  t.equal(await endAfter(1000, (lease) => lease.shorten(500)), 2000)
})
