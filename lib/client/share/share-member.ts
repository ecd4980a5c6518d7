/**
 * A member of a share group. Its assignment only determines which partitions it fetches from. Other members read the
 * same partitions, so nothing has to be revoked.
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Millis, NodeId, TopicId } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { shareGroupHeartbeat } from '../../protocol/schemas/76-share-group-heartbeat.ts'
import type { Cluster } from '../cluster.ts'
import { reportMissingTopics } from '../consumer/missing-topics.ts'
import { ClientError, isTransient, ResponseError } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { InterruptibleDelay } from '../interruptible-delay.ts'
import { sharedKey } from './acknowledgement-queue.ts'
import type { SharedPartition } from './delivery.ts'

/** The assigned partitions of each leader, keyed by `sharedKey`. */
export type PartitionsByLeader = ReadonlyMap<NodeId, ReadonlyMap<string, SharedPartition>>

/** The dependencies of a member. */
export interface ShareMemberDeps {
  readonly cluster: Cluster
  readonly groupId: string
  readonly memberId: string
  readonly topics: readonly string[]
  readonly rackId: string | undefined
  readonly onPartitions: (partitions: PartitionsByLeader) => void
  /** Receives errors that are retried. */
  readonly report: (error: unknown) => void
  /** Receives an error that cannot be retried. */
  readonly fail: (error: unknown) => void
}

const leaveEpoch = -1

/** Sends heartbeats, and looks up the leaders of the assigned partitions. */
export class ShareMember {
  readonly #deps: ShareMemberDeps
  readonly #coordinator: GroupCoordinator
  readonly #heartbeatDelay: InterruptibleDelay
  readonly #lookupDelay: InterruptibleDelay
  #assignment: readonly { readonly topicId: TopicId; readonly partitions: readonly number[] }[] = []
  #epoch = 0
  #hasLeft = false

  constructor(deps: ShareMemberDeps) {
    this.#deps = deps
    this.#coordinator = new GroupCoordinator(deps.cluster, deps.groupId)
    this.#heartbeatDelay = new InterruptibleDelay(deps.cluster.deps.clock)
    this.#lookupDelay = new InterruptibleDelay(deps.cluster.deps.clock)
  }

  start(): void {
    const { cluster, topics, report } = this.#deps
    void this.#repeat(this.#heartbeatDelay, () => this.#heartbeat())
    void this.#repeat(this.#lookupDelay, () => this.#lookUpLeaders())
    void reportMissingTopics(cluster, topics, () => this.#hasLeft, report)
  }

  /** Looks up the leaders again, after an error that suggests that they have changed. */
  refreshLeaders(): void {
    this.#lookupDelay.wake()
  }

  async leave(): Promise<void> {
    this.#hasLeft = true
    this.#heartbeatDelay.wake()
    this.#lookupDelay.wake()
    // If the request fails, the session timeout removes the member.
    if (this.#epoch > 0) await this.#send(leaveEpoch).catch(() => undefined)
  }

  /** Runs `step`, which returns the delay until its next run, until the member has left. */
  async #repeat(delay: InterruptibleDelay, step: () => Promise<Millis>): Promise<void> {
    const { cluster, report, fail } = this.#deps
    const { retryBackoffMs, retryBackoffMaxMs } = cluster.options
    for (let failures = 0; !this.#hasLeft;) {
      try {
        await delay.wait(await step())
        failures = 0
      } catch (error) {
        if (this.#hasLeft) return
        if (!isTransient(error)) return fail(error)
        report(error)
        await cluster.delay(backoffMs(++failures, retryBackoffMs, retryBackoffMaxMs))
      }
    }
  }

  async #heartbeat(): Promise<Millis> {
    try {
      const { memberEpoch, assignment, heartbeatIntervalMs } = await this.#send(this.#epoch)
      this.#epoch = memberEpoch
      if (assignment !== null && JSON.stringify(assignment.topicPartitions) !== JSON.stringify(this.#assignment)) {
        this.#assignment = assignment.topicPartitions
        this.refreshLeaders()
      }
      // Kafka assigns the partitions of a new group only in a later heartbeat, so ask again soon.
      const soonMs = this.#assignment.length === 0 ? this.#deps.cluster.options.retryBackoffMaxMs : Infinity
      return Math.max(1, Math.min(heartbeatIntervalMs, soonMs))
    } catch (error) {
      const code = error instanceof ResponseError ? error.error : undefined
      const isEvicted = code === 'UNKNOWN_MEMBER_ID' || code === 'FENCED_MEMBER_EPOCH' || code === 'GROUP_ID_NOT_FOUND'
      if (!isEvicted || this.#epoch === 0) throw error
      this.#epoch = 0
      return 0
    }
  }

  /**
   * Sends a heartbeat. Each one lists the topics, so that every response contains the assignment and a lost response
   * does no harm.
   */
  async #send(memberEpoch: number): Promise<ResponseOf<typeof shareGroupHeartbeat>> {
    const { groupId, memberId, topics, rackId = null } = this.#deps
    const connection = await this.#coordinator.connection()
    if (!connection.supports(shareGroupHeartbeat))
      throw new ClientError(
        'unsupported',
        `Broker ${connection.address} does not support share groups, which need Samsa or Apache Kafka 4.2 or later.`,
      )
    return this.#coordinator.request({
      api: shareGroupHeartbeat,
      input: { groupId, memberId, memberEpoch, rackId, subscribedTopicNames: [...topics] },
      errorOf: ({ errorCode, errorMessage }) => ({ code: errorCode, message: errorMessage }),
    })
  }

  async #lookUpLeaders(): Promise<Millis> {
    const { cluster, topics, onPartitions } = this.#deps
    const assignment = this.#assignment
    const infos = assignment.length === 0 ? [] : (await cluster.metadata(topics)).topics
    const byLeader = new Map<NodeId, Map<string, SharedPartition>>()
    let isComplete = true
    for (const { topicId, partitions } of assignment) {
      const topic = infos.find(({ id }) => id === topicId)?.name ?? ''
      // The cache keeps the newer leader if this broker's metadata is stale.
      const info = cluster.knownTopic(topic)
      for (const partition of partitions) {
        const leader = info?.partitions[partition]?.leader ?? -1
        const shared = { topic, topicId, partition }
        if (leader < 0) isComplete = false
        else
          byLeader.set(
            leader,
            (byLeader.get(leader) ?? new Map<string, SharedPartition>()).set(sharedKey(shared), shared),
          )
      }
    }
    if (!this.#hasLeft) onPartitions(byLeader)
    if (isComplete) return cluster.options.metadataMaxAgeMs
    for (const topic of topics) cluster.markStale(topic)
    return cluster.options.retryBackoffMaxMs / 4
  }
}
