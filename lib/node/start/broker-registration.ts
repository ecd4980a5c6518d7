/**
 * A broker's membership in the cluster, as in KRaft: it registers with the active controller, is unfenced once it has
 * caught up, sends heartbeats, and asks for a controlled shutdown before it stops.
 */
import { pause } from '../quorum/pause.ts'
import { ApiError, isRetriable } from '../../common/errors.ts'
import type { BrokerEpoch, DirectoryId, Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/ports.ts'
import type { ControllerResponses } from '../controller/requests.ts'
import type { Endpoint } from '../metadata/records.ts'
import { noMajority } from '../quorum/quorum.ts'
import type { Quorum } from '../quorum/types.ts'
import { type LogStore, StorageError, type Store } from '../../../storage/types.ts'
import type { DirectoryCheck } from './disk/directory-check.ts'
import { duplicateNode, StartError, stoppedEarly } from './types.ts'

/** What the broker registers, and its timeouts. */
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

/** What a registration works with. */
export interface RegistrationPorts {
  readonly quorum: Quorum
  readonly store: Pick<Store, 'keptLogs' | 'lossReported'> & { readonly logs: Pick<LogStore, 'state' | 'onFull'> }
  /** Whether a write of the partition logs or of the metadata log is stuck. */
  readonly isDiskStalled: () => boolean
  readonly directoryCheck: Pick<DirectoryCheck, 'isOutdated' | 'registered'>
  readonly clock: Clock
  readonly logger: Logger
}

type Heartbeat = ControllerResponses['brokerHeartbeat']

const retryMs: Millis = 50
/** Short, so that a stopping node soon notices that no majority of voters is left to answer. */
const shutdownRequestMs: Millis = 400

/** The registration of this run of the broker. */
export class BrokerRegistration {
  readonly #options: RegistrationOptions
  readonly #ports: RegistrationPorts
  #epoch: BrokerEpoch = -1
  /** For the next heartbeat; undefined while one is in flight. */
  #heartbeatTimer: Timer | undefined
  /** Disk state in the last heartbeat that was answered. */
  #reportedFull = false
  #stopping = false
  #onControllerContact: (isLost: boolean) => void = () => undefined
  #isContactLost = false
  #sessionEndMs: Millis = Infinity
  #sessionTimer: Timer | undefined
  /** Error of the last heartbeat; the same one is logged once. */
  #lastError: string | undefined

  constructor(options: RegistrationOptions, ports: RegistrationPorts) {
    this.#options = options
    this.#ports = ports
  }

  /** -1 before `register`. */
  get brokerEpoch(): BrokerEpoch {
    return this.#epoch
  }

  /**
   * Called when contact with the active controller is lost or regained. It is lost when a session timeout has passed
   * since the last answered heartbeat was sent, since other leaders may have been elected by then. It is also lost
   * while the disk is full or stalled, since the metadata log cannot be written.
   */
  onControllerContact(listener: (isLost: boolean) => void): void {
    this.#onControllerContact = listener
  }

  /**
   * Checks the clock, not the timer: after a suspended process resumes, requests arrive before its timers fire, and
   * this broker must not answer for partitions that others may lead by now.
   */
  get isSessionExpired(): boolean {
    return this.#ports.clock.monotonic() >= this.#sessionEndMs
  }

  /** The broker is fenced at first. Throws StartError if the registration is refused or times out. */
  async register(): Promise<void> {
    const { nodeId: brokerId, directoryId, incarnationId, endpoints, rack, registrationTimeoutMs } = this.#options
    const { quorum, store, directoryCheck, clock, logger } = this.#ports
    const deadline = clock.monotonic() + registrationTimeoutMs
    let lastReason = ''
    while (!this.#stopping) {
      const leftMs = deadline - clock.monotonic()
      const isOutdated = directoryCheck.isOutdated(quorum.image)
      try {
        const { brokerEpoch } = await quorum.request(
          {
            kind: 'registerBroker',
            brokerId,
            incarnationId,
            directoryId,
            endpoints,
            rack,
            // A controller of an earlier release knows only this field.
            keptLogs: store.keptLogs && !isOutdated,
            isOutdated,
          },
          Math.max(1, leftMs),
        )
        this.#epoch = brokerEpoch
        directoryCheck.registered(brokerEpoch)
        if (isOutdated)
          logger.warn(
            { brokerId },
            'the data directory is not the one of the last run: its replicas cannot lead until they have caught up',
          )
        return await this.#recordReportedLoss()
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        if (this.#stopping) break
        // The previous broker with this id may be dead, but not fenced yet.
        const canRetry = isRetriable(error.error) || error.error === 'DUPLICATE_BROKER_REGISTRATION'
        if (!canRetry || clock.monotonic() >= deadline) throw registrationError(brokerId, error)
        if (error.message !== lastReason)
          logger.warn({ brokerId, error: error.error, reason: error.message }, 'broker registration refused, retrying')
        lastReason = error.message
      }
      await pause(this.#ports.clock, retryMs)
    }
    throw stoppedEarly()
  }

  /** Resolves once the controller has unfenced this broker. Throws StartError if it is stopped before. */
  async startHeartbeats(): Promise<void> {
    while (!this.#stopping) {
      const answer = await this.#heartbeat('stay', this.#options.sessionTimeoutMs)
      if (answer?.isFenced === false) break
      await pause(this.#ports.clock, retryMs)
    }
    if (this.#stopping) throw stoppedEarly()
    this.#scheduleHeartbeat()
    this.#ports.store.logs.onFull(() => {
      if (this.#heartbeatTimer === undefined || this.#stopping) return
      this.#heartbeatTimer.cancel()
      this.#sendHeartbeat()
    })
  }

  stop(): void {
    this.#stopping = true
    this.#heartbeatTimer?.cancel()
    this.#sessionTimer?.cancel()
  }

  /** Ends the heartbeats and asks the controller to move this broker's leaderships; waits for at most `limitMs`. */
  async controlledShutdown(limitMs: Millis): Promise<void> {
    this.stop()
    const { clock, logger, quorum } = this.#ports
    const deadline = clock.monotonic() + limitMs
    let wasAnswered = false
    // When a whole cluster stops, its last nodes have no controller to ask.
    while (clock.monotonic() < deadline && noMajority(quorum.status().voters) === undefined) {
      const answer = await this.#heartbeat(wasAnswered ? 'fence and shut down' : 'shut down', shutdownRequestMs)
      if (answer?.shouldShutDown === true) return
      wasAnswered ||= answer !== undefined
      await pause(this.#ports.clock, retryMs)
    }
    logger.warn({ limitMs }, 'stopping before the controller has moved all leaderships')
  }

  #scheduleHeartbeat(): void {
    if (this.#stopping) return
    const delayMs = this.#reportedFull === this.#isDiskFull ? this.#options.heartbeatMs : retryMs
    this.#heartbeatTimer = this.#ports.clock.after(delayMs, () => this.#sendHeartbeat())
  }

  #sendHeartbeat(): void {
    this.#heartbeatTimer = undefined
    void this.#heartbeat('stay', this.#options.sessionTimeoutMs).then(() => this.#scheduleHeartbeat())
  }

  /** A stalled disk is reported as a full one, so that controllers of all releases move this broker's leaderships. */
  get #isDiskFull(): boolean {
    return this.#ports.store.logs.state === 'full' || this.#ports.isDiskStalled()
  }

  /** The registration has told the controller that logs may be incomplete; the next start need not say so again. */
  async #recordReportedLoss(): Promise<void> {
    const { store, logger } = this.#ports
    const { nodeId: brokerId } = this.#options
    if (store.keptLogs) return
    logger.warn({ brokerId }, 'stored logs may be incomplete: replicas rejoin the ISR once they have caught up')
    try {
      await store.lossReported()
    } catch (error) {
      // Reporting the loss twice does no harm.
      if (!(error instanceof StorageError)) throw error
      logger.warn({ brokerId, err: error }, 'could not record that the data loss was reported')
    }
  }

  async #heartbeat(
    intent: 'stay' | 'shut down' | 'fence and shut down',
    timeoutMs: Millis,
  ): Promise<Heartbeat | undefined> {
    const { quorum, clock, logger } = this.#ports
    const brokerId = this.#options.nodeId
    const isDiskFull = this.#isDiskFull
    const sentAt = clock.monotonic()
    try {
      const answer = await quorum.request(
        {
          kind: 'brokerHeartbeat',
          brokerId,
          brokerEpoch: this.#epoch,
          metadataEndOffset: quorum.image.endOffset,
          wantFence: intent === 'fence and shut down',
          wantShutDown: intent !== 'stay',
          isDiskFull,
        },
        timeoutMs,
      )
      this.#reportedFull = isDiskFull
      if (!answer.isFenced) this.#renewSession(sentAt, isDiskFull)
      if (this.#lastError !== undefined)
        logger.info({ brokerId, isFenced: answer.isFenced }, 'heartbeats are answered again')
      this.#lastError = undefined
      return answer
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

  #renewSession(sentAt: Millis, isDiskFull: boolean): void {
    const { clock } = this.#ports
    const { sessionTimeoutMs, heartbeatMs } = this.#options
    const leftMs = sessionTimeoutMs - (clock.monotonic() - sentAt)
    // The session would expire before the next heartbeat is sent.
    if (this.#stopping || leftMs < heartbeatMs) return
    this.#sessionTimer?.cancel()
    this.#setContactLost(isDiskFull)
    this.#sessionEndMs = sentAt + sessionTimeoutMs
    this.#sessionTimer = clock.after(leftMs, () => this.#setContactLost(true))
  }

  #setContactLost(isLost: boolean): void {
    if (this.#isContactLost === isLost) return
    this.#isContactLost = isLost
    const { logger } = this.#ports
    const brokerId = this.#options.nodeId
    if (isLost) logger.warn({ brokerId }, 'lost contact with the controller: sending waiting clients to other brokers')
    else logger.info({ brokerId }, 'regained contact with the controller')
    this.#onControllerContact(isLost)
  }
}

/** As in Kafka, an unregistered or replaced broker stays out of the cluster until it is restarted. */
function heartbeatProblem({ error }: ApiError): string {
  switch (error) {
    case 'BROKER_ID_NOT_REGISTERED':
      return 'this broker was unregistered; restart it to register it again'
    case 'STALE_BROKER_EPOCH':
      return 'another broker has registered with this id; every node needs its own node.id'
    default:
      return 'heartbeat was not answered'
  }
}

function registrationError(brokerId: NodeId, error: ApiError): StartError {
  if (error.error === 'DUPLICATE_BROKER_REGISTRATION') return duplicateNode(brokerId, error.message, { cause: error })
  return new StartError(
    `this broker could not register with the active controller: ${error.message} (${error.error}).`,
    { cause: error },
  )
}
