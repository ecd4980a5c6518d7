/** The group coordinator of a broker. It runs the group shards, and provides them with configs and topic metadata. */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import type { TransactionMarker } from '../../../common/transaction-marker.ts'
import type {
  Caller,
  GroupResponse,
  GroupRequest,
  ListedGroup,
  RequestKind,
  TxnOffsetCommitRequest,
} from '../../coordinator/groups/requests.ts'
import type {
  FinishedRebalance,
  GroupSettings,
  GroupShardTypes,
  Shard,
  ShardContext,
} from '../../coordinator/groups/shard-types.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { LeadershipChecks } from '../leadership/leadership-checks.ts'
import { CoordinatorService, type FindPartition } from '../shards/coordinator-service.ts'
import { type LocalGroupCoordinator, offsetsTopic } from './group-coordinator.ts'
import { groupFormat } from './group-format.ts'
import { hasStorableTexts } from './request-limits.ts'
import { ImageTopics } from './topics-view.ts'
import type { TransactionJoins } from '../transactions/joins.ts'
import { limitInheritedOffsets } from '../inherited-state/inherited-offsets.ts'
import type { RepairQueries } from '../inherited-state/repair-queries.ts'
import type { Turns } from '../../../io/turns.ts'
import type { TimeSpan } from '../../../common/data-age.ts'

/** Options that are fixed at startup. */
export interface GroupCoordinatorOptions {
  /** Returns the broker's group configs with the group's overrides applied. It is called often, so it must be cheap. */
  readonly settingsOf: (groupId: string, image: MetadataImage) => GroupSettings
  /** `offsets.commit.timeout.ms` */
  readonly commitTimeoutMs: Millis
  /** `group.coordinator.append.linger.ms`. See `CoordinatorOptions.appendLingerMs` for the special values. */
  readonly appendLingerMs: Millis
  /** The periods in which stored state has not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
}

/** Dependencies of the service. */
export interface GroupCoordinatorDeps {
  readonly logs: Pick<LogStore, 'state'>
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
  readonly makeShard: () => Shard
  readonly find: FindPartition
  readonly leadership: Pick<LeadershipChecks, 'confirm'>
  readonly repair: Pick<RepairQueries, 'recoveryOffsets'>
  /** Adds partitions to transactions. It is undefined if transactions are not available. */
  readonly joins: TransactionJoins | undefined
}

/**
 * The first version of TxnOffsetCommit that adds the group's partition to the transaction (`transaction.version` 2).
 */
const firstVersionThatJoins = 5
const firstVersionWithAbortable = 4

/** Maps an error from the transaction coordinator to one that producers of all versions can handle. */
function joinError(error: ErrorName, { apiVersion }: TxnOffsetCommitRequest): ErrorName {
  switch (error) {
    case 'PRODUCER_FENCED':
      return 'INVALID_PRODUCER_EPOCH'
    case 'TRANSACTION_ABORTABLE':
      return apiVersion >= firstVersionWithAbortable ? error : 'INVALID_TXN_STATE'
    case 'NETWORK_EXCEPTION':
    case 'REQUEST_TIMED_OUT':
      return 'COORDINATOR_LOAD_IN_PROGRESS' // Producers of all versions retry on this error.
    default:
      return error
  }
}

/** The group coordinator, which lives from the start of the broker until `close`. */
export class GroupCoordinatorService implements LocalGroupCoordinator {
  readonly #options: GroupCoordinatorOptions
  readonly #deps: GroupCoordinatorDeps
  readonly #service: CoordinatorService<GroupShardTypes>
  readonly #topics: ImageTopics
  #image: MetadataImage

  constructor(options: GroupCoordinatorOptions, deps: GroupCoordinatorDeps, image: MetadataImage) {
    const { commitTimeoutMs, appendLingerMs } = options
    this.#options = options
    this.#deps = deps
    this.#image = image
    this.#topics = new ImageTopics(image)
    this.#service = new CoordinatorService<GroupShardTypes>(
      { topic: offsetsTopic, appendLingerMs },
      {
        ...deps,
        format: groupFormat,
        commitTimeoutMs,
        context: (hasRoomFor) => this.#context(hasRoomFor),
        onEvent: (rebalance) => this.#logRebalance(rebalance),
      },
      image,
    )
  }

  /** Starts coordinating. The local replicas for the current metadata must already exist. */
  start(): void {
    this.#service.start()
  }

  /** Rejects all pending requests with NOT_COORDINATOR. */
  close(): void {
    this.#service.close()
  }

  /** Applies a metadata change. Call this after the local replicas have applied it. */
  apply(delta: MetadataDelta, image: MetadataImage): void {
    this.#image = image
    const topicsChanged = this.#topics.apply(delta, image)
    this.#service.apply(delta, image)
    if (topicsChanged || delta.configs.size > 0)
      this.#service.metadataChanged(delta.deletedTopics.map(({ name }) => name))
  }

