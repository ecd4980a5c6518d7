/** Tests the checks and statistics of the mixed workload. */
import t from 'tap'
import { encodeEvent, parseEvent } from '../../../lib/tools/chaos/core/events.ts'
import { HistoryChecker } from '../../../lib/tools/chaos/core/history-checker.ts'
import { type PartitionSample, ProgressCheck, stallMs } from '../../../lib/tools/chaos/core/mixed/progress.ts'
import { abortedNumber, newSequence, SequenceCheck } from '../../../lib/tools/chaos/core/mixed/sequences.ts'
import { PeriodStatistics } from '../../../lib/tools/chaos/core/mixed/statistics.ts'

/** Returns the anomalies in a read of these numbers, after records 0 to 4 were sent and record 4 was acknowledged. */
function anomaliesIn(numbers: readonly number[], { keys = Infinity, start = 0, failed = [] as number[] } = {}) {
  const sequence = { ...newSequence(0, 0), next: 5, acknowledged: { number: 4, offset: 4 }, failed: new Set(failed) }
  const check = new SequenceCheck([sequence], keys)
  check.skipTo(start)
  const problems = numbers.flatMap((number, index) => check.read(start + index, 0, number) ?? [])
  return [...problems, ...check.finish(5)].map(({ kind }) => kind)
}

t.test('finds records that are lost, duplicated, reordered, aborted or foreign', async (t) => {
  t.strictSame(anomaliesIn([0, 1, 2, 3, 4]), [])
  for (const numbers of [[1, 2, 3, 4], [0, 1, 3, 4], [0, 1, 2, 3], []]) t.strictSame(anomaliesIn(numbers), ['lost'])
  t.strictSame(anomaliesIn([0, 1, 1, 2, 3, 4]), ['doubled'])
  t.strictSame(anomaliesIn([0, 1, 2, 3, 4, 2]), ['reordered'])
  t.strictSame(anomaliesIn([0, 1, abortedNumber, 2, 3, 4]), ['aborted'])
  t.strictSame(anomaliesIn([0, 1, 2, 3, 4, 5]), ['foreign'])
})

t.test('only failed, expired and replaced records may be missing', async (t) => {
  t.strictSame(anomaliesIn([0, 1, 3, 4], { failed: [2] }), [])
  t.strictSame(anomaliesIn([0, 1, 4], { failed: [2] }), ['lost'])
  t.strictSame(anomaliesIn([3, 4], { start: 3 }), [])
  t.strictSame(anomaliesIn([], { start: 5 }), [])
  t.strictSame(anomaliesIn([], { start: 4 }), ['lost'])
  t.strictSame(anomaliesIn([3, 4], { keys: 2 }), [])
  t.strictSame(anomaliesIn([2, 4], { keys: 2 }), ['lost'])
})

function sample(leaderEnd: number, end: number, highWatermark = end, isInSync = true): PartitionSample {
  const replicas = [
    { id: 1, end: leaderEnd, isInSync: true },
    { id: 2, end, isInSync },
  ]
  return { topic: 'orders', partition: 0, leaderEnd, highWatermark, replicas }
}

function stallsIn(sampleAt: (step: number) => PartitionSample, steps = 10) {
  const check = new ProgressCheck()
  return Array.from({ length: steps }, (_, step) => check.findStalls((step * stallMs) / 2, [sampleAt(step)])).flat()
}

t.test('reports each stall once, but not a partition that is idle or slow', async (t) => {
  const messages = (...given: Parameters<typeof stallsIn>) => stallsIn(...given).map(({ text }) => text)
  t.strictSame(
    messages(() => sample(5, 5)),
    [],
  )
  t.strictSame(
    messages((step) => sample(100, step)),
    [],
  )
  t.strictSame(
    messages(() => sample(5, 3), 2),
    [],
  )
  t.strictSame(
    messages((step) => sample(5 + step, 3)),
    ['the replica on node 2 stayed behind its leader at offset 3 for 10 s'],
  )
  t.strictSame(
    messages(() => sample(5, 5, 3)),
    ['the high watermark stayed at 3 for 10 s'],
  )
  t.strictSame(
    messages(() => sample(5, 5, 5, false)),
    ['the replica on node 2 had caught up, but stayed out of the ISR for 10 s'],
  )
  const onProbation = (end) => ({ ...sample(5, end), replicas: [{ id: 2, end, isInSync: false, isOnProbation: true }] })
  t.strictSame(
    messages(() => onProbation(5)),
    [],
    'a replica on probation stays out of the ISR',
  )
  t.strictSame(
    messages(() => onProbation(3)),
    ['the replica on node 2 stayed behind its leader at offset 3 for 10 s'],
    'a replica on probation must still copy records',
  )
  t.strictSame(
    messages(() => sample(-1, 5)),
    ['no leader served the partition for 10 s'],
  )
})

t.test('replicas have caught up when they are in sync and have the backlog, even if writes continue', async (t) => {
  const check = new ProgressCheck()
  const samples = [sample(-1, 0), sample(10, 0), sample(20, 9), sample(30, 10, 10, false), sample(40, 10)]
  t.strictSame(
    samples.map((one) => check.hasCaughtUp([one])),
    [false, false, false, false, true],
  )
})

t.test('a stall in a saved history is an anomaly', async (t) => {
  const checker = new HistoryChecker()
  for (const anomaly of stallsIn(() => sample(5, 5, 3))) {
    const event = parseEvent(encodeEvent({ e: 'anomaly', t: 1, anomaly }))
    if (event !== undefined) checker.add(event, 7)
  }
  t.strictSame(checker.verdict().anomalies, [
    { kind: 'stalled', partition: 0, count: 1, what: 'orders/0: the high watermark stayed at 3 for 10 s', lines: [7] },
  ])
})

t.test('summarizes latencies within 2%, and compares disk usage only with complete samples', async (t) => {
  const statistics = new PeriodStatistics(0)
  for (let ms = 1; ms <= 1000; ms++) statistics.addOperation('small', ms, 2)
  const node = { diskBytes: 100, memoryBytes: 5, descriptors: null }
  statistics.addUsage([node, node], 100)
  statistics.addUsage([node, { ...node, diskBytes: 300 }], 200)
  statistics.addUsage([{ ...node, memoryBytes: 9 }], null)
  const { tenants, ...usage } = statistics.summarize(10)
  t.strictSame(usage, {
    fromMs: 0,
    toMs: 10,
    writtenBytes: 2000,
    diskBytes: 300,
    retainedBytes: 150,
    memoryBytes: 9,
    descriptors: null,
  })
  for (const ratio of [tenants[0].p50Ms / 500, tenants[0].p99Ms / 990]) t.ok(ratio >= 1 && ratio <= 1.02, String(ratio))
})
