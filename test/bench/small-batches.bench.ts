/**
 * Measures the memory of three nodes while they store millions of batches with one small record each. Prints the
 * resident memory of each node after every step, and exits with 1 if it keeps growing. Requires Linux.
 *
 *   node dist-test/bench/small-batches.bench.js [--millions 5]
 */
import { parseArgs } from 'node:util'
import { residentMegabytes } from '../support/memory.ts'
import { startSamsa } from './clusters.ts'
import { createTopicOn } from './target.ts'
import { writeFast } from './throughput.ts'

const { values: options } = parseArgs({ options: { millions: { type: 'string', default: '5' } } })
const recordBytes = 100
const load = { topic: 'small', acks: -1, recordBytes, batchBytes: 1, codec: 'none', seconds: 1 } as const
/** Growth per million batches, after the first million, that counts as a leak. It is about 10 bytes per batch. */
const maxGrowthMegabytes = 10

const cluster = await startSamsa({ name: 'Samsa', nodes: 3, program: 'bin/samsa.cjs' })
try {
  const leaders = await createTopicOn(cluster, load.topic, 60)
  const curve: number[][] = []
  let batches = 0
  console.log('| million batches | node 1 | node 2 | node 3 |\n|---:|---:|---:|---:|')
  for (let millions = 0; millions <= Number(options.millions); millions++) {
    while (batches < millions * 1e6) batches += (await writeFast(cluster, load, leaders)).bytes / recordBytes
    curve.push(cluster.pids.map((pid) => Math.round(residentMegabytes(pid))))
    console.log(`| ${millions} | ${curve[millions]?.join(' | ')} |`)
  }
  const growth = Math.max(...(curve.at(-1) ?? []).map((megabytes, node) => megabytes - (curve[1]?.[node] ?? megabytes)))
  console.log(`Resident MiB. Growth after the first million batches: ${growth} MiB.`)
  if (growth > maxGrowthMegabytes * Number(options.millions)) process.exitCode = 1
} finally {
  await cluster.end()
}
