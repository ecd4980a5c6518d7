/** Reads the history of a topic's partitions from the metadata log of a Samsa node. */
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { describePartitionHistory as describePartitionHistoryApi } from '../../protocol/schemas/10002-describe-partition-history.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, checkCode, ClientError, shouldRetry } from '../errors.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'

/** An offset in the metadata log and its timestamp, which is -1 if it is unknown. */
export interface MetadataPosition {
  readonly offset: Offset
  readonly timestamp: Timestamp
}

/** The state of a partition at some point in time. Unknown fields are null. */
export interface PartitionState {
  /** The id of the leader, or -1 if there was none. */
  readonly leader: NodeId | null
  readonly replicas: readonly NodeId[] | null
  readonly isr: readonly NodeId[] | null
  readonly elr: readonly NodeId[] | null
  readonly lastKnownElr: readonly NodeId[] | null
  readonly addingReplicas: readonly NodeId[] | null
  readonly removingReplicas: readonly NodeId[] | null
}

/**
 * An event in a topic's history. `reason`, `fencing` and `election` are plain strings, because later releases may add
 * values.
 */
export type HistoryEvent = MetadataPosition &
  (
    | {
        readonly kind: 'created'
        readonly partition: number
        readonly leaderEpoch: number
        readonly after: PartitionState
      }
    | {
        readonly kind: 'changed'
        readonly partition: number
        /** The leader epoch after the change, or -1 if it is unknown. */
        readonly leaderEpoch: number
        readonly before: PartitionState
        readonly after: PartitionState
        readonly reason: string | null
        /** The node that caused the change, or -1 if there is none. */
        readonly because: NodeId
        readonly fencing: string | null
        readonly election: string | null
      }
    | { readonly kind: 'deleted' }
    /** `value` is null if the config was reset to its default. */
    | { readonly kind: 'configured'; readonly scope: string; readonly name: string; readonly value: string | null }
  )

/** The current state of a partition. */
export interface CurrentPartition {
  readonly partition: number
  readonly leaderEpoch: number
  readonly state: PartitionState
  /** When the leader was elected. The offset is -1 if that was before the start of the metadata log. */
  readonly leaderSince: MetadataPosition
  readonly isrSince: MetadataPosition
}

/** The current state of a broker that hosts replicas of the topic. */
export interface CurrentBroker {
  readonly brokerId: NodeId
  readonly state: 'alive' | 'fenced' | 'unregistered'
  readonly reason: string | null
  readonly since: MetadataPosition
  readonly isDiskFull: boolean
  readonly isShuttingDown: boolean
}

/** A topic's events, oldest first, and its current state. */
export interface TopicHistory {
  readonly events: readonly HistoryEvent[]
  /** Older events were omitted because of `maxEvents`. */
  readonly isCutOff: boolean
  /** The position from which the history is complete, or null if the metadata log is empty. */
  readonly logStart: MetadataPosition | null
  readonly partitions: readonly CurrentPartition[]
  readonly minInsyncReplicas: number
  readonly brokers: readonly CurrentBroker[]
  /** Address of the broker that responded. */
  readonly answeredBy: string
}

/** A filter for history events. */
export interface HistoryQuery {
  readonly topic: string
  /** The partition, or undefined for all partitions. */
  readonly partition: number | undefined
  /** The earliest wall-clock time to include, or -1 for no limit. */
  readonly since: Timestamp
  readonly maxEvents: number
}

/** After this many closed connections, assume that the brokers do not support the API. */
const maxClosed = 3

/**
 * Fetches all pages of a topic's history from one broker, and starts over on another if that broker fails. Brokers
 * other than Samsa close the connection; see `isHistoryUnsupported`. `source` provides that broker.
 */
export async function describeHistory(
  cluster: Cluster,
  query: HistoryQuery,
  timeoutMs: Millis,
  source: Cluster = cluster,
): Promise<TopicHistory> {
  let closed = 0
  const history = await source.retry(
    timeoutMs,
    async () => fetchPages(await source.anyBroker(), query, timeoutMs),
    (error) => {
      if (error instanceof ClientError && error.kind === 'closed') closed++
      return closed < maxClosed && shouldRetry(error)
    },
  )
  return withOlderEvents(cluster, query, history)
}

