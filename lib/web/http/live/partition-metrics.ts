/**
 * Live partition metrics: each replica's log end offset, the high watermark, and the offsets that groups have
 * committed. Each broker is polled separately, so an unresponsive node makes only its own values stale.
 */
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import { eachGroup, listGroups } from '../../../client/admin/groups.ts'
import { highWatermarks, replicaEnds } from '../../../client/admin/replica-ends.ts'
import type { PartitionDescription } from '../../../client/admin/partitions.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, NodeId, Offset, Timestamp } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { Topology } from './topology.ts'

/** The interval for polling a broker while partitions are changing. `quietMs` applies while they are idle. */
const busyMs: Millis = 200
const quietMs: Millis = 1000
/** Partitions count as idle after this long without a change. */
const idleAfterMs: Millis = 3000
/**
 * The interval for fetching committed offsets. `groupsMs` is the interval for finding the groups that consume the
 * watched topics.
 */
const readersMs: Millis = 500
const quietReadersMs: Millis = 2000
const groupsMs: Millis = 5000
const quietGroupsMs: Millis = 20_000
const maxGroups = 100

/** The partitions `first` to `last` of a topic. */
export interface WatchedTopic {
  readonly topic: string
  readonly first: number
  readonly last: number
}

/** The current metrics of a partition. */
export interface PartitionMetrics
  extends NamedPartition, Pick<PartitionDescription, 'leader' | 'leaderEpoch' | 'replicas' | 'isr'> {
  /** The high watermark, or null until the leader has reported it. */
  readonly highWatermark: Offset | null
  /** Log end offsets keyed by node. A node that has never responded is omitted. */
  readonly ends: Readonly<Record<NodeId, Offset>>
  /** Committed offsets keyed by group. */
  readonly readers: Readonly<Record<string, Offset>>
}

/** The partitions that have changed since the previous event. */
export interface PartitionsEvent {
  readonly at: Timestamp
  /** The time of each node's last response. */
  readonly heardAt: Readonly<Record<NodeId, Timestamp>>
  readonly partitions: readonly PartitionMetrics[]
}

/** Polls the metrics of the watched partitions. */
export class PartitionMetricsReader {
  readonly #kafka: Kafka
  readonly #topology: Topology
  readonly #watched: readonly WatchedTopic[]
  readonly #ends = new Map<NodeId, ReadonlyMap<string, Offset>>()
  readonly #highWatermarks = new Map<string, Offset>()
  readonly #heardAt = new Map<NodeId, Timestamp>()
  /** The brokers with a request in flight. `#nextPollAt` holds the time at which each broker may be polled again. */
  readonly #polling = new Set<NodeId>()
  readonly #nextPollAt = new Map<NodeId, Millis>()
  readonly #sent = new Map<string, string>()
  #readers: ReadonlyMap<string, ReadonlyMap<string, Offset>> = new Map()
  #groups: readonly string[] = []
  #groupsAt: Millis = -Infinity
  /** Cached, so that each group's coordinator is looked up only once. */
  readonly #coordinators = new Map<string, GroupCoordinator>()
  #readersAt: Millis = -Infinity
  #isReadingGroups = false
  #changedAt: Millis

  constructor(kafka: Kafka, topology: Topology, watched: readonly WatchedTopic[]) {
    this.#kafka = kafka
    this.#topology = topology
    this.#watched = watched
    this.#changedAt = kafka.deps.clock.monotonic()
  }

