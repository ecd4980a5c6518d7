/**
 * Assembles the parts of share groups (KIP-932) on one broker. The group coordinator keeps the members, the leader of
 * a partition keeps the locks, and the share coordinator stores the progress.
 */
import type { Clock, Logger, Random } from '../../../common/deps.ts'
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { NodeId, TopicPartition } from '../../../common/ids.ts'
import type { StateRequest, StateResponse } from '../../coordinator/share/state/requests.ts'
import { createStateShard, type StateContext, type StateShardTypes } from '../../coordinator/share/state/shard.ts'
import { noState, shareKeyText } from '../../coordinator/share/state/share-state.ts'
import type { MetadataDelta, MetadataImage, PartitionImage } from '../../metadata/image.ts'
import type { Payload } from '../../rpc/types.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { LocalGroupCoordinator } from '../groups/group-coordinator.ts'
import { maxTextBytes } from '../groups/record-codec.ts'
import type { CodecQueue } from '../codecs/codec-queue.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import { CoordinatorService } from '../shards/coordinator-service.ts'
import type { AskNode } from '../transactions/transaction-coordinator-service.ts'
import type { Broker } from '../types.ts'
import { CallRouter, callTimeoutMs } from './call-router.ts'
import { type CreateTopic, DeadLetterTopics, type DeadLetterTopicDeps } from './dead-letter-topic.ts'
import { GroupOperations } from './group-operations.ts'
import {
  type CallResult,
  decodeCalls,
  emptyResult,
  encodeResults,
  type LeaderCall,
  type ShareCall,
} from './peer-messages.ts'
import { ShareDelivery } from './share-delivery.ts'
import { stateFormat } from './state-format.ts'
import {
  type LocalShareGroups,
  type SessionRequest,
  type SessionResponse,
  type ShareFetchRequest,
  type ShareSettings,
  shareStateTopic,
} from './types.ts'
import type { RepairQueries } from '../inherited-state/repair-queries.ts'
import type { Turns } from '../../../io/turns.ts'
import { mayHaveLostSince } from '../../metadata/record-loss.ts'

/** The configs of share groups. */
export interface ShareOptions {
  /** Returns the broker's share configs with the group's overrides applied. It is called often, so it must be cheap. */
  readonly settingsOf: (groupId: string, image: MetadataImage) => ShareSettings
  readonly deadLetterProblemOf: DeadLetterTopicDeps['problemOf']
  /** `group.share.max.share.sessions` */
  readonly maxSessions: number
}

/** The dependencies that a node provides for share groups. */
export interface ShareNodeDeps {
  readonly random: Random
  readonly createTopic: CreateTopic
  /** Sends a call to another broker; undefined for a single broker. */
  readonly askNode: AskNode | undefined
}

/** Dependencies of the service. */
export interface ShareDeps extends ShareNodeDeps {
  readonly nodeId: NodeId
  readonly replicas: LocalReplicas
  readonly codecs: CodecQueue
  readonly repair: Pick<RepairQueries, 'recoveryOffsets'>
  readonly groups: LocalGroupCoordinator
  readonly produce: Broker['produce']
  readonly configOf: DeadLetterTopicDeps['configOf']
  readonly logs: Pick<LogStore, 'state'>
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
}

/** The share groups of a broker, from its start until `close`. */
export class ShareService implements LocalShareGroups {
  readonly groups: GroupOperations
  readonly #deps: ShareDeps
  readonly #coordinator: CoordinatorService<StateShardTypes>
  readonly #router: CallRouter
  readonly #delivery: ShareDelivery
  #image: MetadataImage

  constructor(options: ShareOptions, deps: ShareDeps, image: MetadataImage) {
    const { logs, clock, turns, logger, replicas } = deps
    this.#deps = deps
    this.#image = image
    const context: StateContext = {
      partitionExists: (topicPartition) => this.#leaderOf(topicPartition) !== undefined,
      leaderEpoch: (topicPartition) => this.#partitionOf(topicPartition)?.leaderEpoch,
      mayHaveLostSince: (topicPartition, epoch) => mayHaveLostSince(this.#partitionOf(topicPartition), epoch),
    }
    const format = {
      format: stateFormat,
      makeShard: createStateShard,
      context: () => context,
      onEvent: () => undefined,
    }
    this.#coordinator = new CoordinatorService<StateShardTypes>(
      { topic: shareStateTopic, appendLingerMs: 0 },
      { logs, clock, turns, logger, find: (key) => replicas.get(key), commitTimeoutMs: callTimeoutMs, ...format },
      image,
    )
    const router = new CallRouter({
      ...deps,
      targetOf: (call) =>
        'state' in call ? this.coordinatorOf(shareKeyText(call.key)).nodeId : (this.#leaderOf(call.key) ?? -1),
      handleLocally: (call) => this.#handleCall(call),
    })
    this.#router = router
    this.groups = new GroupOperations({
      ...deps,
      router,
      hasStateTopic: () => this.#image.topicsByName.has(shareStateTopic),
      createStateTopic: () => deps.createTopic(shareStateTopic),
    })
    this.#delivery = new ShareDelivery({
      ...deps,
      router,
      settingsOf: (groupId) => options.settingsOf(groupId, this.#image),
      maxSessions: () => options.maxSessions,
      deadLetterTopics: new DeadLetterTopics({
        ...deps,
        image: () => this.#image,
        problemOf: (topic, image) => options.deadLetterProblemOf(topic, image),
      }),
    })
  }

