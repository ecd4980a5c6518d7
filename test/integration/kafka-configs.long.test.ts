/**
 * Tests that nodes start from Kafka's config files without a format step, and report every setting that they do not
 * support.
 */
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertExcludes, assertMatch } from '../support/assertions.ts'
import { ClusterNode } from '../support/cluster-processes.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { removeFolder, samsa, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

type Lines = Readonly<Record<string, string>>

/** Creates nodes that are configured but not started, with ids starting at 1. */
async function configured(
  t: Test,
  count: number,
  linesOf: (node: ClusterNode, all: readonly ClusterNode[]) => Lines,
): Promise<readonly ClusterNode[]> {
  const folder = await temporaryFolder()
  const nodes: ClusterNode[] = []
  for (let id = 1; id <= count; id++)
    nodes.push(new ClusterNode(id, '', { port: await freePort(), peerPort: await freePort() }, folder, {}))
  for (const node of nodes)
    await node.configure({ 'node.id': String(node.id), 'log.dirs': node.dataDir, ...linesOf(node, nodes) }, undefined)
  t.teardown(async () => {
    await Promise.all(nodes.filter(({ running }) => running).map((node) => node.kill()))
    await removeFolder(folder)
  })
  return nodes
}

/** Returns settings in the style of Kafka's server.properties. */
const server = ({ port, peerPort }: ClusterNode): Lines => ({
  'process.roles': 'broker,controller',
  listeners: `PLAINTEXT://localhost:${port},CONTROLLER://localhost:${peerPort}`,
  'inter.broker.listener.name': 'PLAINTEXT',
  'controller.listener.names': 'CONTROLLER',
  'offsets.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
})

const brokersOf = async (node: ClusterNode): Promise<readonly number[]> =>
  (await node.metadata()).brokers.map(({ nodeId }) => nodeId).sort()

t.test(
  'controller.quorum.voters: the listed voters bootstrap a cluster together, and a wiped voter rejoins it',
  async (t) => {
    const nodes = await configured(t, 3, (node, all) => ({
      ...server(node),
      'controller.quorum.voters': all.map(({ id, peerPort }) => `${id}@localhost:${peerPort}`).join(),
    }))
    const [first, second, third] = nodes as [ClusterNode, ClusterNode, ClusterNode]
    await Promise.all([first.begin(), second.begin()])
    await until('both name the third', () =>
      [first, second].every(({ log }) => log.includes(`node 3 (localhost:${third.peerPort})`)),
    )
    assertExcludes(t, first.log + second.log, /node is ready/)
    await third.begin()
    await Promise.all(nodes.map((node) => node.ready()))
    const { clusterId } = await first.metadata()
    await until('all are brokers', async () => (await brokersOf(first)).length === 3)

    await second.kill()
    await second.wipe()
    await third.kill()
    await until('the first one has no leader', () => first.hasLostQuorumLeader)
    await second.begin()
    await until('the wiped voter has found the cluster', () => second.log.includes('waiting for the metadata quorum'))
    assertExcludes(t, second.log, /node is ready/, 'one voter of three is no quorum: the wiped one does not count')
    await third.start()
    await second.ready()
    t.equal((await second.metadata()).clusterId, clusterId, 'no second cluster')
    await until('it votes again', () => second.log.includes('"change":"addVoter","id":2'))
    await first.stop()
    assertMatch(t, await second.create('after', 60_000), { topicId: /./ }, 'the new vote counts')
  },
)

t.test('controller.quorum.bootstrap.servers: the first node bootstraps a cluster, and brokers join it', async (t) => {
  const [first, broker] = (await configured(t, 2, (node, [one]) => {
    const lines = { ...server(node), 'controller.quorum.bootstrap.servers': `localhost:${one?.peerPort}` }
    return node.id === 1
      ? lines
      : { ...lines, 'process.roles': 'broker', listeners: `PLAINTEXT://localhost:${node.port}` }
  })) as [ClusterNode, ClusterNode]
  await broker.begin()
  await until('the broker waits', () => broker.log.includes('waiting for the nodes of the cluster'))
  await first.start()
  await broker.ready()
  assertMatch(t, await first.create('shared', 60_000, 2), { topicId: /./ }, 'with a replica on each')
  await until('both are brokers', async () => (await brokersOf(first)).length === 2)
})

t.test('a rejected setting stops a new node from starting, but is only a warning on an existing node', async (t) => {
  const policy = 'create.topic.policy.class.name=a.Policy'
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const port = String(await freePort())
  const refused = await samsa(['node', 'start', '--data', join(folder, 'new'), '--port', port, '--set', policy])
  t.equal(refused.code, 2)
  assertMatch(t, refused.stderr, /create.topic.policy.class.name: Samsa cannot run Java classes/)

  const [node] = (await configured(t, 1, server)) as [ClusterNode]
  await node.start()
  await node.stop()
  await node.configure(
    { ...server(node), 'log.dirs': node.dataDir, 'create.topic.policy.class.name': 'a.Policy' },
    undefined,
  )
  await node.start()
  assertMatch(t, node.log, /Samsa cannot run Java classes/, 'an existing one warns')
})