  /**
   * Starts polling the brokers that are due and, without waiting for them, returns what has changed since the last
   * call.
   */
  async next(): Promise<PartitionsEvent> {
    const topics = await this.#topology.topics()
    const partitions = this.#watched.flatMap(({ topic, first, last }) =>
      (topics.get(topic)?.partitions ?? []).slice(first, last + 1).map((partition) => ({ topic, ...partition })),
    )
    const { clock } = this.#kafka.deps
    const now = clock.monotonic()
    const nodes = new Set(partitions.flatMap(({ replicas }) => replicas))
    for (const id of nodes)
      if (!this.#polling.has(id) && now >= (this.#nextPollAt.get(id) ?? 0)) void this.#poll(id, partitions)
    if (!this.#isReadingGroups && now - this.#readersAt >= this.#intervalMs(readersMs, quietReadersMs))
      void this.#readGroups(partitions)
    const changed = partitions
      .map((partition) => this.#metricsFor(partition))
      .filter((partition) => this.#isNew(partition))
    if (changed.length > 0) this.#changedAt = now
    return { at: clock.now(), heardAt: Object.fromEntries(this.#heardAt), partitions: changed }
  }

  #intervalMs(whileBusy: Millis, whileQuiet = quietMs): Millis {
    return this.#kafka.deps.clock.monotonic() - this.#changedAt > idleAfterMs ? whileQuiet : whileBusy
  }

  async #poll(id: NodeId, all: readonly (NamedPartition & PartitionDescription)[]): Promise<void> {
    const { cluster, deps } = this.#kafka
    this.#polling.add(id)
    try {
      const led = all.filter(({ leader }) => leader === id)
      const [ends, marks] = await Promise.all([
        replicaEnds(
          cluster,
          id,
          all.filter(({ replicas }) => replicas.includes(id)),
        ),
        led.length === 0 ? new Map<string, Offset>() : highWatermarks(cluster, id, led),
      ])
      this.#ends.set(id, ends)
      for (const [key, offset] of marks) this.#highWatermarks.set(key, offset)
      this.#heardAt.set(id, deps.clock.now())
    } catch {
      // The node is down or unresponsive. Its last values are kept, and `heardAt` shows their age.
    } finally {
      this.#polling.delete(id)
      this.#nextPollAt.set(id, deps.clock.monotonic() + this.#intervalMs(busyMs))
    }
  }

  async #readGroups(partitions: readonly NamedPartition[]): Promise<void> {
    const { cluster, deps } = this.#kafka
    this.#isReadingGroups = true
    try {
      const isSearch = deps.clock.monotonic() - this.#groupsAt >= this.#intervalMs(groupsMs, quietGroupsMs)
      const names = isSearch
        ? (await listGroups(cluster, timeoutMs)).slice(0, maxGroups).map(({ groupId }) => groupId)
        : this.#groups
      const gone = isSearch ? [...this.#coordinators.keys()].filter((group) => !names.includes(group)) : []
      for (const group of gone) this.#coordinators.delete(group)
      const outcomes = await eachGroup(names, (name) => committedOffsets(this.#coordinatorOf(name), timeoutMs))
      const watchedKeys = new Set(partitions.map(partitionKey))
      this.#readers = new Map(
        outcomes.flatMap(({ name, result = [] }) => {
          const own = result.filter((commit) => watchedKeys.has(partitionKey(commit)))
          return own.length === 0
            ? []
            : [[name, new Map(own.map((commit) => [partitionKey(commit), commit.offset]))] as const]
        }),
      )
      this.#groups = [...this.#readers.keys()]
      if (isSearch) this.#groupsAt = deps.clock.monotonic()
    } catch {
      // Coordinators move when nodes fail. The next poll finds the new ones.
    } finally {
      this.#isReadingGroups = false
      this.#readersAt = deps.clock.monotonic()
    }
  }

  #coordinatorOf(group: string): GroupCoordinator {
    const coordinator = this.#coordinators.get(group) ?? new GroupCoordinator(this.#kafka.cluster, group)
    this.#coordinators.set(group, coordinator)
    return coordinator
  }

  #metricsFor({ topic, partition, leader, leaderEpoch, replicas, isr }: NamedPartition & PartitionDescription) {
    const key = partitionKey({ topic, partition })
    const lookUp = (offsets: ReadonlyMap<string, Offset> | undefined): readonly Offset[] => {
      const offset = offsets?.get(key)
      return offset === undefined ? [] : [offset]
    }
    return {
      topic,
      partition,
      leader,
      leaderEpoch,
      replicas,
      isr,
      highWatermark: this.#highWatermarks.get(key) ?? null,
      ends: Object.fromEntries(replicas.flatMap((id) => lookUp(this.#ends.get(id)).map((offset) => [id, offset]))),
      readers: Object.fromEntries(
        [...this.#readers].flatMap(([name, offsets]) => lookUp(offsets).map((committed) => [name, committed])),
      ),
    } satisfies PartitionMetrics
  }

  #isNew(metrics: PartitionMetrics): boolean {
    const key = partitionKey(metrics)
    const text = JSON.stringify(metrics)
    if (this.#sent.get(key) === text) return false
    this.#sent.set(key, text)
    return true
  }
}
