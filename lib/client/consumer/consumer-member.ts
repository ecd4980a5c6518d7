/**
 * A group member that uses the consumer protocol (KIP-848). It sends only heartbeats, and the responses contain its
 * target assignment. It revokes partitions first and acknowledges that; the coordinator assigns new partitions once
 * other members have revoked them. After any failure the next heartbeat includes all fields, so lost responses do no
 * harm.
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Millis, TopicId } from '../../common/ids.ts'
import type { RequestInput, ResponseOf } from '../../protocol/schema.ts'
import { consumerGroupHeartbeat } from '../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { ResponseError, isTransient } from '../errors.ts'
import type { GroupMember, MemberDeps } from './group-member.ts'
import type { Membership } from '../admin/group-offsets.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { InterruptibleDelay } from '../interruptible-delay.ts'

/** Special member epochs for leaving the group, either permanently or temporarily as a static member. */
const leaveEpoch = -1
const leaveStaticEpoch = -2

type Assigned = readonly { readonly topicId: TopicId; readonly partitions: readonly number[] }[]

/** A group member that uses ConsumerGroupHeartbeat. */
export class ConsumerMember implements GroupMember {
  readonly #deps: MemberDeps
  readonly #memberId: string
  readonly #delay: InterruptibleDelay
  #epoch = 0
  #intervalMs: Millis = 5000
  /** The partitions that the member currently owns. */
  #owned: Assigned = []
  /** The assignment to reconcile with, or undefined if there is nothing to reconcile. */
  #target: Assigned | undefined
  #reconciling = false
  /** The next heartbeat must contain `#owned`. */
  #mustAcknowledge = false
  /** The next heartbeat must include all fields, since the coordinator may not know them. */
  #mustSendFull = true
  /** Increases when the member is fenced and rejoins; work for an earlier incarnation is dropped. */
  #incarnation = 0
  #ended = false
  #running: Promise<void> | undefined

  constructor(deps: MemberDeps) {
    this.#deps = deps
    this.#memberId = deps.cluster.deps.random.uuid()
    this.#delay = new InterruptibleDelay(deps.cluster.deps.clock)
  }

  get membership(): Membership {
    return { memberId: this.#memberId, instanceId: this.#deps.options.instanceId ?? null, epoch: this.#epoch }
  }

  start(): void {
    this.#running ??= this.#run()
  }

  async leave(): Promise<void> {
    const wasMember = this.#epoch > 0
    this.#ended = true
    this.#delay.wake()
    if (!wasMember) return
    const { coordinator, options } = this.#deps
    const memberEpoch = options.instanceId === undefined ? leaveEpoch : leaveStaticEpoch
    const input = {
      groupId: coordinator.groupId,
      memberId: this.#memberId,
      memberEpoch,
      instanceId: options.instanceId ?? null,
    }
    try {
      await coordinator.request({ api: consumerGroupHeartbeat, input, errorOf: failureOf })
    } catch {
      // The session timeout will remove the member.
    }
  }

  async #run(): Promise<void> {
    let failures = 0
    while (!this.#ended) {
      try {
        await this.#sendHeartbeat()
        failures = 0
        if (!this.#mustAcknowledge) await this.#delay.wait(this.#intervalMs)
      } catch (error) {
        if (this.#ended) return
        const counted = await this.#backOff(error, failures)
        if (counted === undefined) return
        failures = counted
      }
    }
  }

  async #sendHeartbeat(): Promise<void> {
    const { coordinator } = this.#deps
    const incarnation = this.#incarnation
    const acknowledges = this.#mustAcknowledge
    const isFull = this.#mustSendFull
    this.#mustAcknowledge = false
    const input = isFull
      ? this.#fullRequest()
      : { ...this.#identity(), ...(acknowledges ? { topicPartitions: this.#ownedFields() } : {}) }
    const response = await coordinator
      .request({ api: consumerGroupHeartbeat, input, errorOf: failureOf })
      .catch((error: unknown) => {
        this.#mustAcknowledge ||= acknowledges
        throw error
      })
    if (this.#ended || incarnation !== this.#incarnation) return
    this.#mustSendFull = false
    this.#epoch = response.memberEpoch
    this.#intervalMs = Math.max(1, response.heartbeatIntervalMs)
    if (response.assignment === null) return
    this.#target = response.assignment.topicPartitions
    void this.#reconcile()
  }

  #identity() {
    return {
      groupId: this.#deps.coordinator.groupId,
      memberId: this.#memberId,
      memberEpoch: this.#epoch,
      instanceId: this.#deps.options.instanceId ?? null,
    }
  }

  #fullRequest(): RequestInput<typeof consumerGroupHeartbeat> {
    const { topics, topicRegex, rackId, rebalanceTimeoutMs, assignor } = this.#deps.options
    return {
      ...this.#identity(),
      rackId: rackId ?? null,
      rebalanceTimeoutMs,
      subscribedTopicNames: topicRegex !== undefined && topics.length === 0 ? null : [...topics],
      subscribedTopicRegex: topicRegex ?? null,
      serverAssignor: assignor ?? null,
      topicPartitions: this.#epoch === 0 ? [] : this.#ownedFields(),
    }
  }

  #ownedFields() {
    return this.#owned.map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions] }))
  }

