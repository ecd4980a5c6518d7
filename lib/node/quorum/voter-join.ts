/**
 * Keeps a controller in the voter set (KIP-853). If auto-join is enabled, a controller that is not a voter adds itself.
 * If it has lost its data directory, it first removes the voter entry of that directory. A voter also updates its
 * address when it changes. A voter that an operator has removed does not add itself again, as long as it keeps its data
 * directory.
 */
import { ApiError } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import { isVoter, type Voter } from '../../../raft/replica.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { NodeQuorum } from './quorum.ts'
import { generationOf } from '../../common/generations.ts'
import { markReached } from '../../common/mark.ts'

/** The settings of one controller. */
export interface JoinOptions {
  readonly self: Voter
  /** Whether to join the voter set automatically (controller.quorum.auto.join.enable). */
  readonly autoJoin: boolean
}

/** The durable record of whether the node's data directory has been a voter. */
export interface VotingHistory {
  readonly wasVoter: boolean
  setWasVoter(wasVoter: boolean): void
  /**
   * Whether the directory is known to be a restored copy. The image shows this only until the broker has registered.
   */
  isRestored(image: MetadataImage): boolean
}

interface JoinDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly votingHistory: VotingHistory
}

const retryMs: Millis = 500
const requestTimeoutMs: Millis = 5000

/** Sends the voter changes that this node needs to the leader. */
export class VoterJoin {
  readonly #options: JoinOptions
  readonly #quorum: NodeQuorum
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #history: VotingHistory
  readonly #subscriptions: readonly (() => void)[]
  /**
   * True if the leader has listed this process as a voter. A later removal must have come from an operator, so the node
   * does not rejoin. The local log is no evidence, because a restored backup lists voters that were replaced since.
   */
  #wasVoter = false
  /** The epoch of the previous image, and whether this directory was a voter then. */
  #before: { readonly epoch: number; readonly isVoter: boolean }
  #isRestored = false
  #hasLoggedRemoval = false
  #busy = false
  /** Message of the last rejection, so that it is logged only once. */
  #lastRejection: string | undefined
  #closed = false
  #retry: Timer | undefined

  constructor(options: JoinOptions, quorum: NodeQuorum, deps: JoinDeps) {
    this.#options = options
    this.#quorum = quorum
    this.#clock = deps.clock
    this.#logger = deps.logger
    this.#history = deps.votingHistory
    this.#subscriptions = [
      quorum.onStatus(() => this.#check()),
      quorum.subscribe((_, image) => this.#rejoinAfterRecovery(image)),
      quorum.subscribe(() => this.#imageChanged()),
    ]
    this.#before = { epoch: quorum.image.epoch, isVoter: quorum.raftStatus().isVoter }
    this.#imageChanged()
    this.#check()
  }

  /** Stops watching the quorum and cancels any retry. */
  close(): void {
    this.#closed = true
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#retry?.cancel()
  }

  /** Returns the next request to send to the leader, or undefined if no change is needed. */
  #nextRequest(): ControllerRequest | undefined {
    const { self, autoJoin } = this.#options
    const { voters, leader } = this.#quorum.raftStatus()
    // There is no leader yet, or this replica has no log yet.
    if (leader === undefined || voters.length === 0) return undefined
    const registered = voters.find(({ id }) => id === self.id)
    if (registered?.directoryId === self.directoryId) {
      if (registered.address !== self.address) return { kind: 'updateVoter', voter: self }
      return autoJoin && !this.#wasVoter ? { kind: 'describeQuorum' } : undefined
    }
    if (!autoJoin || this.#wasVoter) return undefined
    // If the node has run on another directory in the meantime, the node itself has probably removed this directory
    // from the voters. That was not an operator's decision, so the directory may rejoin.
    if (registered !== undefined || this.#isRestored) this.#history.setWasVoter(false)
    if (registered !== undefined) return { kind: 'removeVoter', id: registered.id, directoryId: registered.directoryId }
    if (!this.#history.wasVoter) return { kind: 'addVoter', voter: self }
    if (!this.#hasLoggedRemoval)
      this.#logger.info(
        { voter: `${self.id}@${self.address}:${self.directoryId}` },
        'this node was removed from the voter set, and stays an observer until "samsa quorum add-voter" adds it again',
      )
    this.#hasLoggedRemoval = true
    return undefined
  }

  #rejoinAfterRecovery({ epoch, voters }: MetadataImage): void {
    // A quorum recovery removes all other voters. Unlike voters that an operator has removed, they should rejoin.
    if (generationOf(epoch) > generationOf(this.#before.epoch) && this.#before.isVoter) {
      this.#wasVoter = false
      this.#history.setWasVoter(false)
      this.#check()
    }
    this.#before = { epoch, isVoter: isVoter(voters.voters, this.#options.self) }
  }

  #imageChanged(): void {
    this.#recordVote()
    if (this.#isRestored || !this.#history.isRestored(this.#quorum.image)) return
    this.#isRestored = true
    this.#check()
  }

  /**
   * Records that this directory is a voter, but only once the voter change is committed. An uncommitted change can be
   * truncated, which would later be mistaken for a removal by an operator.
   */
  #recordVote(): void {
    if (this.#history.wasVoter) return
    const { image } = this.#quorum
    const { self } = this.#options
    if (isVoter(image.voters.voters, self) && isVoter(this.#quorum.raftStatus().voters, self))
      this.#history.setWasVoter(true)
  }

  #check(): void {
    if (this.#busy || this.#closed) return
    const request = this.#nextRequest()
    if (request === undefined) return
    this.#busy = true
    void (request.kind === 'describeQuorum' ? this.#confirmVote() : this.#request(request)).then((done) => {
      this.#busy = false
      if (this.#closed) return
      if (done) this.#check()
      else this.#retry = this.#clock.after(retryMs, () => this.#check())
    })
  }

  /** Asks the leader whether this directory is a voter. Returns false if it is not, or if there is no response. */
  async #confirmVote(): Promise<boolean> {
    const view = await this.#quorum.request({ kind: 'describeQuorum' }, requestTimeoutMs).catch(() => undefined)
    const { self } = this.#options
    this.#wasVoter = view?.voters.some(({ directoryId }) => directoryId === self.directoryId) === true
    return this.#wasVoter
  }

  async #request(request: ControllerRequest): Promise<boolean> {
    const { id, directoryId } = this.#options.self
    try {
      await this.#quorum.request(request, requestTimeoutMs)
      this.#lastRejection = undefined
      markReached('a node has changed its own voter entry')
      this.#logger.info({ change: request.kind, id, directoryId }, 'request to change the voters succeeded')
      return true
    } catch (error) {
      if (!(error instanceof ApiError))
        this.#logger.error({ err: error, change: request.kind }, 'internal error in a request to change the voters')
      else if (error.message !== this.#lastRejection) {
        this.#lastRejection = error.message
        this.#logger.warn(
          { change: request.kind, error: error.error, reason: error.message },
          'request to change the voters was rejected, retrying',
        )
      }
      return false
    }
  }
}
