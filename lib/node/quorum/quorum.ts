/**
 * The metadata quorum as the rest of a node uses it. It provides the replayed metadata, and sends requests to the
 * active controller, retrying them when the leader changes.
 */
import { backoffMs } from '../../common/backoff.ts'
import { ApiError } from '../../common/errors.ts'
import type { Epoch, Millis, NodeId, Offset, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import type { ControllerRequest, ControllerResponse, QuorumView } from '../controller/requests.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { RaftStatus } from '../../../raft/raft.ts'
import { MalformedMessageError } from '../rpc/message-codec.ts'
import { type DisconnectCause, PeerError, type PeerHandlers, type PeerIdentity, type Peers } from '../rpc/types.ts'
import type { ActiveController } from './active-controller.ts'
import { decodeOutcome, encodeRequest, type RequestOutcome } from './controller-codec.ts'
import { noMajority } from './no-majority.ts'
import type { MetadataReplica } from './replica-types.ts'
import { type Detour, Detours } from './detours.ts'
import { peerAddressOf } from '../metadata/peer-address.ts'
import type { PeerView } from '../liveness/peer-view.ts'
import { IncomingRequests } from './incoming-requests.ts'
import { mayHaveActed, outcomeOfRetry, requestForRetry, requestWithRetries } from './retried-requests.ts'
import type { ChangeOrigin, Decided, HistoryEntry, LocalQuorumStatus, MetadataListener, Quorum } from './types.ts'
import { isForwardedChange, isFromClient } from './request-kinds.ts'
import { complete } from '../../common/steps.ts'
import type { Turns } from '../../io/turns.ts'
import { markReached } from '../../common/mark.ts'
import { requestFailure } from './request-failure.ts'
import { RepeatedRequests } from './repeated-requests.ts'
import { accessOf, addressOf, controllerLimitOf, type PendingRequest, waitLimitOf } from './pending-request.ts'

/** Options that are fixed at startup. */
export interface QuorumOptions {
  readonly nodeId: NodeId
  readonly incarnationId: Uuid
  /** The name of the listener at which nodes accept connections from other nodes. */
  readonly peerListener: string
  /** Default timeout of requests. */
  readonly requestTimeoutMs: Millis
}

/** Dependencies of the quorum. */
export interface QuorumDeps {
  readonly replica: MetadataReplica
  readonly controller: ActiveController
  readonly peers: Peers
  readonly peerView: PeerView<PeerIdentity>
  readonly clock: Clock
  readonly turns: Turns
  readonly random: Random
  readonly logger: Logger
}

/** The quorum interface, extended with the operations that only the node's startup and shutdown code needs. */
export interface NodeQuorum extends Quorum {
  /** Handlers of messages from the node's peers. */
  readonly handlers: PeerHandlers
  /** The connections to the other nodes. The handlers keep the view up to date. */
  readonly peerView: Pick<PeerView, 'peers' | 'lossOf'>
  readonly detours: Pick<Detours, 'sendAll'>
  readonly events: MetadataReplica['events']
  /** The status of the local replica. */
  raftStatus(): RaftStatus
  /** Describes the quorum without a request. Returns undefined unless this node is the active controller. */
  describeIfLeader(): QuorumView | undefined
  /** Whether a write to the metadata log is stalled, which stops this node from receiving metadata changes. */
  readonly isStalled: boolean
  /** See `MetadataReplica.appliedEndOffset`. */
  readonly appliedEndOffset: Offset
  /** Resolves when all listeners have applied the metadata below `endOffset`, after `limitMs`, or on closing. */
  whenApplied(endOffset: Offset, limitMs?: Millis): Promise<void>
  /** Like `request`, but also returns the offset. A node with a stalled disk or a cut link may not have replayed it. */
  decide<R extends ControllerRequest>(request: R, timeoutMs?: Millis, origin?: ChangeOrigin): Promise<Decided<R>>
  /** From now on, fails the changes of clients while there is no controller, because this node is stopping. */
  stopWaiting(): void
  /** See `MetadataReplica.markUnverified`. */
  markUnverified(): void
  /** Called when role, epoch, leader or voters have changed. */
  onStatus(listener: () => void): () => void
  /** Resigns if this node leads. Resolves when another node leads, or after the timeout. */
  resign(timeoutMs: Millis): Promise<void>
}

/** The maximum number of requests that may wait for the active controller. Heartbeats are never rejected. */
const maxPendingRequests = 1000
/** Backoff between attempts to reach the active controller. */
const minBackoffMs: Millis = 10
const maxBackoffMs: Millis = 250
/**
 * The maximum wait for the effect of a request to be replayed locally. It applies to heartbeats, and to all requests
 * while the local disk is stalled.
 */
const shortReplayMs: Millis = 200
/** How long a node with a stalled disk waits for the other nodes to elect a leader before it rejects requests. */
const stallWaitMs: Millis = 2000

const clientWork = 'requests to the controller'

/** The outcome of one attempt. */
type AttemptOutcome<R extends ControllerRequest> = RequestOutcome<R['kind']> | { readonly kind: 'notSent' }

/** The quorum of one node. */
export class ClusterQuorum implements NodeQuorum {
  readonly handlers: PeerHandlers
  readonly peerView: NodeQuorum['peerView']
  readonly detours = new Detours()
  readonly #options: QuorumOptions
  readonly #deps: QuorumDeps
  /** Callbacks that end pending waits when the node stops. */
  readonly #waits = new Set<() => void>()
  readonly #repeated = new RepeatedRequests()
  #pendingRequests = 0
  #lastNumber = 0
  #isStopping = false
  #closed = false

  constructor(options: QuorumOptions, deps: QuorumDeps) {
    this.#options = options
    this.#deps = deps
    const { replica, peerView } = deps
    this.peerView = peerView
    const incoming = new IncomingRequests(deps, this.#repeated)
    this.handlers = {
      message: (from, service, payload) => {
        if (service === 'raft') replica.message(from, payload)
      },
      request: (from, service, payload) => {
        if (service === 'controller') return incoming.handle(from, payload)
        return Promise.reject(new Error(`no handler for requests to ${service}`))
      },
      connected: (peer) => {
        peerView.connected(peer)
        replica.connected(peer.nodeId)
      },
      disconnected: (nodeId, _, cause) => this.#disconnected(nodeId, cause),
    }
  }

  get image(): MetadataImage {
    return this.#deps.replica.image
  }

  get leader(): NodeId | undefined {
    return this.#deps.replica.status().leader?.id
  }

  get epoch(): Epoch {
    return this.#deps.replica.status().epoch
  }

  get isStalled(): boolean {
    return this.#deps.replica.stall !== undefined
  }

  get appliedEndOffset(): Offset {
    return this.#deps.replica.appliedEndOffset
  }

  async whenApplied(endOffset: Offset, limitMs?: Millis): Promise<void> {
    if (this.appliedEndOffset >= endOffset) return
    const { done, cancel } = this.#deps.replica.replayed(endOffset)
    // `done` rejects only if the replica closes.
    const ended = done.catch(() => undefined)
    await (limitMs === undefined ? ended : this.#withTimeout(limitMs, ended))
    cancel()
  }

  raftStatus(): RaftStatus {
    return this.#deps.replica.status()
  }

  describeIfLeader(): QuorumView | undefined {
    return this.#deps.controller.describeQuorum()
  }

  stopWaiting(): void {
    this.#isStopping = true
    for (const end of [...this.#waits]) end()
  }

  markUnverified(): void {
    this.#deps.replica.markUnverified()
  }

  onStatus(listener: () => void): () => void {
    return this.#deps.replica.onStatus(listener)
  }

  subscribe(listener: MetadataListener): () => void {
    return this.#deps.replica.subscribe(listener)
  }

  status(): LocalQuorumStatus {
    const { replica, peerView, clock } = this.#deps
    const { role, isVoter, highWatermark, logEndOffset, voters, leader } = replica.status()
    // Only a follower stops dialling the voters. Any other node's next attempt may take longer than its evidence lasts.
    const isFollowing = leader !== undefined && peerView.peers.has(leader.id)
    const isReachable = (id: NodeId): boolean => {
      const failure = peerView.failureOf(id, clock.monotonic())
      return failure === 'none' || (failure === 'expired' && isFollowing)
    }
    return {
      role: role === 'prospective' ? 'candidate' : role === 'follower' && !isVoter ? 'observer' : role,
      isVoter,
      highWatermark,
      logEndOffset,
      voters: voters.map((voter) => ({ ...voter, reachable: isReachable(voter.id) })),
    }
  }

  get events(): MetadataReplica['events'] {
    return this.#deps.replica.events
  }

  history(from: Offset): AsyncIterable<HistoryEntry> {
    return this.#deps.replica.history(from)
  }

  async request<R extends ControllerRequest>(
    request: R,
    timeoutMs?: Millis,
    origin?: ChangeOrigin,
  ): Promise<ControllerResponse<R>> {
    return (await this.decide(request, timeoutMs, origin)).response
  }

  async decide<R extends ControllerRequest>(
    request: R,
    timeoutMs = this.#options.requestTimeoutMs,
    origin?: ChangeOrigin,
  ): Promise<Decided<R>> {
    if (this.#closed) throw new ApiError('NOT_CONTROLLER', `node ${this.#options.nodeId} is stopping`)
    if (this.#pendingRequests >= maxPendingRequests && isFromClient(request))
      throw new ApiError(
        'NOT_CONTROLLER',
        `${maxPendingRequests} requests are already waiting for the active controller`,
      )
    this.#pendingRequests++
    try {
      const access = accessOf(this.image, origin)
      // An earlier release would not notice a revocation during the longer wait.
      const isEarlier = ({ id }: { readonly id: NodeId }) => this.#deps.peerView.lastSeen(id)?.checksAccess === false
      const mayWait = access === undefined || !this.image.voters.voters.some(isEarlier)
      const deadline = this.#deps.clock.monotonic() + (mayWait ? waitLimitOf(origin, timeoutMs) : timeoutMs)
      const pending: PendingRequest<R> = {
        request,
        earlier: [],
        // Do not number describeQuorum requests. They are frequent, and would displace changes from the controller's
        // deduplication cache.
        number: request.kind === 'describeQuorum' ? undefined : ++this.#lastNumber,
        origin,
        namedEpoch: 0,
        timeoutMs,
        deadline,
        before: this.image,
        access,
        mayHaveApplied: false,
        why: undefined,
        isFinished: false,
      }
      const direct = this.#sendUntilAnswered(pending)
      if (!isForwardedChange(request)) return await direct
      return await this.detours.race(direct, (detour) => this.#sendThrough(detour, pending))
    } finally {
      this.#pendingRequests--
    }
  }

  async resign(timeoutMs: Millis): Promise<void> {
    const { replica } = this.#deps
    if (replica.status().role !== 'leader' || replica.status().voters.length === 1) return
    replica.resign()
    // When the whole cluster stops, the last nodes must not wait for a new leader.
    if (noMajority(this.status().voters) !== undefined) return
    await this.#waitForStatus(timeoutMs, ({ leader }) => leader !== undefined && leader.id !== this.#options.nodeId)
  }

  /** Calls `end` when the node stops, possibly more than once. */
  beforeClose(end: () => void): void {
    this.#waits.add(end)
  }

  async close(): Promise<void> {
    this.#closed = true
    for (const end of [...this.#waits]) end()
    this.#deps.controller.close()
    await this.#deps.replica.close()
  }

  #disconnected(nodeId: NodeId, cause: DisconnectCause): void {
    const { replica, controller, peers, peerView, clock } = this.#deps
    replica.disconnected(nodeId)
    // Negative ids stand for bootstrap addresses whose node id is not known yet.
    if (nodeId < 0) return
    const registered = this.image.brokers.get(nodeId)?.incarnationId
    const next = peerView.failed({ nodeId, isRefused: cause === 'portClosed', registered }, clock.monotonic())
    controller.peerFailed()
    if (next === 'exited') replica.exited(nodeId)
    const address = next === 'probe' ? peerAddressOf(nodeId, this.#options.peerListener, this.image) : undefined
    if (address !== undefined) peers.connect({ nodeId, address })
  }

  async #sendUntilAnswered<R extends ControllerRequest>(pending: PendingRequest<R>): Promise<Decided<R>> {
    let attempts = 0
    for (;;) {
      if (this.#mustYield(pending.request)) await this.#deps.turns.next(clientWork)
      if (pending.isFinished || pending.origin?.isAbandoned?.() === true) throw this.#failure(pending)
      const { leader, epoch } = this.#deps.replica.status()
      if (leader === undefined) {
        if (this.#isStopping && pending.origin !== undefined) throw this.#failure(pending)
        const hasLeader = await this.#waitForStatus(
          Math.min(this.#remainingMs(pending), stallWaitMs),
          (status) => status.leader !== undefined,
        )
        if (!hasLeader && (this.#remainingMs(pending) <= 0 || this.#closed || this.#deps.replica.stall !== undefined))
          throw this.#failure(pending)
        continue
      }
      const outcome =
        leader.id === this.#options.nodeId
          ? await this.#requestLocally(pending)
          : await this.#requestFromLeader(pending, leader, epoch)
      const finished = await this.#finish(pending, outcome)
      if (finished !== undefined && this.#mustYield(pending.request)) await this.#deps.turns.next(clientWork)
      if (finished !== undefined) return finished
      if (this.#remainingMs(pending) <= 0 || this.#closed) throw this.#failure(pending)
      // Retry with the next leader, or with the same one after the backoff.
      const [pauseMs, leftMs] = [backoffMs(++attempts, minBackoffMs, maxBackoffMs), this.#remainingMs(pending)]
      const hasNewEpoch = await this.#waitForStatus(Math.min(pauseMs, leftMs), (status) => status.epoch !== epoch)
      // Do not retry when no time is left. That would only make the outcome unknown and hide why earlier attempts
      // failed.
      if (!hasNewEpoch && pauseMs >= leftMs) throw this.#failure(pending)
    }
  }

  /** Makes one attempt through another broker. It does not wait for the replay, which needs the direct link. */
  async #sendThrough<R extends ControllerRequest>(
    detour: Detour,
    pending: PendingRequest<R>,
  ): Promise<Decided<R> | undefined> {
    const { request, earlier, origin } = pending
    if (origin?.isAbandoned?.() === true) throw this.#failure(pending)
    const left = this.#remainingMs(pending)
    pending.mayHaveApplied = true
    if (!earlier.includes(request)) earlier.push(request)
    const outcome = decodeOutcome<R['kind']>(request.kind, await detour(this.#encode(pending, left), left))
    if (outcome.kind === 'notActive') pending.namedEpoch = Math.max(pending.namedEpoch, outcome.epoch ?? 0)
    if (outcome.kind === 'unknown') pending.request = requestForRetry(request, this.#deps.random)
    if (outcome.kind === 'unknown' || outcome.kind === 'notActive') return undefined
    pending.isFinished = true
    return responseOf<R>(await this.#correctRetry(pending, outcome))
  }

  #encode(pending: PendingRequest<ControllerRequest>, leftMs: Millis): Uint8Array {
    const { recent } = this.#deps.replica.lineage
    return encodeRequest(
      pending.request,
      controllerLimitOf(pending, leftMs),
      pending.number,
      recent,
      addressOf(pending, this.epoch),
    )
  }

  /** Whether a client's request must continue in a later turn. One commit may complete a thousand of them. */
  #mustYield(request: ControllerRequest): boolean {
    return isFromClient(request) && !this.#deps.turns.mayRun(clientWork)
  }

  /** Returns the response once its effect is replayed here, or undefined to retry. Throws ApiError for a rejection. */
  async #finish<R extends ControllerRequest>(
    pending: PendingRequest<R>,
    outcome: AttemptOutcome<R>,
  ): Promise<Decided<R> | undefined> {
    switch (outcome.kind) {
      case 'notActive':
        pending.namedEpoch = Math.max(pending.namedEpoch, outcome.epoch ?? 0)
        return undefined
      case 'notSent':
        return undefined
      case 'unknown':
        pending.mayHaveApplied = true
        pending.earlier.push(pending.request)
        pending.request = requestForRetry(pending.request, this.#deps.random)
        return undefined
      default:
    }
    const isShort = pending.request.kind === 'brokerHeartbeat' || this.#deps.replica.stall !== undefined
    // A timeout is not an error, because the effect is committed.
    if (this.image.endOffset < outcome.endOffset)
      await this.whenApplied(
        outcome.endOffset,
        Math.min(this.#remainingMs(pending), isShort ? shortReplayMs : pending.timeoutMs),
      )
    return responseOf<R>(pending.mayHaveApplied ? await this.#correctRetry(pending, outcome) : outcome)
  }

  #correctRetry(
    { request, before, earlier }: PendingRequest<ControllerRequest>,
    outcome: RequestOutcome,
  ): RequestOutcome | Promise<RequestOutcome> {
    if (isForwardedChange(request)) markReached('a broker repeats a change')
    const steps = outcomeOfRetry(request, outcome, before, this.image, earlier)
    return isFromClient(request) ? this.#deps.turns.complete(clientWork, steps) : complete(steps)
  }

  /**
   * Sends the request to this node's controller. The outcome is unknown if no majority commits it before the timeout.
   */
  async #requestLocally<R extends ControllerRequest>(pending: PendingRequest<R>): Promise<AttemptOutcome<R>> {
    const { request, deadline, number } = pending
    const left = deadline - this.#deps.clock.monotonic()
    const change = addressOf(pending, this.epoch)
    const decide = () => this.#deps.controller.request(request, controllerLimitOf(pending, left), change)
    // A detour may bring a copy of a change back to this node.
    const outcome = change === undefined ? decide() : this.#repeated.once(this.#options, number, decide)
    return this.#withTimeout(left, outcome as Promise<AttemptOutcome<R>>)
  }

  async #requestFromLeader<R extends ControllerRequest>(
    pending: PendingRequest<R>,
    leader: { readonly id: NodeId; readonly address: string },
    epoch: Epoch,
  ): Promise<AttemptOutcome<R>> {
    const { replica } = this.#deps
    const left = this.#remainingMs(pending)
    const { kind } = pending.request
    const encoded = this.#encode(pending, left)
    const target = { nodeId: leader.id, address: leader.address === '' ? undefined : leader.address }
    const response = requestWithRetries(this.#deps, target, { header: encoded, attachments: [] }, left, () => {
      pending.mayHaveApplied = true
      return !pending.isFinished && pending.origin?.isAbandoned?.() !== true
    })
      .then(({ header }): AttemptOutcome<R> => decodeOutcome<R['kind']>(kind, header))
      .catch((error: unknown): AttemptOutcome<R> => {
        // The request may have taken effect even if its response is malformed.
        if (error instanceof MalformedMessageError) return { kind: 'unknown' }
        if (!(error instanceof PeerError)) throw error
        pending.why = `node ${leader.id} (${leader.address}), the active controller, did not answer: ${error.message}`
        return mayHaveActed(error) ? { kind: 'unknown' } : { kind: 'notSent' }
      })
    // Do not wait for a hung controller once there is a new leader.
    const replaced = new Promise<AttemptOutcome<R>>((resolve) => {
      const leave = replica.onStatus(() => {
        const status = replica.status()
        if (status.leader !== undefined && status.epoch !== epoch) resolve({ kind: 'unknown' })
      })
      void response.then(leave, leave)
    })
    return Promise.race([response, replaced])
  }

  async #withTimeout<T>(limitMs: Millis, work: Promise<T>): Promise<T | { readonly kind: 'unknown' }> {
    return new Promise((resolve, reject) => {
      const timer = this.#deps.clock.after(Math.max(0, limitMs), () => resolve({ kind: 'unknown' }))
      work.then(resolve, reject).finally(() => timer.cancel())
    })
  }

  #remainingMs({ deadline }: { readonly deadline: Millis }): Millis {
    return Math.max(0, deadline - this.#deps.clock.monotonic())
  }

  /** Waits up to `limitMs` for a status that satisfies `isWanted`. Resolves with false on timeout. */
  #waitForStatus(limitMs: Millis, isWanted: (status: RaftStatus) => boolean): Promise<boolean> {
    const { replica, clock } = this.#deps
    if (isWanted(replica.status())) return Promise.resolve(true)
    if (this.#closed) return Promise.resolve(false)
    return new Promise((resolve) => {
      const finish = (isSatisfied: boolean): void => {
        timer.cancel()
        leave()
        this.#waits.delete(end)
        resolve(isSatisfied)
      }
      const end = (): void => finish(false)
      this.#waits.add(end)
      const timer = clock.after(limitMs, end)
      const leave = replica.onStatus(() => {
        if (isWanted(replica.status())) finish(true)
      })
    })
  }

  #failure(pending: PendingRequest<ControllerRequest>): ApiError {
    const { stall, isDiskFull } = this.#deps.replica
    const { voters } = this.status()
    return requestFailure(pending, { nodeId: this.#options.nodeId, isClosed: this.#closed, stall, isDiskFull, voters })
  }
}

/** Returns the response of a final outcome. Throws ApiError for a rejection. */
function responseOf<R extends ControllerRequest>(outcome: RequestOutcome): Decided<R> | undefined {
  if (outcome.kind === 'refused') throw outcome.error
  // TypeScript cannot correlate the kind of the request with the type of the response.
  return outcome.kind === 'answered'
    ? { response: outcome.response as ControllerResponse<R>, endOffset: outcome.endOffset, leases: outcome.leases }
    : undefined
}
