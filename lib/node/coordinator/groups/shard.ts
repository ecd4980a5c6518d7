/** Implements `Shard` by routing requests and records to classic/, consumer/, share/, streams/ and offsets/. */
import { maxRecordsOfTimers } from '../step-budget.ts'
import { assert, unreachable } from '../../../common/assert.ts'
import type { Millis, ProducerId } from '../../../common/ids.ts'
import { heartbeatClassicGroup, restartSessionOnCommit } from './classic/heartbeat.ts'
import { describeClassicGroup } from './classic/describe.ts'
import { joinClassicGroup } from './classic/join.ts'
import { leaveClassicGroup } from './classic/leave.ts'
import { classicGroupLoaded } from './classic/rebalance.ts'
import { replayGroupMetadata } from './classic/group-record.ts'
import { syncClassicGroup } from './classic/sync.ts'
import { deleteGroupAndOffsets, scheduleCleanup } from './delete-groups.ts'
import { handleClassicMemberRequest } from './consumer/classic-member.ts'
import { describeConsumerGroup } from './consumer/describe.ts'
import { heartbeatConsumerGroup } from './consumer/heartbeat.ts'
import { consumerGroupLoaded, replayConsumerRecord } from './consumer/load.ts'
import { handleShareRequest } from './share/handle.ts'
import { replayShareRecord, restartSession as restartShareSession } from './share/membership.ts'
import { handleStreamsRequest } from './streams/handle.ts'
import { replayStreamsRecord, streamsGroupLoaded } from './streams/membership.ts'
import { GroupRegistry } from './registry.ts'
import { commitOffsets, commitPendingOffsets } from './offsets/commit.ts'
import { fetchOffsets } from './offsets/fetch.ts'
import { deleteOffsets, deleteOffsetsOfTopics } from './offsets/delete.ts'
import { OffsetStore } from './offsets/store.ts'
import type { CoordinatorRecord, OffsetCommitRecord } from './records.ts'
import type {
  Caller,
  GroupResponse,
  GroupRequest,
  HeartbeatRequest,
  JoinGroupRequest,
  LeaveGroupRequest,
  ListedGroup,
  SyncGroupRequest,
} from './requests.ts'
import type { FinishedRebalance, Reply, Shard, CoordinatorResult, ShardContext, TopicsView } from './shard-types.ts'
import type { Now, ReplyWhen, Token, TransactionalProducer } from '../shard.ts'
import { Timers } from '../timers.ts'
import type { ShardDeps, ShardState, Operation } from './operation.ts'
import { generationOf } from '../../../common/generations.ts'

const maxTimersPerTick = 200

/** Creates an empty shard, into which the log is then replayed. */
export function createShard(deps: ShardDeps): Shard {
  const state: ShardState = { deps, groups: new GroupRegistry(), offsets: new OffsetStore() }
  const timers = new Timers<Operation>()
  const pending = new Set<Token>()

  const run = (context: ShardContext, call: (op: RunningOperation) => void): CoordinatorResult => {
    const op = new RunningOperation(state, context, timers, pending)
    call(op)
    return op
  }

  return {
    replay: (record, _offset, producerId, inheritedFrom) =>
      replay(state, withGeneration(record, inheritedFrom), producerId),
    endTransaction: (producerId, outcome) => state.offsets.endTransaction(producerId, outcome),
    loaded: (context) =>
      run(context, (op) => {
        scheduleCleanup(op)
        // If a coordinator failed while converting a group, only the group's offsets may remain.
        for (const groupId of state.offsets.groupIds()) state.groups.getOrCreateSimple(groupId)
        for (const group of state.groups.values()) {
          switch (group.kind) {
            case 'classic':
              classicGroupLoaded(op, group)
              break
            case 'consumer':
              consumerGroupLoaded(op, group)
              break
            case 'share':
              for (const memberId of group.members.keys()) restartShareSession(op, group, memberId)
              break
            case 'streams':
              streamsGroupLoaded(op, group)
              break
            default:
              unreachable(group)
          }
        }
      }),
    handle: (request, caller, token, context) => {
      pending.add(token)
      return run(context, (op) => handle(op, request, caller, token))
    },
    tick: (context) =>
      run(context, (op) =>
        timers.runDue(op.now.monotonicMs, maxTimersPerTick, op, () => op.records.length >= maxRecordsOfTimers),
      ),
    get nextDeadlineMs(): Millis | undefined {
      return timers.nextMs
    },
    metadataChanged: (deletedTopics, context) =>
      run(context, (op) => {
        if (deletedTopics.length > 0) deleteOffsetsOfTopics(op, deletedTopics)
        // Consumer, share and streams groups check for changed topics at each heartbeat.
      }),
    list: () =>
      Array.from(state.groups.values(), (group): ListedGroup => ({
        groupId: group.groupId,
        protocolType: group.protocolTypeName,
        state: group.stateName,
        type: group.kind,
      })),
    abandon: (token) => void pending.delete(token),
  }
}

function withGeneration(record: CoordinatorRecord, generation: number | undefined): CoordinatorRecord {
  if (generation === undefined || record.kind !== 'offsetCommit' || record.value === null) return record
  // The committed leader epoch counts too. After a quorum recovery by version 0.3.0, the epochs of newly created
  // topics are one recovery generation ahead of the epochs of the offsets topic.
  const inheritedFrom = Math.max(generation, generationOf(record.value.leaderEpoch))
  return { ...record, value: { ...record.value, inheritedFrom } }
}

