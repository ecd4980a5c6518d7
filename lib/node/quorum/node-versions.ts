/**
 * Tracks which version of metadata entries each connected node can read. The version also indicates which features the
 * node's release supports.
 */
import { ApiError } from '../../common/errors.ts'
import type { NodeId } from '../../common/ids.ts'
import { shareFeature } from '../../common/share-groups.ts'
import type { ManagedTopic } from '../../config/internal-topics.ts'
import { hasShareGroups } from '../controller/features.ts'
import { baseVersion, entryVersionOf, versionInUse } from '../metadata/entry-version.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import type { PeerIdentity } from '../rpc/types.ts'

/** Releases that read entries of this version also support transactions. */
const firstWithTransactions = 3

/** The metadata versions of the connected nodes. */
export class NodeVersions {
  readonly #self: NodeId
  readonly #versions = new Map<NodeId, number>()
  /** The connected nodes whose release does not support share groups. */
  readonly #withoutShareGroups = new Set<NodeId>()

  constructor(self: NodeId) {
    this.#self = self
  }

  connected({ nodeId, metadataVersion = baseVersion, ...peer }: PeerIdentity): void {
    if (peer.hasShareGroups === false) this.#withoutShareGroups.add(nodeId)
    else this.#withoutShareGroups.delete(nodeId)
    this.#versions.set(nodeId, metadataVersion)
  }

  disconnected(nodeId: NodeId): void {
    this.#versions.delete(nodeId)
    this.#withoutShareGroups.delete(nodeId)
  }

  /**
   * Throws ApiError UNSUPPORTED_VERSION if the cluster uses transactions or share groups and a new or fenced broker
   * runs a release that does not support them. Such a broker would serve the records of open and aborted transactions
   * to consumers, or turn a share group into a consumer group.
   */
  admit(brokerId: NodeId, { brokers, features, topicsByName }: MetadataImage): void {
    const transactions: ManagedTopic = '__transaction_state'
    const hasTransactions = topicsByName.has(transactions) || (features.get('transaction.version') ?? 0) > 0
    if (brokers.get(brokerId)?.fenced === false) return
    const reject = (feature: string): never => {
      const message = `Node ${brokerId} runs a release that does not support ${feature}, which this cluster uses: upgrade it.`
      throw new ApiError('UNSUPPORTED_VERSION', message)
    }
    if (hasTransactions && (this.#versions.get(brokerId) ?? firstWithTransactions) < firstWithTransactions)
      reject('transactions')
    if (hasShareGroups({ features }) && this.#withoutShareGroups.has(brokerId)) reject('share groups')
  }

  /**
   * Throws ApiError UNSUPPORTED_VERSION unless all nodes can read the records and support the features that they
   * enable. The check is skipped once the metadata has such records, because older nodes cannot take part in any case.
   */
  require(records: readonly MetadataRecord[], image: MetadataImage): void {
    const version = entryVersionOf(records)
    if (version > versionInUse(image))
      this.#requireOfAll(
        'ACLs, users and quotas',
        'any of them can be stored',
        image,
        (id) => (this.#versions.get(id) ?? version) < version,
      )
    const enablesShareGroups = records.some(
      (record) => record.type === 'featureLevel' && record.name === shareFeature.name && record.level > 0,
    )
    if (enablesShareGroups && !hasShareGroups(image))
      this.#requireOfAll('share groups', 'they are enabled', image, (id) => this.#withoutShareGroups.has(id))
  }

  /** A registered node that is not connected fails the check, because its release is unknown. */
  #requireOfAll(feature: string, firstUse: string, image: MetadataImage, isOld: (nodeId: NodeId) => boolean): void {
    const registered = [...image.brokers.keys(), ...image.voters.voters.map(({ id }) => id)]
    const nodes = [...new Set([...registered, ...this.#versions.keys()])].filter((id) => id !== this.#self)
    const old = nodes.filter(isOld)
    if (old.length > 0)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `The release of ${named(old)} does not support ${feature}: upgrade all nodes first.`,
      )
    const absent = nodes.filter((id) => !this.#versions.has(id))
    if (absent.length > 0)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `All nodes must support ${feature} before ${firstUse}, but ${named(absent)} is not connected: start it, or unregister it.`,
      )
  }
}

function named(ids: readonly NodeId[]): string {
  return ids.map((id) => `node ${id}`).join(', ')
}
