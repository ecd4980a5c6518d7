/**
 * A broker's membership in the cluster, as in KRaft: it registers with the active controller, is unfenced once it has
 * caught up, sends heartbeats, and asks for a controlled shutdown before it stops.
 */
import { assert } from '../../common/assert.ts'
import { delay } from '../../io/delay.ts'
import { ApiError, isRetriable } from '../../common/errors.ts'
import type { BrokerEpoch, DirectoryId, Millis, NodeId, Uuid, TopicPartition } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import { markReached } from '../../common/mark.ts'
import { untilSharedWakeup } from '../../common/shared-wakeups.ts'
import type { Verdicts } from '../controller/broker-verdicts.ts'
import type { ControllerResponses } from '../controller/requests.ts'
import type { Endpoint } from '../metadata/records.ts'
import { noMajority } from '../quorum/no-majority.ts'
import type { Quorum } from '../quorum/types.ts'
import { type LogStore, StorageError, type Store } from '../../../storage/types.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { returnedPartitions } from './returned-partitions.ts'
import { duplicateNode, StartError, stoppedEarly } from '../../common/start-error.ts'
import type { LeaseWatch } from './lease-watch.ts'

/** The broker's registration data and timeouts. */
export interface RegistrationOptions {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  readonly incarnationId: Uuid
  readonly endpoints: readonly Endpoint[]
  readonly rack: string | undefined
  readonly heartbeatMs: Millis
  readonly sessionTimeoutMs: Millis
  readonly registrationTimeoutMs: Millis
}

/** Dependencies of a broker registration. */
export interface RegistrationDeps {
  readonly quorum: Quorum
  readonly lease: LeaseWatch
  readonly store: Pick<Store, 'keptLogs' | 'lossReported'> & {
    readonly logs: Pick<LogStore, 'state' | 'onFull' | 'partitions'>
  }
  /** Whether a write to the partition logs or to the metadata log is stalled. */
  readonly isDiskStalled: () => boolean
  readonly verdicts?: () => Verdicts | undefined
  readonly corruptLogs?: () => readonly TopicPartition[]
  /** The history of the data directory. See `DirectoryCheck`. */
  readonly directoryCheck: {
    isOutdated(image: MetadataImage): boolean
    isOwnRun(incarnationId: Uuid): boolean
    registered(brokerEpoch: BrokerEpoch, before: MetadataImage): void
  }
  readonly clock: Clock
  readonly logger: Logger
}

type Heartbeat = ControllerResponses['brokerHeartbeat']

const retryMs: Millis = 50
/**
 * The timeout of a shutdown heartbeat. It is short, so that a stopping node soon notices when the quorum has no
 * majority.
 */
const shutdownRequestMs: Millis = 400

/** The registration of this broker process. */
export class BrokerRegistration {
  readonly #options: RegistrationOptions
  readonly #deps: RegistrationDeps
  #epoch: BrokerEpoch = -1
  /** The timer of the next heartbeat, or undefined while a heartbeat is in flight. */
  #heartbeatTimer: Timer | undefined
  /** The disk state in the last heartbeat that got a response. */
  #reportedFull = false
  #reportedSlow = false
  /** Whether the next heartbeat must not wait for its interval. */
  #hasNews = false
  #controller: NodeId | undefined
  #stopping = false
  /** The error of the last heartbeat, so that a repeated error is logged only once. */
  #lastError: string | undefined

