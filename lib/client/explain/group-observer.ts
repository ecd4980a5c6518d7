/** Gathers the evidence for diagnosing a group, using standard Kafka requests wherever possible. */
import { isProgramMetadata } from '../../common/retained-offsets.ts'
import type { Millis, Timestamp } from '../../common/ids.ts'
import { partitionOfKey } from '../../common/partition-of-key.ts'
import { committedOffsets, unstablePartitions } from '../admin/group-offsets.ts'
import { describeGroup } from '../admin/groups.ts'
import { listQuotas } from '../admin/quotas.ts'
import { inspectRanges } from '../admin/scan-ranges.ts'
import { listThrottledClients } from '../admin/throttled-clients.ts'
import { isOpenTransaction, listTransactions } from '../admin/transactions.ts'
import type { Cluster } from '../cluster.ts'
import type { FetchedBatch } from '../consumer/fetched-batches.ts'
import { wholeRanges } from '../consumer/ranges.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { partitionKey } from '../topic-partition.ts'
import { clientActivity } from './client-activity.ts'
import { type Commit, type GroupEvidence, subscribedTopics } from './group-evidence.ts'
import { GroupLog } from './group-log.ts'
import { observePartitions, optional } from './partition-observer.ts'

const offsetsTopic = '__consumer_offsets'
/** Maximum number of recent records to read from the offsets topic, which amounts to a few megabytes. */
const maxHistoryOffsets = 50_000
/** The timeout of requests for evidence that the diagnosis can do without. */
const optionalTimeoutMs: Millis = 5000

/** Takes repeated snapshots of a group. Each snapshot reads only what has changed since the previous one. */
export class GroupObserver {
  readonly #cluster: Cluster
  readonly #groupId: string
  readonly #timeoutMs: Millis
  readonly #log: GroupLog
  #previous: GroupEvidence | undefined
  // Whether the history is readable. If the first snapshot cannot read it, later snapshots do not retry, because
  // brokers log denied and unsupported requests.
  #hasHistory: boolean | undefined
  #hasActivity: boolean | undefined

  constructor(cluster: Cluster, groupId: string, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#groupId = groupId
    this.#timeoutMs = timeoutMs
    this.#log = new GroupLog(groupId)
  }

  /** Takes a snapshot. Throws ResponseError, such as GROUP_ID_NOT_FOUND, and ClientError. */
  async snapshot(): Promise<GroupEvidence> {
    const [cluster, timeoutMs, previous] = [this.#cluster, this.#timeoutMs, this.#previous]
    const shortMs = Math.min(timeoutMs, optionalTimeoutMs)
    const coordinator = new GroupCoordinator(cluster, this.#groupId)
    const group = await describeGroup(cluster, this.#groupId, timeoutMs)
    const committed = await committedOffsets(coordinator, timeoutMs)
    const at = cluster.deps.clock.now()
    const watchedSince = previous?.watchedSince ?? at
    const { topics } = await cluster.metadata(null)
    this.#log.topicNames = new Map(topics.map(({ id, name }) => [id, name]))
    const history =
      this.#hasHistory !== false && (await optional(this.#readLog())) === true ? this.#log.history() : null
    const clients = this.#hasActivity === false ? null : ((await clientActivity(cluster, this.#groupId, group)) ?? null)
    this.#hasHistory ??= history !== null
    this.#hasActivity ??= clients !== null
    const subscribed = subscribedTopics(group)
    const isSettled = group.state === 'Stable' || group.state === 'Empty'
    // Brokers report no subscriptions while a group is empty or rebalancing, so fall back to the topics in its history.
    const earlier = group.state !== 'Stable' && committed.length === 0 ? this.#log.topics : []
    const names = new Set([...subscribed, ...committed.map(({ topic }) => topic), ...earlier])
    const offsets = new Map(committed.map((commit) => [partitionKey(commit), commit.offset]))
    const before = new Map(previous?.partitions.map((partition) => [partitionKey(partition), partition]))
    const positions = topics
      .filter(({ name }) => names.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partition, leader }) => {
          const key = partitionKey({ topic, partition })
          const [offset, last] = [offsets.get(key) ?? null, before.get(key)]
          const commits =
            history === null ? watchedCommits(last, offset, at) : this.#log.commitsOf({ topic, partition })
          return { topic, partition, leader, committed: offset, commits, previous: last }
        }),
      )
    const existing = topics.map(({ name }) => name)
    const [partitions, transactions, quotas, held] = await Promise.all([
      observePartitions(cluster, positions, { at, watchedSince, history, timeoutMs: shortMs }),
      optional(
        listTransactions(
          cluster,
          shortMs,
          existing.filter((name) => names.has(name) || name === offsetsTopic),
        ),
      ),
      previous?.quotas ?? optional(listQuotas(cluster, shortMs)),
      previous?.areOffsetsHeld === false ? [] : unstablePartitions(coordinator, positions, timeoutMs),
    ])
    const mayBeThrottled = clients !== null && quotas !== undefined && quotas.length > 0
    return (this.#previous = {
      at,
      watchedSince,
      group,
      settledAt: isSettled ? at : (previous?.settledAt ?? null),
      partitions,
      missingTopics: [...subscribed].filter((name) => !existing.includes(name)).sort(),
      topicNames: topics.filter(({ internal }) => !internal).map(({ name }) => name),
      ...(committed.some(({ metadata }) => isProgramMetadata(metadata)) && { isStreamProgram: true }),
      areOffsetsHeld: held.length > 0,
      transactions: (transactions ?? []).filter(isOpenTransaction),
      history,
      quotas: quotas ?? [],
      throttled: mayBeThrottled ? await listThrottledClients(cluster, shortMs) : [],
      clients,
    })
  }

  /** Reads the new part of the group's history, and returns whether it reached the end. */
  async #readLog(): Promise<boolean> {
    const { partitions } = await this.#cluster.topic(offsetsTopic)
    const partition = { topic: offsetsTopic, partition: partitionOfKey(this.#groupId, partitions.length) }
    const [range] = await wholeRanges(this.#cluster, [partition], this.#timeoutMs, 'readUncommitted')
    if (range === undefined) return false
    const from = Math.max(range.from, this.#log.position ?? range.to - maxHistoryOffsets)
    const visit = (batch: FetchedBatch): boolean => {
      this.#log.add(batch)
      return true
    }
    const { failed } = await inspectRanges(
      this.#cluster,
      [{ ...range, from, visit }],
      this.#timeoutMs,
      'readUncommitted',
    )
    return failed.size === 0
  }
}

/** Derives commits from the changes between snapshots, for a group whose history cannot be read. */
function watchedCommits(
  previous: { readonly committed: number | null; readonly commits: readonly Commit[] } | undefined,
  offset: number | null,
  at: Timestamp,
): readonly Commit[] {
  if (previous === undefined) return []
  return offset === null || offset === previous.committed ? previous.commits : [...previous.commits, { at, offset }]
}
