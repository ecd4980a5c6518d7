/** Looks up topics that a command needs. */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import { failureOf, noSuchTopic } from './failure.ts'

/** Returns the named topics, or all topics if `names` is null. Throws Failure if one is missing or access is denied. */
export async function existingTopics(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: number,
): Promise<readonly TopicInfo[]> {
  const uniqueNames = names === null ? null : [...new Set(names)]
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(uniqueNames))
  const failed = topics.find(({ error }) => error !== 'NONE')
  if (failed === undefined) return topics
  throw failed.error === 'INVALID_TOPIC_EXCEPTION'
    ? noSuchTopic(failed.name)
    : failureOf(new ResponseError(failed.error, answeredBy), failed.name)
}