  constructor(options: RegistrationOptions, deps: RegistrationDeps) {
    this.#options = options
    this.#deps = deps
    this.#controller = deps.quorum.leader
    deps.lease.controllerChanged(this.#controller)
  }

  /** The broker epoch, or -1 before `register` has completed. */
  get brokerEpoch(): BrokerEpoch {
    return this.#epoch
  }

  get lease(): LeaseWatch {
    return this.#deps.lease
  }

  /** Registers the broker, which starts out fenced. Throws StartError if the registration is rejected or times out. */
  async register(): Promise<void> {
    const { nodeId: brokerId, directoryId, incarnationId, endpoints, rack, registrationTimeoutMs } = this.#options
    const { quorum, store, directoryCheck, clock, logger } = this.#deps
    const deadline = clock.monotonic() + registrationTimeoutMs
    const returned = await returnedPartitions(quorum, {
      ...this.#options,
      isOwnRun: (run) => directoryCheck.isOwnRun(run),
      logs: () => store.logs.partitions(),
    })
    let lastReason = ''
    while (!this.#stopping) {
      const leftMs = deadline - clock.monotonic()
      const { image } = quorum
      const isOutdated = directoryCheck.isOutdated(image)
      try {
        const { brokerEpoch } = await quorum.request(
          {
            kind: 'registerBroker',
            brokerId,
            incarnationId,
            directoryId,
            endpoints,
            rack,
            // Include `isOutdated` here, because a controller that runs an earlier release reads only `keptLogs`.
            keptLogs: store.keptLogs && !isOutdated,
            isOutdated,
            returned,
          },
          Math.max(1, leftMs),
        )
        this.#epoch = brokerEpoch
        directoryCheck.registered(brokerEpoch, image)
        if (isOutdated) markReached('a broker has registered with an outdated directory')
        if (isOutdated)
          logger.warn(
            { brokerId },
            'the data directory is not the one that this node last used: its replicas cannot lead until they have caught up',
          )
        return await this.#recordReportedLoss()
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        if (this.#stopping) break
        // The previous broker with this id may be dead, but not fenced yet.
        const canRetry = isRetriable(error.error) || error.error === 'DUPLICATE_BROKER_REGISTRATION'
        if (!canRetry || clock.monotonic() >= deadline) throw registrationError(brokerId, error)
        if (error.message !== lastReason)
          logger.warn({ brokerId, error: error.error, reason: error.message }, 'broker registration rejected, retrying')
        lastReason = error.message
      }
      await delay(this.#deps.clock, retryMs)
    }
    throw stoppedEarly()
  }

  /**
   * Starts sending heartbeats, and resolves once the controller has unfenced this broker. Throws StartError if the
   * broker is stopped first.
   */
  async startHeartbeats(): Promise<void> {
    while (!this.#stopping) {
      const response = await this.#heartbeat('stay', this.#options.sessionTimeoutMs)
      // The first lease has no conditions, so the broker must not serve before it has the revocations that it missed.
      if (response?.isFenced === false && this.#deps.quorum.image.endOffset >= (response.leaseEndOffset ?? 0)) break
      await delay(this.#deps.clock, retryMs)
    }
    if (this.#stopping) throw stoppedEarly()
    this.#scheduleHeartbeat()
    this.#deps.store.logs.onFull(() => this.heartbeatSoon())
  }

  /** Sends a heartbeat now, or shortly after the one that is in flight. */
  heartbeatSoon(): void {
    this.#hasNews = true
    if (this.#heartbeatTimer === undefined || this.#stopping) return
    this.#heartbeatTimer.cancel()
    this.#sendHeartbeat()
  }

  /** Reports the active controller. A new controller waits only half a session for the first heartbeat. */
  controllerSeen(controller: NodeId | undefined): void {
    if (controller === this.#controller || this.#stopping) return
    this.#controller = controller
    this.#deps.lease.controllerChanged(controller)
    if (controller !== undefined) queueMicrotask(() => this.heartbeatSoon())
  }

  stop(): void {
    this.#stopping = true
    this.#heartbeatTimer?.cancel()
    this.#deps.lease.close()
  }

  /** Ends the heartbeats and asks the controller to move this broker's leaderships; waits for at most `limitMs`. */
  async controlledShutdown(limitMs: Millis): Promise<void> {
    this.stop()
    const { clock, logger, quorum } = this.#deps
    const deadline = clock.monotonic() + limitMs
    let wasAnswered = false
    // When a whole cluster stops, its last nodes have no controller to ask.
    while (clock.monotonic() < deadline && noMajority(quorum.status().voters) === undefined) {
      const response = await this.#heartbeat(wasAnswered ? 'fence and shut down' : 'shut down', shutdownRequestMs)
      if (response?.shouldShutDown === true) return
      wasAnswered ||= response !== undefined
      await delay(this.#deps.clock, retryMs)
    }
    logger.warn(
      { limitMs },
      'stopping before the controller has moved the leadership of all partitions to other brokers',
    )
  }

  #scheduleHeartbeat(): void {
    if (this.#stopping) return
    const isUrgent =
      this.#hasNews || this.#reportedFull !== this.#isDiskFull || this.#deps.lease.authority === 'doubtful'
    const delayMs = isUrgent ? retryMs : untilSharedWakeup(this.#deps.clock.now(), this.#options.heartbeatMs)
    this.#heartbeatTimer = this.#deps.clock.after(delayMs, () => this.#sendHeartbeat())
  }

  #sendHeartbeat(): void {
    this.#heartbeatTimer = undefined
    void this.#heartbeat('stay', this.#options.sessionTimeoutMs).then(() => this.#scheduleHeartbeat())
  }

  /**
   * Whether to report a full disk. A stalled disk is reported as full too, so that controllers of all releases move
   * this broker's leaderships.
   */
  get #isDiskFull(): boolean {
    return this.#deps.store.logs.state === 'full' || this.#deps.isDiskStalled()
  }

  /**
   * Records that the registration has reported a possible data loss, so that the next startup does not report it again.
   */
  async #recordReportedLoss(): Promise<void> {
    const { store, logger } = this.#deps
    const { nodeId: brokerId } = this.#options
    if (store.keptLogs) return
    markReached('a broker has reported lost records')
    logger.warn({ brokerId }, 'stored logs may be incomplete: replicas rejoin the ISR once they have caught up')
    try {
      await store.lossReported()
    } catch (error) {
      // If this write fails, the next startup reports the loss again, which is harmless.
      if (!(error instanceof StorageError)) throw error
      logger.warn({ brokerId, err: error }, 'could not record that the data loss was reported')
    }
  }

  async #heartbeat(
    intent: 'stay' | 'shut down' | 'fence and shut down',
    timeoutMs: Millis,
  ): Promise<Heartbeat | undefined> {
    const { quorum, lease, clock, logger } = this.#deps
    const brokerId = this.#options.nodeId
    assert(this.#epoch >= 0, 'a broker registers before its first heartbeat')
    const isDiskFull = this.#isDiskFull
    const sentAt = clock.monotonic()
    const verdicts = this.#deps.verdicts?.()
    const logs = this.#deps.corruptLogs?.() ?? []
    this.#hasNews = false
    // The controller moves the leaderships as soon as it gets this report.
    if (isDiskFull) lease.diskReported('unwritable')
    try {
      const response = await quorum.request(
        {
          kind: 'brokerHeartbeat',
          brokerId,
          brokerEpoch: this.#epoch,
          metadataEndOffset: quorum.image.endOffset,
          wantFence: intent === 'fence and shut down',
          wantShutDown: intent !== 'stay',
          isDiskFull,
          verdicts,
          corrupt: logs.length === 0 ? undefined : { logs },
        },
        timeoutMs,
      )
      this.#reportedFull = isDiskFull
      // The next heartbeat notifies a slow broker of a handover.
      this.#hasNews ||= verdicts?.own === 'slow' && !this.#reportedSlow
      this.#reportedSlow = verdicts?.own === 'slow'
      lease.responded(sentAt, response)
      if (!isDiskFull && !this.#isDiskFull) lease.diskReported('writable')
      if (this.#lastError !== undefined)
        logger.info({ brokerId, isFenced: response.isFenced }, 'heartbeats are succeeding again')
      this.#lastError = undefined
      return response
    } catch (error) {
      if (!(error instanceof ApiError)) {
        logger.error({ err: error }, 'heartbeat failed')
        return undefined
      }
      if (this.#stopping && intent === 'stay') return undefined
      if (this.#lastError !== error.error)
        logger.warn({ brokerId, error: error.error, reason: error.message }, heartbeatProblem(error))
      this.#lastError = error.error
      return undefined
    }
  }
}

/**
 * Returns the log message for a failed heartbeat. As in Kafka, an unregistered or replaced broker stays out of the
 * cluster until it is restarted.
 */
function heartbeatProblem({ error }: ApiError): string {
  switch (error) {
    case 'BROKER_ID_NOT_REGISTERED':
      return 'this broker was unregistered; restart it to register it again'
    case 'STALE_BROKER_EPOCH':
      return 'another broker has registered with this id; every node needs its own node.id'
    default:
      return 'heartbeat got no response'
  }
}

function registrationError(brokerId: NodeId, error: ApiError): StartError {
  if (error.error === 'DUPLICATE_BROKER_REGISTRATION') return duplicateNode(brokerId, error.message, { cause: error })
  return new StartError(
    `this broker could not register with the active controller: ${error.message} (${error.error}).`,
    { cause: error },
  )
}
