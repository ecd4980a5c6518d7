/**
 * Reads a group's history of members and offset commits from `__consumer_offsets`, which clients can consume like any
 * other topic. Compaction removes older records, so the history may cover only a few minutes.
 */
import type { Millis, Offset, Timestamp, TopicId } from '../../common/ids.ts'
import { codec } from '../../protocol/codec.ts'
import {
  consumerMemberKey,
  consumerMemberValue,
  currentAssignmentValue,
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
} from '../../protocol/coordinator-records.ts'
import { partitionOfKey } from '../../common/partition-of-key.ts'
import { readVersioned } from '../../protocol/prefixed-message.ts'
import { DecodeError, Reader } from '../../protocol/reader.ts'
import type { Cluster } from '../cluster.ts'
import { type NamedPartitions, readAssignment } from '../consumer/consumer-protocol.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { readRanges, wholeRanges } from '../consumer/ranges.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'

/** An offset commit and its time. */
export interface Commit {
  readonly at: Timestamp
  readonly offset: Offset
}

/** The lifetime of a group member, from its first assignment until its removal. */
export interface MemberLife {
  readonly memberId: string
  readonly clientId: string
  /** The client's address, with a leading slash as in Kafka. */
  readonly clientHost: string
  readonly from: Timestamp
  /** When the member was removed, or null if it is still a member. */
  to: Timestamp | null
  readonly rebalanceTimeoutMs: Millis
  /** The partition keys of the member's latest assignment. */
  partitions: readonly string[]
}

/** The part of a group's history that compaction has not removed yet. */
export interface GroupLog {
  /** Commits by partition key, oldest first. Includes commits of open and aborted transactions. */
  readonly commits: ReadonlyMap<string, readonly Commit[]>
  /** Partitions that have had a commit or an assigned member. */
  readonly places: readonly NamedPartition[]
  /** The members, in the order in which they joined. */
  readonly lives: readonly MemberLife[]
  /** Times of assignment changes: one per generation in a classic group, and one per member in a consumer group. */
  readonly rebalances: readonly Timestamp[]
}

const offsetsTopic = '__consumer_offsets'
/** Maximum number of recent records to read, which amounts to a few megabytes. */
const maxOffsets = 50_000
const types = { offsetCommit: 1, groupMetadata: 2, consumerMember: 5, currentAssignment: 8 } as const

/**
 * Reads a group's history. `topics` maps topic ids to names. Throws ResponseError, such as TOPIC_AUTHORIZATION_FAILED,
 * and ClientError.
 */
export async function readGroupLog(
  cluster: Cluster,
  groupId: string,
  topics: ReadonlyMap<TopicId, string>,
  timeoutMs: Millis,
): Promise<GroupLog> {
  const { partitions } = await cluster.topic(offsetsTopic)
  const place = { topic: offsetsTopic, partition: partitionOfKey(groupId, partitions.length) }
  const [range] = await wholeRanges(cluster, [place], timeoutMs, 'readUncommitted')
  const reader = new GroupLogReader(groupId, topics)
  if (range === undefined) return reader
  const newest = { ...range, from: Math.max(range.from, range.to - maxOffsets) }
  const timeout = new AbortController()
  const timer = cluster.deps.clock.after(timeoutMs, () => timeout.abort())
  try {
    for await (const { records } of readRanges(cluster, [newest], false, timeout.signal, 'readUncommitted'))
      for (const record of records) reader.add(record)
  } finally {
    timer.cancel()
  }
  return reader
}

/** Builds the history of one group from the records of `__consumer_offsets`. */
export class GroupLogReader implements GroupLog {
  readonly commits = new Map<string, Commit[]>()
  readonly lives: MemberLife[] = []
  readonly rebalances: Timestamp[] = []
  readonly #groupId: string
  readonly #topics: ReadonlyMap<TopicId, string>
  readonly #alive = new Map<string, MemberLife>()
  readonly #places = new Map<string, NamedPartition>()

