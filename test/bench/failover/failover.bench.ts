/**
 * Measures the time from the SIGKILL of a leader to the next acknowledgement, alternately in each given build. In every
 * second round, the leader is also the active controller. `--debug` prints the logs of the clients.
 *
 *   failover.bench.js --librdkafka PYTHON [--kills 100] [--clients samsa,java] [--debug] . OTHER_BUILD
 */
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Admin } from '../../../lib/client/index.ts'
import { describeQuorum } from '../../../lib/protocol/schemas/55-describe-quorum.ts'
import { until } from '../../support/waiting.ts'
import { startSamsa } from '../clusters.ts'
import { table } from '../comparison-table.ts'
import { connectTo, createTopicOn, quantile } from '../target.ts'
import { topic, writers } from './writers.ts'

const { values: options, positionals: builds } = parseArgs({
  allowPositionals: true,
  options: {
    librdkafka: { type: 'string', default: 'python3' },
    kills: { type: 'string', default: '100' },
    clients: { type: 'string', default: Object.keys(writers).join() },
    debug: { type: 'boolean' },
  },
})
const clients = options.clients.split(',')
const roles = ['leader', 'leader and controller']
/** Nodes and clients apply a backoff after a short-lived connection, which is not typical of a crash. */
const settlingMs = 1200
const started = []

async function start(name) {
  const cluster = await startSamsa({ name, nodes: 3, program: resolve(name, 'bin/samsa.cjs') })
  started.push(cluster)
  await createTopicOn(cluster, topic, 3)
  const producers = await Promise.all(clients.map((client) => writers[client](cluster.addresses.join(), options)))
  started.push(...producers)
  return { cluster, producers, times: roles.map(() => []) }
}

async function controllerOf({ addresses }) {
  const wire = await connectTo(addresses[0])
  const request = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }
  return (await wire.request(describeQuorum, 0, request).finally(() => wire.close())).topics[0].partitions[0].leaderId
}

/** Lets each node lead one partition, connects the producers to the leaders, and returns the leaders. */
async function prepare({ cluster, producers }) {
  await using admin = new Admin({ bootstrapServers: cluster.addresses.join() })
  const partitions = await until('all replicas are in sync', async () => {
    const described = (await admin.describeTopic(topic)).partitions
    return described.every(({ isr }) => isr.length === 3) && described
  })
  await admin.electPreferredLeaders(partitions.map(({ partition }) => ({ topic, partition })))
  for (const { partition } of partitions) await Promise.all(producers.map(({ write }) => write(partition)))
  return partitions.map(({ replicas }) => replicas[0])
}

/** Returns the killed node. */
async function killLeader({ cluster, producers, times }, leaders, role) {
  const controller = await controllerOf(cluster)
  const victim = role === 1 ? controller : (controller % 3) + 1
  if (options.debug) console.error(`${Date.now() / 1000}: killing node ${victim}`)
  const killedAt = performance.now()
  const killed = cluster.kill(victim)
  const elapsedMs = () => Math.round(performance.now() - killedAt)
  times[role].push(await Promise.all(producers.map(({ write }) => write(leaders.indexOf(victim)).then(elapsedMs))))
  console.error(`${cluster.name}, ${roles[role]}: ${times[role].at(-1).join(', ')} ms`)
  await killed
  return victim
}

try {
  const sides = await Promise.all((builds.length > 0 ? builds : ['.']).map(start))
  for (let round = 0; round < Number(options.kills); round++) {
    const order = round % 4 < 2 ? sides : sides.toReversed()
    const leaders = await Promise.all(order.map(prepare))
    await sleep(settlingMs)
    const victims = []
    for (const [index, side] of order.entries()) victims.push(await killLeader(side, leaders[index], round % 2))
    await Promise.all(order.map(({ cluster }, index) => cluster.start(victims[index])))
  }
  const summary = (values) => [0.05, 0.5, 0.95].map((share) => quantile(values, share)).join(' / ')
  const rows = roles.flatMap((name, role) =>
    clients.map((client, index) => [
      name,
      client,
      ...sides.map(({ times }) => summary(times[role].map((all) => all[index]))),
    ]),
  )
  console.log(
    table(['killed', 'client', ...sides.map(({ cluster }) => `${cluster.name}: p5 / p50 / p95, ms`)], 2, rows),
  )
} finally {
  for (const part of started.toReversed()) await part.end()
}
