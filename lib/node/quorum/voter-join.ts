/**
 * Keeps a controller in the voter set (KIP-853). If auto-join is enabled, a controller that is not a voter adds itself.
 * If it has lost its data directory, it first removes its previous voter. A voter also updates its address when it
 * changes.
 */
import { ApiError } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import type { Voter } from '../../../raft/replica.ts'
import type { NodeQuorum } from './quorum.ts'

/** The settings of one controller. */
export interface JoinOptions {
  readonly self: Voter
  /** Whether to join the voter set automatically (controller.quorum.auto.join.enable). */
  readonly autoJoin: boolean
}

const retryMs: Millis = 500
const requestTimeoutMs: Millis = 5000

/** Sends the voter changes that this node needs to the leader. */
export class VoterJoin {
  readonly #options: JoinOptions
  readonly #quorum: NodeQuorum
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #unsubscribe: () => void
  /**
   * True if this process has been a voter. A later removal must have come from an operator, so the node does not
   * rejoin.
   */
  #wasVoter = false
  #busy = false
  /** Message of the last rejection, so that it is logged only once. */
  #lastRejection: string | undefined
  #closed = false
  #retry: Timer | undefined

  constructor(options: JoinOptions, quorum: NodeQuorum, deps: { readonly clock: Clock; readonly logger: Logger }) {
    this.#options = options
    this.#quorum = quorum
    this.#clock = deps.clock
    this.#logger = deps.logger
    this.#unsubscribe = quorum.onStatus(() => this.#check())
    this.#check()
  }

  /** Stops watching the quorum and cancels any retry. */
  close(): void {
    this.#closed = true
    this.#unsubscribe()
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
      this.#wasVoter = true
      return registered.address === self.address ? undefined : { kind: 'updateVoter', voter: self }
    }
    if (!autoJoin || this.#wasVoter) return undefined
    return registered === undefined
      ? { kind: 'addVoter', voter: self }
      : { kind: 'removeVoter', id: registered.id, directoryId: registered.directoryId }
  }

  #check(): void {
    if (this.#busy || this.#closed) return
    const request = this.#nextRequest()
    if (request === undefined) return
    this.#busy = true
    void this.#request(request).then((done) => {
      this.#busy = false
      if (this.#closed) return
      if (done) this.#check()
      else this.#retry = this.#clock.after(retryMs, () => this.#check())
    })
  }

  async #request(request: ControllerRequest): Promise<boolean> {
    const { id, directoryId } = this.#options.self
    try {
      await this.#quorum.request(request, requestTimeoutMs)
      this.#lastRejection = undefined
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
