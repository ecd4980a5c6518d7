/**
 * Tests clusters of real processes. Acknowledged changes survive when nodes crash, hang or lose their data, and the
 * remaining nodes keep working. Durations are reported but not asserted.
 */
import t, { type Test } from 'tap'
import { assertMatch } from '../support/assertions.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { withoutSignals } from '../support/children.ts'
import { type ClusterNode, type Creation, startCluster } from '../support/cluster-processes.ts'
import { until } from '../support/waiting.ts'

const three = await startCluster()
t.teardown(() => three.end())
/** Starts any stopped nodes, so that every test begins with a complete cluster. */
t.beforeEach(async () => {
  await Promise.all(three.nodes.filter(({ running }) => !running).map((node) => node.start()))
  for (const node of three.nodes)
    await until(`node ${node.id} knows three brokers`, async () => (await node.metadata()).brokers.length === 3)
})

const isCreated = (creation: Creation): creation is { readonly topicId: string } => 'topicId' in creation
const ms = (since: number): number => Math.round(performance.now() - since)

/** Asserts that every running node knows the acknowledged topics under the same ids. */
async function haveAll(
  t: Test,
  nodes: readonly ClusterNode[],
  acknowledged: ReadonlyMap<string, string>,
): Promise<void> {
  for (const node of nodes) {
    let missing: string[] = []
    await until(`node ${node.id} has all ${acknowledged.size} topics`, async () => {
      const topics = await node.topics()
      missing = [...acknowledged].filter(([name, id]) => topics.get(name) !== id).map(([name]) => name)
      return missing.length === 0
    }).catch(() => undefined)
    t.strictSame(missing, [], `node ${node.id} has everything that was acknowledged, under the same id`)
  }
}

/** A broker whose lease has expired disconnects its clients if another broker reaches the new controller first. */
function ignoreDisconnect(error: Error): undefined {
  if (error.message !== 'connection closed') throw error
}

/** Creates topics sequentially through live nodes until it is stopped. After a failure it retries with a new name. */
class CreationLoad {
  readonly acknowledged = new Map<string, string>()
  readonly gaps: number[] = []
  #going = true
  #lastAt = performance.now()
  readonly done: Promise<void>

  constructor(nodes: readonly ClusterNode[], prefix: string) {
    this.done = this.#run(nodes, prefix)
  }

  async #run(nodes: readonly ClusterNode[], prefix: string): Promise<void> {
    for (let i = 0; this.#going; i++) {
      const node = nodes[i % nodes.length]
      if (node?.running !== true) continue
      const name = `${prefix}${i}`
      const creation = await node.create(name, 5000).catch(() => undefined)
      if (creation === undefined || !isCreated(creation)) {
        await new Promise((resolve) => setImmediate(resolve))
        continue
      }
      this.acknowledged.set(name, creation.topicId)
      this.gaps.push(performance.now() - this.#lastAt)
      this.#lastAt = performance.now()
    }
  }

  /** Returns the longest time without an acknowledgement since the last call. */
  takeGap(): number {
    return Math.round(Math.max(0, ...this.gaps.splice(0)))
  }

  async more(count: number): Promise<void> {
    const wanted = this.acknowledged.size + count
    await until(`${count} more creations`, () => this.acknowledged.size >= wanted)
  }

  async stop(): Promise<void> {
    this.#going = false
    await this.done
  }
}

t.test('a topic that is created through any node appears on all nodes with the same id', async (t) => {
  const ids = new Map<string, string>()
  for (const node of three.nodes) {
    const creation = await node.create(`by-${node.id}`, 60_000, 3, 3)
    t.ok(isCreated(creation), JSON.stringify(creation))
    if (isCreated(creation)) ids.set(`by-${node.id}`, creation.topicId)
  }
  await haveAll(t, three.nodes, ids)
  for (const node of three.nodes) {
    const { brokers, controllerId, clusterId } = await node.metadata()
    t.strictSame(brokers.map(({ nodeId }) => nodeId).sort(), [1, 2, 3])
    t.equal(clusterId, three.clusterId)
    t.equal(controllerId, node.id, 'every broker takes administrative requests')
  }
  if (withoutSignals) return void t.pass('a graceful shutdown', { skip: withoutSignals })
  const ended = performance.now()
  const endings = await Promise.all(three.nodes.map((node) => node.stop()))
  t.comment(`all stopped at once after ${ms(ended)} ms`)
  t.strictSame(
    endings,
    [1, 2, 3].map(() => ({ code: 0, signal: null })),
  )
})

t.test('topic creation continues while the active controller is killed repeatedly', async (t) => {
  const load = new CreationLoad(three.nodes, 'k')
  for (let round = 0; round < 2; round++) {
    await load.more(5)
    load.takeGap()
    const { controller } = three
    await controller.kill()
    await load.more(3)
    t.comment(`killed node ${controller.id}: ${load.takeGap()} ms without an acknowledgement`)
    const { brokers } = await until('the dead broker is fenced', async () => {
      const node = three.nodes.find(({ running }) => running)
      const seen = await node?.metadata().catch(ignoreDisconnect)
      return seen?.brokers.some(({ nodeId }) => nodeId === controller.id) === false ? seen : undefined
    })
    t.equal(brokers.length, 2)
    await controller.start()
  }
  await load.stop()
  t.comment(`${load.acknowledged.size} topics acknowledged`)
  await haveAll(t, three.nodes, load.acknowledged)
})

