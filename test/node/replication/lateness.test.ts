/** Checks the verdicts about a source of delays. */
import t from 'tap'
import { Lateness, latenessLimits } from '../../../lib/node/replication/lateness.ts'

/** Reports one wait in steps of 100 ms, and returns the time at which the source first was slow. */
function stall(lateness: Lateness, from: number, to: number): number | undefined {
  let slowAt
  for (let now = from; now <= to; now += 100) {
    lateness.waited(from, now)
    if (lateness.standing(now) === 'slow') slowAt ??= now
  }
  return slowAt
}
const fresh = (sessionMs = 2000) => new Lateness(latenessLimits(sessionMs))

t.test('a complete stall is detected after 1.5 s, and later with a longer session', async (t) => {
  t.equal(stall(fresh(), 0, 5000), 1500)
  t.equal(stall(fresh(8000), 0, 9000), 5300)
})

t.test('a pause of one second leaves a source undecided, until it has left the window', async (t) => {
  const lateness = fresh()
  t.equal(stall(lateness, 0, 1000), undefined)
  t.strictSame([lateness.standing(2000), lateness.standing(3500)], ['undecided', 'good'])
})

t.test('waits of one second each add up, and overlapping waits count once', async (t) => {
  const serial = fresh()
  t.strictSame([stall(serial, 0, 1000), stall(serial, 1000, 2000)], [undefined, 1800])
  const parallel = fresh()
  for (let copy = 0; copy < 10; copy++) parallel.waited(0, 1000)
  t.equal(parallel.standing(1000), 'undecided')
})

t.test('waits of 250 ms are never late', async (t) => {
  const lateness = fresh()
  for (let now = 250; now < 10_000; now += 10) lateness.waited(now - 250, now)
  t.strictSame(lateness.verdict(10_000), { standing: 'good', waitMs: 0, lateAgoMs: -1 })
})

t.test('the probation doubles with each relapse up to 40 s, and starts over after a quiet minute', async (t) => {
  const lateness = fresh()
  let now = 0
  const probationAfter = (quietMs: number): number => {
    stall(lateness, now + quietMs, (now += quietMs + 2000))
    const endedAt = now
    while (lateness.standing(now) === 'slow') now += 100
    return (now - endedAt) / 1000
  }
  t.strictSame([0, 0, 0, 0, 0, 60_000].map(probationAfter), [5, 10, 20, 40, 40, 5])
})

t.test('frequent short delays keep a source slow, but rare ones do not', async (t) => {
  const standingAfterDelaysEvery = (intervalMs: number) => {
    const lateness = fresh()
    stall(lateness, 0, 2000)
    for (let now = 3000; now <= 20_000; now += intervalMs) lateness.waited(now - 300, now)
    return lateness.standing(21_000)
  }
  t.strictSame([300, 1000].map(standingAfterDelaysEvery), ['slow', 'good'])
})
