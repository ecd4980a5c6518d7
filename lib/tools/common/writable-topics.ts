/** Waits for new topics and partitions. */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import { ResponseError, isTransient } from '../../client/errors.ts'
import { exit, Failure } from './failure.ts'

/**
 * Waits until the metadata shows each topic with at least the given number of partitions, all of which have a leader.
 * The partitions below `firstNew` need no leader.
 */
export async function untilWritable(
  cluster: Cluster,
  partitionCounts: ReadonlyMap<string, number>,
  timeoutMs: number,
  firstNew: (topic: string) => number = () => 0,
): Promise<readonly TopicInfo[]> {
  const names = [...partitionCounts.keys()]
  if (names.length === 0) return []
  return cluster
    .retry(
      timeoutMs,
      async () => {
        const { topics, answeredBy } = await cluster.metadata(names)
        for (const topic of topics) {
          const about = { topic: topic.name }
          if (topic.error !== 'NONE') throw new ResponseError(topic.error, answeredBy, null, about)
          const isShort = topic.partitions.length < (partitionCounts.get(topic.name) ?? 1)
          if (
            isShort ||
            topic.partitions.some(({ partition, leader }) => leader < 0 && partition >= firstNew(topic.name))
          )
            throw new ResponseError('LEADER_NOT_AVAILABLE', answeredBy, null, about)
        }
        const byName = new Map(topics.map((topic) => [topic.name, topic]))
        return names.flatMap((name) => byName.get(name) ?? [])
      },
      isTransient,
    )
    .catch((error: unknown) => {
      if (!(error instanceof ResponseError) || error.error !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      const what = names.length === 1 ? `topic "${names.join()}" was` : `${names.length} topics were`
      const message = `${what} created, but broker ${error.broker} has not caught up with the metadata yet.`
      throw new Failure(exit.unreachable, message, {
        advice: '"samsa status" shows its lag, "samsa logs" may show why.',
        cause: error,
      })
    })
}
