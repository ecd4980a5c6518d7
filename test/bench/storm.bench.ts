/**
 * Kills a broker of a large cluster while 1,000 clients reconnect together and ask for the metadata of all topics.
 * Each round kills the next broker, and restarts it. The first rounds warm the cluster up.
 *
 *   storm.bench.js [--kafka [--kafka-libs FOLDER]] [--partitions 10000] [--warm-up 2] [--rounds 3]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { movingSteps } from '../overload/admin-steps.ts'
import { range } from '../support/range.ts'
import { LargeCluster, largeClusterConfigs } from '../overload/large-cluster.ts'
import { storm } from '../overload/storm.ts'
import { installKafka, startKafka } from './apache-kafka.ts'
import { startSamsa } from './clusters.ts'
import { quantile, settledCpuSeconds } from './target.ts'

const { values: options } = parseArgs({
  options: {
    kafka: { type: 'boolean', default: false },
    'kafka-libs': { type: 'string' },
    program: { type: 'string', default: 'bin/samsa.cjs' },
    partitions: { type: 'string', default: '10000' },
    'warm-up': { type: 'string', default: '2' },
    rounds: { type: 'string', default: '3' },
  },
})
const half = Number(options.partitions) / 2
const sizes = new Map([['large', half], ...range(half / 5).map((index) => [`small-${index}`, 5])])

// Kafka's quorum cannot elect a leader unless its nodes are super users, so Kafka skips the ACLs for the clients too.
const kafkaConfigs = { ...largeClusterConfigs, 'super.users': 'User:ANONYMOUS' }
const nodes = options.kafka
  ? await startKafka(options['kafka-libs'] ?? (await installKafka()), 3, kafkaConfigs)
  : await startSamsa({ name: 'Samsa', nodes: 3, program: options.program, set: largeClusterConfigs })
const ports = new Map(nodes.addresses.map((address, index) => [index + 1, Number(address.split(':')[1])]))
const cluster = new LargeCluster(ports)
try {
  await cluster.createAcls()
  await cluster.createTopics(sizes)
  await cluster.createGroups()
  console.log('| round | killed | last client, s | failover, s | last slow write, s | p50, ms | p99, ms | deposed |')
  console.log('|---|---:|---:|---:|---:|---:|---:|---:|')
  for (const round of range(Number(options['warm-up']) + Number(options.rounds))) {
    await movingSteps.ElectLeaders(cluster)
    await settledCpuSeconds(nodes.pids)
    await sleep(2000)
    const victim = 1 + (round % 3)
    const before = new Map(cluster.topics.map(({ name, partitions }) => [name, partitions]))
    const { slowestClientMs, failoverMs, slowUntilMs, latenciesMs } = await storm(cluster, victim, () =>
      nodes.kill(victim),
    )
    // A broker that was fenced has lost its leaderships, so their epochs have changed.
    const deposed = cluster.topics.flatMap(({ name, partitions }) =>
      partitions.flatMap(({ partitionIndex, leaderEpoch }) => {
        const earlier = before.get(name).find((partition) => partition.partitionIndex === partitionIndex)
        return earlier.leaderId !== victim && earlier.leaderEpoch !== leaderEpoch ? [earlier.leaderId] : []
      }),
    )
    const seconds = [slowestClientMs, failoverMs, slowUntilMs].map((ms) => (ms / 1000).toFixed(1))
    const latencies = [0.5, 0.99].map((share) => quantile(latenciesMs, share).toFixed(0))
    const label = round < Number(options['warm-up']) ? 'warm-up' : 'measured'
    console.log(`| ${[label, victim, ...seconds, ...latencies, new Set(deposed).size].join(' | ')} |`)
    await nodes.start(victim)
    cluster.ports.set(victim, ports.get(victim))
    await cluster.settled()
  }
} finally {
  cluster.close()
  await nodes.end()
}
