/** Plan checks, warnings and maintenance mode on real nodes in three racks. */
import t from 'tap'
import { assertMatch, containing } from '../../../support/assertions.ts'
import { startCluster } from '../../../support/cluster-processes.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'

const cluster = await startCluster({
  roles: ['broker,controller', 'broker,controller', 'broker,controller', 'broker'],
  set: {
    'min.insync.replicas': '2',
    'samsa.slow.broker.handling.enable': 'false',
  },
  setOf: (id) => ({ 'broker.rack': 'abca'[id - 1] }),
})
t.teardown(() => cluster.end())
const bootstrap = `127.0.0.1:${cluster.node(4).port}`
const run = (line: string, input = '') => runCommand([...line.split(' '), '-b', bootstrap], { input })
const json = async (line: string) => JSON.parse((await run(`${line} --json`)).stdout)
const plan = (replicas: number[]) => JSON.stringify({ partitions: [{ topic: 'orders', partition: 0, replicas }] })
const warningKinds = async () => (await json('status')).warnings?.map(({ kind }) => kind)

t.test('a plan that loses a rack needs a confirmation, and status warns until a rebalance repairs it', async (t) => {
  await run('topic create orders --partitions 1 -r 3')
  t.equal((await run('reassign execute - --wait', plan([1, 2, 3]))).code, 0)
  t.strictSame(await warningKinds(), [])
  const unconfirmed = { code: 2, stderr: containing('leave 1 partition (orders/0) in fewer racks than before') }
  assertMatch(t, await run('cluster decommission 3'), unconfirmed)
  assertMatch(t, await run('reassign execute - --wait', plan([1, 2, 4])), unconfirmed)
  t.strictSame((await json('cluster rebalance')).partitions, [], 'nothing was moved or cordoned')

  t.equal((await run('reassign execute - --wait --yes', plan([1, 2, 4]))).code, 0)
  const warned = await until('the cluster is healthy', () => run('status').then((one) => one.code === 0 && one))
  assertMatch(t, warned.stdout, containing(`rack "a".\n    Fix: samsa cluster rebalance --bootstrap ${bootstrap}\n`))
  t.equal((await run('status --fail-on-warning')).code, 1)
  t.equal((await run('cluster rebalance')).code, 0)
  await until('there is no warning', async () => (await run('status --fail-on-warning')).code === 0)
})

t.test('maintenance mode keeps the quorum away from a node, and admits only one node', async (t) => {
  const { id } = cluster.controller
  const [other, third] = [1, 2, 3].filter((voter) => voter !== id)
  t.equal((await run('cluster maintenance enable 9')).code, 5)
  t.strictSame(await json(`cluster maintenance enable ${id}`), { node: id, maintenance: true, warnings: [] })
  t.not((await json('status')).quorum.leaderId, id)
  t.strictSame(await warningKinds(), ['maintenance'])
  assertMatch(t, await run(`cluster maintenance enable ${other}`), { code: 6, stderr: containing(`disable ${id}`) })
  await run(`quorum transfer ${id}`)
  await until(
    'the node hands over again',
    () => cluster.node(id).log.split('in maintenance mode: transferring').length > 2,
  )
  await until('another node leads', async () => [other, third].includes((await json('status')).quorum?.leaderId))

  await cluster.node(id).stop()
  assertMatch(t, await run(`cluster maintenance disable ${id} --wait 0.1`), { code: 3, stderr: /is not running/ })
  assertMatch(t, await run(`cluster maintenance enable ${other} --wait 0.1`), { code: 3, stderr: /lose its majority/ })
})
