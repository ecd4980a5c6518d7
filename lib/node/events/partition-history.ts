/** Selects the history of one topic's partitions from the events: their changes, and configs that affect elections. */
import type { NodeId, Offset, Timestamp } from '../../common/ids.ts'
import {
  type ConfigEvent,
  hasSameNodes,
  type LogPosition,
  type MetadataEvent,
  type NodeEvent,
  type PartitionChange,
  partitionChangesOf,
  type PartitionsEvent,
  type TopicEvent,
  withPartitions,
} from '../../common/metadata-events.ts'
import { forEachStep, type Steps } from '../../common/steps.ts'

type Cause = Pick<PartitionsEvent, 'reason' | 'because' | 'fencing'>

/** A change to a partition, or to its whole topic. */
export type PartitionEvent = LogPosition &
  (
    | ({ readonly kind: 'created' | 'changed' } & PartitionChange & Cause)
    | ({ readonly kind: 'deleted' } & Pick<TopicEvent, 'topicId'>)
    | ({ readonly kind: 'configured'; readonly scope: 'topic' | 'cluster' } & Pick<ConfigEvent, 'name' | 'value'>)
  )

/** The current state of a broker, and the log position at which it entered that state. */
export interface BrokerStatus extends LogPosition {
  readonly state: 'fenced' | 'alive' | 'unregistered'
  /** The reason why the broker was fenced, or null if it has only just registered. */
  readonly reason: string | null
}

/** A query for the history of a topic. */
export interface HistoryQuery {
  readonly topic: string
  /** The partition to query, or undefined for all partitions. */
  readonly partition: number | undefined
  /**
   * The timestamp of the oldest event to return, or -1 for no limit. Events without a timestamp are always included.
   */
  readonly since: Timestamp
  /** The offset before which to return events, or undefined for no limit. */
  readonly before: Offset | undefined
  /** Maximum number of events. The newest are returned. */
  readonly maxEvents: number
}

/** The result of a query. */
export interface HistoryResult {
  /** The events, oldest first. */
  readonly events: readonly PartitionEvent[]
  /** True if older events were omitted. To get them, query again with `before` set to the offset of the first event. */
  readonly isCutOff: boolean
  /** The position from which the history is complete up to `before`, or undefined if the log is empty. */
  readonly logStart: LogPosition | undefined
  /** The status of each broker, keyed by broker id. */
  readonly brokers: ReadonlyMap<NodeId, BrokerStatus>
  /**
   * The position at which each partition got its current leader and its current ISR. A partition is absent if that
   * happened before `logStart`.
   */
  readonly leaderSince: ReadonlyMap<number, LogPosition>
  readonly isrSince: ReadonlyMap<number, LogPosition>
}

const electionConfigs: readonly string[] = ['min.insync.replicas', 'unclean.leader.election.enable']

const brokerStates: Readonly<Partial<Record<NodeEvent['change'], BrokerStatus['state']>>> = {
  registered: 'fenced',
  restarted: 'fenced',
  fenced: 'fenced',
  unfenced: 'alive',
  unregistered: 'unregistered',
}

/** Evaluates one query. Add all events in order, and then call `finish`. */
export class PartitionHistory {
  readonly #query: HistoryQuery
  readonly #brokers = new Map<NodeId, BrokerStatus>()
  readonly #leaderSince = new Map<number, LogPosition>()
  readonly #isrSince = new Map<number, LogPosition>()
  /** Most events are dropped again, so events of single partitions are only created for the result. */
  #parts: { readonly offset: Offset; readonly count: number; events(): readonly PartitionEvent[] }[] = []
  #hasTopic = false
  #logStart: LogPosition | undefined

  constructor(query: HistoryQuery) {
    this.#query = query
  }

