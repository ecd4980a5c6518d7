/** Tests the recorded history of traffic and lag, and the status that is derived from repeated lag readings. */
import t from 'tap'
import { historyMs } from '../../../lib/common/traffic.ts'
import { nextProgress, rateGroup } from '../../../lib/client/explain/group-status.ts'
import { LagHistory } from '../../../lib/web/http/live/lag-history.ts'
import { TrafficHistory } from '../../../lib/node/server/monitoring/traffic-history.ts'
import { assertMatch } from '../../support/assertions.ts'

t.test('keeps the traffic of a limited time and a limited number of topics', async (t) => {
  let now = 0
  const history = new TrafficHistory({ now: () => now })
  history.produced('a', 3, 300, 2)
  history.produced('a', 1, 100, 6)
  history.fetched('b', 5, 500)
  t.strictSame(history.describe(null).intervals, [], 'an incomplete interval is not reported')
  now = 5000
  const ofA = { start: 0, recordsIn: 4, bytesIn: 400, batches: 2, totalLatencyMs: 8, maxLatencyMs: 6 }
  assertMatch(t, history.describe('a').intervals, [{ ...ofA, recordsOut: 0 }])
  assertMatch(t, history.describe(null).intervals, [{ ...ofA, recordsOut: 5, bytesOut: 500 }])
  for (let size = 1; size <= 101; size++) history.produced(`t${size}`, 1, size, 1)
  now = 10_000
  assertMatch(t, history.describe('t1').intervals, [{ start: 5000, isKnown: false }], 'the quietest topic is unknown')
  assertMatch(t, history.describe('t2').intervals, [{ start: 5000, isKnown: true, bytesIn: 2 }])
  t.equal(history.describe(null).intervals[1]?.recordsIn, 101, 'the total includes all topics')
  now = historyMs + 5000
  assertMatch(t, history.describe(null).intervals, [{ start: 5000 }])
  now = 0
  t.strictSame(history.describe(null).intervals, [], 'intervals in the future are dropped when the clock is set back')
})

/** A reading of a group on one topic, from the committed and the end offset of each partition. */
function reading(members, ...offsets) {
  const member = members > 0 ? {} : undefined
  return {
    group: { groupId: 'g', state: 'Stable', members: Array.from({ length: members }, () => member) },
    partitions: offsets.map(([committed, end], partition) => ({
      topic: 'orders',
      partition,
      committed,
      end,
      member,
      lag: end === null ? null : end - committed,
    })),
  }
}

/** Rates a group after readings that are 40 s apart. */
function rated(lagMs, ...readings) {
  const progress = readings.reduce((before, next, index) => nextProgress(before, next, index * 40_000), undefined)
  return rateGroup(readings.at(-1), progress, lagMs, (readings.length - 1) * 40_000)
}

t.test('rates a group only by what the readings show', async (t) => {
  const busyAndQuiet = (committed) => reading(1, [committed, committed + 900], [7, 8])
  t.strictSame(rated(1000, ...[0, 100, 200].map(busyAndQuiet)), {
    status: 'stuck',
    cause: 'No progress on orders/1 for at least 1 min.',
  })
  t.equal(
    rated(40_000, reading(1, [0, 9]), reading(1, [0, 19]), reading(1, [19, 29])).status,
    'healthy',
    'rare commits',
  )
  t.equal(rated(100, reading(1, [5, 5]), reading(1, [5, 5]), reading(1, [5, 6])).status, 'healthy', 'a quiet topic')
  t.equal(rated(4000, reading(0, [0, 11])).status, 'healthy', 'a consumer that assigns its own partitions')
  t.equal(rated(600_000, reading(0, [0, 99]), reading(0, [50, 99])).status, 'behind')
  t.equal(rated(600_000, reading(0, [0, 99]), reading(0, [0, 99]), reading(0, [0, 99])).status, 'inactive')
  t.equal(rated(null, reading(1, [0, null])).status, 'unknown')
  t.equal(rated(null, reading(1)).status, 'uncommitted')
})

t.test('keeps the lag by group and by topic for a limited time', async (t) => {
  const history = new LagHistory()
  history.add([reading(1, [0, 3], [0, 4])], 0)
  history.add([reading(1, [0, 9], [0, 9])], 1000)
  history.add([reading(1, [0, 5], [0, null])], 5000)
  history.add([reading(1, [5, 5], [4, 4])], 10_000)
  const lags = (scope) => history.points(scope).map(([, lag]) => lag)
  t.strictSame(
    [lags({}), lags({ group: 'g' }), lags({ topic: 'orders' })],
    [
      [7, null, 0],
      [7, null, 0],
      [7, null, 0],
    ],
  )
  history.add([], historyMs + 6000)
  t.strictSame(
    history.points({}).map(([at]) => at),
    [10_000, historyMs + 6000],
  )
})
