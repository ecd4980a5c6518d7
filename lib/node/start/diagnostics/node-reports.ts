/**
 * Serves the reports of a debug bundle. Clients cannot reach a dedicated controller or a fenced broker, so a broker
 * fetches their reports over the peer connections.
 */
import { ApiError } from '../../../common/errors.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import { peerAddressOf } from '../../metadata/peer-address.ts'
import type { Quorum } from '../../quorum/types.ts'
import { PeerError, type Peers } from '../../rpc/types.ts'
import type { QuorumSettings } from '../settings.ts'

/** An overloaded node needs seconds for its report. The command's default timeout is 15 s, and must not end first. */
const requestMs: Millis = 13_000

interface ReportDeps {
  readonly quorum: Pick<Quorum, 'image'>
  readonly peers: Pick<Peers, 'request'>
  /** Collects the report of this node. */
  readonly ownReport: () => Promise<Uint8Array>
}

/** The reports of this node and of the other nodes. */
export class NodeReports {
  readonly #settings: QuorumSettings
  readonly #deps: ReportDeps
  /** The reports that are being collected. Concurrent requests share them, which bounds the work and the memory. */
  readonly #collecting = new Map<NodeId, Promise<Uint8Array>>()

  constructor(settings: QuorumSettings, deps: ReportDeps) {
    this.#settings = settings
    this.#deps = deps
  }

  /** Returns the report of a node as JSON. Throws ApiError. */
  of(nodeId: NodeId): Promise<Uint8Array> {
    const report = this.#collecting.get(nodeId) ?? this.#collect(nodeId).finally(() => this.#collecting.delete(nodeId))
    this.#collecting.set(nodeId, report)
    return report
  }

  async #collect(nodeId: NodeId): Promise<Uint8Array> {
    const settings = this.#settings
    const { quorum, peers, ownReport } = this.#deps
    if (nodeId === settings.nodeId) return ownReport()
    const address = peerAddressOf(nodeId, settings.peerListener?.name ?? '', quorum.image)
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
