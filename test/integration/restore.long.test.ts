/** Tests restores, missing volumes and a missing controller on real processes, following their advice. */
import { cp, rename } from 'node:fs/promises'
import { join } from 'node:path'
import kafkajs from 'kafkajs'
import t from 'tap'
import { Admin, Producer } from '../../lib/client/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../support/assertions.ts'
import { runCommand, untilCauseIsNamed } from '../support/commands.ts'
import { until } from '../support/waiting.ts'
import { findChromium, startChromium } from '../web/page/browser.ts'
import {
  createNodes,
  listedVoters,
  logged,
  numbers,
  offline,
  restore,
  startAll,
  threeNodes,
} from './configured-nodes.ts'
import { removeQuarantine } from '../../lib/protocol/schemas/10018-remove-quarantine.ts'
import { Wire } from '../support/wire.ts'

t.jobs = 2

async function createOn(node, name, ids) {
  const admin = new Admin({ bootstrapServers: `127.0.0.1:${node.port}` })
  await admin.createTopic(name, { assignments: [ids] })
  await admin.close()
}

function assertBanner(t, url, name, text) {
  const chromium = findChromium()
  return t.test(`the web UI shows "${name}"`, { skip: chromium === undefined && 'there is no Chromium' }, async (t) => {
    const browser = await startChromium(chromium)
    t.teardown(() => browser.close())
    const page = await browser.newPage()
    await page.goto(url)
    assertMatch(t, await page.getByRole('region', { name }).innerText(), text)
  })
}

t.test('a running broker stays out of a restored cluster, and the operator recovers from its directory', async (t) => {
  const roles = [...Array(3).fill('broker,controller'), 'broker']
  const { folder, nodes, samsa, configure, produce, consume } = await createNodes(t, roles, (all) =>
    listedVoters(all.slice(0, 3)),
  )
  const [voters, broker] = [nodes.slice(0, 3), nodes[3]]
  const url = `http://127.0.0.1:${await freePort()}`
  await configure(broker, { 'samsa.http.listener': url })
  await startAll(nodes)
  await createOn(broker, 'orders', [4])
  await produce(1, 10)
  await Promise.all(voters.map((node) => node.stop()))
  for (const node of voters) await cp(node.dataDir, join(folder, `backup-${node.id}`), { recursive: true })
  await startAll(voters)
  await produce(11, 20)
  await createOn(broker, 'later', [4])
  await samsa(['produce', 'later'], 'only after the backup')
  await Promise.all(voters.map((node) => node.kill()))
  for (const node of voters) await restore(node, join(folder, `backup-${node.id}`))
  await startAll(voters)
  await logged(broker, 'Node 4 stays out')
  const ready = await fetch(`${url}/ready`)
  const { reason } = await ready.json()
  t.equal(ready.status, 503)
  assertMatch(t, reason, /^Node 4 stays out.*empty directory.*samsa quorum recover .*--metadata-from/)
  const status = () => runCommand(['status', '--bootstrap', `127.0.0.1:${voters[0].port}`])
  await until('the status has the reason', async () => (await status()).stdout.includes(reason))
  await assertBanner(t, url, 'Forked nodes', /Node 4 stays out/)
  t.strictSame(await broker.stop(), { code: 0, signal: null })

  await Promise.all(voters.map((node) => node.stop()))
  const [one, two] = voters
  await one.wipe()
  await offline(
    'quorum',
    'recover',
    '--data',
    one.dataDir,
    '--node-id',
    '1',
    '--metadata-from',
    broker.dataDir,
    '--execute',
  )
  // Node 2 starts first, so that it only asks for votes by the time that node 1 responds.
  await two.begin()
  await logged(two, 'waiting for the metadata quorum')
  await startAll([one, broker])
  await logged(two, 'Node 2 stays out')
  t.strictSame(await two.stop(), { code: 0, signal: null }, 'a node that stays out during its startup can be stopped')
  await two.wipe()
  await two.start()
  t.strictSame(await consume(), numbers(1, 20))
  t.strictSame(await consume('later'), ['only after the backup'])
})

