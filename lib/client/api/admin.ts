/** The public admin client. */
import { electLeaders } from '../admin/brokers.ts'
import { throwError } from '../admin/changes.ts'
import { plainConfigs } from '../../common/config-value.ts'
import { alterConfigs, describeConfigs } from '../admin/configs.ts'
import { commitOffsets, deleteOffsets, fetchOffsets } from '../admin/group-offsets.ts'
import { deleteGroups, describeGroup } from '../admin/groups.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../admin/offsets.ts'
import { alterReassignments, listReassignments } from '../admin/reassignments.ts'
import { createPartitions, createTopics, deleteRecords, deleteTopics, describeCluster } from '../admin/topics.ts'
import type { Cluster } from '../cluster.ts'
import type { Subject } from '../subject.ts'
import { ResponseError, withResource } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import {
  checkInteger,
  checkList,
  checkName,
  checkPartition,
  checkPartitions,
  checkPosition,
} from './check-arguments.ts'
import { checkOptions } from './check-options.ts'
import type { AdminOptions } from './client-options.ts'
import { Lifetime } from './lifetime.ts'
import { withTimeLimit } from '../time-limit.ts'
import { openCluster } from './open-cluster.ts'
import type { Position, TopicPartition } from './records.ts'
import { isHiddenTopic } from '../../common/topic-names.ts'
import { listAllGroups } from '../admin/views.ts'

/** Settings for a new topic. Omitted settings use the cluster's defaults. */
export interface NewTopic {
  readonly partitions?: number
  readonly replicationFactor?: number
  /** Topic configs, such as `{ 'retention.ms': '7d', 'retention.bytes': '1GiB' }`. */
  readonly configs?: Readonly<Record<string, string>>
  /** Broker ids for each partition, preferred leader first. Replaces `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[]
  /** If true, the request is validated but the topic is not created. */
  readonly validateOnly?: boolean
}

/** A cluster's id, controller and brokers. */
export interface ClusterDescription {
  readonly clusterId: string | null
  readonly controllerId: number
  readonly brokers: readonly {
    readonly id: number
    readonly host: string
    readonly port: number
    readonly rack: string | null
  }[]
}

/** A topic and its partitions, sorted by partition number. */
export interface TopicDescription {
  readonly name: string
  /** The topic id. Brokers older than Kafka 2.8 return the zero UUID. */
  readonly id: string
  readonly internal: boolean
  readonly partitions: readonly {
    readonly partition: number
    /** The id of the leader, or -1 if the partition has no leader. */
    readonly leader: number
    readonly replicas: readonly number[]
    /** In-sync replicas. */
    readonly isr: readonly number[]
  }[]
}

/**
 * The topic, group or broker that a config belongs to. A broker's name is its id; the empty name selects the
 * cluster-wide broker defaults.
 */
export interface ConfigResource {
  readonly type: 'topic' | 'group' | 'broker'
  readonly name: string
}

/** A config with its effective value. */
export interface ConfigEntry {
  readonly name: string
  /** The value, or null if the config is sensitive or not set. */
  readonly value: string | null
  /**
   * Where the value comes from. `cluster` is the cluster-wide broker default, and `static` is a broker's startup
   * config.
   */
  readonly source: 'topic' | 'group' | 'broker' | 'cluster' | 'static' | 'default' | 'unknown'
  readonly readOnly: boolean
  readonly sensitive: boolean
}

/** A group, as returned by `listGroups`. */
export interface GroupListing {
  readonly groupId: string
  /** `consumer` for consumer groups, or an empty string for a group that only has committed offsets. */
  readonly protocolType: string
  /** The group state, such as Stable or Empty. Brokers older than Kafka 2.6 return an empty string. */
  readonly state: string
  /** The group type: `classic`, `consumer`, `share`, or another type that the cluster supports. */
  readonly type: string
}

/** A group and its members. */
export interface GroupDescription {
  readonly groupId: string
  readonly type: 'classic' | 'consumer' | 'share' | 'streams'
  /** The group state, such as Stable or Empty. */
  readonly state: string
  /** The partition assignor, or an empty string if the group has not selected one yet. */
  readonly assignor: string
  /** Id of the broker that coordinates the group. */
  readonly coordinator: number
  readonly members: readonly {
    readonly memberId: string
    readonly instanceId: string | null
    readonly clientId: string
    readonly clientHost: string
    readonly assignment: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
  }[]
}

/** A partition reassignment that is in progress. */
export interface Reassignment extends TopicPartition {
  /** All replicas, including the ones that are being added or removed. */
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}

function subjectOf({ type, name }: ConfigResource): Subject {
  return type === 'topic' ? { topic: name } : type === 'group' ? { group: name } : {}
}

/**
 * Manages topics, configs and groups. Methods throw KafkaError if a request fails, and TypeError for invalid arguments.
 * Close the client when you are done, or declare it with `await using`.
 */
export class Admin implements AsyncDisposable {
  readonly #cluster: Cluster
  readonly #timeoutMs: number
  readonly #lifetime: Lifetime

