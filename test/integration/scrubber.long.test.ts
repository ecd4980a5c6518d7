/** Corruption in a copy that no consumer reads is found and repaired without an operator. */
import t from 'tap'
import { Admin, Producer } from '../../lib/client/index.ts'
import { assertMatch } from '../support/assertions.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { range } from '../support/range.ts'
import { until } from '../support/waiting.ts'
import { damageSegment } from './damage-segment.ts'

const limitMs = 300_000

t.test('a flipped byte in a segment file of a follower is repaired', async (t) => {
  const cluster = await startCluster({ set: { 'samsa.scrub.interval.ms': '1000' } })
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
  t.teardown(() => Promise.all([admin.close(), producer.close()]).then(() => cluster.end()))
  const run = (words: string) => runCommand([...words.split(' '), '--bootstrap', bootstrapServers])
  const partitionOf = async () => (await admin.describeTopic('orders')).partitions[0]
  await admin.createTopic('orders', { partitions: 1, replicationFactor: 3 })
  for (const index of range(8)) await producer.send('orders', [{ value: `order ${index} `.padEnd(500_000, 'x') }])
  const follower = cluster.node(((await partitionOf()).leader % 3) + 1)
  await until('a segment file has the record', () => damageSegment(follower.dataDir, 'order 6 '), limitMs)

  const report = await until(
    'the repair has ended',
    async () => {
      const { stdout, stderr } = await run('status')
      return (stdout + stderr).includes('no known corruption any more') && stdout + stderr
    },
    limitMs,
  )
  assertMatch(
    t,
    report,
    new RegExp(`node ${follower.id} has found 1 corrupt log, most recently orders-0 at offset 6: the checksum`),
  )
  await until('all replicas are in sync', async () => (await partitionOf()).isr.length === 3, limitMs)
  assertMatch(t, await run('storage verify orders'), { code: 0 })
  await until('status shows the age of a pass', async () =>
    /Last complete scrub: .* ago/.test((await run('status')).stdout),
  )
})

t.test('corruption of the only copy is a problem across restarts, until its records are deleted', async (t) => {
  const cluster = await startCluster({ roles: ['broker,controller'], set: { 'samsa.scrub.bytes.per.second': '0' } })
  const node = cluster.node(1)
  const bootstrapServers = `127.0.0.1:${node.port}`
  const producer = new Producer({ bootstrapServers })
  t.teardown(() => producer.close().then(() => cluster.end()))
  const run = (words: string) => runCommand([...words.split(' '), '--bootstrap', bootstrapServers])
  const isReported = async () => {
    const { code, stdout } = await run('status')
    return code !== 0 && stdout.includes('Node 1 has 1 corrupt log: orders-0 at offsets 6 to 6.')
  }
  await run('topic create orders --partitions 1')
  for (const index of range(8)) await producer.send('orders', [{ value: `order ${index} `.padEnd(500_000, 'x') }])
  await until('a segment file has the record', () => damageSegment(node.dataDir, 'order 6 '), limitMs)
  assertMatch(t, await run('storage verify orders'), { code: 1 })
  await until('status reports the finding', isReported)
  await node.stop()
  await node.start()
  await until('status reports the finding after a restart', isReported)
  assertMatch(t, await run('topic empty orders --yes'), { code: 0 })
  await until('the cluster is healthy', async () => (await run('status')).code === 0)
})
