/** Creates topics in which every node leads two partitions. */
import { setTimeout as sleep } from 'node:timers/promises'
import { throwError } from '../../../lib/client/admin/changes.ts'
import { describeQuorum } from '../../../lib/client/admin/quorum.ts'
import { createTopics, deleteTopics } from '../../../lib/client/admin/topics.ts'
import { until } from '../../support/waiting.ts'
import { ids } from './hosts.ts'
import { clientOf } from './nodes.ts'

export const assignments = [0, 1, 2, 3, 4, 5].map((partition) => ids.map((id) => ((id + partition) % 3) + 1))

/** Creates a topic once all nodes can hold it, and returns the active controller. */
export async function prepare(topic: string): Promise<number> {
  const client = clientOf(...ids)
  const isWhole = async (): Promise<boolean> => {
    const created = await createTopics(
      client,
      [{ name: topic, partitions: -1, replicationFactor: -1, configs: {}, assignments }],
      5000,
    )
    throwError(created.filter(({ error }) => error?.error !== 'TOPIC_ALREADY_EXISTS'))
    const [{ partitions = [] } = {}] = (await client.metadata([topic])).topics
    if (partitions.some(({ leader, replicas, isr }) => leader !== replicas[0] || isr.length < 3))
      await deleteTopics(client, [topic], 5000)
    return (
      partitions.length > 0 &&
      partitions.every(({ leader, replicas, isr }) => leader === replicas[0] && isr.length === 3)
    )
  }
  await until(
    'the cluster is whole',
    () =>
      sleep(500)
        .then(isWhole)
        .catch(() => false),
    300_000,
  )
  return (await describeQuorum(client, 10_000).finally(() => client.close())).leaderId
}
