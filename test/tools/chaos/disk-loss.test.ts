/** Tests the check that prevents `wipe` and `rollback` from destroying the last complete copy of any data. */
import t from 'tap'
import { diskLossRisks, type ReplicaState } from '../../../lib/tools/chaos/core/disk-loss.ts'
import { drawSchedule, diskLossKinds } from '../../../lib/tools/chaos/core/schedule.ts'

const healthy: ReplicaState = {
  running: [1, 2, 3],
  partitions: [{ name: 'orders/0', replicas: [1, 2, 3], isr: [1, 2, 3] }],
  voters: [1, 2, 3].map((id) => ({ id, logEndOffset: 10 })),
  highWatermark: 10,
}
const noRecords = (names: string): string =>
  `No other running node is in sync for ${names}, so acknowledged records may be lost.`
const noMajority = (victims: string): string =>
  `Without ${victims}, only 1 of 3 voters would have the complete metadata log, so the cluster may not recover.`

t.test('a healthy cluster can lose any one disk, but not two', async (t) => {
  for (const id of [1, 2, 3]) t.strictSame(diskLossRisks([id], healthy), [])
  t.strictSame(diskLossRisks([1, 2], healthy), [noMajority('nodes 1 and 2')])
})

t.test('reports a risk if the last in-sync replica of a partition would be lost', async (t) => {
  const partitions = [0, 1, 2, 3, 4].map((index) => ({ name: `a/${index}`, replicas: [1, 2], isr: [1] }))
  t.strictSame(diskLossRisks([1], { ...healthy, partitions }), [noRecords('a/0, a/1, a/2 and 2 more')])
  t.strictSame(diskLossRisks([2], { ...healthy, partitions }), [])
})

t.test('stopped nodes and lagging voters do not count as surviving replicas', async (t) => {
  const partitions = [{ name: 'a/0', replicas: [1, 2], isr: [1, 2] }]
  t.strictSame(diskLossRisks([1], { ...healthy, partitions, running: [1, 3] }), [
    noRecords('a/0'),
    noMajority('node 1'),
  ])
  const voters = [10, 10, 9].map((logEndOffset, index) => ({ id: index + 1, logEndOffset }))
  t.strictSame(diskLossRisks([1], { ...healthy, voters }), [noMajority('node 1')])
})

t.test('schedules disk loss both on a running cluster and during an outage', async (t) => {
  const plan = { seed: 1, durationMs: 60_000, pauseMs: 1000, kinds: diskLossKinds, nodes: 3, partitions: 1 }
  const shapes = new Set(drawSchedule(plan).map(({ kind, isDuringOutage }) => `${kind} ${isDuringOutage}`))
  t.strictSame([...shapes].sort(), ['rollback false', 'rollback true', 'wipe false', 'wipe true'])
})
