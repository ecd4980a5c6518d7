/**
 * Measures a leader's CPU time while a new follower copies its log from the page cache. It needs Linux.
 *
 *   --samsa PATH       the bin/samsa.cjs of a build; repeat the option to compare builds
 *   --megabytes N      the size of the log (500)
 *   --rounds N         the number of copies after one for warm-up (5)
 */
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Admin } from '../../lib/client/index.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { range } from '../support/range.ts'
import { createTopic, writeBatches } from '../support/topics.ts'
import { cpuSeconds, settledCpuSeconds } from './target.ts'

const { values } = parseArgs({
  options: {
    samsa: { type: 'string', multiple: true, default: ['bin/samsa.cjs'] },
    megabytes: { type: 'string', default: '500' },
    rounds: { type: 'string', default: '5' },
  },
})
const batch = buildBatch(range(500).map(() => ({ value: Buffer.alloc(1000, 'x'), timestamp: Date.now() })))
const batchCount = Math.ceil((Number(values.megabytes) * 1e6) / batch.length)
const gigabytes = (batchCount * batch.length) / 1e9

/** Returns the CPU seconds for each GB in each round. Node 2 leads, so the controller's work is not included. */
async function measure(program: string): Promise<number[]> {
  const cluster = await startCluster({
    detectors: productDetectors,
    program,
    roles: ['broker,controller', 'broker'],
    set: { 'min.insync.replicas': '1' },
  })
  const admin = new Admin({ bootstrapServers: `127.0.0.1:${cluster.node(1).port}` })
  const moveTo = async (replicas: number[]): Promise<void> => {
    await admin.reassignPartition({ topic: 't', partition: 0 }, replicas)
    while ((await admin.listReassignments()).length > 0) await sleep(200)
  }
  try {
    await cluster.node(1).create('t')
    await moveTo([2])
    const [wire, pids] = [await cluster.node(2).wire(), [cluster.node(2).pid]]
    await createTopic(wire, 't', 1)
    for (const _ of range(batchCount)) await writeBatches(wire, 't', 0, batch)
    const costs = []
    for (const _ of range(1 + Number(values.rounds))) {
      const before = await settledCpuSeconds(pids, 1000)
      await moveTo([2, 1])
      costs.push((cpuSeconds(pids) - before) / gigabytes)
      await moveTo([2])
    }
    return costs.slice(1)
  } finally {
    await admin.close()
    await cluster.end()
  }
}

for (const program of values.samsa) {
  const costs = (await measure(resolve(program))).sort((a, b) => a - b).map((cost) => cost.toFixed(2))
  console.log(`${program}: ${costs[costs.length >> 1]} CPU s/GB (${costs[0]}–${costs.at(-1)})`)
}
