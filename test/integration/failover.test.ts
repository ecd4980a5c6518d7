/** Kills and restarts the processes of a real three-node cluster. The long tier has many more such scenarios. */
import t from 'tap'
import { Consumer, Producer, text } from '../../lib/client/index.ts'
import { assertMatch } from '../support/assertions.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { range } from '../support/range.ts'
import { take, within } from '../support/waiting.ts'

t.test('acknowledged records survive a kill of the controller, and then of all nodes', async (t) => {
  const cluster = await startCluster({ set: { 'min.insync.replicas': '2' } })
  t.teardown(() => cluster.end())
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const { controller, nodes } = cluster
  assertMatch(t, await controller.create('orders', 60_000, 3, 3), { topicId: /./ })
  const producer = new Producer({ bootstrapServers })
  const writeToAll = (value) => Promise.all(range(3).map((partition) => producer.send('orders', { partition, value })))

  await writeToAll('healthy')
  await controller.kill()
  await writeToAll('one down')
  await controller.start()
  await writeToAll('one restarted')
  await Promise.all(nodes.map((node) => node.kill()))
  await Promise.all(nodes.map((node) => node.start()))
  await writeToAll('all restarted')
  await producer.close()

  const consumer = new Consumer({ bootstrapServers, topics: ['orders'], autoOffsetReset: 'earliest', value: text })
  const records = await within('all records are read', take(consumer, 12)).finally(() => consumer.close())
  t.strictSame(
    range(3).map((index) => records.filter(({ partition }) => partition === index).map(({ value }) => value)),
    Array(3).fill(['healthy', 'one down', 'one restarted', 'all restarted']),
  )
})
