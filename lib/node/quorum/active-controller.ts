/**
 * The controller of a node. It is active while the node leads the metadata quorum. An active controller decides
 * requests sequentially, appends the resulting entries, and responds once they are committed. An inactive controller
 * rejects all requests.
 *
 * A large decision takes several turns of the event loop. Meanwhile, heartbeats that change nothing get their response,
 * and the cluster's own requests overtake the waiting requests of clients.
 */
import { ApiError } from '../../common/errors.ts'
import type { Epoch, Millis, NodeId, Offset } from '../../common/ids.ts'
import type { Clock, Logger, Random, Timer } from '../../common/deps.ts'
import { type BrokerConfig, explicit } from '../../config/resolve.ts'
import { activationRecords } from '../controller/activation.ts'
import { accessChecks } from '../controller/change-access.ts'
import { maxElections } from '../controller/balance-leaders.ts'
import type { ControllerRequest, DecidedRequest, QuorumRequest, QuorumView } from '../controller/requests.ts'
import { type Heartbeat, isRoutineHeartbeat } from '../controller/brokers.ts'
import type { ExpiredSession } from '../liveness/broker-sessions.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { PeerIdentity } from '../rpc/types.ts'
import { ChangeQuotas } from '../quotas/change-quotas.ts'
import { SessionMonitor } from './session-monitor.ts'
import { CorruptReplicas } from '../controller/corrupt-replicas.ts'
import { SlowLeaders } from './slow-leaders.ts'
import type { AddressedChange, RequestOutcome } from './controller-codec.ts'
import { LogComparisons } from './log-comparisons.ts'
import { Grants } from '../liveness/grants.ts'
import { LeaseEnds } from '../liveness/lease-ends.ts'
import type { PeerView } from '../liveness/peer-view.ts'
import { leaseTimes } from '../liveness/times.ts'
import { checkQuorumMsOf } from './replica-options.ts'
import { NodeVersions } from './node-versions.ts'
import { type PreparedDecision, type PreparedEntries, UncommittedState } from './uncommitted-state.ts'
import { QuorumRequests, type VoterCheck } from './quorum-requests.ts'
import { LeadershipLostError, type MetadataReplica } from './replica-types.ts'
import { complete, type Steps } from '../../common/steps.ts'
import { SerialJobs } from '../../io/serial-jobs.ts'
import type { Turns } from '../../io/turns.ts'
import { concernsRegistration, faultyBrokerOf, isFromClient, isQuorumRequest, isRevocation } from './request-kinds.ts'
import type { DecisionInputs } from '../controller/decision.ts'

/** Options that are fixed at startup. */
export interface ControllerOptions {
  readonly nodeId: NodeId
  readonly config: BrokerConfig
}

/** Dependencies of the controller. */
export interface ControllerDeps {
  readonly replica: MetadataReplica
  readonly peerView: PeerView<PeerIdentity>
  readonly checkVoter: VoterCheck
  readonly clock: Clock
  readonly turns: Turns
  readonly random: Random
  readonly logger: Logger
}

/** The pause after a round of leader balancing that has reached its limit of elections. */
const balancingPauseMs: Millis = 1000

const notActive = { kind: 'notActive' } as const
const unknown = { kind: 'unknown' } as const

interface Decided {
  readonly outcome: RequestOutcome
  readonly records: readonly MetadataRecord[]
  readonly epoch: Epoch
}

/** The controller of one node. */
export class ActiveController {
  readonly #accessError = accessChecks()
  readonly #options: ControllerOptions
  readonly #deps: ControllerDeps
  readonly #sessions: SessionMonitor
  readonly #quorumRequests: QuorumRequests
  readonly #versions: NodeVersions
  readonly #comparisons: LogComparisons
  readonly #corruptReplicas = new CorruptReplicas()
  readonly #slowLeaders: SlowLeaders
  readonly #decisions: SerialJobs
  /** The requests about the registration of a broker that are waiting, or are being decided. */
  readonly #undecided = new Set<{ readonly brokerId: NodeId }>()
  readonly #unsubscribe: () => void
  /** The state of the epoch that this node leads; undefined while the controller is not active. */
  #state: UncommittedState | undefined
  /** The activation in progress, which is pending until the log has been replayed to its end. */
  #activation: Promise<UncommittedState | undefined> | undefined
  #grants = new Grants(0)
  #leaseEnds: LeaseEnds | undefined
  /** The last other node that this node has known as the leader. */
  #predecessor: { readonly id: NodeId; readonly epoch: Epoch } | undefined
  #balancingTimer: Timer | undefined
  #closed = false

