/**
 * Serves the reports of a debug bundle. Clients cannot reach a dedicated controller or a fenced broker, so a broker
 * fetches their reports over the peer connections.
 */
import { ApiError } from '../../../common/errors.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { peerAddressOf } from '../../broker/peer-address.ts'
import type { Quorum } from '../../quorum/types.ts'
import { PeerError } from '../../rpc/types.ts'
import type { NodeContext } from '../context.ts'

const requestMs: Millis = 5000

/** The reports of this node and of the other nodes. */
export class NodeReports {
  readonly #context: NodeContext
  readonly #quorum: Quorum
  /** The reports that are being collected. Concurrent requests share them, which bounds the work and the memory. */
  readonly #collecting = new Map<NodeId, Promise<Uint8Array>>()

  constructor(context: NodeContext, quorum: Quorum) {
    this.#context = context
    this.#quorum = quorum
  }

  /** Returns the report of a node as JSON. Throws ApiError. */
  of(nodeId: NodeId): Promise<Uint8Array> {
    const report = this.#collecting.get(nodeId) ?? this.#collect(nodeId).finally(() => this.#collecting.delete(nodeId))
    this.#collecting.set(nodeId, report)
    return report
  }

  async #collect(nodeId: NodeId): Promise<Uint8Array> {
    const { settings, peers } = this.#context
    if (nodeId === settings.nodeId) return (await import('./node-report.ts')).nodeReport(this.#context, this.#quorum)
    const address = peerAddressOf(nodeId, settings.peerListener?.name ?? '', this.#quorum.image)
    if (address === undefined) throw new ApiError('INVALID_REQUEST', `Node ${nodeId} does not exist.`)
    try {
      const request = { header: new Uint8Array(), attachments: [] }
      const { attachments } = await peers.request({ nodeId, address }, 'diagnostics', request, requestMs)
      return Buffer.concat(attachments)
    } catch (error) {
      if (!(error instanceof PeerError)) throw error
      throw new ApiError('BROKER_NOT_AVAILABLE', `Node ${nodeId} did not send a report: ${error.message}`)
    }
  }
}
