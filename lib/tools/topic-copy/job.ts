/** The request to copy a topic, and the names that follow from it. */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis } from '../../common/ids.ts'
import { failureOf } from '../common/failure.ts'

/** The phases of a copy that can take long. */
export type Phase = 'scanning' | 'copying' | 'verifying'

/** A copy of one topic into another topic of the same cluster. */
export interface CopyJob {
  readonly cluster: Cluster
  readonly source: string
  readonly target: string
  /** The partition count of the target. */
  readonly partitions: number
  /** The replication factor of a new target. The default is the source's. */
  readonly replicationFactor: number | undefined
  readonly timeoutMs: Millis
  /** Stops the copy after its next commit. */
  readonly signal: AbortSignal
  /** Called with the number of offsets that a phase has read, and the number that it must read. */
  readonly onProgress: (phase: Phase, done: number, total: number) => void
  readonly onWarning: (message: string) => void
}

/** Returns the name of the group that stores the progress. It is also the transactional id. */
export function copyGroup({ target }: Pick<CopyJob, 'target'>): string {
  return `samsa-copy-${target}`
}

export function partitionsOf(topic: string, count: number): readonly NamedPartition[] {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }))
}

/** Returns the current metadata of the topics that exist. Throws Failure and KafkaError. */
export async function findTopics(job: CopyJob): Promise<Record<'source' | 'target', TopicInfo | undefined>> {
  const { cluster, source, target, timeoutMs } = job
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata([source, target]))
  const find = (name: string): TopicInfo | undefined => {
    const topic = topics.find((candidate) => candidate.name === name)
    if (topic === undefined || topic.error === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined
    if (topic.error !== 'NONE') throw failureOf(new ResponseError(topic.error, answeredBy), name)
    return topic
  }
  return { source: find(source), target: find(target) }
}
