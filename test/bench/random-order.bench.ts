/**
 * Writes batches of 1 KB to 1,000 partitions in random order, as keyed traffic does, at full speed on three nodes.
 * Prints the rate and the largest journal of each interval. The clusters run sequentially, and the last
 * interval is compared, so the earlier ones are the warm-up. Requires Linux.
 *
 *   node dist-test/bench/random-order.bench.js [--peer kafka|none|PROGRAM] [--kafka-libs FOLDER] [--intervals 10]
 *                                              [--seconds 60] [--retention-megabytes 4]
 *
 * Each partition retains `--retention-megabytes`, so that the disk needs about 20 GB. 0 retains everything.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { seeded } from '../support/seed.ts'
import { installKafka, startKafka } from './apache-kafka.ts'
import { type Cluster, startPeer, startSamsa } from './clusters.ts'
import { createTopicOn } from './target.ts'
import { makeBatch, writeBatches } from './throughput.ts'

const { values: options } = parseArgs({
  options: {
    peer: { type: 'string', default: 'kafka' },
    'kafka-libs': { type: 'string' },
    intervals: { type: 'string', default: '10' },
    seconds: { type: 'string', default: '60' },
    'retention-megabytes': { type: 'string', default: '4' },
  },
})

const retentionBytes = Number(options['retention-megabytes']) * 2 ** 20
const retention = {
  'log.retention.bytes': String(retentionBytes),
  'log.segment.bytes': String(Math.max(2 ** 20, retentionBytes / 2)),
  'log.retention.check.interval.ms': '30000',
}
// The load overloads a small machine on purpose, which must not cause leader elections.
const timeouts = { 'broker.session.timeout.ms': '30000', 'controller.quorum.fetch.timeout.ms': '15000' }
const set = { ...timeouts, ...(retentionBytes > 0 ? retention : {}) }

function journalMegabytes({ dataDirs = [] }: Cluster): number {
  const sizeOf = (folder: string) => parseInt(spawnSync('du', ['-sm', join(folder, 'journal')]).stdout.toString()) || 0
  return Math.max(0, ...dataDirs.map(sizeOf))
}

/** Returns the rate of the last interval in MB/s. */
async function lastRate(cluster: Cluster): Promise<number> {
  let [rate, journal] = [0, 0]
  const sampling = setInterval(() => (journal = Math.max(journal, journalMegabytes(cluster))), 2000)
  try {
    const leaders = await createTopicOn(cluster, 'keyed', 1000)
    const load = { topic: 'keyed', acks: -1, seconds: Number(options.seconds), perRequest: 20, random: seeded(1) }
    for (let interval = 1; interval <= Number(options.intervals); interval++, journal = 0) {
      const { bytes, seconds } = await writeBatches(cluster, load, leaders, makeBatch(1000, 1), 1000)
      rate = bytes / 1e6 / seconds
      console.log(`${cluster.name} ${interval}: ${rate.toFixed(2)} MB/s${journal > 0 ? `, journal ${journal} MB` : ''}`)
    }
    return rate
  } finally {
    clearInterval(sampling)
    await cluster.end()
  }
}

async function startOther(): Promise<Cluster> {
  if (options.peer !== 'kafka') return startPeer(options.peer, 3)
  const libs = options['kafka-libs'] ?? (await installKafka())
  if (libs === undefined) throw new Error('Kafka needs Java, and either Maven or --kafka-libs.')
  return startKafka(libs, 3, set)
}

const own = await lastRate(await startSamsa({ name: 'Samsa', nodes: 3, program: 'bin/samsa.cjs', set }))
if (options.peer !== 'none')
  console.log(`ratio in the last interval: ${(own / (await lastRate(await startOther()))).toFixed(2)}`)
