/** A shard with a simulated clock and simulated topics, and helpers that send consumer requests to it. */
import type { NamedPartitions } from '../../../lib/common/ids.ts'
import { consumerProtocol } from '../../../lib/protocol/consumer-protocol.ts'
import { createMatchTopics } from '../../../lib/node/broker/groups/match-topics.ts'
import type { CoordinatorRecord, TopicPartitions } from '../../../lib/node/coordinator/groups/records.ts'
import type {
  ConsumerGroupHeartbeatResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupDescribeResponse,
  GroupResponse,
  GroupRequest,
  JoinGroupResponse,
  LeaveGroupResponse,
  ErrorResponse,
  RequestKind,
  SyncGroupResponse,
} from '../../../lib/node/coordinator/groups/requests.ts'
import { createShard } from '../../../lib/node/coordinator/groups/shard.ts'
import type {
  FinishedRebalance,
  GroupSettings,
  MatchTopics,
  Shard,
  CoordinatorResult,
  ShardContext,
} from '../../../lib/node/coordinator/groups/shard-types.ts'
import { plainCommit, plainHeartbeat, plainJoin, plainSubscription, plainSync } from './plain-requests.ts'
import { defaultSettings } from './shard-world.ts'

const plainSettings: GroupSettings = {
  ...defaultSettings,
  initialRebalanceDelayMs: 0,
  maxSize: 100,
  consumerMaxSize: 100,
}

/** The fields to set in a heartbeat. All other fields are null or unchanged. */
export type Beat = Partial<Omit<ConsumerGroupHeartbeatRequest, 'kind'>>

/** One shard, its log, and the topics of its cluster. */
export class Coordinator {
  readonly log: CoordinatorRecord[] = []
  readonly rebalances: FinishedRebalance[] = []
  readonly topics = new Map<string, number>()
  settings: GroupSettings
  nowMs = 1_000_000
  shard: Shard
  /** Responses by token; pending requests have none. */
  readonly answers = new Map<number, GroupResponse>()
  readonly #matchTopics: MatchTopics
  #version = 1
  #tokens = 0
  mayDescribe: ((topic: string) => boolean) | undefined = undefined

  constructor(
    topics: Readonly<Record<string, number>> = {},
    settings: Partial<GroupSettings> = {},
    matchTopics: MatchTopics = createMatchTopics(),
  ) {
    this.#matchTopics = matchTopics
    this.settings = { ...plainSettings, ...settings }
    for (const [name, count] of Object.entries(topics)) this.topics.set(name, count)
    this.shard = createShard({ protocol: consumerProtocol, matchTopics: this.#matchTopics })
    this.#take(this.shard.loaded(this.#context))
  }

  get #context(): ShardContext {
    return {
      now: { wallMs: this.nowMs, monotonicMs: this.nowMs },
      settingsOf: () => this.settings,
      topics: {
        version: this.#version,
        topicId: (name) => (this.topics.has(name) ? idOf(name) : undefined),
        topicName: (topicId) => (this.topics.has(topicId.slice(3)) ? topicId.slice(3) : undefined),
        leaderEpoch: () => undefined,
        partitionCount: (name) => this.topics.get(name),
        names: () => this.topics.keys(),
      },
    }
  }

  #take(step: CoordinatorResult): void {
    this.log.push(...step.records)
    this.rebalances.push(...step.events)
    for (const { token, answer: response } of step.replies) this.answers.set(token, response)
  }

  /** Creates a topic, changes its partition count, or deletes it (0). */
  setTopic(name: string, count: number): void {
    if (count > 0) this.topics.set(name, count)
    else this.topics.delete(name)
    this.#version++
    this.#take(this.shard.metadataChanged(count > 0 ? [] : [name], this.#context))
  }

  /** Advances the clock and runs expired timers. */
  pass(durationMs: number): void {
    const endMs = this.nowMs + durationMs
    for (
      let dueMs = this.shard.nextDeadlineMs;
      dueMs !== undefined && dueMs <= endMs;
      dueMs = this.shard.nextDeadlineMs
    ) {
      this.nowMs = Math.max(this.nowMs, dueMs)
      this.#take(this.shard.tick(this.#context))
    }
    this.nowMs = endMs
  }