  /** Creates the client. It connects on first use. */
  constructor(options: AdminOptions) {
    checkOptions(options)
    const cluster = openCluster(options)
    this.#cluster = cluster
    this.#timeoutMs = options.timeoutMs ?? 60_000
    this.#lifetime = new Lifetime(options.signal, async () => cluster.close())
  }

  /** Returns the cluster's id, controller and brokers. */
  describeCluster(): Promise<ClusterDescription> {
    return this.#call(() => describeCluster(this.#cluster, this.#timeoutMs))
  }

  /** Creates a topic. Throws TOPIC_ALREADY_EXISTS if the name is taken. */
  createTopic(name: string, topic: NewTopic = {}): Promise<void> {
    return this.#call(
      async () => {
        checkName('name', name, 'createTopic(name, { partitions, replicationFactor, configs })')
        const { partitions = -1, replicationFactor = -1, assignments, validateOnly } = topic
        checkInteger('partitions', partitions, -Infinity)
        checkInteger('replicationFactor', replicationFactor, -Infinity)
        const configs = plainConfigs(topic.configs ?? {})
        const request = { name, partitions, replicationFactor, configs, ...(assignments && { assignments }) }
        throwError(await createTopics(this.#cluster, [request], this.#timeoutMs, validateOnly))
      },
      { topic: name },
    )
  }

  /** Deletes a topic. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist. */
  deleteTopic(name: string): Promise<void> {
    return this.#call(
      async () => {
        checkName('name', name, 'deleteTopic(name) for each topic')
        throwError(await deleteTopics(this.#cluster, [name], this.#timeoutMs))
      },
      { topic: name },
    )
  }

  /** Returns the names of the topics that the user may describe, excluding internal topics and `_schemas`. */
  listTopics(): Promise<string[]> {
    return this.#call(async () => {
      const { topics } = await this.#cluster.retry(this.#timeoutMs, () => this.#cluster.metadata(null))
      return topics
        .filter((topic) => !isHiddenTopic(topic))
        .map(({ name }) => name)
        .sort()
    })
  }

