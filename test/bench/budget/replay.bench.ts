/**
 * Compares the CPU time that builds need to replay stored batches, first from the journal and then from segment files.
 * The builds take turns, and the median round is printed. Requires Linux.
 *
 *   node bin/build/run.js test/bench/budget/replay.bench.ts [PROGRAM...]
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { nodeAllocatorSettings } from '../../../lib/node/start/process/garbage-collection.ts'
import { program as ownProgram, removeFolder, startNodeProcess } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { createTopic } from '../../support/topics.ts'
import { Wire } from '../../support/wire.ts'
import { batchOf, fetchNext, fill } from './logs.ts'

const programs = [ownProgram, ...process.argv.slice(2)]
const partitions = range(12)
const set = { 'samsa.tail.cache.bytes': 0 }
const nodes = await Promise.all(
  programs.map((program) => startNodeProcess({ program, set, env: nodeAllocatorSettings })),
)
const wires = await Promise.all(nodes.map(({ port }) => Wire.open(port)))

function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')
  return (Number(fields[13]) + Number(fields[14])) / 100
}

async function write(topic: string, batchBytes: number, bytes: number) {
  await Promise.all(wires.map((wire) => createTopic(wire, topic, partitions.length)))
  await Promise.all(wires.map((wire) => fill(wire, topic, partitions, batchOf(batchBytes), bytes / partitions.length)))
}

async function compare(title: string, topic: string, repeats: number) {
  const rounds = nodes.map(() => [])
  for (const _round of range(5))
    for (const [index, { pid }] of nodes.entries()) {
      const [before, began] = [cpuSeconds(pid), performance.now()]
      let bytes = 0
      for (const _repeat of range(repeats))
        for (const offsets = new Map(partitions.map((partition) => [partition, 0])); offsets.size > 0;)
          bytes += await fetchNext(wires[index], topic, offsets)
      rounds[index].push([((cpuSeconds(pid) - before) * 1e9) / bytes, bytes / 1000 / (performance.now() - began)])
    }
  const median = (values, column: number) => values.map((row) => row[column]).sort((a, b) => a - b)[2]
  const cells = rounds.map((values) => `${median(values, 0).toFixed(2)} CPU s/GB, ${median(values, 1).toFixed(0)} MB/s`)
  console.log(`| ${title} | ${cells.join(' | ')} |`)
}

try {
  console.log(`| batches | ${programs.join(' | ')} |`)
  await write('tiny', 20, 20e6)
  await compare('single records in the journal', 'tiny', 1)
  // These writes fill the journal, which starts the drain.
  await write('medium', 4000, 150e6)
  await write('large', 1e6, 150e6)
  await sleep(3000)
  await compare('single records in segment files', 'tiny', 1)
  await compare('4 KB', 'medium', 1)
  await compare('1 MB', 'large', 4)
} finally {
  for (const node of nodes) await node.kill().then(() => removeFolder(node.dataDir))
}