/** An operation that collects its own result. */
class RunningOperation implements Operation, CoordinatorResult {
  readonly deps: ShardDeps
  readonly groups: GroupRegistry
  readonly offsets: OffsetStore
  readonly now: Now
  readonly topics: TopicsView
  readonly settingsOf: ShardContext['settingsOf']
  readonly hasRoomFor: (records: readonly CoordinatorRecord[]) => boolean
  readonly timers: Timers<Operation>
  readonly records: CoordinatorRecord[] = []
  transaction: TransactionalProducer | undefined
  readonly replies: Reply[] = []
  readonly events: FinishedRebalance[] = []
  readonly #pending: Set<Token>

  constructor(
    { deps, groups, offsets }: ShardState,
    context: ShardContext,
    timers: Timers<Operation>,
    pending: Set<Token>,
  ) {
    this.deps = deps
    this.groups = groups
    this.offsets = offsets
    this.now = context.now
    this.topics = context.topics
    this.settingsOf = context.settingsOf
    this.hasRoomFor = context.hasRoomFor ?? (() => true)
    this.timers = timers
    this.#pending = pending
  }

  get hasRecords(): boolean {
    return this.records.length > 0
  }

  apply(record: CoordinatorRecord): void {
    assert(this.transaction === undefined, 'a transactional batch must not contain other records')
    replay(this, record)
    this.records.push(record)
  }

  applyPending(record: OffsetCommitRecord, { producerId, producerEpoch }: TransactionalProducer): void {
    assert(!this.hasRecords || this.transaction?.producerId === producerId, 'a batch belongs to one transaction')
    replay(this, record, producerId)
    this.records.push(record)
    this.transaction = { producerId, producerEpoch }
  }

  append(record: CoordinatorRecord): void {
    this.records.push(record)
  }

  reply(token: Token, answer: GroupResponse, when: ReplyWhen): void {
    if (this.#pending.delete(token)) this.replies.push({ token, answer, when })
  }
}

/**
 * Applies a record, both during loading and in operations. Apart from transaction markers, nothing else changes durable
 * state.
 */
function replay(state: ShardState, record: CoordinatorRecord, producerId?: ProducerId): void {
  switch (record.kind) {
    case 'offsetCommit':
      if (record.value !== null) state.groups.getOrCreateSimple(record.groupId)
      return state.offsets.replay(record, producerId)
    case 'groupMetadata':
      return replayGroupMetadata(state, record)
    case 'consumerGroup':
    case 'consumerMember':
    case 'targetAssignment':
    case 'targetAssignmentMember':
    case 'currentAssignment':
    case 'consumerRegex':
      return replayConsumerRecord(state, record)
    case 'shareGroup':
    case 'shareMember':
    case 'shareAssignment':
    case 'sharePartitions':
      return replayShareRecord(state, record)
    case 'streamsGroup':
    case 'streamsTopology':
    case 'streamsTargetEpoch':
    case 'streamsMember':
    case 'streamsTarget':
    case 'streamsAssignment':
      return replayStreamsRecord(state, record)
    default:
      return unreachable(record)
  }
}

function handle(op: Operation, request: GroupRequest, caller: Caller, token: Token): void {
  switch (request.kind) {
    case 'joinGroup':
    case 'syncGroup':
    case 'heartbeat':
    case 'leaveGroup':
      return handleClassicRequest(op, request, caller, token)
    case 'consumerGroupHeartbeat':
      return heartbeatConsumerGroup(op, request, caller, token)
    case 'describeConsumerGroup':
      return op.reply(token, describeConsumerGroup(op, request), 'committed')
    case 'describeGroup':
      return op.reply(token, describeClassicGroup(op, request), 'committed')
    case 'offsetCommit': {
      const answer = commitOffsets(op, request)
      if (answer.errors.includes('NONE')) restartSessionOnCommit(op, request)
      return op.reply(token, answer, 'committed')
    }
    case 'txnOffsetCommit':
      return op.reply(token, commitPendingOffsets(op, request), 'committed')
    case 'offsetFetch':
      return op.reply(token, fetchOffsets(op, request), 'committed')
    case 'offsetDelete':
      return op.reply(token, deleteOffsets(op, request), 'committed')
    case 'deleteGroup':
      return deleteGroupAndOffsets(op, request, token)
    case 'shareHeartbeat':
    case 'shareStateCreated':
    case 'describeShareGroup':
    case 'addSharePartitions':
    case 'removeSharePartitions':
      return op.reply(token, handleShareRequest(op, request, caller), 'committed')
    case 'streamsHeartbeat':
    case 'describeStreamsGroup':
      return op.reply(token, handleStreamsRequest(op, request, caller), 'committed')
    default:
      return unreachable(request)
  }
}

/** Handles a classic-protocol request. During a migration, members of consumer groups may also send these. */
function handleClassicRequest(
  op: Operation,
  request: JoinGroupRequest | SyncGroupRequest | HeartbeatRequest | LeaveGroupRequest,
  caller: Caller,
  token: Token,
): void {
  const group = op.groups.get(request.groupId)
  const becomesClassic = request.kind === 'joinGroup' && request.memberId === '' && group?.isEmpty === true
  if (group?.kind === 'consumer' && !becomesClassic)
    return handleClassicMemberRequest(op, group, request, caller, token)
  switch (request.kind) {
    case 'joinGroup':
      return joinClassicGroup(op, group, request, caller, token)
    case 'syncGroup':
      return syncClassicGroup(op, group, request, token)
    case 'heartbeat':
      return heartbeatClassicGroup(op, group, request, token)
    case 'leaveGroup':
      return leaveClassicGroup(op, group, request, token)
    default:
      return unreachable(request)
  }
}