  /** Adds all events of the next entries. */
  *add(events: readonly MetadataEvent[]): Steps {
    yield* forEachStep(events, (event) => this.#process(event))
    let count = 0
    const last = this.#parts.findLast((part) => (count += part.count) > this.#query.maxEvents)
    if (last === undefined) return
    this.#parts = this.#parts.filter(({ offset }) => offset >= last.offset)
  }

  /** Returns the result. Changes of cluster configs are no history of a topic that has never existed. */
  finish(exists: boolean): HistoryResult {
    const events = exists || this.#hasTopic ? this.#parts.flatMap((part) => part.events()) : []
    return {
      events: newest(events, this.#query.maxEvents),
      isCutOff: events.length > this.#query.maxEvents,
      logStart: this.#logStart,
      brokers: this.#brokers,
      leaderSince: this.#leaderSince,
      isrSince: this.#isrSince,
    }
  }

  #process(event: MetadataEvent): void {
    const position = { offset: event.offset, timestamp: event.timestamp }
    if (this.#logStart === undefined || this.#logStart.offset === event.offset) this.#logStart = position
    switch (event.kind) {
      case 'gap':
        if (event.offset < (this.#query.before ?? Infinity)) this.#logStart = { offset: event.endOffset, timestamp: -1 }
        // Any of these states may have changed within the gap.
        for (const since of [this.#brokers, this.#leaderSince, this.#isrSince]) since.clear()
        return
      case 'node': {
        const state = brokerStates[event.change]
        if (state !== undefined) this.#brokers.set(event.nodeId, { ...position, state, reason: event.reason })
        return
      }
      case 'topic':
        return this.#topicChanged(position, event)
      case 'leader':
      case 'isr':
      case 'reassignment':
        return this.#partitionsChanged(position, event)
      case 'config':
        return this.#configured(position, event)
      default:
    }
  }

  #topicChanged(position: LogPosition, { topic, topicId, change, changes }: TopicEvent): void {
    if (topic !== this.#query.topic) return
    // Configs from before the topic was created are not part of its history.
    if (change === 'created' && !this.#hasTopic) this.#parts = []
    this.#hasTopic = true
    if (change === 'deleted') this.#add(position, 1, () => [{ ...position, kind: 'deleted', topicId }])
    this.#partitionsChanged(position, { reason: null, because: null, fencing: null, changes })
  }

  #partitionsChanged(position: LogPosition, event: Omit<PartitionsEvent, 'kind'>): void {
    const { topic: name, partition: queried } = this.#query
    const { reason, because } = event
    // A large failover takes several entries, of which only one has the reason for the fencing.
    const fencing =
      event.fencing ?? (reason === 'brokerFenced' ? this.#brokers.get(because ?? -1)?.reason : null) ?? null
    const selected = withPartitions(event, ({ topic, partitions }) =>
      topic === name ? partitions.filter(([index]) => index === (queried ?? index)) : [],
    )
    if (selected === undefined) return
    this.#hasTopic = true
    let count = 0
    for (const { before, after, topics } of selected.changes) {
      const isNewIsr = before === null || !hasSameNodes(before.isr, after.isr)
      for (const [partition] of topics.flatMap(({ partitions }) => partitions)) {
        if (before?.leader !== after.leader) this.#leaderSince.set(partition, position)
        if (isNewIsr) this.#isrSince.set(partition, position)
        count++
      }
    }
    this.#add(position, count, () =>
      partitionChangesOf(selected)
        .sort((a, b) => a.partition - b.partition)
        .map((change) =>
          Object.assign(change, position, { reason, because, fencing }, change.before ? changed : created),
        ),
    )
  }

  #configured(position: LogPosition, { resourceType, resourceName, name, value }: ConfigEvent): void {
    if (!electionConfigs.includes(name)) return
    const isTopic = resourceType === 'topic' && resourceName === this.#query.topic
    if (!isTopic && !(resourceType === 'broker' && resourceName === '')) return
    this.#add(position, 1, () => [
      { ...position, kind: 'configured', scope: isTopic ? 'topic' : 'cluster', name, value },
    ])
  }

  #add({ offset, timestamp }: LogPosition, count: number, events: () => readonly PartitionEvent[]): void {
    const { since, before = Infinity } = this.#query
    if (offset < before && (timestamp === -1 || timestamp >= since)) this.#parts.push({ offset, count, events })
  }
}

const [created, changed] = [{ kind: 'created' }, { kind: 'changed' }] as const

/** Returns the newest events. An entry that would be cut in two is omitted, so the next query returns it in full. */
function newest(events: readonly PartitionEvent[], count: number): readonly PartitionEvent[] {
  if (events.length <= count) return events
  const split = events[events.length - count - 1]?.offset
  const whole = events.filter(({ offset }, i) => i >= events.length - count && offset !== split)
  // If a single entry has more than `count` events, return all of them, because the next query could not make progress.
  return whole.length > 0 ? whole : events.filter(({ offset }) => offset === split)
}
