/** Tests the input of reassignment plans. */
import t from 'tap'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { currentAssignments } from '../../lib/client/reassign/assignments.ts'
import { createPatientCluster } from '../support/patient-cluster.ts'

t.test('a reassignment that ends between two requests does not raise the replication factor', async (t) => {
  const cluster = await createPatientCluster({ topics: { orders: { partitions: 1 } } })
  const client = openCluster({ bootstrapServers: cluster.bootstrap })
  t.teardown(() => (client.close(), cluster.stop()))
  const topic = await client.topic('orders')
  const whileMoving = { ...topic, partitions: [{ ...topic.partitions[0], replicas: [1, 2] }] }
  t.strictSame(await currentAssignments(client, [whileMoving], 30_000, 'removing'), [
    { topic: 'orders', partition: 0, replicas: [1] },
  ])
})
