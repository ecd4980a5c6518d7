/** Provides the recent events to live views, and then each new event. */
import type { Millis, Offset } from '../../common/ids.ts'
import { isHistoryUnsupported } from '../admin/history.ts'
import type { Cluster } from '../cluster.ts'
import { type EventPage, EventReader } from './event-reader.ts'

/** The backoff after no broker has supported the request. Apache Kafka logs an error for each attempt. */
export const unsupportedMs: Millis = 60_000

const recentMs: Millis = 24 * 3_600_000
const timeoutMs: Millis = 5000

/**
 * Yields pages until the client is closed. It yields `unsupported` and ends if the brokers provide no events, as those
 * of Apache Kafka. Throws ResponseError and ReplacedClusterError.
 */
export async function* recentEvents(
  cluster: Cluster,
  from: Offset,
): AsyncGenerator<EventPage | 'unsupported', void, void> {
  const since = cluster.deps.clock.now() - recentMs
  const reader = new EventReader(cluster, { from, since, wantsRecords: false })
  const recent = (page: EventPage): EventPage => {
    return { ...page, events: page.events.filter(({ timestamp }) => timestamp < 0 || timestamp >= since) }
  }
  try {
    for await (const page of reader.stored(timeoutMs)) yield recent(page)
  } catch (error) {
    if (isHistoryUnsupported(error)) return yield 'unsupported'
    // The follower waits for a cluster that is down, and throws any other error again.
  }
  for await (const page of reader.follow()) if (page !== undefined) yield recent(page)
}
