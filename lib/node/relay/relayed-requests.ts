/** Handles the requests that other brokers relay to this node. */
import type { Millis, NodeId, Offset } from '../../common/ids.ts'
import { Later } from '../../io/later.ts'
import type { Turns } from '../../io/turns.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import type { Payload, Peers } from '../rpc/types.ts'
import type { ConnectionContext, Dispatcher, Reply } from '../server/network/dispatch.ts'
import type { OffsetLookups } from './offset-lookups.ts'
import { requestCodec, responseCodec } from './relay-codec.ts'
import type { ProvisionalSession } from '../server/network/stale-requests.ts'

interface RelayedDeps {
  readonly nodeId: NodeId
  readonly quorum: Pick<NodeQuorum, 'handlers' | 'raftStatus'>
  readonly peers: Pick<Peers, 'request'>
  readonly turns: Turns
}

type Client = Pick<ConnectionContext, 'principal' | 'host' | 'listener' | 'remote' | 'isStoredUser'> &
  ProvisionalSession & { readonly loginOffset: Offset | undefined }

/** The handler of the `relay` service. */
export class RelayedRequests {
  /** Set while this node serves clients, as is `lookups`. */
  dispatcher: Pick<Dispatcher, 'dispatch'> | undefined
  lookups: Pick<OffsetLookups, 'respond'> | undefined
  readonly #deps: RelayedDeps

  constructor(deps: RelayedDeps) {
    this.#deps = deps
  }

  /** Rejects if this node cannot handle the request. */
  async handle({ header, attachments }: Payload): Promise<Payload> {
    const { nodeId, quorum, peers } = this.#deps
    const { origin } = requestCodec.decode(header)
    if (origin.kind === 'offset')
      return this.lookups?.respond(origin) ?? Promise.reject(new Error('no broker is running'))
    const bytes = Buffer.concat(attachments)
    if (origin.kind === 'client') return this.#serve(origin, bytes)
    const { leader } = quorum.raftStatus()
    if (origin.isLastHop || leader === undefined || leader.id === nodeId) {
      const outcome = await quorum.handlers.request(origin, 'controller', { header: bytes, attachments: [] })
      return { header: responseCodec.encode({ pauseMs: 0 }), attachments: [outcome.header] }
    }
    const passed = { header: requestCodec.encode({ origin: { ...origin, isLastHop: true } }), attachments: [bytes] }
    const response = await peers.request({ nodeId: leader.id, address: undefined }, 'relay', passed, origin.timeoutMs)
    return { header: Buffer.from(response.header), attachments: [Buffer.concat(response.attachments)] }
  }

  async #serve({ credentialVersion, loginOffset, ...client }: Client, frame: Buffer): Promise<Payload> {
    await this.#deps.turns.next('relayed requests')
    let pauseMs: Millis = 0
    const finished = new AbortController()
    const dispatched = this.dispatcher?.dispatch(frame, {
      ...client,
      provisional: { credentialVersion },
      login: loginOffset === undefined ? undefined : { confirmedAt: () => loginOffset },
      isRelayed: true,
      openedAt: Infinity,
      signal: finished.signal,
      pause: (requestedMs) => (pauseMs = Math.ceil(requestedMs)),
      end: () => undefined,
      reset: () => undefined,
    })
    const reply = await (dispatched instanceof Later
      ? new Promise<Reply>((resolve, reject) => dispatched.listen(resolve, reject))
      : dispatched)
    finished.abort()
    if (typeof reply !== 'object') throw new Error(`node ${this.#deps.nodeId} has no response to a relayed request`)
    return { header: responseCodec.encode({ pauseMs }), attachments: [Buffer.concat(reply)] }
  }
}
