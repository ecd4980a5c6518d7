/** The operations on share groups that need both the group coordinator and the share coordinators. */
import type { Random } from '../../../common/deps.ts'
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import { type Offset, partitionKey, type TopicId, type TopicPartition, zeroUuid } from '../../../common/ids.ts'
import type { TopicPartitions } from '../../coordinator/groups/records.ts'
import type { Caller, GroupRequest, GroupResponse } from '../../coordinator/groups/requests.ts'
import type {
  GroupPartitions,
  ShareGroupApis,
  ShareHeartbeatRequest,
  ShareHeartbeatResponse,
  StateCreation,
} from '../../coordinator/groups/share/requests.ts'
import { noState, type ShareKey } from '../../coordinator/share/state/share-state.ts'
import type { LocalGroupCoordinator } from '../groups/group-coordinator.ts'
import type { CallRouter } from './call-router.ts'
import type { ShareGroupOperations, SharePartitionOffsets, StartOffset } from './types.ts'

/** Dependencies of the operations. */
export interface GroupOperationDeps {
  readonly groups: LocalGroupCoordinator
  readonly router: CallRouter
  readonly random: Random
  /** Whether `__share_group_state` exists. */
  readonly hasStateTopic: () => boolean
  /** Creates `__share_group_state`, and resolves when it exists or cannot be created yet. */
  readonly createStateTopic: () => Promise<unknown>
}

const broker: Caller = { clientId: '', clientHost: '', randomId: zeroUuid }
/** Requests for share groups never wait for other clients, so there is nothing to abandon. */
const neverAborted = new AbortController().signal
/**
 * The range of the first state epoch. The epoch is random, so that a partition leader can detect that the state was
 * deleted and recreated after it was loaded.
 */
const firstEpochs = 2 ** 30

/** Implements `ShareGroupOperations` for the groups that this broker coordinates. */
export class GroupOperations implements ShareGroupOperations {
  readonly #deps: GroupOperationDeps
  /** The creations in progress. Members that join at the same time wait for the same one. */
  readonly #creations = new WeakMap<StateCreation, Promise<boolean>>()

  constructor(deps: GroupOperationDeps) {
    this.#deps = deps
  }

  async heartbeat(request: ShareHeartbeatRequest, caller: Caller): Promise<ShareHeartbeatResponse> {
    const response = await this.#ask(request.kind, request, caller)
    const { creation } = response
    if (creation === undefined) return response
    const created =
      this.#creations.get(creation) ??
      this.#createStates(request.groupId, creation).finally(() => this.#creations.delete(creation))
    this.#creations.set(creation, created)
    // Only a response that contains an assignment waits for the state to be created. If the creation fails, a joining
    // member must retry, and existing members keep their partitions.
    if (response.assignment === undefined) created.catch(() => undefined)
    else if (!(await created) && request.memberEpoch === 0) throw new ApiError('COORDINATOR_LOAD_IN_PROGRESS')
    return response
  }

