/**
 * Compares clusters of `samsa up --secure` from two builds. Clients authenticate with SCRAM as a user that has ACLs,
 * and all connections use TLS, including those between nodes. Requires Linux.
 *
 *   node dist-test/bench/secure.bench.js --librdkafka PYTHON --peer FOLDER [--rounds 5] [--seconds 4]
 */
import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { formatComparisons } from './comparison-table.ts'
import { librdkafka } from './load-client.ts'
import type { Target } from './target.ts'
import { compare, type Comparison } from './warm-comparison.ts'
import { measureRoundTrips, measureThroughput, type Trial, type Workload } from './workloads.ts'

const { values: options } = parseArgs({
  options: {
    librdkafka: { type: 'string', default: 'python3' },
    peer: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    'warm-up-seconds': { type: 'string', default: '120' },
  },
})
const seconds = Number(options.seconds)
const client = librdkafka(options.librdkafka)
const partitions = [0, 1, 2, 3, 4, 5]
const leaders = [{ address: '', partitions }]
const cleanups: (() => Promise<void>)[] = []

async function startSecureCluster(name: string, build: string): Promise<Target> {
  const folder = await temporaryFolder()
  const samsa = (...args: readonly string[]): string =>
    execFileSync(process.execPath, [resolve(build, 'bin/samsa.cjs'), ...args], {
      encoding: 'utf8',
      env: { ...process.env, SAMSA_DIR: folder },
    })
  cleanups.push(() => (samsa('down'), removeFolder(folder)))
  const { nodes } = JSON.parse(samsa('up', '--secure', '--port', String(await freePort()), '--json'))
  samsa('topic', 'create', 'single', '--partitions', '1')
  samsa('topic', 'create', 'bulk', '--partitions', String(partitions.length))
  const lines = samsa('user', 'settings', 'app', '--for', 'librdkafka').trim().split('\n')
  const clientSettings = Object.fromEntries(lines.map((line) => line.split(/=(.*)/s).slice(0, 2)))
  const addresses = clientSettings['bootstrap.servers'].split(',')
  return { name, addresses, pids: nodes.map(({ pid }: { pid: number }) => pid), clientSettings }
}

const workload = (title: string, run: (target: Target) => Promise<Trial>): Workload => ({
  title,
  prepare: (target) => ({ run: () => run(target) }),
})
const single = { topic: 'single', recordBytes: 100, seconds }
const bulk = { topic: 'bulk', acks: -1, recordBytes: 1000, batchBytes: 131_072, codec: 'none', seconds } as const
const workloads = [
  workload('one 100 B record at a time', (target) =>
    measureRoundTrips(target, () => client.writeOneAtATime(target, single, leaders)),
  ),
  workload('1 KB records in 128 KB batches', (target) =>
    measureThroughput(target, () => client.write(target, bulk, leaders)),
  ),
]

try {
  const targets = [await startSecureCluster('Samsa', '.')]
  if (options.peer !== undefined) targets.push(await startSecureCluster('peer', options.peer))
  const warmUpSeconds = Number(options['warm-up-seconds'])
  const schedule = { rounds: Number(options.rounds), warmUpSeconds, minWarmUpSeconds: 0 }
  const comparisons: Comparison[] = []
  for (const one of workloads) comparisons.push(...(await compare([one], targets, schedule)))
  console.log(formatComparisons(comparisons))
} finally {
  for (const cleanUp of cleanups) await cleanUp()
}
