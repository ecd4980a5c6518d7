/**
 * The share coordinator: the state of the share partitions in one partition of `__share_group_state`. Every record is
 * a complete snapshot of one share partition, so the topic can be compacted.
 */
import { unreachable } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { TopicPartition, LeaderEpoch } from '../../../../common/ids.ts'
import type { CoordinatorShard, ShardReply, ShardResult } from '../../shard.ts'
import { type StateRequest, type StateResponse, uninitializedError } from './requests.ts'
import { deliveryStates, mergeProgress, noState, type ShareKey, shareKeyText, truncateProgress } from './share-state.ts'
import type { ShareState, StateBatch } from './share-state.ts'
import { generationOf } from '../../../../common/generations.ts'

/** A record of the state topic. A null value is a tombstone. */
export interface StateRecord {
  readonly key: ShareKey
  readonly value: ShareState | null
  /** The partition's leader epoch when the start offset was set, as long as no leader has stored its own epoch. */
  readonly resetEpoch?: LeaderEpoch | undefined
}

/** The metadata for one call. */
export interface StateContext {
  readonly partitionExists: (topicPartition: TopicPartition) => boolean
  readonly leaderEpoch: (topicPartition: TopicPartition) => LeaderEpoch | undefined
  /** Whether an election after `epoch` may have lost records of the partition. */
  readonly mayHaveLostSince: (topicPartition: TopicPartition, epoch: LeaderEpoch) => boolean
}

/** The type parameters of a share coordinator shard. */
export interface StateShardTypes {
  readonly request: StateRequest
  readonly answer: StateResponse
  readonly caller: undefined
  readonly record: StateRecord
  readonly context: StateContext
  readonly event: never
  readonly listed: ShareKey
}

/** The result of a request: an error, the new state, null to delete the state, or undefined to leave it unchanged. */
type Outcome = ErrorName | ShareState | null | undefined

/** The maximum number of ranges in a state, which keeps its record below the default `max.message.bytes`. */
const maxStateBatches = 50_000

const usesProgress: readonly StateRequest['kind'][] = ['read', 'write', 'summary']

/** Creates an empty shard, into which the log is then replayed. */
export function createStateShard(): CoordinatorShard<StateShardTypes> {
  const stored = new Map<
    string,
    StateRecord & { readonly value: ShareState; readonly generation: number | undefined }
  >()
  const replay = ({ key, value, resetEpoch }: StateRecord, generation?: number): void => {
    if (value === null) stored.delete(shareKeyText(key))
    else stored.set(shareKeyText(key), { key, value, resetEpoch, generation })
  }
  const apply = (records: StateRecord[], replies: ShardReply<StateShardTypes>[] = []): ShardResult<StateShardTypes> => {
    for (const record of records) replay(record)
    return { records, replies, events: [] }
  }
  // Delete the state of unknown partitions. State is only created for partitions in the coordinator's metadata, and
  // later coordinators have newer metadata, so an unknown partition must have been deleted.
  const deleteOrphans = ({ partitionExists }: StateContext): ShardResult<StateShardTypes> =>
    apply([...stored.values()].filter(({ key }) => !partitionExists(key)).map(({ key }) => ({ key, value: null })))
  return {
    replay: (record, _offset, _producerId, inheritedFrom) => replay(record, inheritedFrom),
    loaded: deleteOrphans,
    handle: (request, _caller, token, context) => {
      const { value, generation, resetEpoch } = stored.get(shareKeyText(request.key)) ?? {}
      let before = value
      // Earlier releases stored no epoch with a reset, whose age is then unknown.
      const epoch = resetEpoch ?? (value?.leaderEpoch === noState.leaderEpoch ? undefined : value?.leaderEpoch)
      const loss =
        epoch !== undefined && context.mayHaveLostSince(request.key, epoch) ? { lostAfter: epoch } : undefined
      if (value !== undefined && (generation ?? loss) !== undefined && usesProgress.includes(request.kind)) {
        const inheritedFrom = Math.max(generation ?? 0, generationOf(epoch ?? 0))
        const answer = { error: 'COORDINATOR_LOAD_IN_PROGRESS', state: noState, inheritedFrom, ...loss } as const
        if (request.recoveryOffset === undefined) return apply([], [{ token, answer, when: 'now' }])
        before = truncateProgress(value, request.recoveryOffset)
      }
      const outcome = decide(request, before, context)
      const isError = typeof outcome === 'string'
      const isRead = !isError && (request.kind === 'read' || request.kind === 'summary')
      const answer = {
        error: isError ? outcome : 'NONE',
        state: (isRead ? (outcome ?? before) : undefined) ?? noState,
      } as const
      const records = isError || outcome === undefined ? [] : [recordOf(request, outcome, context)]
      return apply(records, [{ token, answer, when: 'committed' }])
    },
    tick: () => apply([]),
    nextDeadlineMs: undefined,
    metadataChanged: (deletedTopics, context) => (deletedTopics.length > 0 ? deleteOrphans(context) : apply([])),
    list: () => Array.from(stored.values(), ({ key }) => key),
    abandon: () => undefined,
  }
}

