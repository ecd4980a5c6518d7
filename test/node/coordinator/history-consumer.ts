/** Members of the consumer protocol (KIP-848) in random histories. */
import type { ConsumerGroupHeartbeatResponse } from '../../../lib/node/coordinator/groups/requests.ts'
import type { TopicPartitions } from '../../../lib/node/coordinator/groups/records.ts'
import { HistoryMember, type MemberOptions, type Place, placeOf, unexpected } from './history-member.ts'
import { plainHeartbeat } from './plain-requests.ts'

const beatEveryMs = 3000

/** A member that applies a new assignment in a separate step, and acknowledges it with the next heartbeat. */
export class HistoryConsumer extends HistoryMember {
  readonly protocol = 'consumer'
  readonly memberId: string
  readonly #assignor: string | null
  #regex: string | null
  #epoch = 0
  /** An assignment that the member has not applied yet. */
  #newAssignment: readonly TopicPartitions[] | undefined
  /** Whether the next heartbeat includes all fields, which is required after a change or a lost response. */
  #sendsAll = true
  /** Whether the next heartbeat reports the owned partitions. */
  #sendsOwned = false
  #beatMs = -Infinity

  constructor(options: MemberOptions, topics: readonly string[], assignor: string | null, regex: string | null) {
    super(options, topics)
    this.memberId = options.world.randomId()
    this.#assignor = assignor
    this.#regex = regex
  }

  get epoch(): number {
    return this.#epoch
  }

  get mustBeat(): boolean {
    const { world } = this.options
    return !this.isSettled || world.nowMs - this.#beatMs >= beatEveryMs
  }

  get isSettled(): boolean {
    return this.#epoch > 0 && this.#newAssignment === undefined && !this.#sendsOwned && !this.#sendsAll
  }

  /** Changes the subscription. */
  subscribe(topics: readonly string[], regex: string | null): void {
    this.topics = topics
    this.#regex = regex
    this.#sendsAll = true
  }

  leave(): void {
    this.#part(-1)
  }

  /** A static member leaves temporarily. */
  goAway(): void {
    this.#part(-2)
  }

  #part(memberEpoch: number): void {
    const { groupId, instanceId } = this.options
    const request = { ...plainHeartbeat, groupId, memberId: this.memberId, memberEpoch, instanceId }
    this.hold([])
    this.send(
      'consumerGroupHeartbeat',
      request,
      () => undefined,
      () => undefined,
    )
  }

  protected beat(): void {
    const { world, groupId, instanceId } = this.options
    if (this.#newAssignment && this.#epoch > 0) {
      this.hold(this.#placesOf(this.#newAssignment))
      this.#newAssignment = undefined
      this.#sendsOwned = true
      return
    }
    const joins = this.#epoch === 0
    const all = joins || this.#sendsAll
    const owned = joins ? [] : this.#owned()
    this.#beatMs = world.nowMs
    const fields = all
      ? {
          rackId: null,
          rebalanceTimeoutMs: 10_000,
          subscribedTopicNames: this.topics,
          subscribedTopicRegex: this.#regex ?? '',
          serverAssignor: this.#assignor,
        }
      : {}
    const topicPartitions = all || this.#sendsOwned ? owned : null
    const regex = joins && this.#regex === null ? { subscribedTopicRegex: null } : {}
    this.#sendsAll = false
    this.#sendsOwned = false
    this.send(
      'consumerGroupHeartbeat',
      {
        ...plainHeartbeat,
        groupId,
        memberId: this.memberId,
        memberEpoch: this.#epoch,
        instanceId,
        ...fields,
        ...regex,
        topicPartitions,
      },
      (response) => this.#take(response),
      () => {
        this.#sendsAll = true
      },
    )
  }

  #take(response: ConsumerGroupHeartbeatResponse): void {
    switch (response.error) {
      case 'NONE':
        this.#epoch = response.memberEpoch
        if (response.assignment) this.#newAssignment = response.assignment
        return
      case 'FENCED_MEMBER_EPOCH':
      case 'UNKNOWN_MEMBER_ID':
      case 'GROUP_ID_NOT_FOUND':
        // GROUP_ID_NOT_FOUND: the group was deleted, or became a classic one.
        this.hold([])
        this.#newAssignment = undefined
        this.#epoch = 0
        return
      case 'UNRELEASED_INSTANCE_ID':
        return
      case 'FENCED_INSTANCE_ID':
        return this.end()
      default:
        return unexpected(`a heartbeat of ${this.options.name}`, response)
    }
  }

  #owned(): TopicPartitions[] {
    const ids = this.options.world.topicIds()
    const byTopic = new Map<string, number[]>()
    for (const place of this.held.keys()) {
      const { topic, partition } = placeOf(place)
      const topicId = ids.get(topic)
      if (topicId === undefined) continue
      byTopic.set(topicId, [...(byTopic.get(topicId) ?? []), partition])
    }
    return Array.from(byTopic, ([topicId, partitions]) => ({ topicId, partitions }))
  }

  #placesOf(assignment: readonly TopicPartitions[]): Place[] {
    const names = new Map(Array.from(this.options.world.topicIds(), ([name, id]) => [id, name]))
    return assignment.flatMap(({ topicId, partitions }) => {
      const name = names.get(topicId)
      return name === undefined ? [] : partitions.map((partition) => `${name}/${partition}`)
    })
  }
}
