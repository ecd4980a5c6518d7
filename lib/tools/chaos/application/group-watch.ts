/**
 * Watches the offset commits and the members of the groups that read an application's topics. Both are read from
 * `__consumer_offsets`. The group's coordinator is queried for the reason why a member left.
 */
import type { Cluster } from '../../../client/cluster.ts'
import { readAssignment } from '../../../protocol/consumer-protocol.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { clientActivity } from '../../../client/explain/client-activity.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Millis, NamedPartitions, Offset, Timestamp, TopicId } from '../../../common/ids.ts'
import { codec } from '../../../protocol/codec.ts'
import {
  consumerGroupKey,
  consumerMemberKey,
  currentAssignmentValue,
  groupMetadataKey,
  groupMetadataValue,
  offsetCommitKey,
  offsetCommitValue,
} from '../../../protocol/coordinator-records.ts'
import { readVersioned } from '../../../protocol/prefixed-message.ts'
import { DecodeError, Reader } from '../../../protocol/reader.ts'
import { activePartitions, streamsRecordTypes } from '../../../protocol/streams-records.ts'
import type { CommitEvent, GoneEvent, MembersEvent } from '../core/application/events.ts'
import { placeName } from '../core/application/observation.ts'
import { delay } from '../../../io/delay.ts'
import { removeMembers } from '../eviction.ts'
import { Follower } from './follower.ts'

const offsetsTopic = '__consumer_offsets'

/** The record types of `__consumer_offsets`, by the version number in their keys. */
const types = { offsetCommit: 1, groupMetadata: 2, currentAssignment: 8, ...streamsRecordTypes } as const

/**
 * The maximum expected delay before a record is read. An older timestamp means that a fault has skewed the
 * coordinator's clock.
 */
const maxLagMs: Millis = 1500

/** The session timeout of groups that use the consumer protocol (KIP-848), where the brokers configure it. */
const defaultSessionMs: Millis = 45_000

/** The history to which group events are written. */
export interface GroupLog {
  now(): Millis
  add(event: CommitEvent | MembersEvent | GoneEvent): void
  trouble(who: string, error: unknown): void
}

type Member = MembersEvent['members'][number]

interface Group {
  readonly type: 'classic' | 'consumer' | 'streams'
  members: readonly Member[]
  readonly gone: Set<string>
}

/** Records the commits and the membership changes of an application's groups. */
export class GroupWatch {
  readonly #cluster: Cluster
  readonly #adminClient: Cluster
  readonly #topics: ReadonlyMap<TopicId, string>
  readonly #log: GroupLog
  readonly #wallClock: Timestamp
  readonly #groups = new Map<string, Group>()
  /** The committed offsets by partition and then by group. The group that committed last comes last. */
  readonly #committed = new Map<string, Map<string, Offset>>()
  #follower: Follower | undefined
  #hasStopped = false
  /** The time of the last offset commit. */
  committedAt: Millis = -Infinity
  /**
   * The longest time for which a dead member can block its group. Former members count too, because a member that dies
   * while it joins is never listed.
   */
  longestSessionMs: Millis = 0

  /** `topics` are the application's input topics. `adminClient` is a second client, for requests to coordinators. */
  constructor(
    cluster: Cluster,
    adminClient: Cluster,
    topics: ReadonlyMap<TopicId, string>,
    log: GroupLog,
    wallClock: Timestamp,
  ) {
    this.#cluster = cluster
    this.#adminClient = adminClient
    this.#topics = topics
    this.#log = log
    this.#wallClock = wallClock
  }