  constructor(options: ControllerOptions, deps: ControllerDeps) {
    this.#options = options
    this.#deps = deps
    const { replica, clock, peerView } = deps
    const { config, nodeId } = options
    const grace = 'samsa.broker.disconnect.grace.ms'
    this.#sessions = new SessionMonitor(
      {
        timeoutMs: config['broker.session.timeout.ms'],
        graceMs: config[grace],
        trustsRefusals: !config[explicit].has(grace),
      },
      { clock, peerView, fence: (session) => void this.#fence(session) },
    )
    const changeQuotas = new ChangeQuotas({
      count: config['controller.quota.window.num'],
      sizeMs: config['controller.quota.window.size.seconds'] * 1000,
    })
    this.#quorumRequests = new QuorumRequests(nodeId, replica, clock, changeQuotas, deps.checkVoter)
    this.#versions = new NodeVersions(nodeId, peerView.peers)
    this.#decisions = new SerialJobs(deps.turns)
    this.#comparisons = new LogComparisons({
      clock,
      config,
      image: () => this.#state?.image,
      compare: () => void this.#decideOwn({ kind: 'compareLogs' }),
    })
    this.#slowLeaders = new SlowLeaders(config['broker.session.timeout.ms'], {
      nodeId,
      clock,
      replace: (brokerId) => this.#decideOwn({ kind: 'replaceSlowLeader', brokerId }),
      voters: () => replica.status().voters.map(({ id }) => id),
      resign: () => replica.resign(),
      suspect: (brokerId) => this.#sessions.suspect(brokerId),
    })
    this.#unsubscribe = replica.onStatus(() => this.#statusChanged())
    this.#statusChanged()
  }

  /** Handles a request. Rejects only on an internal bug. */
  async request<R extends ControllerRequest>(
    request: R,
    timeoutMs: Millis,
    change?: AddressedChange,
  ): Promise<RequestOutcome<R['kind']>> {
    if (request.kind === 'electLeaders' && request.election === 'unclean' && (await this.#activate()) !== undefined)
      await this.#comparisons.awaitReports()
    const outcome = isQuorumRequest(request)
      ? await this.#requestFromQuorum(request, timeoutMs, change)
      : await this.#decide(request, change)
    // TypeScript cannot correlate the kind of the request with the type of the outcome.
    return outcome as RequestOutcome<R['kind']>
  }

  /** Describes the quorum, or returns undefined if the controller is not active. */
  describeQuorum(): QuorumView | undefined {
    const status = this.#deps.replica.status()
    return status.isActive ? this.#quorumRequests.describe(status) : undefined
  }

  /** Called when the view has new evidence against a node. */
  peerFailed(): void {
    this.#sessions.schedule()
  }

  /** Deactivates the controller permanently. */
  close(): void {
    this.#closed = true
    this.#unsubscribe()
    this.#deactivate()
  }

  async #requestFromQuorum(
    request: QuorumRequest,
    timeoutMs: Millis,
    change?: AddressedChange,
  ): Promise<RequestOutcome> {
    // Only a leader that has committed an entry of its epoch knows the current voters.
    const state = await this.#activate()
    if (state === undefined) return notActive
    const error = this.#accessError(state.image.security, change?.access)
    return error === undefined
      ? this.#quorumRequests.request(request, timeoutMs)
      : { kind: 'refused', error, endOffset: 0 }
  }

  async #decide(request: DecidedRequest, change?: AddressedChange): Promise<RequestOutcome> {
    let decided: Decided | undefined
    while (decided === undefined) {
      if (this.#currentState() === undefined && (await this.#activate()) === undefined) return notActive
      decided = await this.#decideInOrder(request, change)
    }
    const { outcome, records, epoch } = decided
    if (outcome.kind === 'notActive' || outcome.kind === 'unknown') return outcome
    // A heartbeat that changes nothing does not need to wait for any entry to be committed.
    if (request.kind === 'brokerHeartbeat' && records.length === 0) return { ...outcome, endOffset: 0 }
    // Replaying a large change takes time, during which the broker would send no further heartbeat.
    const until = request.kind === 'brokerHeartbeat' ? 'committed' : 'replayed'
    if (!(await this.#committed(outcome.endOffset, epoch, until))) return records.length > 0 ? unknown : notActive
    this.#logBrokers(records)
    if (request.kind === 'replaceSlowLeader' && records.length > 0)
      this.#deps.logger.info(
        { brokerId: request.brokerId, reason: 'slowLeader' },
        'moved leaderships away from a slow broker',
      )
    if (request.kind === 'balanceLeaders' && records.length === maxElections && this.#state !== undefined)
      this.#scheduleBalancing(balancingPauseMs)
    return outcome
  }

  #decideInOrder(
    request: DecidedRequest,
    change?: AddressedChange,
  ): Decided | undefined | Promise<Decided | undefined> {
    const steps = this.#decision(request, change)
    if (request.kind === 'brokerHeartbeat' && this.#isRoutine(request)) return complete(steps)
    const kind = `the controller's ${request.kind}`
    if (isFromClient(request)) return this.#decisions.run(kind, steps, 'normal')
    const decided = this.#decisions.run(kind, steps, 'urgent')
    if (!(decided instanceof Promise) || !concernsRegistration(request)) return decided
    this.#undecided.add(request)
    return decided.finally(() => this.#undecided.delete(request))
  }

  /**
   * Whether a heartbeat may overtake all decisions. Its response renews the broker's lease, so it must not overtake a
   * decision that may fence that broker.
   */
  #isRoutine(heartbeat: Heartbeat): boolean {
    const image = this.#state?.image
    if (image === undefined || !isRoutineHeartbeat(image, heartbeat)) return false
    return ![...this.#undecided].some(({ brokerId }) => brokerId === heartbeat.brokerId)
  }

  /** Decides a request and appends the entries. Returns undefined if the state is stale, or becomes stale meanwhile. */
  *#decision(request: DecidedRequest, change?: AddressedChange): Steps<Decided | undefined> {
    const state = this.#currentState()
    if (state === undefined) return undefined
    const { epoch } = state
    // A copy from an earlier epoch may belong to a change that another controller has decided since.
    if (change !== undefined && change.epoch !== epoch) return { outcome: { ...notActive, epoch }, records: [], epoch }
    try {
      const prepared = yield* this.#prepare(state, request, change)
      return this.#currentState() === state ? this.#append(state, request, prepared) : undefined
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { outcome: { kind: 'refused', error, endOffset: state.endOffset }, records: [], epoch }
    }
  }

  /** Computes the entries and the response for a request. Throws ApiError. */
  *#prepare(
    state: UncommittedState,
    request: DecidedRequest,
    change?: AddressedChange,
  ): Steps<PreparedDecision<DecidedRequest>> {
    if (request.kind === 'registerBroker' || (request.kind === 'brokerHeartbeat' && !request.wantShutDown))
      this.#versions.admit(request.brokerId, state.image)
    this.#comparisons.receive(state.image, request)
    const inputs: DecisionInputs = {
      config: this.#options.config,
      random: this.#deps.random,
      session: (broker) => this.#sessions.state(broker),
      reportsOf: this.#comparisons.reportsOf,
      verdictsOf: this.#slowLeaders.verdictsOf(state.image),
      isCorrupt: this.#corruptReplicas.has,
      demoted: this.#slowLeaders.demoted,
      now: this.#deps.clock.now(),
    }
    const prepared = yield* state.decide(request, inputs, change)
    // A repeated change has no records, and must succeed even if its first attempt has revoked its own user's access.
    const error = prepared.records.length > 0 ? this.#accessError(state.image.security, change?.access) : undefined
    if (error !== undefined) throw error
    return prepared
  }

  /** Appends the entries of a decision. Throws ApiError. */
  #append(state: UncommittedState, request: DecidedRequest, prepared: PreparedDecision<DecidedRequest>): Decided {
    const { records, entries, image } = prepared
    let { response } = prepared
    const { epoch } = state
    const now = this.#deps.clock.monotonic()
    if (entries.length > 0) {
      this.#versions.require(records, state.image)
      const proposed = this.#deps.replica.propose(entries)
      if (proposed.kind === 'notLeader') return { outcome: notActive, records: [], epoch }
      const before = state.image
      state.advance(image, proposed.baseOffset)
      this.#grants.appended(records, before, state.endOffset, faultyBrokerOf(request))
      this.#leaseEnds?.appended(records, before, now)
      this.#comparisons.schedule()
    }
    this.#touchSession(request, image)
    if (request.kind === 'brokerHeartbeat') {
      this.#slowLeaders.received(request, image)
      this.#corruptReplicas.set(request.brokerId, request.corrupt?.logs)
      const { highWatermark } = this.#deps.replica.status()
      response = { ...response, ...this.#grants.grant(request.brokerId, request.metadataEndOffset, highWatermark) }
      if (image.brokers.get(request.brokerId)?.fenced === false) this.#leaseEnds?.renewed(request.brokerId, now)
    }
    const leases = isRevocation(request) && { leases: this.#leaseEnds?.running(now) }
    return { outcome: { kind: 'answered', response, endOffset: state.endOffset, ...leases }, records, epoch }
  }

  /** Logs committed broker state changes. */
  #logBrokers(records: readonly MetadataRecord[]): void {
    const { logger, replica } = this.#deps
    for (const record of records) {
      if (record.type === 'registerBroker') {
        const { brokerId, rack } = record
        const brokerEpoch = replica.image.brokers.get(brokerId)?.brokerEpoch
        logger.info({ brokerId, brokerEpoch, rack }, 'broker registered')
      } else if (record.type === 'unregisterBroker') {
        logger.info({ brokerId: record.brokerId, brokerEpoch: record.brokerEpoch }, 'broker unregistered')
      } else if (record.type === 'fenceBroker') {
        const { brokerId, brokerEpoch, fenced, reason } = record
        logger.info({ brokerId, brokerEpoch, reason }, fenced ? 'broker fenced' : 'broker unfenced')
      }
    }
  }

  #touchSession(request: DecidedRequest, { brokers }: MetadataImage): void {
    if (!concernsRegistration(request) || request.kind === 'fenceBroker') return
    const broker = brokers.get(request.brokerId)
    if (broker === undefined) this.#sessions.forget(request.brokerId)
    else this.#sessions.touch(broker)
  }

  async #committed(endOffset: Offset, epoch: Epoch, until: 'committed' | 'replayed' = 'replayed'): Promise<boolean> {
    try {
      await this.#deps.replica.committed(endOffset, epoch, until)
      return true
    } catch (error) {
      if (error instanceof LeadershipLostError) return false
      throw error
    }
  }

  /**
   * Returns the state if it reflects the whole log. The state is stale after a voter change, which appends an entry
   * directly.
   */
  #currentState(): UncommittedState | undefined {
    const state = this.#state
    return state !== undefined && this.#isUpToDate(state.epoch, state.endOffset) ? state : undefined
  }

  /** Whether this node is still the active leader of `epoch`, and its log still ends at `endOffset`. */
  #isUpToDate(epoch: Epoch, endOffset: Offset): boolean {
    const status = this.#deps.replica.status()
    return !this.#closed && status.isActive && status.epoch === epoch && status.logEndOffset === endOffset
  }

  /** Resolves with the current state once the log is replayed, or with undefined if this node does not lead. */
  #activate(): Promise<UncommittedState | undefined> {
    const state = this.#currentState()
    if (state !== undefined) return Promise.resolve(state)
    this.#activation ??= this.#catchUp().finally(() => (this.#activation = undefined))
    return this.#activation
  }

  async #catchUp(): Promise<UncommittedState | undefined> {
    const { replica } = this.#deps
    for (;;) {
      const { role, epoch, isActive, logEndOffset } = replica.status()
      if (role !== 'leader' || this.#closed) return undefined
      if (!isActive) await nextStatus(replica)
      else if ((await this.#committed(logEndOffset, epoch)) && this.#isUpToDate(epoch, replica.image.endOffset)) {
        const state = new UncommittedState(replica.image, epoch, () => this.#deps.clock.now())
        if (this.#state?.epoch === epoch) return (this.#state = state)
        const activation = await this.#deps.turns.hurry('activating the controller', this.#activationOf(state))
        if (this.#isUpToDate(epoch, state.endOffset)) return this.#startEpoch(state, activation)
      }
    }
  }

  *#activationOf(state: UncommittedState): Steps<PreparedEntries> {
    return yield* state.entries(yield* activationRecords(state.image, this.#options.config))
  }

  /** Becomes the active controller of a new epoch, and appends the activation records. */
  #startEpoch(state: UncommittedState, { entries, image: next }: PreparedEntries): UncommittedState | undefined {
    const { logger, replica } = this.#deps
    const { epoch, image } = state
    this.#state = state
    this.#grants = new Grants(state.endOffset + entries.length)
    this.#leaseEnds = this.#inheritLeases(state)
    this.#sessions.begin(image.brokers.values())
    this.#scheduleBalancing()
    this.#comparisons.schedule()
    logger.info(
      { epoch, endOffset: image.endOffset, topics: image.topicsById.size, brokers: image.brokers.size },
      'this node is the active controller',
    )
    if (entries.length === 0) return state
    const proposed = replica.propose(entries)
    // A leadership transfer rejects the records too. If the transfer fails, the next request repeats the activation.
    if (proposed.kind === 'notLeader') return void this.#deactivate()
    state.advance(next, proposed.baseOffset)
    return state
  }

  #inheritLeases({ epoch, image }: UncommittedState): LeaseEnds {
    const { config } = this.#options
    const times = leaseTimes(config['broker.session.timeout.ms'], config['broker.heartbeat.interval.ms'])
    const predecessor = this.#predecessor?.epoch === epoch - 1 ? this.#predecessor.id : undefined
    const takeover = { brokers: image.brokers.values(), predecessor, checkQuorumMs: checkQuorumMsOf(config) }
    return new LeaseEnds(times, takeover, this.#deps.clock.monotonic())
  }

  #statusChanged(): void {
    const { role, epoch, leader } = this.#deps.replica.status()
    if (leader !== undefined && role !== 'leader') this.#predecessor = { id: leader.id, epoch }
    if (role !== 'leader' || (this.#state !== undefined && this.#state.epoch !== epoch)) this.#deactivate()
    // Broker sessions must start now, not with the first request.
    if (role === 'leader' && this.#state === undefined && !this.#closed)
      void this.#activate().catch((error: unknown) => this.#logFailure(error))
  }

  #deactivate(): void {
    if (this.#state !== undefined)
      this.#deps.logger.info({ epoch: this.#state.epoch }, 'this node is no longer the active controller')
    this.#state = undefined
    this.#sessions.end()
    this.#comparisons.end()
    this.#slowLeaders.end()
    this.#balancingTimer?.cancel()
  }

  /** Elects preferred replicas at regular intervals, as Kafka does. */
  #scheduleBalancing(delayMs = this.#options.config['leader.imbalance.check.interval.seconds'] * 1000): void {
    if (!this.#options.config['auto.leader.rebalance.enable']) return
    this.#balancingTimer?.cancel()
    this.#balancingTimer = this.#deps.clock.after(delayMs, () => {
      this.#decide({ kind: 'balanceLeaders' }).catch((error: unknown) => this.#logFailure(error))
      if (this.#state !== undefined) this.#scheduleBalancing()
    })
  }

  async #fence({ brokerId, brokerEpoch, reason: cause }: ExpiredSession): Promise<void> {
    if (this.#state?.image.brokers.get(brokerId)?.fenced !== false) return
    const reason = cause === 'silent' ? 'sessionTimeout' : 'connectionLost'
    await this.#decideOwn({ kind: 'fenceBroker', brokerId, brokerEpoch, reason })
  }

  /** Decides a request that the controller itself has made. */
  async #decideOwn(request: DecidedRequest): Promise<void> {
    await this.#decide(request).catch((error: unknown) => this.#logFailure(error))
  }

  #logFailure(error: unknown): void {
    this.#deps.logger.error({ err: error }, 'internal error in the active controller')
  }
}

function nextStatus(replica: MetadataReplica): Promise<void> {
  return new Promise((resolve) => {
    const leave = replica.onStatus(() => {
      leave()
      resolve()
    })
  })
}
