/**
 * Checks which version of metadata entries each connected node can read. The version also indicates which features the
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
import { storeFeature } from '../../common/store-feature.ts'
import { streamsFeature } from '../../common/streams-groups.ts'

/** Releases that read entries of this version also support transactions. */
const firstWithTransactions = 3

/** The metadata versions of the connected nodes. */
export class NodeVersions {
  readonly #self: NodeId
  readonly #peers: ReadonlyMap<NodeId, PeerIdentity>

  /** `peers` is the live map of the connected nodes. */
  constructor(self: NodeId, peers: ReadonlyMap<NodeId, PeerIdentity>) {
    this.#self = self
    this.#peers = peers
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
    if (hasTransactions && this.#readsLessThan(brokerId, firstWithTransactions)) reject('transactions')
    if (hasShareGroups({ features }) && this.#peers.get(brokerId)?.hasShareGroups === false) reject('share groups')
  }

  /**
   * Throws ApiError UNSUPPORTED_VERSION unless all nodes can read the records and support the features that they
   * enable. The check is skipped once the metadata has such records, because older nodes cannot take part in any case.
   */
  require(records: readonly MetadataRecord[], image: MetadataImage): void {
    const version = entryVersionOf(records)
    if (version > versionInUse(image))
      this.#requireOfAll('ACLs, users and quotas', 'any of them can be stored', image, (id) =>
        this.#readsLessThan(id, version),
      )
    const enables = ({ name }: { readonly name: string }): boolean =>
      (image.features.get(name) ?? 0) === 0 &&
      records.some((record) => record.type === 'featureLevel' && record.name === name && record.level > 0)
    if (enables(storeFeature))
      this.#requireOfAll(
        'store format 4',
        'the upgrade is finalized',
        image,
        (id) => this.#peers.get(id)?.hasSegmentFiles === false,
      )
    if (enables(streamsFeature))
      this.#requireOfAll(
        'streams groups',
        'the upgrade is finalized',
        image,
        (id) => this.#peers.get(id)?.hasStreamsGroups === false,
      )
    if (enables(shareFeature))
      this.#requireOfAll(
        'share groups',
        'they are enabled',
        image,
        (id) => this.#peers.get(id)?.hasShareGroups === false,
      )
  }

  #readsLessThan(nodeId: NodeId, version: number): boolean {
    const peer = this.#peers.get(nodeId)
    return peer !== undefined && (peer.metadataVersion ?? baseVersion) < version
  }

  /** A registered node that is not connected fails the check, because its release is unknown. */
  #requireOfAll(feature: string, firstUse: string, image: MetadataImage, isOld: (nodeId: NodeId) => boolean): void {
    const registered = [...image.brokers.keys(), ...image.voters.voters.map(({ id }) => id)]
    const nodes = [...new Set([...registered, ...this.#peers.keys()])].filter((id) => id !== this.#self)
    const old = nodes.filter(isOld)
    if (old.length > 0)
      throw new ApiError(
        'UNSUPPORTED_VERSION',
        `The release of ${named(old)} does not support ${feature}: upgrade all nodes first.`,
      )
    const absent = nodes.filter((id) => !this.#peers.has(id))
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