  /** A new coordinator loads the log, perhaps after compaction. */
  reload(compacted = false): void {
    const records = compacted ? lastOfEachKey(this.log) : this.log
    this.shard = createShard({ protocol: consumerProtocol, matchTopics: this.#matchTopics })
    records.forEach((record, offset) => this.shard.replay(record, offset))
    this.#take(this.shard.loaded(this.#context))
  }

  /** Sends a request and returns its token. */
  send(request: GroupRequest, clientId = 'probe'): number {
    const token = ++this.#tokens
    this.#take(
      this.shard.handle(
        request,
        { clientId, clientHost: '/127.0.0.1', randomId: `fresh-${token}`, mayDescribe: this.mayDescribe },
        token,
        this.#context,
      ),
    )
    return token
  }

  /** Sends a request and returns its immediate response. */
  request<K extends RequestKind>(request: GroupRequest<K> & { readonly kind: K }, clientId?: string): GroupResponse<K> {
    const token = this.send(request, clientId)
    const response = this.answers.get(token)
    if (!response) throw new Error(`${request.kind} got no response`)
    return response
  }

  beat(memberId: string, memberEpoch: number, beat: Beat = {}): ConsumerGroupHeartbeatResponse {
    return this.request({ ...plainHeartbeat, kind: 'consumerGroupHeartbeat', memberId, memberEpoch, ...beat })
  }

  /** The heartbeat of a member that joins. */
  join(memberId: string, topics: readonly string[], beat: Beat = {}): ConsumerGroupHeartbeatResponse {
    return this.beat(memberId, 0, {
      subscribedTopicNames: topics,
      rebalanceTimeoutMs: 5000,
      topicPartitions: [],
      ...beat,
    })
  }

  /** Commits offset 7 for partitions of the topic `a`, and returns their errors. */
  commit(
    memberId: string,
    generationIdOrMemberEpoch: number,
    apiVersion = 9,
    partitions = [0],
    metadata = '',
  ): readonly string[] {
    const offset = { topicId: idOf('a'), topic: 'a', offset: 7, leaderEpoch: -1, metadata }
    const offsets = partitions.map((partition) => ({ ...offset, partition }))
    const member = { memberId, generationIdOrMemberEpoch }
    return this.request({ ...plainCommit, ...member, kind: 'offsetCommit', apiVersion, offsets }).errors
  }

  describe(groupId = 'g'): ConsumerGroupDescribeResponse {
    return this.request({ kind: 'describeConsumerGroup', groupId })
  }

  state(): string {
    return this.describe().groupState
  }

  classicJoin(
    memberId: string,
    topics: readonly string[],
    more: Partial<GroupRequest<'joinGroup'>> & { readonly owned?: readonly NamedPartitions[] } = {},
  ): number {
    const { owned = [], ...fields } = more
    const metadata = consumerProtocol.writeSubscription({ ...plainSubscription, topics, ownedPartitions: owned })
    return this.send(
      {
        ...plainJoin,
        kind: 'joinGroup',
        memberId,
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 20_000,
        protocols: [{ name: 'range', metadata }],
        ...fields,
      },
      'old',
    )
  }

  joined(token: number): JoinGroupResponse | undefined {
    return this.answers.get(token) as JoinGroupResponse | undefined
  }

  classicSync(
    memberId: string,
    generationId: number,
    plan: Readonly<Record<string, readonly NamedPartitions[]>> = {},
  ): number {
    const assignments = Object.entries(plan).map(([id, named]) => ({
      memberId: id,
      assignment: consumerProtocol.writeAssignment(named, 1),
    }))
    return this.send({ ...plainSync, kind: 'syncGroup', memberId, generationId, assignments })
  }

  /** The assignment in a SyncGroup response, or the error. */
  synced(token: number): readonly NamedPartitions[] | string | undefined {
    const response = this.answers.get(token) as SyncGroupResponse | undefined
    return response?.error === 'NONE' ? consumerProtocol.readAssignment(response.assignment) : response?.error
  }

  classicBeat(memberId: string, generationId: number): string {
    const { error }: ErrorResponse = this.request({
      kind: 'heartbeat',
      groupId: 'g',
      memberId,
      generationId,
      groupInstanceId: null,
    })
    return error
  }

  classicLeave(memberId: string, groupInstanceId: string | null = null): LeaveGroupResponse {
    return this.request({ kind: 'leaveGroup', groupId: 'g', members: [{ memberId, groupInstanceId, reason: null }] })
  }
}

/** The id of a topic. */
export function idOf(name: string): string {
  return `id-${name}`
}

/** Partitions by topic name, in the shape of requests. */
export function parts(topics: Readonly<Record<string, readonly number[]>>): readonly TopicPartitions[] {
  return Object.entries(topics).map(([name, partitions]) => ({ topicId: idOf(name), partitions }))
}

/** The response to a ConsumerGroupHeartbeat that failed. */
export const heartbeatError = (error: string, errorMessage: string) => ({
  ...leaveResponse(null, 0),
  error,
  errorMessage,
})
/** The response to a ConsumerGroupHeartbeat. */
export const heartbeatResponse = (
  memberId: string,
  memberEpoch: number,
  assignment?: Readonly<Record<string, readonly number[]>>,
) => ({
  ...leaveResponse(memberId, memberEpoch),
  heartbeatIntervalMs: 5000,
  assignment: assignment && parts(assignment),
})
/** The response to a member that leaves. */
export const leaveResponse = (memberId: string | null, memberEpoch: number) => ({
  error: 'NONE',
  errorMessage: null,
  memberId,
  memberEpoch,
  heartbeatIntervalMs: 0,
  assignment: undefined,
})

/** The log after compaction. */
export function lastOfEachKey(log: readonly CoordinatorRecord[]): readonly CoordinatorRecord[] {
  const last = new Map<string, CoordinatorRecord>()
  for (const record of log) {
    const { value: _value, ...key } = record
    const name = JSON.stringify(key)
    last.delete(name)
    last.set(name, record)
  }
  return [...last.values()]
}
