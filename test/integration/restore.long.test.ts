/** Tests restores, missing volumes and a missing controller on real processes, following their advice. */
import { cp, rename } from 'node:fs/promises'
import { join } from 'node:path'
import kafkajs from 'kafkajs'
import t from 'tap'
import { Admin } from '../../lib/client/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { assertMatch } from '../support/assertions.ts'
import { runCommand } from '../support/commands.ts'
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

t.setTimeout(900_000)
t.jobs = 2

async function createOn(node, name, ids) {
  const admin = new Admin({ bootstrapServers: `127.0.0.1:${node.port}` })
  await admin.createTopic(name, { assignments: [ids] })
  await admin.close()
}

t.test('a running broker rejoins voters that were restored, and keeps or quarantines all its records', async (t) => {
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
  // Each restart raises the leader epoch.
  for (const from of [11, 21]) {
    await broker.stop()
    await broker.start()
    await produce(from, from + 9)
  }
  await createOn(broker, 'later', [4])
  await samsa(['produce', 'later'], 'only after the backup')
  await Promise.all(voters.map((node) => node.kill()))
  for (const node of voters) await restore(node, join(folder, `backup-${node.id}`))
  const { pid } = broker
  await startAll(voters)
  await logged(broker, 'the log is newer than the metadata')
  await produce(31, 40)
  t.strictSame(await consume(), numbers(1, 40), 'the records of the discarded leader epochs are still served')
  t.equal(broker.pid, pid, 'the broker has restarted inside its process')

  const status = (...flags) => runCommand(['status', '--bootstrap', `127.0.0.1:${broker.port}`, ...flags])
  const { quarantine } = JSON.parse((await status('--json')).stdout)
  t.strictSame(quarantine.map(({ broker, reason }) => `${broker} ${reason}`).sort(), ['4 metadata', '4 unknownTopic'])
  assertMatch(t, (await status()).stdout, /Node 4 has 2 quarantined logs[^]*samsa storage quarantine list/)
  const chromium = findChromium()
  await t.test(
    'the web UI shows the quarantine',
    { skip: chromium === undefined && 'there is no Chromium' },
    async (t) => {
      const browser = await startChromium(chromium)
      t.teardown(() => browser.close())
      const page = await browser.newPage()
      await page.goto(url)
      assertMatch(
        t,
        await page.getByRole('region', { name: 'Quarantine' }).innerText(),
        /Node 4 has 2 quarantined logs/,
      )
    },
  )
  await broker.stop()
  const exported = async (reason) => {
    const { logs } = await offline('storage', 'quarantine', 'list', '--data', broker.dataDir)
    const { id } = logs.find((log) => log.reason === reason)
    return (await runCommand(['storage', 'quarantine', 'export', '--data', broker.dataDir, '--', id])).stdout
  }
  assertMatch(t, await exported('unknownTopic'), /only after the backup/)
  assertMatch(t, await exported('metadata'), /later/, 'the quarantined metadata has the name of the lost topic')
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
  assertMatch(t, await runCommand([...create, '--timeout', '3']), { stderr: /of topic "single" has no leader/ })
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
