/** Reads the settings that decide whether topics can lose acknowledged records. */
import { describeTopicsConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { Millis } from '../../common/ids.ts'
import { durabilityConfigs, durabilityOf, type TopicDurability } from './core/durability.ts'

/** Describes these topics, or all that are not internal. Throws KafkaError. */
export async function topicDurabilities(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: Millis,
): Promise<readonly TopicDurability[]> {
  const { topics: all } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const topics = all.filter(({ internal, partitions }) => !internal && partitions.length > 0)
  const existing = topics.map(({ name }) => name)
  const configs = await describeTopicsConfigs(cluster, existing, Object.values(durabilityConfigs), timeoutMs)
  return topics.map(({ name, partitions }) => {
    const replicas = partitions.reduce((least, partition) => Math.min(least, partition.replicas.length), Infinity)
    return { name, ...durabilityOf(replicas, configs.get(name) ?? []) }
  })
}
