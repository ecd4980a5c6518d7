/** Clusters of real processes that start, stop and are killed. Times are told, not judged. */
import t, { type Test } from 'tap'
import { type ClusterNode, type Creation, startCluster } from '../support/cluster-processes.ts'
import { until } from '../support/waiting.ts'

const three = await startCluster()
t.teardown(() => three.end())
/** Every test begins with all nodes of the cluster, whatever the one before did to them. */
t.beforeEach(async () => {
  await Promise.all(three.nodes.filter(({ running }) => !running).map((node) => node.start()))
  for (const node of three.nodes)
    await until(`node ${node.id} knows three brokers`, async () => (await node.metadata()).brokers.length === 3)
})

const isCreated = (creation: Creation): creation is { readonly topicId: string } => 'topicId' in creation
const ms = (since: number): number => Math.round(performance.now() - since)

/** Every node that runs knows exactly these topics, among others, under these ids. */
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

t.test('a topic that is created on any node is on all, under one id', async (t) => {
  const ids = new Map<string, string>()
  for (const node of three.nodes) {
    const creation = await node.create(`by-${node.id}`, 5000, 3, 3)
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
  const ended = performance.now()
  const endings = await Promise.all(three.nodes.map((node) => node.stop()))
  t.comment(`all stopped at once after ${ms(ended)} ms`)
  t.strictSame(
    endings,
    [1, 2, 3].map(() => ({ code: 0, signal: null })),
  )
})

t.test('a broker is killed: what it led has no leader until it returns', async (t) => {
  const { controller } = three
  const lost = three.nodes.find((node) => node !== controller) as ClusterNode
  t.ok(isCreated(await controller.create('led', 5000, 1, 6)))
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
  const stopping = performance.now()
  t.strictSame(await lost.stop(), { code: 0, signal: null })
  t.comment(`stopped in ${ms(stopping)} ms`)
  t.notOk((await leaders()).includes(lost.id), 'a broker that stops takes its leave first')
})