t.test('a recovery repairs the state that spans logs from different times', async (t) => {
  const { folder, nodes, samsa, configure, produce, consume } = await createNodes(
    t,
    ['broker,controller', 'broker'],
    (all) => ({
      ...listedVoters(all.slice(0, 1)),
      'group.initial.rebalance.delay.ms': 0,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 1,
      'share.coordinator.state.topic.num.partitions': 1,
    }),
  )
  const [older, newer] = nodes
  const url = `http://127.0.0.1:${await freePort()}`
  await configure(newer, { 'samsa.http.listener': url })
  const bootstrapServers = `127.0.0.1:${older.port}`
  const read = async (flag, count) =>
    (await samsa(['consume', 'orders', flag, flag.slice(2), '--max', String(count)])).trim().split('\n')
  const register = async (type) => {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: `"${type}"` }),
    }
    return (await (await fetch(`${url}/subjects/${type}/versions`, request)).json()).id
  }
  const pay = async (value) => {
    const producer = new Producer({ bootstrapServers, transactionalId: 'billing' })
    await producer.transaction((transaction) => transaction.send('payments', { value }))
    await producer.close()
  }
  await startAll(nodes)
  await createOn(older, 'orders', [1])
  await createOn(older, 'payments', [2])
  await produce(1, 10)
  await samsa(['group', 'reset', 'share-group', '--share', '--topic', 'orders', '--to-earliest', '--execute'])
  await pay('first')
  t.equal(await register('int'), 1)
  const owners = { __consumer_offsets: 2, __share_group_state: 2, __transaction_state: 1, _schemas: 1 }
  const partitions = Object.entries(owners).map(([topic, id]) => ({ topic, partition: 0, replicas: [id] }))
  await samsa(['reassign', 'execute', '-'], JSON.stringify({ version: 1, partitions }))
  await until('the replicas have moved', async () =>
    (await older.metadata()).topics.every(({ partitions }) => partitions[0].replicaNodes.length === 1),
  )
  await older.stop()
  await cp(older.dataDir, join(folder, 'backup'), { recursive: true })
  await older.start()
  await produce(11, 20)
  for (const flag of ['--group', '--share-group']) t.strictSame(await read(flag, 20), numbers(1, 20))
  for (const value of ['second', 'third']) await pay(value)
  t.equal(await register('long'), 2)
  await createOn(older, 'later', [2])
  await samsa(['produce', 'later'], 'only after the backup')

  for (const node of [newer, older]) await node.stop()
  await restore(older, join(folder, 'backup'))
  await offline('quorum', 'recover', '--data', older.dataDir, '--execute')
  await startAll(nodes)
  await produce(21, 35)
  for (const flag of ['--group', '--share-group']) t.strictSame(await read(flag, 15), numbers(21, 35), flag)
  await pay('fourth')
  t.strictSame(await consume('payments'), ['first', 'second', 'third', 'fourth'])
  t.strictSame([await register('string'), await register('bytes')], [1002, 1003])

  await assertBanner(t, url, 'Quarantine', /Node 2 has 1 quarantined log/)
  const status = await until('the cluster is healthy', () => samsa(['status']).catch(() => undefined))
  assertMatch(t, status, /Node 2 has 1 quarantined log[^]*samsa storage quarantine list/)
  const quarantine = async (...args) => JSON.parse(await samsa(['storage', 'quarantine', ...args, '--json']))
  const { logs } = await quarantine('list')
  assertMatch(t, logs, [{ broker: 2, reason: 'unknownTopic', startOffset: 0, endOffset: 1 }])
  const { topicId } = (await newer.metadata()).topics.find(({ name }) => name === 'payments')
  const wire = await Wire.open(newer.port)
  const rejected = await wire
    .request(removeQuarantine, 0, { ids: [logs[0].id, `${topicId}/0`] })
    .finally(() => wire.close())
  t.equal(rejected.errorMessage, `Node 2 has no quarantined log "${topicId}/0".`, 'an assigned log cannot be removed')
  t.strictSame(await quarantine('remove', '--all'), { executed: false, logs })
  t.strictSame(await quarantine('remove', '--all', '--node', '2', '--execute'), { executed: true, logs })
  t.strictSame(await quarantine('list'), { logs: [] })
})

