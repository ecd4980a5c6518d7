/** Creates the topics that workers and connectors need. */
import { describeConfigs } from '../../client/admin/configs.ts'
import { createTopics, type NewTopic } from '../../client/admin/topics.ts'
import type { Cluster, TopicInfo } from '../../client/cluster.ts'

const timeoutMs = 30_000

/** Creates a topic unless it exists. A count of -1 selects the cluster default. Throws KafkaError. */
export async function ensureTopic(cluster: Cluster, topic: NewTopic): Promise<TopicInfo> {
  const { name } = topic
  // Check first, so that users without permission to create topics can use existing ones.
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata([name]))
  if (topics.find((info) => info.name === name)?.error === 'UNKNOWN_TOPIC_OR_PARTITION') {
    const [outcome] = await createTopics(cluster, [topic], timeoutMs)
    if (outcome?.error !== undefined && outcome.error.error !== 'TOPIC_ALREADY_EXISTS') throw outcome.error
  }
  return cluster.retryTopic(timeoutMs, () => cluster.topic(name))
}

/** Returns a topic's `max.message.bytes`, or Infinity if the user is not allowed to describe its configs. */
export async function maxBytes(cluster: Cluster, topic: string): Promise<number> {
  const name = 'max.message.bytes'
  const entries = await describeConfigs(cluster, { type: 'topic', name: topic }, timeoutMs, [name]).catch(() => [])
  return Number(entries[0]?.value ?? Infinity)
}
