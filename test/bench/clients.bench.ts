/**
 * `node dist-test/bench/clients.bench.js --bootstrap HOST:PORT[,…]`: compares Samsa's client with other Node.js clients
 * on any Kafka cluster. The clients take turns and run the same workload.
 *
 *   --clients samsa,kafkajs   --deeds produce,consume,latency   --rounds 3   --megabytes 100
 */
import { parseArgs } from 'node:util'
import { fileURLToPath } from 'node:url'
import { Admin } from '../../lib/client/index.ts'
import { runChild } from '../support/children.ts'
import type { Job, Result } from './client-load.fixture.ts'
import { median } from './target.ts'

const { values: options } = parseArgs({
  options: {
    bootstrap: { type: 'string', default: '127.0.0.1:9092' },
    clients: { type: 'string', default: 'samsa,kafkajs,platformatic' },
    deeds: { type: 'string', default: 'produce,consume,latency' },
    sizes: { type: 'string', default: '100,1024' },
    rounds: { type: 'string', default: '3' },
    megabytes: { type: 'string', default: '100' },
    partitions: { type: 'string', default: '6' },
  },
})
const { bootstrap } = options
const program = fileURLToPath(new URL('client-load.fixture.js', import.meta.url))

async function measure(job: Job): Promise<Result> {
  const { code, stdout, stderr } = await runChild(process.execPath, [program, JSON.stringify(job)], {})
  if (code !== 0) throw new Error(`${job.client} failed: ${stderr}`)
  return JSON.parse(stdout) as Result
}

function show(job: Job, results: readonly Result[]): string {
  const cpu = median(results.map(({ cpuSeconds }) => (cpuSeconds / job.records) * 1e6))
  if (job.deed === 'latency') {
    const p99 = results.map(({ latencies }) => latencies.toSorted((a, b) => a - b)[Math.floor(latencies.length * 0.99)])
    return `p99 ${median(p99.map(Number)).toFixed(1)} ms, ${cpu.toFixed(0)} µs CPU each`
  }
  const rate = median(results.map(({ seconds }) => job.records / seconds))
  return `${Math.round(rate)} records/s, ${cpu.toFixed(2)} µs CPU each`
}

await using admin = new Admin({ bootstrapServers: bootstrap })
const topic = `clients-${Date.now()}`
for (const bytes of options.sizes.split(',').map(Number)) {
  const records = Math.ceil((Number(options.megabytes) * 1e6) / bytes / 500) * 500
  await admin.createTopic(`${topic}-${bytes}`, { partitions: Number(options.partitions) })
  for (const deed of options.deeds.split(',') as Job['deed'][]) {
    const jobs = options.clients.split(',').map((client) => ({
      client: client as Job['client'],
      deed,
      bootstrap,
      topic: `${topic}-${bytes}`,
      records: deed === 'latency' ? 5000 : records,
      bytes,
    }))
    const results = new Map(jobs.map((job) => [job, [] as Result[]]))
    for (let round = 0; round < Number(options.rounds); round++)
      for (const [job, each] of results) each.push(await measure({ ...job, topic: job.topic }))
    for (const [job, each] of results)
      console.log(`${deed.padEnd(8)} ${String(bytes).padStart(5)} B  ${job.client.padEnd(12)} ${show(job, each)}`)
  }
  await admin.deleteTopic(`${topic}-${bytes}`)
}
