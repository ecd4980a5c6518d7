/** Explains why a list lacks entries, for the field `incomplete` of a response. */
import { plural } from '../../common/quantities.ts'
import { type Kafka, timeoutMs } from './kafka.ts'

/**
 * Returns a warning if any selected topic has a partition without a leader. Each broker reports only on the partitions
 * that it leads, so a list would otherwise be silently incomplete. `entries` names what the list contains.
 */
export async function offlineNotice(
  { cluster }: Kafka,
  entries: string,
  topics: readonly string[] | null,
): Promise<string | undefined> {
  const metadata = await cluster.retry(timeoutMs, () => cluster.metadata(topics))
  const offline = metadata.topics.flatMap(({ name, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map(({ partition }) => `${name}/${partition}`),
  )
  if (offline.length === 0) return undefined
  return `Some ${entries} may be missing, because ${plural(offline.length, 'partition has', 'partitions have')} no leader, such as ${offline[0]}.`
}