  /** Starts coordinating. The local replicas for the current metadata must already exist. */
  start(): void {
    this.#coordinator.start()
  }

  /** Redirects all waiting clients to other brokers. */
  close(): void {
    this.#delivery.close()
    this.#router.close()
    this.#coordinator.close()
  }

  /** Applies a metadata change. Call this after the local replicas have applied it. */
  apply(delta: MetadataDelta, image: MetadataImage): void {
    this.#image = image
    this.#coordinator.apply(delta, image)
    if (delta.deletedTopics.length > 0) this.#coordinator.metadataChanged(delta.deletedTopics.map(({ name }) => name))
  }

  /** Rechecks leadership after a change in controller connectivity or free disk space. */
  leadershipMayHaveChanged(): void {
    this.#coordinator.leadershipMayHaveChanged()
  }

  fetch(request: ShareFetchRequest, signal: AbortSignal): Promise<SessionResponse> {
    return this.#delivery.fetch(request, signal)
  }

  acknowledge(request: SessionRequest): Promise<SessionResponse> {
    return this.#delivery.acknowledge(request)
  }

  coordinatorOf(key: string): { readonly error: ErrorName; readonly nodeId: NodeId } {
    return this.#coordinator.coordinatorOf(key)
  }

  async handleState(request: StateRequest): Promise<StateResponse> {
    if (Buffer.byteLength(request.key.groupId) > maxTextBytes) return { error: 'INVALID_REQUEST', state: noState }
    try {
      const key = shareKeyText(request.key)
      const response = await this.#coordinator.handle(key, request, undefined)
      if (response.inheritedFrom === undefined) return response
      const [recoveryOffset] = await this.#deps.repair.recoveryOffsets([
        { ...request.key, generation: response.inheritedFrom, lostAfter: response.lostAfter },
      ])
      if (recoveryOffset === undefined) return response
      return await this.#coordinator.handle(key, { ...request, recoveryOffset }, undefined)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { error: error.error, state: noState }
    }
  }

  /** Handles the calls of another broker. Rejects if the request is invalid. */
  async handlePeerRequest(payload: Payload): Promise<Payload> {
    return encodeResults(await Promise.all(decodeCalls(payload).map((call) => this.#handleCall(call))))
  }

  async #handleCall(call: ShareCall): Promise<CallResult> {
    // A read stores the leader's epoch, so the coordinator must first know whether that election has lost records.
    if (call.kind === 'read' && call.state.leaderEpoch > (this.#partitionOf(call.key)?.leaderEpoch ?? Infinity))
      return { ...emptyResult, error: 'COORDINATOR_LOAD_IN_PROGRESS' }
    return { ...emptyResult, ...(await ('state' in call ? this.handleState(call) : this.#handleAsLeader(call))) }
  }

  async #handleAsLeader(call: LeaderCall): Promise<Partial<CallResult>> {
    const { replicas, produce } = this.#deps
    if (call.kind === 'append') {
      const partitions = [{ topicPartition: call.key, records: call.batch }]
      const [result] = await produce({ acks: -1, timeoutMs: callTimeoutMs, transactionalId: null, partitions })
      return { error: result?.error ?? 'UNKNOWN_SERVER_ERROR' }
    }
    const partition = replicas.find(call.key, 'leader')
    if (typeof partition === 'string') return { error: partition }
    if (!partition.isEndKnown) return { error: 'OFFSET_NOT_AVAILABLE' }
    return this.#delivery.inspect(call.key, partition, call.stored)
  }

  /** Returns the leader of a partition, which may be -1, or undefined if the partition does not exist. */
  #leaderOf(topicPartition: TopicPartition): NodeId | undefined {
    return this.#partitionOf(topicPartition)?.leader
  }

  #partitionOf({ topicId, partition }: TopicPartition): PartitionImage | undefined {
    return this.#image.topicsById.get(topicId)?.partitions[partition]
  }
}