t.test(
  'a hung active controller is replaced and fenced, and rejoins when it resumes',
  { skip: withoutSignals },
  async (t) => {
    const cluster = await startCluster({ detectors: productDetectors })
    t.teardown(() => cluster.end())
    const { controller } = cluster
    const others = cluster.nodes.filter((node) => node !== controller)
    const load = new CreationLoad(others, 'h')
    await load.more(5)
    load.takeGap()
    controller.signal('SIGSTOP')
    await load.more(5)
    t.comment(`${load.takeGap()} ms without an acknowledgement`)
    await until('the hung broker is fenced', async () => (await others[0]?.metadata())?.brokers.length === 2)
    controller.signal('SIGCONT')
    await until('it is let in again', async () => (await others[0]?.metadata())?.brokers.length === 3).catch(
      (cause) => {
        throw new Error(`node ${controller.id} stays fenced:\n${controller.log.slice(-4000)}`, { cause })
      },
    )
    await load.stop()
    await haveAll(t, cluster.nodes, load.acknowledged)
  },
)

t.test('with two of three nodes killed, errors name both, and the cluster recovers when one restarts', async (t) => {
  const [one, two, three_] = three.nodes as [ClusterNode, ClusterNode, ClusterNode]
  const before = await one.create('before')
  t.ok(isCreated(before))
  await Promise.all([two.kill(), three_.kill()])
  const asked = performance.now()
  // A request may time out before the node has noticed that both voters are gone.
  const creation = await until('the error names both nodes', async () => {
    const result = await one.create(`without-${ms(asked)}`, 3000)
    return (isCreated(result) || /node 2 .* and node 3 /.test(result.message)) && result
  })
  t.comment(`refused after ${ms(asked)} ms: ${JSON.stringify(creation)}`)
  assertMatch(t, creation, {
    message:
      /no majority of the voters is reachable: node 2 \(127\.0\.0\.1:\d+\) and node 3 \(127\.0\.0\.1:\d+\) do not answer/,
  })
  const back = performance.now()
  await two.begin()
  await until('it works again', () => one.create(`again-${ms(back)}`, 2000).then(isCreated, ignoreDisconnect))
  t.comment(`works again ${ms(back)} ms after the second node was started`)
  await two.ready()
  t.ok((await two.topics()).has('before'))
})

t.test('acknowledged topics survive when all nodes are killed at the same time under load', async (t) => {
  const load = new CreationLoad(three.nodes, 'a')
  await load.more(30)
  const stopped = load.stop()
  await Promise.all(three.nodes.map((node) => node.kill()))
  await stopped
  const begun = performance.now()
  await Promise.all(three.nodes.map((node) => node.start()))
  t.comment(`${load.acknowledged.size} topics; all ready again after ${ms(begun)} ms`)
  await haveAll(t, three.nodes, load.acknowledged)
  t.ok(isCreated(await three.node(1).create('after')))
})

t.test('a node that lost its data directory rejoins as a new replica and becomes a voter again', async (t) => {
  t.ok(isCreated(await three.node(1).create('before-the-loss', 60_000, 3)))
  const lost = three.controller
  await lost.kill()
  await lost.wipe()
  await lost.start()
  await haveAll(t, [lost], await three.node(lost.id === 1 ? 2 : 1).topics())
  // Check that the rejoined node is a voter: with one of the other two nodes down, a majority needs its vote.
  const [gone, left] = three.nodes.filter((node) => node !== lost) as [ClusterNode, ClusterNode]
  await until('it has joined', () => lost.log.includes('"change":"addVoter"'))
  await gone.kill()
  t.ok(isCreated(await left.create('after-the-loss')))
})

t.test('unreplicated partitions on a killed broker have no leader until the broker returns', async (t) => {
  const { controller } = three
  const lost = three.nodes.find((node) => node !== controller) as ClusterNode
  t.ok(isCreated(await controller.create('led', 60_000, 1, 6)))
  const leaders = async (): Promise<number[]> => {
    const { topics } = await controller.metadata()
    return topics.find(({ name }) => name === 'led')?.partitions.map(({ leaderId }) => leaderId) ?? []
  }
  const ledBefore = (await leaders()).filter((id) => id === lost.id).length
  t.ok(ledBefore > 0)
  const killed = performance.now()
  await lost.kill()
  await until('it leads nothing', async () => !(await leaders()).includes(lost.id))
  t.comment(`fenced ${ms(killed)} ms after the kill`)
  t.equal((await leaders()).filter((id) => id === -1).length, ledBefore)
  await lost.start()
  t.equal((await leaders()).filter((id) => id === lost.id).length, ledBefore, 'a node that is ready leads again')
  if (withoutSignals) return void t.pass('a graceful shutdown', { skip: withoutSignals })
  const stopping = performance.now()
  t.strictSame(await lost.stop(), { code: 0, signal: null })
  t.comment(`stopped in ${ms(stopping)} ms`)
  t.notOk((await leaders()).includes(lost.id), 'a broker that shuts down gracefully is fenced before it exits')
})

t.test('a cluster with dedicated controllers and brokers survives a controller failover', async (t) => {
  const five = await startCluster({ roles: ['controller', 'controller', 'controller', 'broker', 'broker'] })
  t.teardown(() => five.end())
  const [four, last] = [five.node(4), five.node(5)]
  t.ok(isCreated(await four.create('x', 60_000, 2)))
  await five.controller.kill()
  const begun = performance.now()
  t.ok(isCreated(await last.create('y', 60_000, 2)))
  t.comment(`created ${ms(begun)} ms after the kill of the active controller`)
  t.strictSame((await four.metadata()).brokers.map(({ nodeId }) => nodeId).sort(), [4, 5])
})