function recordOf({ kind, key }: StateRequest, value: ShareState | null, context: StateContext): StateRecord {
  const resetEpoch = kind === 'create' || kind === 'initialize' ? context.leaderEpoch(key) : undefined
  return resetEpoch === undefined ? { key, value } : { key, value, resetEpoch }
}

function decide({ kind, key, state }: StateRequest, stored: ShareState | undefined, context: StateContext): Outcome {
  if (kind !== 'delete' && !context.partitionExists(key)) return 'UNKNOWN_TOPIC_OR_PARTITION'
  switch (kind) {
    case 'create':
      return stored === undefined ? initialize(state, undefined) : undefined
    case 'initialize':
      return initialize(state, stored)
    case 'read':
      return stored === undefined ? uninitializedError : read(state, stored)
    case 'write':
      return stored === undefined ? uninitializedError : write(state, stored)
    case 'summary':
      return undefined
    case 'delete':
      if (stored === undefined) return undefined
      return state.stateEpoch === -1 || state.stateEpoch === stored.stateEpoch ? null : 'FENCED_STATE_EPOCH'
    default:
      return unreachable(kind)
  }
}

function initialize({ stateEpoch, startOffset }: ShareState, stored: ShareState | undefined): Outcome {
  if (stateEpoch < 0 || !isOffset(startOffset, -1)) return 'INVALID_REQUEST'
  if (stored === undefined || stateEpoch > stored.stateEpoch) return { ...noState, stateEpoch, startOffset }
  const isRetry = stateEpoch === stored.stateEpoch && startOffset === stored.startOffset
  return isRetry ? undefined : 'FENCED_STATE_EPOCH'
}

function read({ leaderEpoch, startOffset }: ShareState, stored: ShareState): Outcome {
  if (leaderEpoch < stored.leaderEpoch) return 'FENCED_LEADER_EPOCH'
  if (!isOffset(startOffset, -1)) return 'INVALID_RECORD_STATE'
  const next = { ...stored, leaderEpoch, startOffset: stored.startOffset < 0 ? startOffset : stored.startOffset }
  return isSameState(next, stored) ? undefined : next
}

function write(update: ShareState, stored: ShareState): Outcome {
  if (update.leaderEpoch < stored.leaderEpoch) return 'FENCED_LEADER_EPOCH'
  if (update.stateEpoch !== stored.stateEpoch) return 'FENCED_STATE_EPOCH'
  if (!isOffset(update.startOffset, -1) || !areValid(update.stateBatches)) return 'INVALID_RECORD_STATE'
  const merged = { ...mergeProgress(stored, update), stateEpoch: stored.stateEpoch, leaderEpoch: update.leaderEpoch }
  if (merged.stateBatches.length > maxStateBatches) return 'INVALID_RECORD_STATE'
  return isSameState(merged, stored) ? undefined : merged
}

function isOffset(offset: number, lowest: number): boolean {
  return offset >= lowest && offset < Number.MAX_SAFE_INTEGER
}

/** Whether the batches are ascending, do not overlap, and have states that may be stored. */
function areValid(batches: readonly StateBatch[]): boolean {
  return batches.every(
    ({ firstOffset, lastOffset, deliveryState, deliveryCount }, index) =>
      isOffset(firstOffset, (batches[index - 1]?.lastOffset ?? -1) + 1) &&
      isOffset(lastOffset, firstOffset) &&
      deliveryState >= deliveryStates.available &&
      deliveryState <= deliveryStates.archived &&
      deliveryState !== deliveryStates.acquired &&
      deliveryCount >= 0,
  )
}

function isSameState(a: ShareState, b: ShareState): boolean {
  const stateFields = ['leaderEpoch', 'startOffset', 'deadLettered', 'discarded', 'expired'] as const
  const batchFields = ['firstOffset', 'lastOffset', 'deliveryState', 'deliveryCount', 'excusedCount'] as const
  return (
    stateFields.every((field) => a[field] === b[field]) &&
    a.stateBatches.length === b.stateBatches.length &&
    a.stateBatches.every((batch, index) =>
      batchFields.every((field) => batch[field] === b.stateBatches[index]?.[field]),
    )
  )
}
