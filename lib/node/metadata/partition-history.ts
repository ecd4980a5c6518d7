/**
 * Reconstructs the history of partitions from the metadata log: leader changes and their reasons, ISR changes, and
 * configs that affect elections. State from before the start of the log is reported as unknown, except for epochs,
 * which are derived by counting back from the current epochs.
 */
import {
  type LeaderEpoch,
  type NodeId,
  type Offset,
  type PartitionEpoch,
  partitionKey,
  type Timestamp,
  type TopicId,
} from '../../common/ids.ts'
import type { MetadataImage } from './image.ts'
import type {
  ConfigRecord,
  ElectionKind,
  FencingReason,
  MetadataRecord,
  PartitionChangeReason,
  PartitionChangeRecord,
  PartitionRecord,
  PartitionState,
} from './records.ts'
import { forEachStep, mapSteps, type Steps } from '../../common/steps.ts'

/** A position in the metadata log. The timestamp is -1 if unknown. */
export interface LogPosition {
  readonly offset: Offset
  readonly timestamp: Timestamp
}

/** An entry of the metadata log. */
export interface LogEntry extends LogPosition {
  readonly records: readonly MetadataRecord[]
}

/** A change to a partition. */
export type PartitionEvent = LogPosition & { readonly topicId: TopicId } & (
    | {
        readonly kind: 'created'
        readonly partition: number
        readonly after: PartitionState
        readonly leaderEpoch: LeaderEpoch
      }
    | {
        readonly kind: 'changed'
        readonly partition: number
        readonly before: PartitionState
        readonly after: PartitionState
        readonly leaderEpoch: LeaderEpoch
        readonly partitionEpoch: PartitionEpoch
        readonly reason: PartitionChangeReason | undefined
        readonly because: NodeId | undefined
        /** The reason why broker `because` was fenced, if fencing caused the change. */
        readonly fencing: FencingReason | undefined
        readonly election: ElectionKind | undefined
      }
    /** The topic was deleted. */
    | { readonly kind: 'deleted' }
    /** A topic or cluster config that affects elections was changed. An undefined value resets it to the default. */
    | {
        readonly kind: 'configured'
        readonly scope: 'topic' | 'cluster'
        readonly name: string
        readonly value: string | undefined
      }
  )

/** The current state of a broker, and the log position at which it entered that state. */
export interface BrokerStatus extends LogPosition {
  readonly brokerId: NodeId
  readonly state: 'fenced' | 'alive' | 'unregistered'
  /** The reason why the broker was fenced, or undefined if it has only just registered. */
  readonly reason: FencingReason | undefined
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
  /** Start of the log; undefined if it is empty. */
  readonly logStart: LogPosition | undefined
  /** The status of each broker, keyed by broker id. */
  readonly brokers: ReadonlyMap<NodeId, BrokerStatus>
  /**
   * The position at which each partition got its current leader and its current ISR. A partition is absent if that
   * happened before the start of the log.
   */
  readonly leaderSince: ReadonlyMap<number, LogPosition>
  readonly isrSince: ReadonlyMap<number, LogPosition>
}

const electionConfigs: readonly string[] = ['min.insync.replicas', 'unclean.leader.election.enable']

const unknownState: PartitionState = {
  leader: undefined,
  replicas: undefined,
  isr: undefined,
  elr: undefined,
  lastKnownElr: undefined,
  addingReplicas: undefined,
  removingReplicas: undefined,
}

/** Epochs that are counted from 0 at the start of the log. */
interface EpochCounts {
  leaderEpoch: number
  partitionEpoch: number
  /** True if the partition was created after the start of the log, so the counts are its real epochs. */
  isAbsolute: boolean
}

interface TrackedPartition {
  state: PartitionState
  readonly counted: EpochCounts
}

type Draft = PartitionEvent & { readonly tracked?: TrackedPartition }

/** Evaluates one query. Add all entries in order, and then call `finish`. */
export class PartitionHistory {
  readonly #query: HistoryQuery
  readonly #image: MetadataImage
  /** Ids of the topics that have had this name. */
  readonly #topicIds = new Set<TopicId>()
  readonly #partitions = new Map<string, TrackedPartition>()
  readonly #brokers = new Map<NodeId, BrokerStatus>()
  readonly #leaderSince = new Map<number, LogPosition>()
  readonly #isrSince = new Map<number, LogPosition>()
  #events: Draft[] = []
  #isCutOff = false
  #logStart: LogPosition | undefined

