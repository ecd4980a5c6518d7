/**
 * `node bin/build/run.js test/bench/topic-copy.bench.ts`: copies one topic in turn with `samsa topic copy` and with
 * `samsa mirror`, within one node, and prints their rates and their peak memory. Linux only.
 *
 *   --gigabytes 5       the size of the topic
 *   --value-bytes 1000
 *   --rounds 3
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { committedOffsets } from '../../lib/client/admin/group-offsets.ts'
import { createTopics, deleteTopics } from '../../lib/client/admin/topics.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { GroupCoordinator } from '../../lib/client/group-coordinator.ts'
import { BatchingProducer } from '../../lib/client/producer/producer.ts'
import { type Child, startChild } from '../support/children.ts'
import { peakResidentMegabytes } from '../support/memory.ts'
import { program } from '../support/node-process.ts'
import { range } from '../support/range.ts'
import { seeded } from '../support/seed.ts'
import { startSamsa } from './clusters.ts'

const { values: options } = parseArgs({
  options: {
    gigabytes: { type: 'string', default: '5' },
    'value-bytes': { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '3' },
  },
})
const valueBytes = Number(options['value-bytes'])
const records = Math.round((Number(options.gigabytes) * 1e9) / valueBytes)
const timeoutMs = 120_000
const node = await startSamsa({ name: 'Samsa', nodes: 1, program, set: { 'group.initial.rebalance.delay.ms': '0' } })
const [address] = node.addresses
const client = openCluster({ bootstrapServers: address })

await createTopics(client, [{ name: 'source', partitions: 6, replicationFactor: 1, configs: {} }], timeoutMs)
const producer = new BatchingProducer(client)
const value = seeded(1).bytes(valueBytes)
for (let index = 0; index < records; index++)
  await producer.append('source', { key: Buffer.from(`key-${index % 100_000}`), value })
await producer.flush()

/** Runs a command until `isDone` or its exit, and returns its duration and its peak memory. */
async function watch(line: string, isDone: () => Promise<boolean>) {
  const startedAt = performance.now()
  const child: Child = await startChild(process.execPath, [program, ...line.split(' ')])
  let megabytes = 0
  while (child.ending() === undefined && !(await isDone())) {
    try {
      megabytes = Math.max(megabytes, peakResidentMegabytes(child.pid) * 1.048576)
    } catch {
      // The process has just exited.
    }
    await delay(50)
  }
  const seconds = (performance.now() - startedAt) / 1000
  child.process.kill('SIGKILL')
  if ((await child.ended).code > 0) throw new Error(`${line} failed: ${child.stderr()}`)
  return { seconds, megabytes, stdout: child.stdout() }
}

async function measureMirror(name: string) {
  const coordinator = new GroupCoordinator(client, name)
  // The mirror commits its source positions as offsets in the target.
  const isDone = async () =>
    (await committedOffsets(coordinator, timeoutMs)).reduce(
      (sum, { topic, offset }) => sum + (topic === name ? offset : 0),
      0,
    ) >= records
  return watch(`mirror --from ${address} --to ${address} --topics source --rename source=${name} -g ${name}`, isDone)
}

const rate = (seconds: number): string => `${Math.round((records * valueBytes) / 1e6 / seconds)} MB/s`
const ratios = { 'without the verification': [], 'with the verification': [] }
for (const round of range(Number(options.rounds))) {
  const results = {}
  for (const tool of round % 2 === 0 ? ['mirror', 'copy'] : ['copy', 'mirror']) {
    const name = `${tool}-${round}`
    results[tool] = await (tool === 'mirror'
      ? measureMirror(name)
      : watch(`topic copy source ${name} -p 12 -b ${address} --json`, async () => false))
    await deleteTopics(client, [name], timeoutMs)
    // The node removes the files in the background.
    await delay(3000)
  }
  const { mirror, copy } = results
  const { verifiedRecords, verifyMs } = JSON.parse(copy.stdout)
  if (verifiedRecords !== records) throw new Error(`the copy has ${verifiedRecords} of ${records} records`)
  const copying = copy.seconds - verifyMs / 1000
  ratios['without the verification'].push(mirror.seconds / copying)
  ratios['with the verification'].push(mirror.seconds / copy.seconds)
  console.log(
    `mirror: ${rate(mirror.seconds)}, ${mirror.megabytes.toFixed(0)} MB; copy: ${rate(copying)}, ${rate(copy.seconds)} with the verification, ${copy.megabytes.toFixed(0)} MB`,
  )
}
for (const [title, values] of Object.entries(ratios))
  console.log(
    `copy / mirror, ${title}: ${values
      .sort((a, b) => a - b)
      .map((ratio) => ratio.toFixed(2))
      .join(', ')}`,
  )
client.close()
await node.end()
