/**
 * Reads a group's history of members and offset commits from `__consumer_offsets`, which clients can consume like any
 * other topic. Compaction removes older records, so the history may cover only a few minutes.
 */
import type { Millis, NamedPartitions, Offset, ProducerId, Timestamp, TopicId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { isControl, isTransactional, producerId } from '../../common/record-batch.ts'
import { codec } from '../../protocol/codec.ts'
import {
  consumerGroupKey,
  consumerMemberKey,
  consumerMemberValue,
  currentAssignmentValue,
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
} from '../../protocol/coordinator-records.ts'
import { readVersioned } from '../../protocol/prefixed-message.ts'
import { DecodeError, Reader } from '../../protocol/reader.ts'
import { activePartitions, streamsMemberValue, streamsRecordTypes } from '../../protocol/streams-records.ts'
import { readAssignment } from '../../protocol/consumer-protocol.ts'
import { type ConsumedRecord, decodeBatch, type FetchedBatch } from '../consumer/fetched-batches.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { Commit, GroupHistory, MemberLife } from './group-evidence.ts'

const types = {
  offsetCommit: 1,
  groupMetadata: 2,
  consumerGroup: 3,
  consumerMember: 5,
  currentAssignment: 8,
  ...streamsRecordTypes,
} as const

type OpenLife = { -readonly [Key in keyof MemberLife]: MemberLife[Key] }
type Identity = Omit<MemberLife, 'from' | 'to' | 'partitions'>

/** Builds the history of one group from the batches of `__consumer_offsets`, read with `readUncommitted`. */
export class GroupLog {
  /** The offset of the next record to read, or undefined if nothing has been read yet. */
  position: Offset | undefined
  /** Topic names by id. The records of consumer groups identify topics by id. */
  topicNames: ReadonlyMap<TopicId, string> = new Map()
  readonly #groupId: string
  readonly #commits = new Map<string, Commit[]>()
  readonly #lives: OpenLife[] = []
  readonly #rebalances: Timestamp[] = []
  readonly #aborts: Timestamp[] = []
  readonly #alive = new Map<string, OpenLife>()
  readonly #topics = new Set<string>()
  /** The commits of open transactions, which take effect only when their transaction commits. */
  readonly #pending = new Map<ProducerId, (Commit & NamedPartition)[]>()
  /** The encoded topology of a streams group. */
  #topology: Buffer | null = null

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  /** The topics that have had a commit or an assigned member. */
  get topics(): ReadonlySet<string> {
    return this.#topics
  }

  /** Returns the commits of a partition that have taken effect, oldest first. */
  commitsOf(partition: NamedPartition): readonly Commit[] {
    return [...(this.#commits.get(partitionKey(partition)) ?? [])]
  }

  /** Returns a copy of the history that has been read so far. */
  history(): GroupHistory {
    return {
      lives: this.#lives.map((life) => ({ ...life })),
      rebalances: [...this.#rebalances],
      aborts: [...this.#aborts],
      pendingCommits: Array.from(this.#pending, ([id, commits]) => ({ producerId: id, at: commits[0]?.at ?? 0 })),
    }
  }

  /** Adds a batch. Records of other groups and undecodable records are skipped. */
  add(batch: FetchedBatch): void {
    const producer = isTransactional(batch.bytes) ? producerId(batch.bytes) : undefined
    const { records, nextOffset } = decodeBatch({ ...batch, skipped: false })
    this.position = nextOffset
    for (const record of records) {
      if (record.key === null) continue
      try {
        if (producer !== undefined && isControl(batch.bytes))
          this.#endTransaction(producer, record.key, record.timestamp)
        else this.#read(new Reader(record.key), record, producer)
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error
      }
    }
  }

  #endTransaction(producer: ProducerId, key: Buffer, at: Timestamp): void {
    const commits = this.#pending.get(producer)
    if (commits === undefined) return
    this.#pending.delete(producer)
    // The key of a marker consists of a version and a type, which is 0 for an abort.
    if (key.length < 4 || key.readInt16BE(2) === 0) this.#aborts.push(at)
    else for (const commit of commits) addTo(this.#commits, partitionKey(commit), { at, offset: commit.offset })
  }

  #read(key: Reader, { value, timestamp: at }: ConsumedRecord, producer: ProducerId | undefined): void {
    const type = key.int16()
    switch (type) {
      case types.offsetCommit: {
        const { group, ...partition } = codec(offsetCommitKey, 0).decode(key)
        if (group !== this.#groupId) return
        const offset = readVersioned(offsetCommitValue, value, (commit) => commit.offset)
        if (offset === null) return void this.#commits.delete(partitionKey(partition))
        if (producer !== undefined) addTo(this.#pending, producer, { ...partition, at, offset })
        else addTo(this.#commits, partitionKey(partition), { at, offset })
        return
      }
      case types.groupMetadata:
        if (codec(groupMetadataKey, 0).decode(key).group === this.#groupId) this.#readGeneration(value, at)
        return
      case types.streamsTopology:
        if (codec(consumerGroupKey, 0).decode(key).groupId === this.#groupId)
          this.#topology = value && Buffer.from(value)
        return
      case types.streamsGroup:
      case types.consumerGroup:
        if (codec(consumerGroupKey, 0).decode(key).groupId === this.#groupId) this.#rebalances.push(at)
        return
      case types.streamsMember:
      case types.streamsAssignment:
      case types.consumerMember:
      case types.currentAssignment: {
        const { groupId, memberId } = codec(consumerMemberKey, 0).decode(key)
        if (groupId !== this.#groupId) return
        if (value === null) return this.#end(memberId, at)
        const begin = (member: Omit<Identity, 'memberId' | 'sessionTimeoutMs'>): void =>
          this.#begin({ ...member, memberId, sessionTimeoutMs: null }, at)
        if (type === types.consumerMember) return void readVersioned(consumerMemberValue, value, begin)
        if (type === types.streamsMember) return void readVersioned(streamsMemberValue, value, begin)
        if (type === types.streamsAssignment) return this.#assign(memberId, activePartitions(value, this.#topology))
        const owned = readVersioned(currentAssignmentValue, value, (current) => current.assignedPartitions) ?? []
        const named = owned.map(({ topicId, partitions }) => ({
          topic: this.topicNames.get(topicId) ?? topicId,
          partitions,
        }))
        this.#assign(memberId, named)
      }
    }
  }

  #readGeneration(value: Buffer | null, at: Timestamp): void {
    const members = readVersioned(groupMetadataValue, value, (group) => group.members) ?? []
    this.#rebalances.push(at)
    const ids = new Set(members.map(({ memberId }) => memberId))
    for (const memberId of [...this.#alive.keys()]) if (!ids.has(memberId)) this.#end(memberId, at)
    for (const { rebalanceTimeout, sessionTimeout, assignment, ...member } of members) {
      const rebalanceTimeoutMs: Millis = rebalanceTimeout < 0 ? sessionTimeout : rebalanceTimeout
      this.#begin({ ...member, rebalanceTimeoutMs, sessionTimeoutMs: sessionTimeout }, at)
      this.#assign(member.memberId, readAssignment(assignment) ?? [])
    }
  }

  #assign(memberId: string, assignment: readonly NamedPartitions[]): void {
    const life = this.#alive.get(memberId)
    if (life === undefined) return
    for (const { topic } of assignment) this.#topics.add(topic)
    life.partitions = assignment.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => partitionKey({ topic, partition })),
    )
  }

  #begin({ memberId, clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs }: Identity, from: Timestamp): void {
    if (this.#alive.has(memberId)) return
    const life = {
      memberId,
      clientId,
      clientHost,
      rebalanceTimeoutMs,
      sessionTimeoutMs,
      from,
      to: null,
      partitions: [],
    }
    this.#lives.push(life)
    this.#alive.set(memberId, life)
  }

  #end(memberId: string, at: Timestamp): void {
    const life = this.#alive.get(memberId)
    if (life === undefined) return
    life.to = at
    this.#alive.delete(memberId)
  }
}
