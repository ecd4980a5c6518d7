/**
 * Tests nodes whose disks are lost or corrupted while a replicated topic is being written. No acknowledged record is
 * lost, no wrong data is served, and a replica that returns empty is not considered in sync.
 */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { storedCrc } from '../../lib/common/record-batch.ts'
import { listOffsets } from '../../lib/protocol/schemas/02-list-offsets.ts'
import { assertMatch, containing } from '../support/assertions.ts'
import {
  type ClusterNode,
  type ClusterOptions,
  type ClusterProcesses,
  startCluster,
} from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { chooseSeed, seeded, type Seeded } from '../support/seed.ts'
import { ResponseError, fetchOnce, readPartition } from '../support/topics.ts'
import { until } from '../support/waiting.ts'
import { assertStored, ReplicatedLoad, sightOf } from './replicated-load.ts'

const topic = 'kept'

async function leaderOf({ nodes }: ClusterProcesses): Promise<number> {
  const node = nodes.find(({ running, roles }) => running && roles.includes('broker')) as ClusterNode
  return (await sightOf(node, topic))[0]?.leader ?? -1
}

/** Waits until all three replicas are in sync and `leader`, if given, is the leader. */
async function inSync(cluster: ClusterProcesses, leader?: number): Promise<void> {
  await until('all are in sync', async () => {
    const [sight] = await sightOf(cluster.nodes.at(-1) as ClusterNode, topic)
    return sight?.isr.length === 3 && (leader === undefined || sight.leader === leader)
  })
}

/** Returns the log end offset of a replica, even a follower, by querying it as a debugging client. */
async function logEnd(node: ClusterNode): Promise<number> {
  const { topics } = await (
    await node.wire()
  ).request(listOffsets, 7, {
    replicaId: -2,
    isolationLevel: 0,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
  })
  return topics[0]?.partitions[0]?.offset ?? -1
}

/** Starts a cluster with a topic that has three in-sync replicas, and starts a load on the topic. */
async function underLoad(
  t: Test,
  random: Seeded,
  options: ClusterOptions,
  valueBytes?: number,
): Promise<{ readonly cluster: ClusterProcesses; readonly load: ReplicatedLoad }> {
  const cluster = await startCluster(options)
  t.teardown(() => cluster.end())
  const brokers = cluster.nodes.filter(({ roles }) => roles.includes('broker'))
  assertMatch(t, await brokers[0]?.create(topic, 60_000, 3), { topicId: /./ })
  await inSync(cluster)
  const load = new ReplicatedLoad(brokers, topic, 1, random, valueBytes)
  t.teardown(() => load.close())
  load.start()
  return { cluster, load }
}

t.test(
  'a leader that loses its disk under load restarts empty, and rejoins the ISR only after catching up',
  async (t) => {
    const random = seeded(chooseSeed())
    const { cluster, load } = await underLoad(t, random, { set: { 'min.insync.replicas': '2' } })
    await load.more(2000)
    const lost = cluster.node(await leaderOf(cluster))
    const [other] = cluster.nodes.filter((node) => node !== lost) as [ClusterNode]
    await lost.kill()
    await lost.wipe()
    await lost.begin()
    let mustHave = 0
    await until('it is in sync again', async () => {
      // Uncommitted records may exist only on the leader.
      const { highWatermark } = await fetchOnce(await other.wire(), topic, 0, 0, 1)
      const [sight] = await sightOf(other, topic)
      if (sight?.isr.includes(lost.id) === true && lost.log.includes('node is ready')) return true
      mustHave = highWatermark
      return false
    })
    const has = await logEnd(lost)
    t.ok(has >= mustHave, `when it counts it has ${has} records; when it did not, ${mustHave} were committed`)
    await load.settle()
    await inSync(cluster)
    await assertStored(t, load, cluster.nodes)
  },
)

t.test('if the last ISR member loses its disk, the most complete replica leads and loss is reported', async (t) => {
  const random = seeded(chooseSeed())
  const { cluster, load } = await underLoad(t, random, {
    roles: ['controller', 'broker', 'broker', 'broker'],
    set: { 'min.insync.replicas': '1' },
  })
  await load.more(300)
  await load.settle()
  const held = load.acknowledged
  const last = cluster.node(await leaderOf(cluster))
  const others = cluster.nodes.slice(1).filter((node) => node !== last)
  for (const node of others) await node.kill()
  await until('it is alone', async () => (await sightOf(last, topic))[0]?.isr.join() === String(last.id))
  load.start()
  await load.more(300)
  await load.settle()
  await last.kill()
  await last.wipe()
  for (const node of [last, ...others]) await node.start()
  await inSync(cluster)
  t.equal(await load.lost(last), load.acknowledged - held, 'what only the lost disk had is lost, and nothing else')
  const { stdout } = await runCommand(['explain', topic, '--bootstrap', `127.0.0.1:${last.port}`])
  assertMatch(t, stdout, containing(`node ${last.id} started from a data directory other than the one it last used`))
  const elected = /node (\d) has the most complete log: RECORDS THAT WERE NOT ON ITS DISK MAY BE LOST/.exec(stdout)?.[1]
  t.ok(
    others.some(({ id }) => String(id) === elected),
    'a replica with records was elected, not the empty one',
    { stdout },
  )
})

