/**
 * Counts the stale uses after administrative changes, on three real nodes.
 *
 *   --uses N        the number of uses of each API (1000)
 *   --delay MS      the delay of the messages between one node and the others (60)
 *   --peer FOLDER   compares the rate of creating topics with that build instead
 */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { throwError } from '../../lib/client/admin/changes.ts'
import { commandFaults } from '../../lib/client/admin/faults.ts'
import { describeQuorum } from '../../lib/client/admin/quorum.ts'
import { createTopics } from '../../lib/client/admin/topics.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { changeFeature, changeTopicAndUser } from '../support/changes-in-force.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { range } from '../support/range.ts'
import { median } from './target.ts'

const { values } = parseArgs({
  options: {
    uses: { type: 'string', default: '1000' },
    delay: { type: 'string', default: '60' },
    peer: { type: 'string' },
  },
})
const lanes = 10

const clientOf = ({ port }) =>
  new Cluster(
    { bootstrap: [{ host: '127.0.0.1', port }] },
    { connect: connectTcp, clock: systemClock, random: systemRandom },
  )

async function countStaleUses(): Promise<void> {
  const ports = [await freePort(), await freePort(), await freePort()]
  const cluster = await startCluster({
    detectors: productDetectors,
    listenerOf: (id) => `SASL_PLAINTEXT://127.0.0.1:${ports[id - 1]}`,
    set: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'chaos.enabled': 'true',
    },
  })
  const admins = range(lanes + 1).map(() => clientOf(cluster.nodes[0]))
  const changing = (await describeQuorum(admins[0], 30_000)).leaderId
  const using = (changing % 3) + 1
  const faults = [{ kind: 'slow', peers: 'all', direction: 'both', delayMs: Number(values.delay), lossRate: 0 }]
  if (values.delay !== '0') await commandFaults(await admins[0].broker(using), { faults })
  const counts = {}
  const report = (name, { isStale, tookMs }) => {
    const { uses = 0, stale = 0, longestMs = 0 } = counts[name] ?? {}
    counts[name] = {
      uses: uses + 1,
      stale: stale + Number(isStale),
      longestMs: Math.max(longestMs, Math.round(tookMs)),
    }
  }
  const run = async (admin, lane) => {
    const brokers = { admin, changing, using, saslPort: ports[using - 1], report }
    for (const round of range(Number(values.uses) / (lane === 0 ? 2 : lanes)))
      await (lane === 0 ? changeFeature(brokers) : changeTopicAndUser(brokers, `name-${lane}-${round}`))
    admin.close()
  }
  await Promise.all(admins.map(run)).finally(() => cluster.end())
  console.table(counts)
}

/** Returns the topics per second of clients that each create one topic at a time, through all nodes in turn. */
async function creationRate(cluster, clients: number, prefix: string): Promise<number> {
  const [topics, startedAt] = [120, performance.now()]
  for (const node of cluster.nodes) {
    const create = async (lane) => {
      const admin = clientOf(node)
      for (const index of range(topics / 3 / clients)) {
        const name = `${prefix}-${clients}-${node.id}-${lane}-${index}`
        throwError(await createTopics(admin, [{ name, partitions: 1, replicationFactor: 3, configs: {} }], 30_000))
      }
      admin.close()
    }
    await Promise.all(range(clients).map(create))
  }
  return (1000 * topics) / (performance.now() - startedAt)
}

async function compareRates(peer: string): Promise<void> {
  const clusters = [
    await startCluster({ detectors: productDetectors }),
    await startCluster({ detectors: productDetectors, program: resolve(peer, 'bin/samsa.cjs') }),
  ]
  for (const clients of [1, lanes]) {
    const rounds = []
    for (const round of range(8)) {
      const rates = []
      for (const index of round % 2 === 0 ? [0, 1] : [1, 0])
        rates[index] = await creationRate(clusters[index], clients, `t${round}`)
      if (round > 0) rounds.push(rates)
    }
    const ratios = rounds.map(([own, other]) => own / other)
    const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
      ratio.toFixed(2),
    )
    console.log(
      `${clients} clients: ${median(rounds.map(([own]) => own)).toFixed(0)} topics/s, ratio ${middle} (${least}–${most})`,
    )
  }
  for (const cluster of clusters) await cluster.end()
}

await (values.peer === undefined ? countStaleUses() : compareRates(values.peer))
