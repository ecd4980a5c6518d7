/**
 * Limits the operations in one turn of a single node with 10,000 partitions. Nothing else runs on that node, so the
 * limits are much tighter than in turns.long.test.ts, and one cheap loop that is not sliced exceeds them.
 */
import t from 'tap'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { pacedClock } from '../support/clock.ts'
import { loadCounted } from '../support/counting/operations.ts'
import { LargeCluster, timeoutMs } from './large-cluster.ts'

const { testNode } = await loadCounted('test/node/server/node.ts')
const counter = globalThis.operationCounter

// Within a turn, only operations advance the monotonic clock, so the slices are the same on every machine.
const paced = pacedClock()
const clock = { ...paced, monotonic: () => paced.monotonic() + counter[0] / 1000 }
const node = await testNode(t, { 'broker.session.timeout.ms': '3600000' }, { clock })
const cluster = new LargeCluster(new Map([[1, node.port]]))
t.teardown(() => cluster.close())

let [before, longest] = [counter[0], 0]
function endTurn(): void {
  ;[before, longest] = [counter[0], Math.max(longest, Math.round(counter[0] - before))]
  setImmediate(endTurn).unref()
}
endTurn()

// Many small topics would reach the broker in several changes, even if its own loop were not sliced.
const names = ['large']
const topics = names.map((name) => ({
  name,
  numPartitions: 10_000,
  replicationFactor: 1,
  assignments: [],
  configs: [],
}))
const steps = [
  ['creating', 100_000, () => cluster.any(schemas.createTopics, { topics, timeoutMs })],
  ['describing', 200_000, () => cluster.settled()],
  ['listing the offsets of', 250_000, () => cluster.endOffsets()],
  ['deleting', 100_000, () => cluster.any(schemas.deleteTopics, { topicNames: names, timeoutMs }, { version: 5 })],
]

for (const [action, limit, run] of steps)
  t.test(`${action} 10,000 partitions is sliced`, async (t) => {
    longest = 0
    await run()
    t.ok(longest > 0 && longest <= limit, `the longest turn has ${longest} operations; the limit is ${limit}`)
  })
