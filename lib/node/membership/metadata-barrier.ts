/**
 * Makes a broker catch up with the active controller before it describes the cluster. Otherwise a script that creates a
 * topic through one broker could be told by another that the topic does not exist.
 *
 * Availability takes precedence. If the controller or the local disk is slow, the broker responds from its current
 * metadata, and briefly stops waiting. A change that resolves topic names fails instead.
 */
import { ApiError, type ErrorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import type { Turns } from '../../io/turns.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import type { ChangeOrigin, Quorum } from '../quorum/types.ts'
import type { ApiHandler } from '../server/handler.ts'
import { replayed } from './quorum-wait.ts'
import { markReached } from '../../common/mark.ts'

/** The time limit of one attempt to catch up. */
const limitMs: Millis = 400
/**
 * How long requests bypass the barrier after an attempt to catch up has timed out. A successful attempt ends the
 * bypass.
 */
const bypassMs: Millis = 2000
const reportIntervalMs: Millis = 60_000

const describingApis: ReadonlySet<string> = new Set([
  'Metadata',
  'DescribeAcls',
  'DescribeConfigs',
  'ListPartitionReassignments',
  'DescribeClientQuotas',
  'DescribeUserScramCredentials',
  'DescribeCluster',
  'ListConfigResources',
  'DescribeTopicPartitions',
  'DescribePartitionHistory',
  'BackupMetadata',
  'DescribeTrends',
  'DescribeEvents',
])

/**
 * The changes that a broker makes itself to topics that the client names. A name may belong to a new topic by now. If
 * the broker cannot confirm its metadata, the error makes the client look for the responsible broker again.
 */
const resolvingApis = new Map<string, ErrorName>([
  ['DeleteRecords', 'NOT_LEADER_OR_FOLLOWER'],
  ['WriteTxnMarkers', 'NOT_LEADER_OR_FOLLOWER'],
  ['OffsetDelete', 'COORDINATOR_NOT_AVAILABLE'],
  ['AlterShareGroupOffsets', 'COORDINATOR_NOT_AVAILABLE'],
  ['DeleteShareGroupOffsets', 'COORDINATOR_NOT_AVAILABLE'],
])
/** A broker that needs longer is about to lose its leaderships, so its client should retry elsewhere. */
const resolvingLimitMs: Millis = 1000

/** Returns whether this broker has replayed all changes that were committed before the call. Throws ApiError. */
export async function confirmMetadata(
  quorum: Pick<NodeQuorum, 'decide' | 'image'>,
  timeoutMs: Millis,
  origin?: ChangeOrigin,
): Promise<boolean> {
  // Controllers of all releases accept this empty change. It needs no permission, so it names no principal.
  const anonymous = origin && { call: origin.call, isAbandoned: origin.isAbandoned }
  const { endOffset } = await quorum.decide({ kind: 'deleteTopics', topicIds: [] }, timeoutMs, anonymous)
  return quorum.image.endOffset >= endOffset
}

interface BarrierDeps {
  readonly quorum: Pick<Quorum, 'image' | 'leader' | 'request' | 'subscribe'>
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
  readonly confirmMetadata: (timeoutMs: Millis) => Promise<boolean>
  readonly isCutOff?: (() => boolean) | undefined
}

/** Sends one request to the controller at a time, on behalf of all clients that are waiting. */
export class MetadataBarrier {
  readonly #nodeId: NodeId
  readonly #deps: BarrierDeps
  #running: Promise<void> | undefined
  #next: Promise<void> | undefined
  #bypassUntil: Millis = -Infinity
  #reportAt: Millis = -Infinity

  constructor(nodeId: NodeId, deps: BarrierDeps) {
    this.#nodeId = nodeId
    this.#deps = deps
  }

  /** Puts the barrier in front of an API that describes or resolves metadata, and returns other APIs unchanged. */
  wrap(api: ApiHandler): ApiHandler {
    const failure = resolvingApis.get(api.schema.name)
    if (failure !== undefined)
      return { ...api, handle: (request, context) => this.#confirm(failure).then(() => api.handle(request, context)) }
    if (!describingApis.has(api.schema.name)) return api
    return {
      ...api,
      handle: (request, context) =>
        this.catchUp()
          ?.then(() => this.#deps.turns.next(api.schema.name))
          .then(() => api.handle(request, context)) ?? api.handle(request, context),
    }
  }

  /**
   * Resolves once the changes that were committed before the call are replayed. Returns undefined if there is no active
   * controller, if this node is the active controller or is cut off, or while the barrier is bypassed.
   */
  catchUp(): Promise<void> | undefined {
    const { leader } = this.#deps.quorum
    if (leader === this.#nodeId) return undefined
    const isAlone = leader === undefined || this.#deps.isCutOff?.() === true
    const isBypassed = this.#deps.clock.monotonic() < this.#bypassUntil
    if (isAlone || isBypassed) this.#reportUnconfirmed()
    if (isAlone) return undefined
    if (this.#running === undefined) {
      const attempt = this.#start()
      return isBypassed ? undefined : attempt
    }
    if (isBypassed) return undefined
    // Wait for a new attempt, because the running one may have started before a change that this caller has seen.
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined
      return this.catchUp()
    }))
  }

  /** Without an active controller, the lease decides whether this broker may still act on its metadata. */
  async #confirm(failure: ErrorName): Promise<void> {
    const hasController = (): boolean => this.#deps.quorum.leader !== undefined && this.#deps.isCutOff?.() !== true
    if (!hasController()) return
    const isConfirmed = await this.#deps.confirmMetadata(resolvingLimitMs).catch((error: unknown) => {
      if (error instanceof ApiError) return false
      throw error
    })
    if (!isConfirmed && hasController())
      throw new ApiError(failure, `node ${this.#nodeId} has not caught up with the active controller`)
  }

  #reportUnconfirmed(): void {
    markReached('a broker describes unconfirmed metadata')
    const { clock, logger } = this.#deps
    if (clock.monotonic() < this.#reportAt) return
    this.#reportAt = clock.monotonic() + reportIntervalMs
    logger.warn({}, 'the active controller has not confirmed the metadata of this broker: responses may be stale')
  }

  #start(): Promise<void> {
    return (this.#running = this.#attempt().then((isInTime) => {
      this.#running = undefined
      if (!isInTime) this.#reportUnconfirmed()
      this.#bypassUntil = isInTime ? -Infinity : this.#deps.clock.monotonic() + bypassMs
    }))
  }

  async #attempt(): Promise<boolean> {
    const { quorum, clock, logger } = this.#deps
    const deadline = clock.monotonic() + limitMs
    try {
      const { highWatermark } = await quorum.request({ kind: 'describeQuorum' }, limitMs)
      return await replayed(quorum, highWatermark, clock, Math.max(0, deadline - clock.monotonic()))
    } catch (error) {
      if (!(error instanceof ApiError)) logger.error({ err: error }, 'internal error in a request to the controller')
      return false
    }
  }
}
