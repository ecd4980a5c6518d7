/** Creates a program's repartition and changelog topics. */
import type { Millis } from '../../../common/ids.ts'
import { createTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import type { InternalTopic } from '../core/types.ts'

const timeoutMs: Millis = 30_000

const configs = {
  // Repartition topics have no time-based retention, because their records are deleted once they are processed.
  repartition: { 'cleanup.policy': 'delete', 'retention.ms': '-1' },
  changelog: { 'cleanup.policy': 'compact' },
} as const

/** Creates the missing topics. Throws if creation fails or an existing topic has the wrong partition count. */
export async function createInternalTopics(cluster: Cluster, topics: readonly InternalTopic[]): Promise<void> {
  if (topics.length === 0) return
  const newTopics = topics.map(({ name, kind, partitions }) => ({
    name,
    partitions,
    replicationFactor: -1,
    configs: configs[kind],
  }))
  for (const { name, error } of await createTopics(cluster, newTopics, timeoutMs)) {
    if (error === undefined) continue
    if (error.error !== 'TOPIC_ALREADY_EXISTS') throw error
    const { partitions } = await cluster.retryTopic(timeoutMs, () => cluster.topic(name))
    const count = topics.find((topic) => topic.name === name)?.partitions
    if (count !== partitions.length)
      throw new ResponseError(
        'INVALID_PARTITIONS',
        '',
        `Topic "${name}" has ${partitions.length} partitions, but the program now needs ${count}. Its input topics have changed, so the records of one key may be in several partitions. Repartition them with keyBy, and start over with "samsa stream reset".`,
      )
  }
}
