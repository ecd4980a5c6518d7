/** Tests the web UI's verdict on the cluster, the offsets that it draws, and the series of its charts. */
import fc from 'fast-check'
import t from 'tap'
import { noTraffic } from '../../../lib/common/traffic.ts'
import { mergeTraffic, trafficPoints } from '../../../lib/web/page/charts/traffic-series.ts'
import { drawnOffsets } from '../../../lib/web/page/live/drawn-offsets.ts'
import { marksOf } from '../../../lib/web/page/live/moments.ts'
import { emptyPicture, nextPicture } from '../../../lib/web/page/live/picture.ts'
import { factsOf } from '../../support/health-facts.ts'
import { assess } from '../../../lib/common/health/assessment.ts'
import { healthOf, nodeHealthOf } from '../../../lib/web/page/live/health.ts'

t.test('shows the assessment of the server with outages first, and nothing as healthy before it', async (t) => {
  t.strictSame([healthOf(emptyPicture).label, nodeHealthOf(emptyPicture, 1).label], ['Unknown', 'unknown'])
  const partitions = [
    { topic: 't', leader: -1, replicas: [2], isr: [2], adding: [], removing: [], minInsyncReplicas: 1 },
  ]
  const data = { ...assess(factsOf([{}, { contact: 'absent', fenced: true }], { partitions })), at: 0 }
  t.strictSame(healthOf(nextPicture(emptyPicture, { kind: 'assessment', data })), {
    tone: 'bad',
    label: 'Outage',
    problems: ['1 partition has no leader', 'Node 2 is down'],
  })
})

t.test('never draws a follower ahead of its leader, or a high watermark ahead of an in-sync replica', async (t) => {
  const offset = fc.nat(20)
  const reported = fc.record({
    leader: fc.constantFrom(1, 2, 3),
    isr: fc.subarray([1, 2, 3]),
    ends: fc.record({ 1: offset, 2: offset, 3: offset }),
    highWatermark: offset,
    readers: fc.record({ billing: offset }),
  })
  const isPossible = ({ leader, isr, ends, highWatermark, readers }) =>
    Object.values(ends).every((end) => end <= ends[leader]) &&
    [leader, ...isr].every((id) => highWatermark <= ends[id]) &&
    readers.billing <= highWatermark
  const samples = fc.sample(reported, { seed: 1, numRuns: 1000 })
  t.strictSame(
    samples.map(drawnOffsets).filter((drawn) => !isPossible(drawn)),
    [],
  )
  const possible = samples.filter(isPossible)
  t.ok(possible.length > 10 && possible.length < 900, 'the samples have both possible and impossible states')
  t.equal(JSON.stringify(possible.map(drawnOffsets)), JSON.stringify(possible), 'a possible state is drawn unchanged')
})

const node = (id, since, until, counts) => ({
  id,
  since,
  until,
  intervalMs: 5000,
  intervals: Object.entries(counts).map(([start, recordsIn]) => ({
    ...noTraffic(),
    start: Number(start),
    recordsIn,
    isKnown: recordsIn !== null,
  })),
})
const produced = (...responses) =>
  trafficPoints(responses.reduce((merged, nodes) => mergeTraffic(merged, { nodes }), new Map())).map(
    ({ counts }) => counts && counts.recordsIn,
  )

t.test('adds up the traffic of all nodes, and keeps what a failed or restarted node has lost', async (t) => {
  const first = [node(1, 0, 10_000, { 0: 1, 5000: 2 }), node(2, 0, 15_000, { 0: 10, 10_000: 30 })]
  t.strictSame(produced(first), [11, 2], 'an interval is shown once all nodes have completed it')
  const alone = [node(2, 0, 30_000, { 0: 10, 10_000: 30, 25_000: null })]
  t.strictSame(produced(first, alone), [11, 2, 30, 0, 0, null])
  t.strictSame(produced(first, [node(1, 21_000, 30_000, { 20_000: 5 }), ...alone]), [11, 2, 30, 0, 5, null])
})

t.test('omits events of a kind that only a later release knows', async (t) => {
  const events = ['leads', 'later', 'constructor'].map((kind) => ({ at: 1, kind, nodeId: 2, count: 3 }))
  t.strictSame(marksOf(events), [{ at: 1, tone: 'plain', mark: 'new leaders' }])
})