  constructor(groupId: string, topics: ReadonlyMap<TopicId, string>) {
    this.#groupId = groupId
    this.#topics = topics
  }

  get places(): readonly NamedPartition[] {
    return [...this.#places.values()]
  }

  /** Adds a record. Records of other groups and undecodable records are skipped. */
  add({ key, value, timestamp }: ConsumedRecord): void {
    if (key === null) return
    try {
      const reader = new Reader(key)
      this.#read(reader.int16(), reader, value, timestamp)
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
    }
  }

  #read(type: number, key: Reader, value: Buffer | null, at: Timestamp): void {
    switch (type) {
      case types.offsetCommit: {
        const { group, ...place } = codec(offsetCommitKey, 0).decode(key)
        if (group === this.#groupId)
          readVersioned(offsetCommitValue, value, ({ offset }) => this.#commit(place, { at, offset }))
        return
      }
      case types.groupMetadata: {
        if (codec(groupMetadataKey, 0).decode(key).group !== this.#groupId) return
        const members = readVersioned(groupMetadataValue, value, (group) => group.members) ?? []
        this.rebalances.push(at)
        const ids = new Set(members.map(({ memberId }) => memberId))
        for (const memberId of [...this.#alive.keys()]) if (!ids.has(memberId)) this.#end(memberId, at)
        for (const { rebalanceTimeout, sessionTimeout, assignment, ...member } of members) {
          const rebalanceTimeoutMs = rebalanceTimeout < 0 ? sessionTimeout : rebalanceTimeout
          const life = this.#begin({ ...member, rebalanceTimeoutMs }, at)
          life.partitions = (readAssignment(assignment) ?? []).flatMap((assigned) => this.#keysOf(assigned))
        }
        return
      }
      case types.consumerMember:
      case types.currentAssignment: {
        const { groupId, memberId } = codec(consumerMemberKey, 0).decode(key)
        if (groupId !== this.#groupId) return
        if (value === null) return this.#end(memberId, at)
        if (type === types.consumerMember)
          readVersioned(consumerMemberValue, value, (member) => this.#begin({ ...member, memberId }, at))
        else {
          this.rebalances.push(at)
          const life = this.#alive.get(memberId)
          const owned = readVersioned(currentAssignmentValue, value, (current) => current.assignedPartitions) ?? []
          if (life === undefined) return
          life.partitions = owned.flatMap(({ topicId, partitions }) =>
            this.#keysOf({ topic: this.#topics.get(topicId) ?? topicId, partitions }),
          )
        }
      }
    }
  }

  #commit(place: NamedPartition, commit: Commit): void {
    const commits = this.commits.get(partitionKey(place))
    if (commits !== undefined) return void commits.push(commit)
    this.commits.set(this.#keyOf(place), [commit])
  }

  #keysOf({ topic, partitions }: NamedPartitions): readonly string[] {
    return partitions.map((partition) => this.#keyOf({ topic, partition }))
  }

  #keyOf(place: NamedPartition): string {
    const key = partitionKey(place)
    this.#places.set(key, place)
    return key
  }

  #begin(member: Pick<MemberLife, 'memberId' | 'clientId' | 'clientHost' | 'rebalanceTimeoutMs'>, at: Timestamp) {
    const existing = this.#alive.get(member.memberId)
    if (existing !== undefined) return existing
    const { memberId, clientId, clientHost, rebalanceTimeoutMs } = member
    const life: MemberLife = { memberId, clientId, clientHost, rebalanceTimeoutMs, from: at, to: null, partitions: [] }
    this.lives.push(life)
    this.#alive.set(memberId, life)
    return life
  }

  #end(memberId: string, at: Timestamp): void {
    const life = this.#alive.get(memberId)
    if (life === undefined) return
    life.to = at
    this.#alive.delete(memberId)
  }
}
