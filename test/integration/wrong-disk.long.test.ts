/** Tests operator mistakes with data directories on real processes. No acknowledged record may be lost. */
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { Connector } from '../../lib/node/rpc/connector.ts'
import { defaultPeerLimits } from '../../lib/node/rpc/deps.ts'
import { askIntroduction } from '../../lib/node/rpc/introduction.ts'
import { plainTransport } from '../../lib/node/rpc/transport.ts'
import { assertMatch } from '../support/assertions.ts'
import { runCommand } from '../support/commands.ts'
import { until } from '../support/waiting.ts'
import {
  address,
  createNodes,
  listedVoters,
  logged,
  numbers,
  offline,
  restore,
  startAll,
  threeNodes,
} from './configured-nodes.ts'

t.jobs = 3

for (const source of ['stopped', 'running']) {
  t.test(`a node restored from a backup (taken while ${source}) waits for the up-to-date replica`, async (t) => {
    const { folder, leader: two, followers, produce, consume, inSync, samsa } = await threeNodes(t)
    const [one, three] = followers
    if (source === 'stopped') await one.stop()
    else one.signal('SIGSTOP')
    await cp(one.dataDir, join(folder, 'backup'), { recursive: true })
    if (source === 'stopped') await one.start()
    else one.signal('SIGCONT')
    await inSync(3)
    await produce(11, 50)
    await three.stop()
    await produce(51, 100)
    for (const node of [two, one]) await node.stop()
    await restore(one, join(folder, 'backup'))
    for (const node of [one, three]) await node.begin()
    await logged(one, 'its vote counts only if all voters are running')
    await logged(one, 'waiting for the metadata quorum')
    t.notOk(three.log.includes('node is ready'), 'the restored node does not complete a majority')
    await two.start()
    await inSync(3)
    t.strictSame(await consume(), numbers(1, 100))
    await logged(one, 'the vote of this node counts again')
    const history = await samsa(['explain', 'orders/0'])
    t.notOk(history.includes('MAY BE LOST'), history)
  })
}

t.test('a cluster starts from backups that were taken one node at a time', async (t) => {
  const { folder, nodes, produce, consume, inSync } = await threeNodes(t)
  const backupOf = ({ id }) => join(folder, `backup-${id}`)
  for (const node of nodes) {
    await produce(node.id * 10 + 1, node.id * 10 + 10)
    await node.stop()
    await cp(node.dataDir, backupOf(node), { recursive: true })
    await node.start()
    await inSync(3)
  }
  await Promise.all(nodes.map((node) => node.kill()))
  for (const node of nodes) await restore(node, backupOf(node))
  await startAll(nodes)
  await inSync(3)
  await produce(41, 50)
  t.strictSame(await consume(), numbers(1, 50))
})

t.test('an empty directory with the old --initial-voters is not mistaken for the old node', async (t) => {
  const clusterId = systemRandom.uuid()
  let initialVoters
  const { nodes, configure, consume, inSync } = await threeNodes(
    t,
    (nodes) => ({ 'cluster.id': clusterId, 'controller.quorum.bootstrap.servers': nodes.map(address).join() }),
    async ({ nodes, configure }) => {
      initialVoters = nodes.map((node) => `${node.id}@${address(node)}:${systemRandom.uuid()}`).join()
      for (const node of nodes) await configure(node, {}, initialVoters)
    },
  )
  const [one, two, three] = nodes
  for (const node of [three, two, one]) await node.stop()
  await one.wipe()
  await configure(one, {}, initialVoters)
  for (const node of [one, three]) await node.begin()
  await logged(one, 'another node has been in contact with this node since the directory was last used')
  await two.start()
  await logged(one, 'the data directory is not the one that this node last used')
  await inSync(3)
  t.strictSame(await consume(), numbers(1, 10))
})