  /** Reconciles with the target assignment, and repeats if the target changes in the meantime. */
  async #reconcile(): Promise<void> {
    if (this.#reconciling) return
    this.#reconciling = true
    const incarnation = this.#incarnation
    try {
      while (this.#target !== undefined && incarnation === this.#incarnation && !this.#ended) {
        const target = this.#target
        const { resolved, isComplete } = await this.#resolveTopics(target)
        if (incarnation !== this.#incarnation || target !== this.#target || this.#ended) continue
        await this.#deps.listener.reconcile(
          resolved.flatMap(({ topic, partitions }) =>
            partitions.map((partition): NamedPartition => ({ topic, partition })),
          ),
        )
        if (incarnation !== this.#incarnation) break
        this.#owned = resolved.map(({ topicId, partitions }) => ({ topicId, partitions }))
        this.#mustAcknowledge = true
        this.#delay.wake()
        if (target !== this.#target) continue
        if (isComplete) this.#target = undefined
        else await this.#deps.cluster.delay(this.#deps.cluster.options.retryBackoffMaxMs)
      }
    } catch (error) {
      this.#fail(error)
    } finally {
      this.#reconciling = false
      // The member has rejoined in the meantime and has a new target.
      if (this.#target !== undefined && incarnation !== this.#incarnation && !this.#ended) void this.#reconcile()
    }
  }

  /** Resolves topic ids to names. The result is incomplete if a broker does not know a new topic yet. */
  async #resolveTopics(assigned: Assigned) {
    const { cluster, options, listener } = this.#deps
    const names = new Map<TopicId, string>()
    const missing = (): boolean => assigned.some(({ topicId }) => !names.has(topicId))
    for (const name of options.topics) {
      const cached = cluster.knownTopic(name)
      if (cached !== undefined) names.set(cached.id, name)
    }
    try {
      if (missing())
        for (const { id, name } of (await cluster.metadata(options.topicRegex === undefined ? options.topics : null))
          .topics)
          names.set(id, name)
    } catch (error) {
      if (!isTransient(error)) throw error
      listener.retrying(error instanceof Error ? error : new Error(String(error)))
    }
    const resolved = assigned.flatMap(({ topicId, partitions }) => {
      const topic = names.get(topicId)
      return topic === undefined ? [] : [{ topicId, topic, partitions }]
    })
    return { resolved, isComplete: !missing() }
  }

  /** Backs off after a failure. Returns the number of consecutive failures, or undefined if the member has stopped. */
  async #backOff(error: unknown, failures: number): Promise<number | undefined> {
    const { cluster, listener } = this.#deps
    const delayMs = backoffMs(failures, cluster.options.retryBackoffMs, cluster.options.retryBackoffMaxMs)
    this.#mustSendFull = true
    if (
      error instanceof ResponseError &&
      (error.error === 'FENCED_MEMBER_EPOCH' || error.error === 'UNKNOWN_MEMBER_ID')
    ) {
      this.#incarnation++
      this.#epoch = 0
      this.#owned = []
      this.#target = undefined
      this.#mustAcknowledge = false
      listener.retrying(error)
      await listener.lost()
      // Rejoin immediately, unless that has failed too.
      if (delayMs > 0) await this.#delay.wait(delayMs)
      return 1
    }
    if (!isTransient(error)) {
      this.#fail(error)
      return undefined
    }
    listener.retrying(error instanceof Error ? error : new Error(String(error)))
    await this.#delay.wait(delayMs)
    return failures + 1
  }

  #fail(error: unknown): void {
    if (this.#ended) return
    this.#ended = true
    this.#delay.wake()
    this.#deps.listener.failed(error instanceof Error ? error : new Error(String(error)))
  }
}

function failureOf({ errorCode, errorMessage }: ResponseOf<typeof consumerGroupHeartbeat>) {
  return { code: errorCode, message: errorMessage }
}