  async #createStates(groupId: string, creation: StateCreation): Promise<boolean> {
    await this.#requireStateTopic()
    const added = new Set(keysOf(groupId, creation.added).map(partitionKey))
    const results = await Promise.all(
      keysOf(groupId, creation.partitions).map((key) =>
        this.#deps.router.callWithRetries({
          kind: 'create',
          key,
          state: { ...noState, stateEpoch: this.#firstEpoch(), startOffset: added.has(partitionKey(key)) ? 0 : -1 },
        }),
      ),
    )
    if (results.some(({ error }) => error !== 'NONE')) return false
    await this.#ask('shareStateCreated', { kind: 'shareStateCreated', groupId, creation })
    return true
  }

  partitionsOf(groupId: string): Promise<GroupPartitions> {
    const request = { kind: 'describeShareGroup', groupId } as const
    return this.#deps.groups.handle(request.kind, request, broker, neverAborted)
  }

  async describeOffsets(
    groupId: string,
    topicPartition: TopicPartition,
    initialOffset: Offset,
  ): Promise<SharePartitionOffsets> {
    const { router, hasStateTopic } = this.#deps
    const key = { groupId, ...topicPartition }
    const { error, state } = hasStateTopic()
      ? await router.callWithRetries({ kind: 'summary', key, state: noState })
      : ({ error: 'NONE', state: noState } as const)
    const stored =
      state.stateEpoch === noState.stateEpoch && state.startOffset < 0
        ? { ...state, startOffset: initialOffset }
        : state
    if (error !== 'NONE' || stored.startOffset < 0) return { error, state, lag: -1 }
    const inspection = await router.call({ kind: 'inspect', key, stored })
    return inspection.error === 'NONE' ? inspection : { error, state: stored, lag: -1 }
  }

  async alterOffsets(groupId: string, offsets: readonly StartOffset[]): Promise<readonly ErrorName[]> {
    const partitions = offsets.map(({ topicId, partition }) => ({ topicId, partitions: [partition] }))
    await this.#ask('addSharePartitions', { kind: 'addSharePartitions', groupId, partitions })
    if (offsets.length > 0) await this.#requireStateTopic()
    return Promise.all(
      offsets.map(({ startOffset, ...topicPartition }) =>
        this.#replaceState({ groupId, ...topicPartition }, 'initialize', (epoch) => ({
          stateEpoch: epoch === 0 ? this.#firstEpoch() : epoch + 1,
          startOffset,
        })),
      ),
    )
  }

  async deleteOffsets(groupId: string, topicIds: readonly TopicId[] | 'all'): Promise<ReadonlyMap<TopicId, ErrorName>> {
    const { members, statePartitions } = await this.#ask('describeShareGroup', { kind: 'describeShareGroup', groupId })
    if (members.length > 0) throw new ApiError('NON_EMPTY_GROUP', 'The group is not empty.')
    const selected = new Set(topicIds === 'all' ? statePartitions.map(({ topicId }) => topicId) : topicIds)
    const topics = statePartitions.filter(({ topicId }) => selected.has(topicId))
    const errors = new Map<TopicId, ErrorName>(topics.map(({ topicId }) => [topicId, 'NONE']))
    const deletions = keysOf(groupId, this.#deps.hasStateTopic() ? topics : []).map(async (key) => {
      const error = await this.#replaceState(key, 'delete', (stateEpoch) => ({ stateEpoch, startOffset: -1 }))
      // The share coordinator itself deletes the state of a deleted topic.
      if (error !== 'NONE' && error !== 'UNKNOWN_TOPIC_OR_PARTITION') errors.set(key.topicId, error)
    })
    await Promise.all(deletions)
    const partitions = topics.filter(({ topicId }) => errors.get(topicId) === 'NONE')
    await this.#ask('removeSharePartitions', { kind: 'removeSharePartitions', groupId, partitions })
    return errors
  }

  /** Changes a state based on its current epoch, so that a delayed copy of the call cannot undo later progress. */
  async #replaceState(
    key: ShareKey,
    kind: 'initialize' | 'delete',
    fieldsFor: (stateEpoch: number) => { readonly stateEpoch: number; readonly startOffset: number },
  ): Promise<ErrorName> {
    const { router } = this.#deps
    const { error, state } = await router.callWithRetries({ kind: 'summary', key, state: noState })
    if (error !== 'NONE') return error
    return (await router.callWithRetries({ kind, key, state: { ...noState, ...fieldsFor(state.stateEpoch) } })).error
  }

  async #requireStateTopic(): Promise<void> {
    if (!this.#deps.hasStateTopic()) await this.#deps.createStateTopic()
  }

  #firstEpoch(): number {
    return 1 + this.#deps.random.below(firstEpochs)
  }

  /** Sends a request to the group coordinator. Throws ApiError if the response has an error. */
  async #ask<K extends keyof ShareGroupApis>(
    kind: K,
    request: GroupRequest<K>,
    caller = broker,
  ): Promise<GroupResponse<K>> {
    const response = await this.#deps.groups.handle(kind, request, caller, neverAborted)
    if (response.error !== 'NONE') throw new ApiError(response.error, response.errorMessage ?? undefined)
    return response
  }
}

function keysOf(groupId: string, topics: readonly TopicPartitions[]): ShareKey[] {
  return topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => ({ groupId, topicId, partition })))
}