t.test('a clone of a running node exits, and the original keeps its connections', async (t) => {
  const { nodes, add, configure, produce, consume, inSync } = await threeNodes(t)
  const original = nodes[2]
  const clone = await add('broker,controller')
  await original.stop()
  await cp(original.dataDir, clone.dataDir, { recursive: true })
  await original.start()
  await inSync(3)
  await configure(clone, { 'node.id': 3 })
  await clone.begin()
  await until('the clone has exited', () => !clone.running)
  assertMatch(t, clone.log, /another running node has node\.id 3/)
  t.notOk(original.log.includes('another broker has registered'))
  await produce(11, 20)
  await inSync(3)
  t.strictSame(await consume(), numbers(1, 20))
})

t.test('the first node of an expanded cluster rejoins it after its disk is replaced', async (t) => {
  const { nodes, samsa } = await createNodes(t, Array(3).fill('broker,controller'), ([first]) => ({
    'controller.quorum.bootstrap.servers': address(first),
    'controller.quorum.auto.join.enable': true,
  }))
  const [one, two] = nodes
  await startAll(nodes)
  await until('there are three voters', async () => (await samsa(['quorum', 'describe'])).includes('3 voters'))
  await one.kill()
  await one.wipe()
  await one.start()
  t.equal((await one.metadata()).clusterId, (await two.metadata()).clusterId)
  await until('node 1 has a new vote', () => one.log.includes('"change":"addVoter","id":1'))
})

t.test('a quorum is recovered from one surviving data directory, and the former voters rejoin it', async (t) => {
  const { nodes, produce, consume, inSync, samsa } = await threeNodes(t)
  const [one, two, three] = nodes
  await one.stop()
  await samsa(['topic', 'create', 'later', '--partitions', '1', '--replication-factor', '2'])
  await samsa(['produce', 'later'], 'only on nodes 2 and 3')
  for (const node of [two, three]) await node.kill()
  await two.wipe()
  const recover = ['quorum', 'recover', '--data', one.dataDir]
  const plan = await offline(...recover)
  assertMatch(t, plan, { executed: false, nodeId: 1, removedVoters: [{ id: 2 }, { id: 3 }], topics: 1 })
  t.strictSame(await offline(...recover), plan, 'the preview changes nothing')
  t.strictSame(await offline(...recover, '--execute'), { ...plan, executed: true })
  await one.start()
  t.equal((await runCommand(recover)).code, 6, 'the directory of a running node is rejected')
  await startAll([two, three])
  await inSync(3)
  await produce(11, 20)
  t.strictSame(await consume(), numbers(1, 20))

  await three.stop()
  const quarantine = (...args) => offline('storage', 'quarantine', ...args, '--data', three.dataDir)
  const { logs } = await quarantine('list')
  assertMatch(t, logs, [{ reason: 'unknownTopic', topic: null, partition: 0, startOffset: 0, endOffset: 1 }])
  const file = join(three.folder, 'later.jsonl')
  const id = ['--data', three.dataDir, '--json', '--', logs[0].id]
  await runCommand(['storage', 'quarantine', 'export', '--to', file, '--topic', 'later', ...id])
  await three.start()
  await samsa(['restore', file])
  t.strictSame(await consume('later'), ['only on nodes 2 and 3'])
  await three.stop()
  t.strictSame(await quarantine('remove', '--all'), { executed: false, logs })
  t.strictSame(await quarantine('remove', '--all', '--execute'), { executed: true, logs })
  t.strictSame(await quarantine('list'), { logs: [] })
})

async function dedicatedController(t) {
  const clusterId = systemRandom.uuid()
  const cluster = await createNodes(t, ['broker', 'controller'], ([, controller]) => ({
    'cluster.id': clusterId,
    ...listedVoters([controller]),
  }))
  await startAll(cluster.nodes)
  await cluster.samsa(['topic', 'create', 'orders', '--partitions', '1'])
  await cluster.produce(1, 10)
  return cluster
}