  /** Returns a topic's partitions, leaders and replicas. Throws UNKNOWN_TOPIC_OR_PARTITION if it does not exist. */
  describeTopic(name: string): Promise<TopicDescription> {
    const describe = async (): Promise<TopicDescription> => {
      const { topics, answeredBy } = await this.#cluster.metadata([name])
      const [topic] = topics
      if (topic?.error !== 'NONE')
        throw new ResponseError(topic?.error ?? 'UNKNOWN_TOPIC_OR_PARTITION', answeredBy, null, { topic: name })
      return topic
    }
    return this.#call(async () => {
      checkName('name', name, 'describeTopic(name) for each topic')
      return this.#cluster.retryTopic(this.#timeoutMs, describe)
    })
  }

  /** Adds partitions to a topic. `count` is the new total number of partitions. */
  createPartitions(topic: string, count: number): Promise<void> {
    return this.#call(
      async () => {
        checkName('topic', topic, 'createPartitions(topic, count)')
        checkInteger('count', count, -Infinity)
        throwError(await createPartitions(this.#cluster, [{ name: topic, count }], this.#timeoutMs))
      },
      { topic },
    )
  }

  /** Deletes all records before `nextOffset`, and returns the new log start offset. */
  async deleteRecords(position: Position): Promise<number> {
    checkPosition('position', position)
    const { topic, partition, nextOffset } = position
    return this.#call(() => deleteRecords(this.#cluster, topic, partition, nextOffset, this.#timeoutMs), { topic })
  }

  /** Returns a resource's configs, sorted by name. For a topic or a single broker, the result includes defaults. */
  describeConfigs(resource: ConfigResource): Promise<readonly ConfigEntry[]> {
    return this.#call(() => describeConfigs(this.#cluster, resource, this.#timeoutMs), subjectOf(resource))
  }

  /**
   * Changes the given configs and leaves all others unchanged. A null value resets a config to its inherited or default
   * value.
   */
  alterConfigs(resource: ConfigResource, configs: Readonly<Record<string, string | null>>): Promise<void> {
    return this.#call(async () => {
      const changes = Object.entries(plainConfigs(configs)).map(([name, value]) => ({ name, value }))
      await alterConfigs(this.#cluster, resource, changes, this.#timeoutMs)
    }, subjectOf(resource))
  }

  /**
   * Returns the earliest or latest offset of each partition, or the offset of the first record at or after a timestamp
   * (in milliseconds since the Unix epoch). `nextOffset` is -1 if there is no such record. With `read-committed`, the
   * latest offset is the last stable offset.
   */
  listOffsets(
    partitions: readonly TopicPartition[],
    target: 'earliest' | 'latest' | number,
    isolation: 'read-uncommitted' | 'read-committed' = 'read-uncommitted',
  ): Promise<Position[]> {
    return this.#call(async () => {
      const timestamp = target === 'earliest' ? earliestTimestamp : target === 'latest' ? latestTimestamp : target
      checkPartitions(partitions)
      checkInteger('target', timestamp, -Infinity, '"earliest", "latest" or a timestamp in milliseconds')
      const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }))
      const level = isolation === 'read-committed' ? 'readCommitted' : 'readUncommitted'
      const offsets = await this.#cluster.retryTopic(this.#timeoutMs, () =>
        listOffsets(this.#cluster, queries, this.#timeoutMs, level),
      )
      return offsets.map(({ topic, partition, offset }) => ({ topic, partition, nextOffset: offset }))
    })
  }

  /** Returns the groups that the user may describe, sorted by id. Throws if a coordinator stays unavailable. */
  listGroups(): Promise<readonly GroupListing[]> {
    return this.#call(() => listAllGroups(this.#cluster, this.#timeoutMs))
  }

  /** Returns a group's state, members and assignments. Throws GROUP_ID_NOT_FOUND if it does not exist. */
  async describeGroup(groupId: string): Promise<GroupDescription> {
    checkName('groupId', groupId, 'describeGroup(groupId) for each group')
    return this.#call(() => describeGroup(this.#cluster, groupId, this.#timeoutMs), { group: groupId })
  }

  /** Deletes a group. Throws NON_EMPTY_GROUP if it has members, or GROUP_ID_NOT_FOUND if it does not exist. */
  deleteGroup(groupId: string): Promise<void> {
    return this.#call(
      async () => {
        checkName('groupId', groupId, 'deleteGroup(groupId) for each group')
        throwError(await deleteGroups(this.#cluster, [groupId], this.#timeoutMs))
      },
      { group: groupId },
    )
  }

  /** Returns a group's committed offsets. */
  listGroupOffsets(groupId: string): Promise<(Position & { readonly metadata: string })[]> {
    return this.#call(
      async () => {
        const offsets = await fetchOffsets(this.#coordinator(groupId), null, this.#timeoutMs)
        return offsets.map(({ topic, partition, offset, metadata }) => ({
          topic,
          partition,
          nextOffset: offset,
          metadata,
        }))
      },
      { group: groupId },
    )
  }

  /** Sets a group's committed offsets. Throws UNKNOWN_MEMBER_ID if the group has members. */
  alterGroupOffsets(groupId: string, positions: readonly Position[]): Promise<void> {
    return this.#call(
      async () => {
        checkList('positions', positions)
        positions.forEach((position, index) => checkPosition(`positions[${index}]`, position))
        const offsets = positions.map(({ topic, partition, nextOffset }) => ({ topic, partition, offset: nextOffset }))
        throwError(await commitOffsets(this.#coordinator(groupId), offsets, this.#timeoutMs))
      },
      { group: groupId },
    )
  }

  /** Deletes a group's committed offsets. Throws GROUP_SUBSCRIBED_TO_TOPIC if a member subscribes to the topic. */
  deleteGroupOffsets(groupId: string, partitions: readonly TopicPartition[]): Promise<void> {
    return this.#call(
      async () => {
        checkPartitions(partitions)
        throwError(await deleteOffsets(this.#coordinator(groupId), partitions, this.#timeoutMs))
      },
      { group: groupId },
    )
  }

  /** Moves the leadership of each partition back to its preferred (first) replica. */
  electPreferredLeaders(partitions: readonly TopicPartition[]): Promise<void> {
    return this.#call(async () => {
      checkPartitions(partitions)
      const elected = await electLeaders(this.#cluster, 'preferred', partitions, this.#timeoutMs)
      throwError(elected.filter(({ error }) => error?.error !== 'ELECTION_NOT_NEEDED'))
    })
  }

  /**
   * Starts moving a partition to the given brokers, preferred leader first, without waiting for the move to complete.
   * Passing null cancels a reassignment.
   */
  reassignPartition({ topic, partition }: TopicPartition, replicas: readonly number[] | null): Promise<void> {
    return this.#call(async () => {
      checkPartition('partition', { topic, partition })
      if (replicas !== null) checkList('replicas', replicas)
      throwError(await alterReassignments(this.#cluster, [{ topic, partition, replicas }], this.#timeoutMs))
    })
  }

  /** Returns the partition reassignments that are in progress. */
  listReassignments(): Promise<readonly Reassignment[]> {
    return this.#call(() => listReassignments(this.#cluster, this.#timeoutMs))
  }

  /**
   * Runs an admin call within `timeoutMs`. Brokers enforce the same timeout and return a more specific error, so the
   * client waits one extra second for it.
   */
  #call<T>(work: () => Promise<T>, about: Subject = {}): Promise<T> {
    const { clock } = this.#cluster.deps
    const message = `The cluster did not respond within ${this.#timeoutMs} ms (timeoutMs).`
    return this.#lifetime
      .during(() => withTimeLimit(clock, this.#timeoutMs + 1000, message, work()))
      .catch((error: unknown) => {
        throw withResource(error, about)
      })
  }

  /** Closes all connections. Pending calls fail. */
  close(): Promise<void> {
    return this.#lifetime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #coordinator(groupId: string): GroupCoordinator {
    checkName('groupId', groupId, 'the method with the group id as its first argument')
    return new GroupCoordinator(this.#cluster, groupId)
  }
}
