/**
 * Tests that records acknowledged by three replicas survive simultaneous failures of all three: repeated SIGKILL at
 * both durability levels, and power loss, which discards unsynced data.
 */
import { resolve } from 'node:path'
import t, { type Test } from 'tap'
import { assertMatch } from '../support/assertions.ts'
import {
  type ClusterNode,
  type ClusterOptions,
  type ClusterProcesses,
  startCluster,
} from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { losePower, type Survival } from '../support/power.ts'
import { chooseSeed, rounds, seeded, type Seeded } from '../support/seed.ts'
import { until } from '../support/waiting.ts'
import { assertStored, type PartitionSight, ReplicatedLoad, sightOf } from './replicated-load.ts'

const roundCount = rounds(2)
const topic = 'kept'
const partitions = 3

interface Trial {
  readonly cluster: ClusterProcesses
  readonly load: ReplicatedLoad
  readonly random: Seeded
}

const flushed = { 'log.flush.before.ack': 'true' }
const poweredNode = resolve('dist-test/integration/powered-node.fixture.js')

function brokersOf({ nodes }: ClusterProcesses): readonly ClusterNode[] {
  return nodes.filter(({ roles }) => roles.includes('broker'))
}

/** Starts a three-broker cluster with a fully replicated topic (min.insync.replicas=2) and a running load. */
async function begin(t: Test, options: ClusterOptions): Promise<Trial> {
  const random = seeded(chooseSeed())
  const cluster = await startCluster({ ...options, set: { 'min.insync.replicas': '2', ...options.set } })
  t.teardown(() => cluster.end())
  const brokers = brokersOf(cluster)
  assertMatch(t, await (brokers[0] as ClusterNode).create(topic, 60_000, 3, partitions), { topicId: /./ })
  await inSync(cluster)
  const load = new ReplicatedLoad(brokers, topic, partitions, random)
  t.teardown(() => load.close())
  load.start()
  return { cluster, load, random }
}

/** Waits until every partition has all three replicas in sync. */
async function inSync(cluster: ClusterProcesses): Promise<readonly PartitionSight[]> {
  const nodes = brokersOf(cluster)
  let seen: readonly PartitionSight[] = []
  const all = until('all are in sync', async () => {
    seen = await sightOf(nodes[0] as ClusterNode, topic)
    return seen.length === partitions && seen.every(({ leader, isr }) => leader > 0 && isr.length === 3)
  })
  await all.catch((error: unknown) => {
    throw new Error(
      `${String(error)}: ${JSON.stringify(seen)}\n${nodes.map((node) => node.log.slice(-3000)).join('\n')}`,
    )
  })
  return seen
}

/** Sends SIGKILL to all nodes at the same time. */
async function killAll({ nodes }: ClusterProcesses): Promise<void> {
  for (const node of nodes) node.signal('SIGKILL')
  await Promise.all(nodes.map((node) => node.kill()))
}

async function startAll(nodes: readonly ClusterNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.begin()))
  await Promise.all(nodes.map((node) => node.ready()))
}

/** Stops the load, and verifies all replicas against the acknowledged records. */
async function judge(t: Test, { cluster, load }: Trial): Promise<void> {
  await load.settle()
  await inSync(cluster)
  await assertStored(t, load, brokersOf(cluster))
}

for (const [level, set] of [
  ['in the page cache', {}],
  ['flushed', flushed],
] as const) {
  t.test(
    `no acknowledged record is lost when all nodes are killed under load ${roundCount} times (acknowledged ${level})`,
    async (t) => {
      const trial = await begin(t, { set })
      const { cluster, load, random } = trial
      for (let round = 0; round < roundCount; round++) {
        await load.more(100 + random.below(1000))
        await killAll(cluster)
        await startAll(cluster.nodes)
      }
      await load.more(100)
      await judge(t, trial)
    },
  )
}

for (const set of [flushed, { 'log.flush.interval.messages': '1' }])
  t.test(
    `no acknowledged record is lost when all nodes lose power under load ${roundCount} times (${Object.keys(set).join()})`,
    async (t) => {
      const trial = await begin(t, { set, program: poweredNode })
      const { cluster, load, random } = trial
      for (let round = 0; round < roundCount; round++) {
        await load.more(100 + random.below(1000))
        await killAll(cluster)
        const survivals = cluster.nodes.map((): Survival =>
          round === 0 ? 'nothing' : random.pick(['nothing', 'beginning', 'beginning', 'everything']),
        )
        const lost = []
        for (const [at, node] of cluster.nodes.entries())
          lost.push(await losePower(node.dataDir, survivals[at] as Survival, random))
        t.comment(`unsynced bytes lost: ${lost.join(', ')}; ${load.acknowledged} records acknowledged`)
        await startAll(cluster.nodes)
      }
      await load.more(100)
      await judge(t, trial)
    },
  )