for (const brokerState of ['stopped', 'running']) {
  t.test(`the metadata of a wiped controller is recovered from a broker that was ${brokerState}`, async (t) => {
    const { nodes, consume } = await dedicatedController(t)
    const [broker, controller] = nodes
    if (brokerState === 'stopped') await broker.stop()
    await controller.kill()
    await controller.wipe()
    await controller.begin()
    if (brokerState === 'running') await logged(controller, 'joining it instead of bootstrapping a new cluster')
    else {
      await controller.ready()
      await broker.begin()
      await logged(broker, 'two clusters that were both bootstrapped with the id')
    }
    await Promise.all(nodes.map((node) => node.stop()))
    await offline('quorum', 'recover', '--data', controller.dataDir, '--metadata-from', broker.dataDir, '--execute')
    await startAll(nodes)
    t.strictSame(await consume(), numbers(1, 10))
  })
}

t.test('a wiped controller and an old broker both report their cluster ids, and the remedy works', async (t) => {
  const roles = ['broker', 'broker,controller']
  const { nodes, samsa, produce, consume } = await createNodes(t, roles, ([, voter]) => listedVoters([voter]))
  const [broker, controller] = nodes
  await startAll(nodes)
  await samsa(['topic', 'create', 'orders', '--partitions', '1', '--replication-factor', '2'])
  await produce(1, 10)
  const { clusterId: oldId } = await broker.metadata()
  broker.signal('SIGSTOP')
  await controller.kill()
  await controller.wipe()
  await controller.start()
  const { clusterId: newId } = await controller.metadata()
  broker.signal('SIGCONT')
  for (const node of nodes) {
    await logged(node, '--metadata-from')
    const { code, stdout } = await until(`the status at node ${node.id} has the remedy`, async () => {
      const result = await runCommand(['status', '--json', '--bootstrap', `127.0.0.1:${node.port}`])
      return result.stdout.includes('--metadata-from') && result
    })
    t.not(code, 0)
    t.ok(stdout.includes(`node 2 belongs to cluster ${newId}, node 1 to cluster ${oldId}`))
  }
  await Promise.all(nodes.map((node) => node.stop()))
  await controller.wipe()
  const source = ['--node-id', '2', '--metadata-from', broker.dataDir]
  await offline('quorum', 'recover', '--data', controller.dataDir, ...source, '--execute')
  await startAll(nodes)
  t.strictSame(await consume(), numbers(1, 10))
})

const introductionOf = (node) =>
  askIntroduction(address(node), new Connector(defaultPeerLimits, plainTransport, systemClock))

t.test('three wiped controllers do not bootstrap a new cluster while a broker is running', async (t) => {
  const roles = ['broker', 'controller', 'controller', 'controller']
  const { nodes } = await createNodes(t, roles, ([, ...controllers]) => listedVoters(controllers))
  const [broker, ...controllers] = nodes
  await startAll(nodes)
  const { clusterId } = await broker.metadata()
  await Promise.all(controllers.map((node) => node.kill()))
  await logged(broker, 'lost the leader of the metadata quorum')
  for (const node of controllers) await node.wipe()
  await Promise.all(controllers.map((node) => node.begin()))
  for (const node of controllers) {
    const introduction = await until(`node ${node.id} has a cluster`, async () => {
      const response = await introductionOf(node)
      return response.isFormatted === true && response
    })
    t.strictSame([introduction.clusterId, introduction.voters], [clusterId, []], `node ${node.id} has joined`)
  }
})

t.test('a sole controller that was restored from a backup stops before any broker follows it', async (t) => {
  const { folder, nodes, samsa, consume } = await dedicatedController(t)
  const [broker, controller] = nodes
  await controller.stop()
  await cp(controller.dataDir, join(folder, 'backup'), { recursive: true })
  await controller.start()
  await samsa(['topic', 'create', 'later', '--partitions', '1'])
  await samsa(['produce', 'later'], 'kept')
  await controller.stop()
  await cp(controller.dataDir, join(folder, 'newest'), { recursive: true })
  await restore(controller, join(folder, 'backup'))
  for (const start of ['first', 'second']) {
    await controller.begin()
    await until('the controller has exited', () => !controller.running)
    assertMatch(t, controller.log, /is an older copy or a replacement/, `the ${start} start fails`)
  }
  await restore(controller, join(folder, 'newest'))
  await controller.start()
  t.ok(broker.running)
  t.strictSame(await consume('later'), ['kept'])
})
