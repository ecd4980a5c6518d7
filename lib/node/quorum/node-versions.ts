/**
 * Tracks which version of metadata entries each connected node can read. The version also indicates which features the
 * node's release supports.
 */
import { ApiError } from '../../common/errors.ts'
import type { NodeId } from '../../common/ids.ts'
import type { ManagedTopic } from '../../config/internal-topics.ts'
import { baseVersion, versionInUse } from '../metadata/entry-version.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { PeerIdentity } from '../rpc/types.ts'

/** Releases that read entries of this version also support transactions. */
const firstWithTransactions = 3

/** The metadata versions of the connected nodes. */
export class NodeVersions {
  readonly #self: NodeId
  readonly #versions = new Map<NodeId, number>()

  constructor(self: NodeId) {
    this.#self = self
  }

  connected({ nodeId, metadataVersion = baseVersion }: PeerIdentity): void {
    this.#versions.set(nodeId, metadataVersion)
  }

  disconnected(nodeId: NodeId): void {
    this.#versions.delete(nodeId)
  }

  /**
   * Throws ApiError UNSUPPORTED_VERSION if the cluster uses transactions and a new or fenced broker runs a release that
   * does not support them. Such a broker would serve the records of open and aborted transactions to consumers.
   */
  admit(brokerId: NodeId, { brokers, features, topicsByName }: MetadataImage): void {
    const transactions: ManagedTopic = '__transaction_state'
    const hasTransactions = topicsByName.has(transactions) || (features.get('transaction.version') ?? 0) > 0
    if (!hasTransactions || brokers.get(brokerId)?.fenced === false) return
    if ((this.#versions.get(brokerId) ?? firstWithTransactions) < firstWithTransactions)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `Node ${brokerId} runs a release that does not support transactions, which this cluster uses: upgrade it.`,
      )
  }

  /**
   * Throws ApiError UNSUPPORTED_VERSION unless all nodes can read entries of `version`. A registered node that is not
   * connected fails the check, because its release is unknown. The check is skipped once the metadata has records of
   * that version, because older nodes cannot follow the log in any case.
   */
  require(version: number, image: MetadataImage): void {
    if (version <= versionInUse(image)) return
    const registered = [...image.brokers.keys(), ...image.voters.voters.map(({ id }) => id)]
    const nodes = [...new Set([...registered, ...this.#versions.keys()])].filter((id) => id !== this.#self)
    const old = nodes.filter((id) => (this.#versions.get(id) ?? version) < version)
    if (old.length > 0)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `The release of ${named(old)} does not support ACLs, users and quotas: upgrade all nodes first.`,
      )
    const absent = nodes.filter((id) => !this.#versions.has(id))
    if (absent.length > 0)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `All nodes must support ACLs, users and quotas before the first one is stored, but ${named(absent)} is not connected: start it, or unregister it.`,
      )
  }
}

function named(ids: readonly NodeId[]): string {
  return ids.map((id) => `node ${id}`).join(', ')
}
