/** Members of the classic protocol in random histories, with eager or cooperative rebalances. */
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import type { JoinGroupResponse, SyncGroupResponse } from '../../../lib/node/coordinator/groups/requests.ts'
import { assign, type Assignor } from './history-assignors.ts'
import { HistoryMember, type MemberOptions, type Place, placeOf, unexpected } from './history-member.ts'
import { plainJoin } from './plain-requests.ts'

const beatEveryMs = 3000
const sessionMs = 10_000

/** A classic member, which also assigns partitions when it is the group leader. */
export class HistoryClassic extends HistoryMember {
  readonly protocol = 'classic'
  readonly #assignor: Assignor
  memberId = ''
  #generation = -1
  #phase: 'out' | 'joined' | 'stable' = 'out'
  /** The leader's assignment, from JoinGroup to SyncGroup. */
  #assignment: ReadonlyMap<string, readonly Place[]> = new Map()
  /** The generation of the member's assignment. */
  heldGeneration = -1
  /** The topics in the member's last JoinGroup. */
  #joinedFor: readonly string[] = []
  /** The topics that the leader saw when it computed the assignment. */
  #assignedTopics: string | undefined
  #beatMs = -Infinity

  constructor(options: MemberOptions, topics: readonly string[], assignor: Assignor) {
    super(options, topics)
    this.#assignor = assignor
  }

  get epoch(): number {
    return this.#generation
  }

  get mustBeat(): boolean {
    return !this.isSettled || this.options.world.nowMs - this.#beatMs >= beatEveryMs
  }

  get isSettled(): boolean {
    return this.#phase === 'stable' && !this.#mustRejoin
  }

  get #mustRejoin(): boolean {
    return (
      this.#joinedFor !== this.topics ||
      (this.#assignedTopics !== undefined && this.#assignedTopics !== this.#topicsSeen())
    )
  }

  /** Changes the subscription, which makes the member rejoin. */
  subscribe(topics: readonly string[]): void {
    this.topics = topics
  }

  leave(): void {
    const { groupId, instanceId } = this.options
    this.hold([])
    const members = [{ memberId: this.memberId, groupInstanceId: instanceId, reason: null }]
    this.send(
      'leaveGroup',
      { groupId, members },
      () => undefined,
      () => undefined,
    )
  }

  protected beat(): void {
    switch (this.#phase) {
      case 'out':
        return this.#join()
      case 'joined':
        return this.#sync()
      case 'stable':
        return this.#mustRejoin ? this.#rejoin() : this.#heartbeat()
    }
  }

  /** An eager member first revokes all partitions. */
  #rejoin(): void {
    this.#phase = 'out'
    if (this.#assignor === 'eager') this.hold([])
  }

