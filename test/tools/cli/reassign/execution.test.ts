/** Waiting for a reassignment, when the brokers that respond have metadata of different ages. */
import t from 'tap'
import { waitForMoves } from '../../../../lib/tools/cli/reassign/execution.ts'

t.test('a partition that gains replicas is not reported as reassigned before they are in sync', async (t) => {
  let polls = 0
  // The broker that lists the reassignments never learns of this one.
  const stale = { request: async () => ({ errorCode: 0, topics: [] }) }
  const partition = () => ({ partition: 0, replicas: [1, 2, 3], isr: polls < 2 ? [1] : [1, 2, 3] })
  const cluster = {
    retry: (_, attempt) => attempt(),
    anyBroker: async () => stale,
    metadata: async () => ({ topics: [{ name: 't', partitions: [partition()] }] }),
    delay: async () => void polls++,
  }
  const states = await waitForMoves(
    cluster,
    [{ topic: 't', partition: 0, before: [1], replicas: [1, 2, 3] }],
    60_000,
    1000,
  )
  t.strictSame([[...states.values()], polls], [['done'], 2])
})