  /** `image` must be the state after the last entry to be added. */
  constructor(query: HistoryQuery, image: MetadataImage) {
    this.#query = query
    this.#image = image
    const topic = image.topicsByName.get(query.topic)
    if (topic !== undefined) this.#topicIds.add(topic.topicId)
  }

  /** Adds the next entry. Entries beyond the image are ignored. */
  *add({ offset, timestamp, records }: LogEntry): Steps {
    if (offset >= this.#image.endOffset) return
    const position = { offset, timestamp }
    this.#logStart ??= position
    // Track brokers first, because the record with the fencing reason may follow the partition changes that it caused.
    for (const record of records) this.#trackBroker(position, record)
    yield* forEachStep(records, (record) => this.#process(position, record))
    // Trim only between entries, because all events of a large entry may have to be kept.
    const { maxEvents } = this.#query
    if (this.#events.length >= 2 * maxEvents && this.#events.at(-1)?.offset === offset)
      this.#events = this.#newest(maxEvents)
  }

  /** Returns the result. */
  *finish(): Steps<HistoryResult> {
    // If the topic has never existed, return no events, even if cluster configs have changed.
    const isKnown = this.#topicIds.size > 0
    const events = isKnown
      ? yield* mapSteps(this.#newest(this.#query.maxEvents), (event) => this.#withEpochs(event))
      : []
    return {
      events,
      isCutOff: this.#isCutOff,
      logStart: this.#logStart,
      brokers: this.#brokers,
      leaderSince: this.#leaderSince,
      isrSince: this.#isrSince,
    }
  }

  #trackBroker(position: LogPosition, record: MetadataRecord): void {
    if (record.type === 'fenceBroker') {
      const { brokerId, fenced } = record
      this.#brokers.set(brokerId, {
        ...position,
        brokerId,
        state: fenced ? 'fenced' : 'alive',
        reason: fenced ? record.reason : undefined,
      })
    } else if (record.type === 'registerBroker') {
      const { brokerId, fenced } = record
      this.#brokers.set(brokerId, { ...position, brokerId, state: fenced ? 'fenced' : 'alive', reason: undefined })
    } else if (record.type === 'unregisterBroker') {
      this.#brokers.set(record.brokerId, {
        ...position,
        brokerId: record.brokerId,
        state: 'unregistered',
        reason: undefined,
      })
    }
  }

  #process(position: LogPosition, record: MetadataRecord): void {
    switch (record.type) {
      case 'topic':
        if (record.name !== this.#query.topic) return
        // Configs from before the topic was created are not part of its history.
        if (this.#partitions.size === 0) this.#events = this.#events.filter(({ kind }) => kind !== 'configured')
        this.#topicIds.add(record.topicId)
        return
      case 'removeTopic':
        if (this.#topicIds.has(record.topicId)) this.#add({ ...position, kind: 'deleted', topicId: record.topicId })
        return
      case 'partition':
        return this.#created(position, record)
      case 'partitionChange':
        return this.#changed(position, record)
      case 'config':
        return this.#configured(position, record)
      default:
    }
  }

  #isAskedFor({ topicId, partition }: { readonly topicId: TopicId; readonly partition: number }): boolean {
    const { partition: queried } = this.#query
    return this.#topicIds.has(topicId) && (queried === undefined || queried === partition)
  }

  #created(position: LogPosition, record: PartitionRecord): void {
    if (!this.#isAskedFor(record)) return
    const { topicId, partition, leaderEpoch, partitionEpoch } = record
    const { leader, replicas, isr, elr, lastKnownElr, addingReplicas, removingReplicas } = record
    const after = { leader, replicas, isr, elr, lastKnownElr, addingReplicas, removingReplicas }
    this.#partitions.set(partitionKey(record), {
      state: after,
      counted: { leaderEpoch, partitionEpoch, isAbsolute: true },
    })
    this.#leaderSince.set(partition, position)
    this.#isrSince.set(partition, position)
    this.#add({ ...position, kind: 'created', topicId, partition, after, leaderEpoch })
  }

  #changed(position: LogPosition, record: PartitionChangeRecord): void {
    if (!this.#isAskedFor(record)) return
    const { topicId, partition, reason, because, election } = record
    const tracked = this.#partitions.get(partitionKey(record)) ?? {
      state: unknownState,
      counted: { leaderEpoch: 0, partitionEpoch: 0, isAbsolute: false },
    }
    this.#partitions.set(partitionKey(record), tracked)
    const { state: before, counted } = tracked
    const after = applyChange(before, record)
    tracked.state = after
    counted.partitionEpoch++
    if (record.leader !== undefined) counted.leaderEpoch++
    if (record.leader !== undefined && record.leader !== before.leader) this.#leaderSince.set(partition, position)
    if (record.isr !== undefined && !sameNodes(record.isr, before.isr)) this.#isrSince.set(partition, position)
    // Skip a record that changes nothing. The controller writes such records only to invalidate older requests.
    if (record.leader === undefined && isSame(before, after)) return
    const brokerStatus = because === undefined ? undefined : this.#brokers.get(because)
    const fencing = reason === 'brokerFenced' && brokerStatus?.state === 'fenced' ? brokerStatus.reason : undefined
    const { leaderEpoch, partitionEpoch } = counted
    this.#add({
      ...position,
      kind: 'changed',
      topicId,
      partition,
      before,
      after,
      leaderEpoch,
      partitionEpoch,
      reason,
      because,
      fencing,
      election,
      tracked,
    })
  }

  #configured(position: LogPosition, { resourceType, resourceName, name, value }: ConfigRecord): void {
    if (!electionConfigs.includes(name)) return
    const isTopic = resourceType === 'topic' && resourceName === this.#query.topic
    if (!isTopic && !(resourceType === 'broker' && resourceName === '')) return
    this.#add({ ...position, kind: 'configured', topicId: '', scope: isTopic ? 'topic' : 'cluster', name, value })
  }

  #add(event: Draft): void {
    const { since, before } = this.#query
    if (before !== undefined && event.offset >= before) return
    if (event.timestamp !== -1 && event.timestamp < since) return
    this.#events.push(event)
  }

  /** Returns the newest events. An entry that would be cut in two is omitted, so the next query returns it in full. */
  #newest(count: number): Draft[] {
    const events = this.#events
    if (events.length <= count) return events
    this.#isCutOff = true
    const split = events[events.length - count - 1]?.offset
    const whole = events.filter(({ offset }, i) => i >= events.length - count && offset !== split)
    // If a single entry has more than `count` events, return all of them, because the next query could not make
    // progress.
    return whole.length > 0 ? whole : events.filter(({ offset }) => offset === split)
  }

  /** Converts the relative epoch counts of an event to real epochs. */
  #withEpochs(draft: Draft): PartitionEvent {
    const { tracked, ...event } = draft
    if (event.kind !== 'changed' || tracked === undefined || tracked.counted.isAbsolute) return event
    const now = this.#image.topicsById.get(event.topicId)?.partitions[event.partition]
    // The epochs of deleted topics are unknown.
    if (now === undefined) return { ...event, leaderEpoch: -1, partitionEpoch: -1 }
    const { counted } = tracked
    return {
      ...event,
      leaderEpoch: now.leaderEpoch - counted.leaderEpoch + event.leaderEpoch,
      partitionEpoch: now.partitionEpoch - counted.partitionEpoch + event.partitionEpoch,
    }
  }
}

function applyChange(before: PartitionState, change: PartitionChangeRecord): PartitionState {
  return {
    leader: change.leader ?? before.leader,
    replicas: change.replicas ?? before.replicas,
    isr: change.isr ?? before.isr,
    elr: change.elr ?? before.elr,
    lastKnownElr: change.lastKnownElr ?? before.lastKnownElr,
    addingReplicas: change.addingReplicas ?? before.addingReplicas,
    removingReplicas: change.removingReplicas ?? before.removingReplicas,
  }
}

/** Compares two states. Only the order of `replicas` matters, because the first replica is the preferred leader. */
function isSame(a: PartitionState, b: PartitionState): boolean {
  return (
    a.leader === b.leader &&
    a.replicas?.join() === b.replicas?.join() &&
    sameNodes(a.isr, b.isr) &&
    sameNodes(a.elr, b.elr) &&
    sameNodes(a.lastKnownElr, b.lastKnownElr) &&
    sameNodes(a.addingReplicas, b.addingReplicas) &&
    sameNodes(a.removingReplicas, b.removingReplicas)
  )
}

function sameNodes(a: readonly NodeId[] | undefined, b: readonly NodeId[] | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && a.length === b.length && a.every((id) => b.includes(id)))
}
