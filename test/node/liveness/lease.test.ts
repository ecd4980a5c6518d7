/** A lease is renewed only once the broker has the metadata that the renewal requires. */
import t from 'tap'
import { Grants } from '../../../lib/node/liveness/grants.ts'
import { Lease } from '../../../lib/node/liveness/lease.ts'
import { leaseTimes } from '../../../lib/node/liveness/times.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { confirmedUntil } from '../../../lib/node/liveness/confirmations.ts'

const times = leaseTimes(2000, 500)
const at = (applied, received = applied) => ({ applied, received })

/** Returns a lease that ends at 2 s, after a heartbeat at 1 s. */
function afterHeartbeat(grant, progress, controller = 'other') {
  const lease = new Lease(times)
  lease.controllerChanged(controller, 0)
  lease.granted(0, {}, at(7), 0)
  lease.granted(1000, grant, progress, 1100)
  return lease
}

t.test('a renewal needs every lost leadership to be applied, but only progress in other changes', async (t) => {
  const cases = [
    ['nothing is new', { committedEndOffset: 7 }, at(7), 3000],
    ['the next entry has not arrived', { committedEndOffset: 20 }, at(7), 2000],
    ['the next entry is being applied', { committedEndOffset: 20 }, at(7, 8), 3000],
    ['a lost leadership is being applied', { committedEndOffset: 8, leaseEndOffset: 8 }, at(7, 8), 2000],
    ['a handover ends the lease immediately', { handoverEndOffset: 8 }, at(7), 1100],
  ]
  for (const [name, grant, progress, endsAt] of cases) t.equal(afterHeartbeat(grant, progress).endsAt, endsAt, name)
})

t.test(
  'a renewal that has waited counts from its heartbeat, unless it would not last until the next one',
  async (t) => {
    const endIfAppliedAt = (now) => {
      const lease = afterHeartbeat({ leaseEndOffset: 8 }, at(7))
      lease.advance(at(8), now)
      return lease.endsAt
    }
    t.strictSame([1500, 2500, 2501].map(endIfAppliedAt), [3000, 3000, 2000])
  },
)

t.test('a controller that steps down shortens its own lease, and cancels the waiting renewals', async (t) => {
  const endAfterChangeAt = (now) => {
    const lease = afterHeartbeat({ leaseEndOffset: 8 }, at(7), 'own')
    lease.controllerChanged('other', now)
    lease.advance(at(8), now)
    return lease.endsAt
  }
  t.strictSame([1200, 1900].map(endAfterChangeAt), [1700, 2000])
})

/** Plays broker 1 and its controllers with random delays. Returns the first violation, and the renewals that waited. */
function playHistory(seed: number) {
  const random = seeded(seed)
  const lease = new Lease(times)
  const partitions = range(4).map(() => ({ leader: 1 }))
  const image = { topicsById: new Map([['id', { partitions }]]) }
  const progress = at(0)
  const losses = []
  let [grants, logEnd, now, waits, heartbeat] = [new Grants(0), 0, 0, 0, undefined]
  const moveLeader = () => {
    const [partition, leader] = [random.below(4), 1 + random.below(3)]
    if (partitions[partition].leader === leader) return
    grants.appended([{ type: 'partitionChange', topicId: 'id', partition, leader }], image, ++logEnd)
    if (partitions[partition].leader === 1) losses.push({ endOffset: logEnd, decidedAt: now })
    partitions[partition].leader = leader
  }
  const continueHeartbeat = () => {
    if (heartbeat === undefined) return (heartbeat = { sentAt: now })
    if (heartbeat.grant === undefined) return (heartbeat.grant = grants.grant(1, progress.applied, logEnd))
    lease.granted(heartbeat.sentAt, heartbeat.grant, progress, now)
    waits += Number(lease.isWaiting)
    return (heartbeat = undefined)
  }
  const steps = [
    moveLeader,
    continueHeartbeat,
    continueHeartbeat,
    () => (random.below(10) === 0 ? (grants = new Grants(logEnd)) : logEnd++),
    () => (progress.received += random.below(logEnd - progress.received + 1)),
    () => (progress.applied += random.below(progress.received - progress.applied + 1)),
  ]
  lease.granted(0, {}, progress, 0)
  for (let step = 0; step < 500; step++) {
    now += 1 + random.below(200)
    random.pick(steps)()
    lease.advance(progress, now)
    const unknown = losses.find(({ endOffset }) => endOffset > progress.applied)
    if (unknown && (lease.confirmedAt > unknown.decidedAt || lease.endsAt > unknown.decidedAt + 2000))
      return { waits, violation: `the lease ${JSON.stringify(lease)} covers the loss ${JSON.stringify(unknown)}` }
  }
  return { waits, violation: undefined }
}

t.test('a broker never has a lease for a leadership that it lost more than a session ago', async (t) => {
  const histories = range(rounds(100)).map((round) => ({
    seed: chooseSeed() + round,
    ...playHistory(chooseSeed() + round),
  }))
  const failed = histories.find(({ violation }) => violation !== undefined)
  t.equal(failed && `${failed.violation}; ${repeatRoundCommand(failed.seed)}`, undefined)
  t.ok(
    histories.some(({ waits }) => waits > 0),
    'renewals have waited for metadata',
  )
})

t.test('a renewal needs the earlier epochs, the deletion of a led topic, and every change of access', async (t) => {
  const image = { topicsById: new Map([['id', { partitions: [{ leader: 1 }] }]]) }
  const cases = {
    config: [5, 5],
    removeTopic: [8, 5],
    acl: [8, 8],
    removeAcl: [8, 8],
    scramCredential: [8, 8],
    removeScramCredential: [8, 8],
  }
  for (const [type, expected] of Object.entries(cases)) {
    const grants = new Grants(5)
    grants.appended([{ type, topicId: 'id' }], image, 8)
    t.strictSame(
      [1, 2].map((id) => grants.grant(id, 0, 8).leaseEndOffset),
      expected,
      type,
    )
  }
})

t.test('only the confirmations of all followers replace the lease', async (t) => {
  const confirmations = { leaderEpoch: 7, sentAt: new Map().set(2, 100).set(3, 900) }
  t.equal(confirmedUntil(confirmations, 7, [2, 3]), 1600)
  t.equal(confirmedUntil(confirmations, 7, [2, 3, 4]), -Infinity)
})

t.test('after a pause, a controller renews its own lease only if a majority still follows it', async (t) => {
  const lease = afterHeartbeat({}, at(7), 'own')
  for (const now of [9000, 9500, 10_000]) lease.granted(now, {}, at(7), now, 9000)
  t.equal(lease.endsAt, 3000)
  lease.granted(10_500, {}, at(7), 10_500, 10_200)
  t.equal(lease.endsAt, 12_500)
})

t.test('a controller that is paused before it has renewed its own lease does not renew it on resuming', async (t) => {
  const justElected = afterHeartbeat({}, at(7))
  justElected.controllerChanged('own', 1500)
  const justResumed = afterHeartbeat({}, at(7), 'own')
  justResumed.granted(5000, {}, at(7), 5000)
  for (const lease of [justElected, justResumed]) {
    lease.granted(20_000, {}, at(7), 20_000)
    t.equal(lease.endsAt, 3000)
    lease.granted(20_500, {}, at(7), 20_500)
    t.equal(lease.endsAt, 22_500)
  }
})
