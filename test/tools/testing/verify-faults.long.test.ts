/** Tests that `verify()` injects the faults that need several nodes. */
import { connect, type Socket } from 'node:net'
import t from 'tap'
import { Consumer, Producer } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'

t.test('verify injects kill-all', async (t) => {
  const cluster = await createCluster({ nodes: 3 })
  t.teardown(() => cluster.stop())
  const client = { bootstrapServers: cluster.bootstrap }
  const startWorker = () => {
    const producer = new Producer(client)
    const consumer = new Consumer({ ...client, groupId: 'worker', topics: ['in'], autoOffsetReset: 'earliest' })
    const running = consumer.forEach(async ({ key, value }) => {
      await producer.send('out', { key, value })
    })
    return async () => {
      await consumer.close()
      await running
      await producer.close()
    }
  }
  const sockets: Socket[] = []
  const reset = (): void => {
    for (const { hostname, port } of cluster.brokers.map((address) => new URL(`tcp://${address}`)))
      sockets.push(
        connect(Number(port), hostname)
          .on('error', () => undefined)
          .resume(),
      )
  }
  await cluster.verify(
    { in: 'in', out: 'out', expect: 'at-least-once', seconds: 4, seed: 1, faults: ['kill-all'], reset },
    startWorker,
  )
  t.strictSame(
    sockets.map((socket) => socket.destroyed),
    [true, true, true],
  )
})