  /** Watches until `stop` is called. It first waits for the offsets topic, which the first group creates. */
  async run(): Promise<void> {
    const { clock } = this.#cluster.deps
    while (!this.#hasStopped) {
      const info = await this.#cluster.metadata([offsetsTopic]).catch(() => undefined)
      const partitions = info?.topics[0]?.partitions ?? []
      if (partitions.length > 0) {
        const startPositions = partitions.map(({ partition }) => ({ topic: offsetsTopic, partition, offset: 0 }))
        const onBatch = (_: unknown, chunk: RecordChunk): void => this.#readChunk(chunk)
        this.#follower = new Follower(this.#cluster, startPositions, onBatch, (error) =>
          this.#log.trouble('groups', error),
        )
        const polling = this.#pollDepartures()
        await this.#follower.run()
        await polling
        return
      }
      await delay(clock, 100)
    }
  }

  stop(): void {
    this.#hasStopped = true
    this.#follower?.stop()
  }

  /** The partitions that are currently assigned to a member. */
  get assigned(): ReadonlySet<string> {
    return new Set([...this.#groups.values()].flatMap(({ members }) => members.flatMap(({ partitions }) => partitions)))
  }

  /** The ids of the current members of all watched groups. */
  get members(): readonly string[] {
    return [...this.#groups.values()].flatMap(({ members }) => members.map(({ id }) => id))
  }

  /** The groups that have committed offsets for the application's topics. */
  get committers(): ReadonlySet<string> {
    return new Set([...this.#committed.values()].flatMap((offsets) => [...offsets.keys()]))
  }

  /**
   * Returns the lowest committed offset among the groups that are assigned the partition. If no group is, returns the
   * most recently committed offset.
   */
  committedOf(partitionName: string): Offset | undefined {
    const offsets = this.#committed.get(partitionName) ?? new Map<string, Offset>()
    const owners = [...this.#groups].filter(([, { members }]) =>
      members.some(({ partitions }) => partitions.includes(partitionName)),
    )
    return owners.length === 0 ? [...offsets.values()].at(-1) : Math.min(...owners.map(([id]) => offsets.get(id) ?? 0))
  }

  /** Returns whether the committed offset of a record's partition is past the record. */
  hasCommitted(record: NamedPartition & { readonly offset: Offset }): boolean {
    return record.offset < (this.committedOf(placeName(record)) ?? 0)
  }

  /**
   * Removes dead members without waiting for their sessions to expire. Until then, their partitions cannot be assigned
   * to other members or to the restarted process.
   */
  async remove(isDead: (member: string) => boolean): Promise<void> {
    for (const [groupId, { members, type }] of this.#groups) {
      const dead = members.map(({ id }) => id).filter(isDead)
      await removeMembers(this.#adminClient, groupId, type, dead)
    }
  }

  /** The ids of the watched groups. */
  get ids(): readonly string[] {
    return [...this.#groups.keys()]
  }

  /** Returns the members whose connections closed between these times. */
  disconnected(from: Millis, to: Millis): ReadonlySet<string> {
    return new Set(this.#disconnected.filter(({ t }) => t >= from && t <= to).map(({ member }) => member))
  }

  readonly #disconnected: GoneEvent[] = []
  /** The encoded topologies of streams groups. */
  readonly #topologies = new Map<string, Buffer | null>()

  #readChunk({ partition, records }: RecordChunk): void {
    for (const { key, value, timestamp } of records) {
      if (key === null) continue
      try {
        const reader = new Reader(key)
        this.#read(reader.int16(), reader, value, this.#timeOf(timestamp), partition)
      } catch (error) {
        if (!(error instanceof DecodeError)) throw error
      }
    }
  }

  #timeOf(timestamp: Timestamp): Millis {
    const now = this.#log.now()
    const t = timestamp - this.#wallClock
    return t <= now && (t >= now - maxLagMs || t < 0) ? t : now
  }

  #read(type: number, key: Reader, value: Buffer | null, t: Millis, partition: number): void {
    switch (type) {
      case types.offsetCommit: {
        const { group, ...topicPartition } = codec(offsetCommitKey, 0).decode(key)
        if (![...this.#topics.values()].includes(topicPartition.topic)) return
        const offset = readVersioned(offsetCommitValue, value, (commit) => commit.offset) ?? -1
        const offsets = this.#committed.get(placeName(topicPartition)) ?? new Map<string, Offset>()
        if (offsets.get(group) === offset) return
        offsets.delete(group)
        if (offset >= 0) this.#committed.set(placeName(topicPartition), offsets.set(group, offset))
        this.committedAt = this.#log.now()
        this.#log.add({ e: 'commit', t, group, ...topicPartition, offset: Math.max(-1, offset) })
        return
      }
      case types.groupMetadata: {
        const { group } = codec(groupMetadataKey, 0).decode(key)
        const members = readVersioned(groupMetadataValue, value, (metadata) => metadata.members) ?? []
        this.#recordMembers(
          group,
          'classic',
          members.map(({ memberId, sessionTimeout, rebalanceTimeout, assignment }) => ({
            id: memberId,
            // The Java client and librdkafka send max.poll.interval.ms as the rebalance timeout.
            sessionMs: rebalanceTimeout > 0 ? Math.min(sessionTimeout, rebalanceTimeout) : sessionTimeout,
            partitions: this.#partitionNames(readAssignment(assignment) ?? []),
          })),
          t,
          partition,
        )
        return
      }
      case types.streamsTopology:
        this.#topologies.set(codec(consumerGroupKey, 0).decode(key).groupId, value && Buffer.from(value))
        return
      case types.streamsAssignment:
      case types.currentAssignment: {
        const { groupId, memberId } = codec(consumerMemberKey, 0).decode(key)
        const groupType = type === types.streamsAssignment ? 'streams' : 'consumer'
        const owned =
          groupType === 'streams'
            ? value && activePartitions(value, this.#topologies.get(groupId) ?? null)
            : readVersioned(currentAssignmentValue, value, (current) =>
                current.assignedPartitions.map((assigned) => ({
                  topic: this.#topics.get(assigned.topicId) ?? '',
                  partitions: assigned.partitions,
                })),
              )
        const others = (this.#groups.get(groupId)?.members ?? []).filter(({ id }) => id !== memberId)
        const member = { id: memberId, sessionMs: defaultSessionMs, partitions: this.#partitionNames(owned ?? []) }
        this.#recordMembers(groupId, groupType, owned === null ? others : [...others, member], t, partition)
      }
    }
  }

  #partitionNames(assignment: readonly NamedPartitions[]): readonly string[] {
    const read = new Set(this.#topics.values())
    return assignment
      .filter(({ topic }) => read.has(topic))
      .flatMap(({ topic, partitions }) => partitions.map((partition) => placeName({ topic, partition })))
  }

  /** Records a membership change. Groups that read only other topics are ignored. */
  #recordMembers(groupId: string, type: Group['type'], members: readonly Member[], t: Millis, partition: number): void {
    const group = this.#groups.get(groupId)
    if (group === undefined && members.every(({ partitions }) => partitions.length === 0)) return
    if (group === undefined) this.#groups.set(groupId, { type, members, gone: new Set() })
    else group.members = members
    this.longestSessionMs = Math.max(this.longestSessionMs, ...members.map(({ sessionMs }) => sessionMs))
    const coordinator = this.#cluster.knownTopic(offsetsTopic)?.partitions[partition]?.leader ?? -1
    this.#log.add({ e: 'members', t, group: groupId, coordinator, members })
  }

  /**
   * Polls the coordinators for departed members. Only the coordinator knows why a member left, and it forgets the
   * reason when it restarts.
   */
  async #pollDepartures(): Promise<void> {
    while (!this.#hasStopped) {
      for (const [groupId, { gone }] of this.#groups) {
        const coordinator = await new GroupCoordinator(this.#adminClient, groupId).nodeId().catch(() => undefined)
        if (coordinator === undefined) continue
        const activity = await clientActivity(this.#adminClient, groupId, { coordinator, members: [] }).catch(
          () => undefined,
        )
        for (const { memberId, how, reason, at } of activity?.ended ?? []) {
          if (gone.has(memberId + how)) continue
          gone.add(memberId + how)
          const event = { e: 'gone', t: at - this.#wallClock, group: groupId, member: memberId, how, reason } as const
          if (how === 'disconnected') this.#disconnected.push(event)
          this.#log.add(event)
        }
      }
      await delay(this.#cluster.deps.clock, 250)
    }
  }
}