/** Flips some bits in the journal and the segments, and returns the number of flipped bits. */
async function flipBits(node: ClusterNode, random: Seeded, count: number): Promise<number> {
  const directory = node.dataDir
  const names = await readdir(directory, { recursive: true })
  const files = names.filter((name) => /\.journal$|^segments.*\.log$/.test(name)).sort()
  let flipped = 0
  for (let i = 0; i < count && files.length > 0; i++) {
    const path = join(directory, random.pick(files))
    const bytes = await readFile(path)
    if (bytes.length < 10_000) continue
    const at = random.below(bytes.length - 5000)
    bytes[at] = (bytes[at] as number) ^ (1 << random.below(8))
    await writeFile(path, bytes)
    flipped++
  }
  return flipped
}

/** Reads every batch from a node, and returns how many it rejects or does not have. Wrong data fails the test. */
async function countUnserved(t: Test, node: ClusterNode, sound: readonly Buffer[]): Promise<number> {
  let unserved = 0
  for (const batch of sound) {
    const offset = Number(batch.readBigInt64BE(0))
    try {
      const [found] = (await fetchOnce(await node.wire(), topic, 0, offset, 1)).batches
      // A replica that is copying its log again has nothing to return yet.
      if (found === undefined) unserved++
      else if (storedCrc(found) !== storedCrc(batch)) t.fail(`node ${node.id} serves a different batch at ${offset}`)
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error
      unserved++
    }
  }
  return unserved
}

t.test('a leader with flipped bits on its disk serves no wrong data and repairs its log', async (t) => {
  const random = seeded(chooseSeed())
  const { cluster, load } = await underLoad(
    t,
    random,
    {
      set: { 'min.insync.replicas': '2', 'samsa.tail.cache.bytes': '1048576', 'auto.leader.rebalance.enable': 'false' },
    },
    8000,
  )
  const hurt = cluster.node(await leaderOf(cluster))
  const others = cluster.nodes.filter((node) => node !== hurt)
  await load.more(2800)
  await hurt.stop()
  t.ok((await flipBits(hurt, random, 20)) > 0)
  await hurt.start()
  await load.settle()
  await inSync(cluster)
  const bootstrap = ['--bootstrap', `127.0.0.1:${hurt.port}`]
  await runCommand(['leader', 'elect', '--topics', topic, ...bootstrap])
  await inSync(cluster, hurt.id)
  const sound = await readPartition(await (others[0] as ClusterNode).wire(), topic, 0)
  // The node finds corruption in its newest records at startup, and in older records when they are read.
  await until('the node serves every batch', async () => (await countUnserved(t, hurt, sound)) === 0, 240_000)
  assertMatch(t, hurt.log, /no known corruption any more/)
  await inSync(cluster)
  t.strictSame((await load.complaints(cluster.nodes)).slice(0, 20), [], 'all replicas have everything')
  await hurt.stop()
  await hurt.wipe()
  await hurt.start()
  await inSync(cluster)
  t.strictSame((await load.complaints(cluster.nodes)).slice(0, 20), [], 'a wiped node is filled again')
})

t.test(
  'a follower with flipped bits in its last writes repairs its log, or explains why it cannot start',
  async (t) => {
    const random = seeded(chooseSeed())
    const { cluster, load } = await underLoad(t, random, { set: { 'min.insync.replicas': '2' } })
    await load.more(1000)
    const leader = await leaderOf(cluster)
    const hurt = cluster.nodes.find(({ id }) => id !== leader) as ClusterNode
    await hurt.kill()
    t.ok((await flipBits(hurt, random, 3)) > 0)
    await load.more(300)
    const started = await hurt.start().then(
      () => true,
      () => false,
    )
    t.comment(started ? `it starts${/is damaged/.test(hurt.log) ? ' with a damaged log' : ''}` : hurt.log.slice(-500))
    if (!started) {
      await hurt.kill()
      await hurt.wipe()
      await hurt.start()
    }
    await load.more(100)
    await load.settle()
    await inSync(cluster)
    await assertStored(t, load, cluster.nodes)
  },
)