t.test(
  `no acknowledged record is lost when nodes lose power one at a time, ${roundCount} times, without fsync before acks`,
  async (t) => {
    const trial = await begin(t, { program: poweredNode })
    const { cluster, load, random } = trial
    for (let round = 0; round < roundCount; round++) {
      await load.more(100 + random.below(1000))
      const leaders = (await inSync(cluster)).map(({ leader }) => leader)
      const node = cluster.node(random.pick(leaders))
      await node.kill()
      const lost = await losePower(
        node.dataDir,
        round === 0 ? 'nothing' : random.pick(['beginning', 'scattered']),
        random,
      )
      await load.more(100)
      t.comment(`node ${node.id}, a leader, lost ${lost} unsynced bytes; ${load.acknowledged} records acknowledged`)
      await node.start()
    }
    await judge(t, trial)
  },
)

t.test('a replica that lost power is not eligible to lead, even though it was in sync before', async (t) => {
  const trial = await begin(t, { program: poweredNode, roles: ['controller', 'broker', 'broker', 'broker'] })
  const { cluster, load, random } = trial
  const [first, second, last] = brokersOf(cluster) as [ClusterNode, ClusterNode, ClusterNode]
  const inSyncAre = async (...ids: number[]): Promise<void> => {
    await until(`in sync: ${ids.join()}`, async () =>
      (await sightOf(last, topic)).every(({ isr }) => isr.join() === ids.join()),
    )
  }
  await load.more(500)
  await first.kill()
  await inSyncAre(second.id, last.id)
  await load.more(200)
  // Lose power under load, because an idle journal may be synced at any moment.
  await second.kill()
  while ((await losePower(second.dataDir, 'nothing', random)) === 0) {
    await second.start()
    await inSyncAre(second.id, last.id)
    await load.more(200)
    await second.kill()
  }
  await inSyncAre(last.id)
  t.ok(
    (await sightOf(last, topic)).every(({ elr }) => elr.includes(second.id)),
    'as far as anybody knows it holds everything',
  )
  await last.kill()
  await second.start()
  await first.start()
  const seen = await sightOf(second, topic)
  t.ok(
    seen.every(({ leader, elr }) => leader === -1 && !elr.includes(second.id)),
    `it says that it does not: ${JSON.stringify(seen)}`,
  )
  await last.start()
  load.start()
  await load.more(100)
  await judge(t, trial)
})

t.test(
  'when all nodes lose power together, only the last records are lost and "samsa explain" reports it',
  async (t) => {
    // The journal may have been synced just before the power loss. Nothing is lost then, so the test retries.
    for (let lost = 0; lost === 0;) {
      const { cluster, load, random } = await begin(t, { program: poweredNode })
      await load.more(1000)
      await killAll(cluster)
      load.close()
      for (const node of cluster.nodes) await losePower(node.dataDir, 'nothing', random)
      await startAll(cluster.nodes)
      await inSync(cluster)
      const complaints = await load.complaints(cluster.nodes)
      t.strictSame(
        complaints.filter((one) => !/and there is nothing|there is nothing/.test(one)),
        [],
        'nothing else is there instead, and the three agree',
      )
      const [node] = cluster.nodes as [ClusterNode]
      lost = await load.lost(node)
      t.comment(`${lost} of ${load.acknowledged} acknowledged records lost`)
      const { stdout } = await runCommand(['explain', topic, '--bootstrap', `127.0.0.1:${node.port}`])
      assertMatch(t, stdout, /has the most complete log: RECORDS THAT WERE NOT ON ITS DISK MAY BE LOST/)
      await cluster.end()
    }
  },
)

t.test('when a single node loses power, only topics with flush.messages=1 keep all records', async (t) => {
  const cluster = await startCluster({ roles: ['broker,controller'], program: poweredNode })
  t.teardown(() => cluster.end())
  const [node] = cluster.nodes as [ClusterNode]
  const at = ['--bootstrap', `127.0.0.1:${node.port}`]
  await runCommand(['topic', 'create', 'flushed', '--config', 'flush.messages=1', ...at])
  await runCommand(['topic', 'create', 'cached', ...at])
  const read = async (name: string): Promise<string> =>
    (await runCommand(['consume', name, '--from', 'beginning', '--exit-at-end', ...at])).stdout
  let [written, cached] = ['', '']
  // A background sync may save the last record, so the power fails repeatedly until that does not happen.
  for (let round = 0; round < 10 && cached === written; round++) {
    for (const input of ['1\n', '2\n', '3\n']) {
      for (const name of ['flushed', 'cached']) t.equal((await runCommand(['produce', name, ...at], { input })).code, 0)
      written += input
    }
    await node.kill()
    await losePower(node.dataDir, 'nothing', seeded(chooseSeed()))
    await node.start()
    t.equal(await read('flushed'), written)
    cached = await read('cached')
  }
  t.ok(cached.length < written.length && written.startsWith(cached), 'the other topic has lost its last records')
})