t.test('a node whose volume was missing for one start gets its vote and its partitions back', async (t) => {
  const { folder, nodes, samsa, consume } = await threeNodes(t)
  const [one, , three] = nodes
  await createOn(one, 'single', [3])
  await samsa(['produce', 'single'], 'only on node 3')
  await three.stop()
  await rename(three.dataDir, join(folder, 'volume'))
  await three.start()
  const additions = () => three.log.split('"change":"addVoter","id":3').length - 1
  await until('the empty directory is a voter', () => additions() === 1)
  assertMatch(
    t,
    await samsa(['explain', 'single/0']),
    /If that directory still exists, restore it and restart the node/,
  )
  const create = ['topic', 'create', 'single', '--if-not-exists', '--bootstrap', `127.0.0.1:${one.port}`]
  assertMatch(
    t,
    await untilCauseIsNamed(/has no leader/, (seconds) => runCommand([...create, '--timeout', String(seconds)])),
    { stderr: /of topic "single" has no leader/ },
  )
  await three.stop()
  await three.wipe()
  await rename(join(folder, 'volume'), three.dataDir)
  await three.start()
  t.strictSame(await consume('single'), ['only on node 3'])
  await until('the original directory is a voter', () => additions() === 1)
  await one.kill()
  await until('the remaining voters fence node 1', async () => (await three.metadata()).brokers.length === 2)
  await samsa(['topic', 'create', 'after', '--replication-factor', '1'])
})

t.test('an operator vouches for a directory that was moved after a crash', async (t) => {
  const { folder, leader, followers, configure, consume, inSync } = await threeNodes(t)
  const [one, three] = followers
  await three.stop()
  await inSync(2)
  await one.kill()
  // A node that returns before the leader has resigned catches up with it, and needs no operator.
  await until('the quorum has no leader', () => leader.hasLostQuorumLeader)
  const moved = join(folder, 'larger-disk')
  await cp(one.dataDir, moved, { recursive: true })
  await configure(one, { 'log.dirs': moved })
  await one.begin()
  await logged(one, `samsa storage trust --data ${moved}`)
  await one.stop()
  t.strictSame(await offline('storage', 'trust', '--data', moved), { changed: true })
  t.strictSame(await offline('storage', 'trust', '--data', moved), { changed: false })
  await one.start()
  t.strictSame(await consume(), numbers(1, 10))
})

t.test('brokers serve writes and groups while their only controller is down', async (t) => {
  const { nodes, samsa, produce, consume, inSync } = await createNodes(
    t,
    ['broker', 'broker', 'controller'],
    (all) => ({
      ...listedVoters(all.slice(2)),
      'min.insync.replicas': 2,
      'offsets.topic.num.partitions': 2,
      'group.initial.rebalance.delay.ms': 0,
    }),
  )
  const [one, two, controller] = nodes
  await startAll(nodes)
  await createOn(one, 'orders', [1, 2])
  await inSync(2)
  await produce(1, 10)
  const inGroup = async () => (await samsa(['consume', 'orders', '--group', 'g', '--exit-at-end'])).trim().split('\n')
  t.strictSame(await inGroup(), numbers(1, 10))
  await controller.kill()
  for (const node of [one, two]) await logged(node, 'lost contact with the controller')
  // This producer is not idempotent, because only the controller can allocate a broker's first producer ids.
  const producer = new kafkajs.Kafka({
    brokers: [`127.0.0.1:${one.port}`],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 10 },
  }).producer()
  await producer.connect()
  await producer.send({ topic: 'orders', acks: -1, messages: numbers(11, 20).map((value) => ({ value })) })
  await producer.disconnect()
  t.strictSame(await inGroup(), numbers(11, 20))
  t.strictSame(await consume(), numbers(1, 20))
})