/** A broker that was down for hours lacks the events of that time, which are the ones that explain its absence. */
async function withOlderEvents(cluster: Cluster, query: HistoryQuery, history: TopicHistory): Promise<TopicHistory> {
  const start = history.logStart?.offset ?? 0
  const newer = history.events.filter(({ offset }) => offset >= start)
  const rest = { ...query, maxEvents: query.maxEvents - newer.length }
  if (start === 0 || rest.maxEvents <= 0) return history
  const others = await askEveryBroker(cluster, async (connection) =>
    connection.address === history.answeredBy
      ? []
      : [await fetchPages(connection, rest, optionalRequest.timeoutMs, start)],
  ).catch(() => [])
  const all = [history, ...others]
  const byPlace = new Map(all.flatMap(({ events }) => events.map((event) => [placeOf(event), event] as const)))
  const older = [...byPlace.values()].filter(({ offset }) => offset < start).sort((a, b) => a.offset - b.offset)
  const [logStart = null] = all.flatMap((part) => part.logStart ?? []).sort((a, b) => a.offset - b.offset)
  const isCutOff = older.length > rest.maxEvents || all.some((part) => part.isCutOff)
  return { ...history, events: [...older.slice(-rest.maxEvents), ...newer], logStart, isCutOff }
}

/** Identifies an event. All brokers derive the same events. */
function placeOf(event: HistoryEvent): string {
  return `${event.offset} ${event.kind} ${'partition' in event ? event.partition : 'name' in event ? event.name : ''}`
}

async function fetchPages(
  connection: Awaited<ReturnType<Cluster['broker']>>,
  { topic, partition = -1, since, maxEvents }: HistoryQuery,
  timeoutMs: Millis,
  before: Offset = -1,
): Promise<TopicHistory> {
  const events: HistoryEvent[] = []
  let beforeOffset = before
  let first: Page | undefined
  for (;;) {
    const input = { topic, partition, sinceMs: since, beforeOffset, maxEvents: maxEvents - events.length }
    const page = await connection.request(describePartitionHistoryApi, input, { timeoutMs, unadvertised: true })
    // Only the first page is checked: an older page may predate the topic, which is not an error.
    if (first === undefined) checkCode(page.errorCode, connection.address, page.errorMessage)
    events.unshift(...page.events.map((event) => eventOf(event, connection.address)))
    first ??= page
    const oldest = page.events[0]?.offset
    const hasMore =
      page.isCutOff && oldest !== undefined && (beforeOffset < 0 || oldest < beforeOffset) && events.length < maxEvents
    if (!hasMore) return toHistory(first, events, page.isCutOff, connection.address)
    beforeOffset = oldest
  }
}

type Page = ResponseOf<typeof describePartitionHistoryApi>

function toHistory(page: Page, events: readonly HistoryEvent[], isCutOff: boolean, answeredBy: string): TopicHistory {
  const { logStart, minInsyncReplicas } = page
  return {
    events,
    isCutOff,
    logStart,
    minInsyncReplicas,
    answeredBy,
    partitions: page.partitions.map(({ partition, leaderEpoch, state, leaderSince, isrSince }) => ({
      partition,
      leaderEpoch,
      state: stateOf(state),
      leaderSince,
      isrSince,
    })),
    brokers: page.brokers.map((broker) => ({
      ...broker,
      state: broker.state === 'alive' || broker.state === 'fenced' ? broker.state : 'unregistered',
    })),
  }
}

function stateOf({ leader, ...state }: Page['partitions'][number]['state']): PartitionState {
  return { ...state, leader: leader < -1 ? null : leader }
}

const unknownState: PartitionState = {
  leader: null,
  replicas: null,
  isr: null,
  elr: null,
  lastKnownElr: null,
  addingReplicas: null,
  removingReplicas: null,
}

function eventOf(event: Page['events'][number], broker: string): HistoryEvent {
  const { offset, timestamp, kind, partition, leaderEpoch, reason, because, fencing, election } = event
  const position = { offset, timestamp }
  const before = event.before === null ? unknownState : stateOf(event.before)
  const after = event.after === null ? unknownState : stateOf(event.after)
  switch (kind) {
    case 'created':
      return { ...position, kind, partition, leaderEpoch, after }
    case 'changed':
      return { ...position, kind, partition, leaderEpoch, before, after, reason, because, fencing, election }
    case 'deleted':
      return { ...position, kind }
    case 'configured':
      return {
        ...position,
        kind,
        scope: event.configScope ?? '',
        name: event.configName ?? '',
        value: event.configValue,
      }
    default:
      throw new ClientError('corrupt', `Broker ${broker} returned an event that this release does not know: ${kind}.`)
  }
}

/** Returns whether an error means that the brokers do not support this API. Apache Kafka closes the connection. */
export function isHistoryUnsupported(error: unknown): boolean {
  if (error instanceof ClientError) return error.kind === 'closed'
  return error instanceof ResponseError && error.error === 'UNSUPPORTED_VERSION'
}
