/** Predicts which records of a running cluster retention will delete at its next check, because of their age. */
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { type TimeSpan, timestampOfAge } from '../../../common/data-age.ts'
import { enumeration } from '../../../common/enumeration.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { printable } from '../../../common/printable.ts'
import { count, plural } from '../../../common/quantities.ts'

const maxNames = 5

/** The upper bound of the records that retention will delete from a topic. */
export interface ExpiredTopic {
  readonly topic: string
  readonly records: number
}

/** The records to consider. By default, these are all records of all topics. */
export interface ExpiryScope {
  readonly topics?: readonly string[] | null
  readonly periods?: readonly TimeSpan[]
  /** Omits the records that had already expired at this time. */
  readonly since?: Timestamp
}

/** Returns a clause that names the topics and the number of their records. */
export function deletionText(topics: readonly ExpiredTopic[]): string {
  const total = topics.reduce((sum, { records }) => sum + records, 0)
  const names = topics.map(({ topic, records }) => (topics.length === 1 ? topic : `${topic} (${count(records)})`))
  return `retention will delete up to ${plural(total, 'record')} of ${namesOf(names)}`
}

/** Returns a sentence with the command that keeps the records. `flag` selects the cluster. */
export function keepingAdvice(topics: readonly ExpiredTopic[], flag = ''): string {
  const [name, each] =
    topics.length === 1 ? [topics[0]?.topic, ''] : ['TOPIC', ' for each topic, or with a pattern and --yes']
  return `To keep them, run "samsa config set topic ${name} retention.ms=-1${flag}" now${each}.`
}

/** Lists the first few names. */
export function namesOf(names: readonly string[]): string {
  const others = names.length > maxNames ? [`${count(names.length - maxNames)} more`] : []
  return enumeration([...names.slice(0, maxNames).map(printable), ...others])
}

/** Counts the expired offsets. Retention deletes only whole segments, which may be fewer. Throws KafkaError. */
export async function expiredTopics(
  cluster: Cluster,
  { topics: selected = null, periods = [], since }: ExpiryScope,
  timeoutMs: Millis,
): Promise<readonly ExpiredTopic[]> {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(selected))
  const names = topics.map(({ name }) => name)
  const configs = await describeTopicsConfigs(cluster, names, ['cleanup.policy', 'retention.ms'], timeoutMs)
  const now = Date.now()
  const ranges = topics.flatMap(({ name: topic, partitions }) => {
    const valueOf = (key: string): string => configs.get(topic)?.find(({ name }) => name === key)?.value ?? ''
    const retentionMs = Number(valueOf('retention.ms'))
    const cutoffAt = (time: Timestamp): Timestamp => timestampOfAge(time, retentionMs, periods)
    if (!valueOf('cleanup.policy').includes('delete') || retentionMs < 0 || cutoffAt(now) <= 0) return []
    const from = since === undefined || cutoffAt(since) < 0 ? earliestTimestamp : cutoffAt(since)
    // Retention skips a partition without a leader.
    return partitions.flatMap(({ partition, leader }) =>
      leader < 0 ? [] : { topic, partition, from, to: cutoffAt(now) },
    )
  })
  const lookUp = (timestampOf: (range: (typeof ranges)[number]) => Timestamp) =>
    listOffsets(
      cluster,
      ranges.map((range) => ({ ...range, timestamp: timestampOf(range) })),
      timeoutMs,
    )
  const [froms, tos, ends] = await Promise.all([
    lookUp(({ from }) => from),
    lookUp(({ to }) => to),
    lookUp(() => latestTimestamp),
  ])
  const expired = new Map<string, number>()
  for (const [index, { topic, offset: end }] of ends.entries()) {
    // The offset is -1 if no record is as new as the timestamp.
    const [from = end, to = end] = [froms[index], tos[index]].map((found) =>
      found === undefined || found.offset < 0 ? undefined : found.offset,
    )
    if (to > from) expired.set(topic, (expired.get(topic) ?? 0) + to - from)
  }
  return [...expired].map(([topic, records]) => ({ topic, records })).sort((a, b) => b.records - a.records)
}
