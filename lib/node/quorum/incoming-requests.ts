/** Passes the requests of other nodes to this node's controller. */
import { sameReplica } from '../../../raft/replica.ts'
import type { Millis } from '../../common/ids.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import type { Payload, PeerIdentity } from '../rpc/types.ts'
import type { ActiveController } from './active-controller.ts'
import { isAllowed } from './allowed-requests.ts'
import { decodeRequest, encodeOutcome, encodeOutcomeInSteps, refused, type RequestOutcome } from './controller-codec.ts'
import { lacksCommitted } from './fork-proof.ts'
import type { RepeatedRequests } from './repeated-requests.ts'
import type { MetadataReplica } from './replica-types.ts'
import type { Turns } from '../../io/turns.ts'
import type { Logger } from '../../common/deps.ts'

/**
 * A node with a new directory may replace the voter with the same id only after that voter has not fetched for this
 * long. Connection state cannot be used for this check, because both nodes have the same id.
 */
const deadVoterMs: Millis = 2000

interface IncomingDeps {
  readonly replica: MetadataReplica
  readonly controller: ActiveController
  readonly turns: Turns
  readonly logger: Logger
}

/** The handler of the `controller` service. */
export class IncomingRequests {
  readonly #deps: IncomingDeps
  readonly #repeated: RepeatedRequests

  constructor(deps: IncomingDeps, repeated: RepeatedRequests) {
    this.#repeated = repeated
    this.#deps = deps
  }

  /** Handles a request from another node, which believes that this node is the active controller. */
  async handle(from: PeerIdentity, { header }: Payload): Promise<Payload> {
    const { request, timeoutMs, number, history, change } = decodeRequest(header)
    // A controller that lacks the sender's committed entries has been replaced, or its log has forked from the
    // sender's.
    if (history !== undefined && lacksCommitted(this.#deps.replica.lineage.stored, history))
      return { header: encodeOutcome(request?.kind, { kind: 'notActive' }), attachments: [] }
    const outcome: RequestOutcome =
      request === undefined
        ? unknownKind
        : (this.#rejection(from, request) ??
          (await this.#repeated.once(from, number, () => this.#deps.controller.request(request, timeoutMs, change))))
    if (request?.kind !== 'deleteAcls') return { header: encodeOutcome(request?.kind, outcome), attachments: [] }
    // This response repeats each deleted ACL for every filter that matches it, so it can be very large.
    const steps = encodeOutcomeInSteps(request.kind, outcome)
    const first = steps.next()
    return { header: first.value ?? (await this.#deps.turns.complete('DeleteAcls', steps)), attachments: [] }
  }

  /** Returns a rejection if the peer is not allowed to send this request. */
  #rejection(from: PeerIdentity, request: ControllerRequest): RequestOutcome | undefined {
    if (!isAllowed(from, request)) return notOwnBroker
    if (request.kind !== 'removeVoter' || from.nodeId !== request.id || from.directoryId === request.directoryId)
      return undefined
    // The requesting node has lost its data directory and wants to remove the voter entry of that directory. Allow this
    // only if the old voter has stopped fetching.
    const { replica, logger } = this.#deps
    const voter = replica.status().replicas.find(({ key }) => sameReplica(key, request))
    if (voter === undefined) return undefined
    const silentMs = replica.silentMs(voter)
    if (silentMs >= deadVoterMs) {
      const fields = { voterId: request.id, directoryId: request.directoryId, silentMs }
      logger.warn(fields, 'replacing a silent voter with a new data directory of the same node id')
      return undefined
    }
    return refused(
      'DUPLICATE_VOTER',
      `node ${request.id} is running and is a voter with directory id ${request.directoryId}: two nodes must not have the same node.id`,
    )
  }
}

const unknownKind = refused(
  'UNSUPPORTED_VERSION',
  'the active controller runs an earlier release that does not support this request',
)

const notOwnBroker = refused('INVALID_REQUEST', 'a node must not send requests for another broker')