  /** Rechecks leadership after a change in controller connectivity or free disk space. */
  leadershipMayHaveChanged(): void {
    this.#service.leadershipMayHaveChanged()
  }

  #context(hasRoomFor: ShardContext['hasRoomFor']): ShardContext {
    const { clock } = this.#deps
    const image = this.#image
    return {
      now: { wallMs: clock.now(), monotonicMs: clock.monotonic(), savedPeriods: this.#options.savedPeriods },
      topics: this.#topics,
      settingsOf: (groupId) => this.#options.settingsOf(groupId, image),
      hasRoomFor,
    }
  }

  #logRebalance({ ms, ...rebalance }: FinishedRebalance): void {
    this.#deps.logger.info({ ...rebalance, ms: Math.round(ms) }, 'group rebalanced')
  }

  async handle<K extends RequestKind>(
    _kind: K,
    request: GroupRequest<K>,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<GroupResponse<K>> {
    if (!hasStorableTexts(request))
      throw new ApiError('UNKNOWN_SERVER_ERROR', 'a string in the request is longer than 32767 bytes')
    const handle = () => this.#service.handle(request.groupId, request, caller, signal)
    if (request.kind === 'offsetFetch') {
      const response = await (request.requireStable ? this.#confirmed(request.groupId, handle) : handle())
      return await limitInheritedOffsets(
        request,
        response as GroupResponse<'offsetFetch'>,
        this.#image,
        this.#deps.repair,
      )
    }
    return await (request.kind === 'txnOffsetCommit' ? this.#inTransaction(request, handle) : handle())
  }

  /**
   * Returns the result of a read only if this broker was still the coordinator. A coordinator that has been replaced
   * without knowing it would return outdated offsets, from which a transactional application would process records
   * twice.
   */
  async #confirmed<R>(groupId: string, read: () => Promise<R>): Promise<R> {
    const { find, leadership } = this.#deps
    const topicId = this.#image.topicsByName.get(offsetsTopic)?.topicId ?? ''
    const partition = find({ topicId, partition: this.partitionOf(groupId) ?? -1 })
    const leaderEpoch = partition?.leaderEpoch ?? -1
    const result = await read()
    const error = partition && (await leadership.confirm(partition, leaderEpoch, this.#options.commitTimeoutMs))
    if (error === 'NONE') return result
    throw new ApiError(error === 'REQUEST_TIMED_OUT' ? 'COORDINATOR_NOT_AVAILABLE' : 'NOT_COORDINATOR')
  }

  /** Runs a transactional offset commit once the transaction includes the group's partition of the offsets topic. */
  async #inTransaction<R>(request: TxnOffsetCommitRequest, handle: () => Promise<R>): Promise<R> {
    const { joins } = this.#deps
    if (request.groupId === '') throw new ApiError('INVALID_GROUP_ID')
    if (joins === undefined) throw new ApiError('COORDINATOR_NOT_AVAILABLE')
    const topic = this.#image.topicsByName.get(offsetsTopic)
    const partition = this.partitionOf(request.groupId)
    const mode = request.apiVersion >= firstVersionThatJoins ? 'add' : 'verify'
    if (topic === undefined || partition === undefined || (mode === 'verify' && !joins.verifies)) return await handle()
    const first = { topicPartition: { topicId: topic.topicId, partition }, sequence: -1 }
    const joined = joins.join(request, [first], mode)[0]
    // The partition is part of the transaction already, or another node leads it.
    if (joined === undefined) return await handle()
    const error = await joined
    if (error !== 'NONE') throw new ApiError(joinError(error, request))
    const late = joins.enter(first, request)
    if (late !== 'NONE') throw new ApiError(late)
    return await handle()
  }

  /** Writes the marker of a transaction to a partition of the offsets topic. Returns NONE once it is replicated. */
  writeMarker(partition: number, marker: TransactionMarker, transactionVersion: number): Promise<ErrorName> {
    return this.#service.endTransaction(partition, marker, transactionVersion)
  }

  list(): Promise<{ readonly error: ErrorName; readonly groups: readonly ListedGroup[] }> {
    const { error, listed: groups } = this.#service.list()
    return Promise.resolve({ error, groups })
  }

  /** See `CoordinatorService.serves`. */
  serves(index: number): boolean {
    return this.#service.serves(index)
  }

  partitionOf(groupId: string): number | undefined {
    return this.#service.partitionOf(groupId)
  }

  coordinatorOf(groupId: string): { readonly error: ErrorName; readonly nodeId: NodeId } {
    return this.#service.coordinatorOf(groupId)
  }
}