  /** Resets the state after the member was removed from the group. */
  #forget(): void {
    this.memberId = ''
    this.#generation = -1
    this.#lose()
  }

  #lose(): void {
    this.#phase = 'out'
    this.hold([])
  }

  #join(): void {
    const { groupId, instanceId } = this.options
    this.#joinedFor = this.topics
    const ownedPartitions = [...this.held.keys()]
      .map(placeOf)
      .map(({ topic, partition }) => ({ topic, partitions: [partition] }))
    const metadata = consumerProtocol.writeSubscription({
      version: 3,
      topics: this.topics,
      userData: null,
      ownedPartitions,
      generationId: this.#generation,
      rackId: null,
    })
    this.send(
      'joinGroup',
      {
        ...plainJoin,
        groupId,
        sessionTimeoutMs: sessionMs,
        rebalanceTimeoutMs: 10_000,
        memberId: this.memberId,
        groupInstanceId: instanceId,
        protocols: [{ name: this.#assignor, metadata }],
        requiresKnownMemberId: instanceId === null,
      },
      (joined) => this.#joined(joined),
      () => undefined,
    )
  }

  #joined(joined: JoinGroupResponse): void {
    switch (joined.error) {
      case 'NONE':
        this.memberId = joined.memberId
        this.#generation = joined.generationId
        this.#phase = 'joined'
        // A leader that skips its assignor does not know which topics the assignment is for.
        this.#assignedTopics =
          joined.leader !== joined.memberId ? undefined : joined.skipAssignment ? '' : this.#topicsSeen()
        this.#assignment = joined.members.length > 0 && !joined.skipAssignment ? this.#assign(joined) : new Map()
        return
      case 'MEMBER_ID_REQUIRED':
        this.memberId = joined.memberId
        return
      case 'UNKNOWN_MEMBER_ID':
        return this.#forget()
      case 'REBALANCE_IN_PROGRESS':
        return
      case 'FENCED_INSTANCE_ID':
        return this.end()
      default:
        return unexpected(`JoinGroup of ${this.options.name}`, joined)
    }
  }

  #assign({ members, protocolName }: JoinGroupResponse): ReadonlyMap<string, readonly Place[]> {
    const subscriptions = new Map(
      members.map(({ memberId, metadata }) => [memberId, consumerProtocol.readSubscription(metadata)]),
    )
    return assign(protocolName === 'cooperative' ? 'cooperative' : 'eager', subscriptions, (topic) =>
      this.options.world.partitionsOf(topic),
    )
  }

  #sync(): void {
    const { groupId, instanceId } = this.options
    const assignments = Array.from(this.#assignment, ([memberId, places]) => ({
      memberId,
      assignment: consumerProtocol.writeAssignment(
        places.map(placeOf).map(({ topic, partition }) => ({ topic, partitions: [partition] })),
        1,
      ),
    }))
    this.send(
      'syncGroup',
      {
        groupId,
        generationId: this.#generation,
        memberId: this.memberId,
        groupInstanceId: instanceId,
        protocolType: 'consumer',
        protocolName: this.#assignor,
        assignments,
      },
      (synced) => this.#synced(synced),
      () => undefined,
    )
  }

  #synced(synced: SyncGroupResponse): void {
    switch (synced.error) {
      case 'NONE': {
        const had = [...this.held.keys()]
        const places = (consumerProtocol.readAssignment(synced.assignment) ?? []).flatMap(({ topic, partitions }) =>
          partitions.map((partition) => `${topic}/${partition}`),
        )
        this.hold(places)
        this.heldGeneration = this.#generation
        this.#beatMs = this.options.world.nowMs
        this.#phase = 'stable'
        // The member rejoins, so that other members receive the revoked partitions (KIP-429).
        if (this.#assignor === 'cooperative' && had.some((place) => !places.includes(place))) this.#rejoin()
        return
      }
      case 'GROUP_ID_NOT_FOUND':
        return this.#forget()
      default:
        return this.#handleError('SyncGroup', synced)
    }
  }

  #handleError(api: string, response: { readonly error: string }): void {
    if (response.error === 'REBALANCE_IN_PROGRESS') this.#rejoin()
    else if (response.error === 'ILLEGAL_GENERATION') this.#lose()
    else if (response.error === 'FENCED_INSTANCE_ID') this.end()
    else if (response.error === 'UNKNOWN_MEMBER_ID') this.#forget()
    else if (response.error !== 'NONE') unexpected(`${api} of ${this.options.name}`, response)
  }

  #heartbeat(): void {
    const { world, groupId, instanceId } = this.options
    this.#beatMs = world.nowMs
    this.send(
      'heartbeat',
      { groupId, generationId: this.#generation, memberId: this.memberId, groupInstanceId: instanceId },
      (response) => this.#handleError('Heartbeat', response),
      () => undefined,
    )
  }

  #topicsSeen(): string {
    return Array.from(
      this.options.world.topicIds().keys(),
      (name) => `${name}:${this.options.world.partitionsOf(name)}`,
    )
      .sort()
      .join()
  }
}
