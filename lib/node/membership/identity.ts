/**
 * The node and cluster that a data directory belongs to. This identity is written when the directory is formatted, and
 * verified at every startup. cluster-bootstrap.ts describes how a new directory gets its cluster.
 */
import type { DirectoryId, NodeId, Uuid } from '../../common/ids.ts'
import type { Random } from '../../common/deps.ts'
import type { ListedVoter } from '../../config/quorum-addresses.ts'
import type { Identity, InitialVoter, Store } from '../../../storage/types.ts'
import {
  aloneIdentity,
  bootstrapAlone,
  type BootstrapDeps,
  bootstrapWithVoters,
  joinServers,
} from './cluster-bootstrap.ts'
import { StartError } from '../../common/start-error.ts'

/** The identity that the configs and options specify. */
export interface ConfiguredIdentity {
  readonly nodeId: NodeId
  /**
   * The cluster id, or undefined to use the id of the directory or of the cluster that the node joins or bootstraps.
   */
  readonly clusterId: Uuid | undefined
  /** The data directory, used in messages. */
  readonly dataDir: string
  readonly isController: boolean
  /** The host:port of the peer listener, or empty if there is none. */
  readonly address: string
  /** Whether the peer listener has a configured port, to which the nodes of an existing cluster may be connecting. */
  readonly hasFixedPort?: boolean
  /** The initial voters, if a new cluster is to be bootstrapped. */
  readonly initialVoters: readonly InitialVoter[]
  /** `controller.quorum.voters`. */
  readonly voters: readonly ListedVoter[]
  /** The addresses of the cluster that a new directory joins. If empty, the node bootstraps a single-node cluster. */
  readonly bootstrap: readonly string[]
}

/**
 * The placeholder cluster id of a directory that has stored its directory id, but whose cluster is not bootstrapped
 * yet.
 */
const pendingCluster: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA'

/** Whether the directory belongs to a cluster. */
export function isFormatted({ identity }: Store): boolean {
  return identity !== undefined && identity.clusterId !== pendingCluster
}

/**
 * Returns the identity of the directory, and formats the directory if it is new. Throws StartError if it belongs to
 * another node or cluster.
 */
export async function establishIdentity(
  store: Store,
  configured: ConfiguredIdentity,
  deps: BootstrapDeps,
): Promise<Identity> {
  const { identity } = store
  const { nodeId, clusterId, dataDir } = configured
  if (identity !== undefined && identity.nodeId !== nodeId) {
    throw new StartError(
      `${dataDir} holds the data of node ${identity.nodeId}, but node.id is ${nodeId}.\n` +
        `  Start it with node.id=${identity.nodeId}, or give this node its own directory (log.dirs).`,
    )
  }
  if (identity === undefined || !isFormatted(store)) {
    const directoryId = identity?.directoryId ?? deps.random.uuid()
    const formatted = await newIdentity(store, configured, directoryId, deps)
    await store.saveIdentity(formatted)
    return formatted
  }
  if (clusterId !== undefined && identity.clusterId !== clusterId) {
    throw new StartError(
      `${dataDir} belongs to cluster ${identity.clusterId}, but this node is configured for cluster ${clusterId}.\n` +
        '  Use another directory (log.dirs), or remove cluster.id.',
    )
  }
  return identity
}

async function newIdentity(
  store: Store,
  configured: ConfiguredIdentity,
  directoryId: DirectoryId,
  deps: BootstrapDeps,
): Promise<Identity> {
  const { nodeId, clusterId, address, initialVoters, bootstrap, isController, voters } = configured
  const self = { nodeId, clusterId, directoryId }
  const own = { id: nodeId, directoryId, address }
  if (initialVoters.length > 0) return initialIdentity(configured, directoryId, deps.random)
  if (bootstrap.length === 0)
    return configured.hasFixedPort === true ? bootstrapAlone(self, own, deps) : aloneIdentity(self, own, deps.random)
  if (isController && voters.some(({ id }) => id === nodeId)) {
    // Store the directory id before announcing it, because it must be the same after a restart.
    await store.saveIdentity({ ...self, clusterId: pendingCluster, initialVoters: [] })
    return bootstrapWithVoters(self, voters, deps)
  }
  return joinServers(self, isController ? own : undefined, bootstrap, deps)
}

/** Returns the identity for a node that was started with `--initial-voters`. */
function initialIdentity(
  { nodeId, clusterId, dataDir, initialVoters, isController }: ConfiguredIdentity,
  directoryId: DirectoryId,
  random: Random,
): Identity {
  if (clusterId === undefined && initialVoters.length > 1)
    throw new StartError(
      `${dataDir} is new, and cluster.id is not set.\n  Set it to the same new id on all initial voters.`,
    )
  const own = initialVoters.find(({ id }) => id === nodeId)
  if (own !== undefined)
    return { clusterId: clusterId ?? random.uuid(), nodeId, directoryId: own.directoryId, initialVoters }
  // A broker that is not a voter finds the voters through its bootstrap addresses.
  if (!isController && clusterId !== undefined) return { clusterId, nodeId, directoryId, initialVoters: [] }
  const ids = initialVoters.map(({ id }) => id).join(', ')
  throw new StartError(
    `node ${nodeId} is not among the initial voters (${ids}).\n  Omit --initial-voters to make it join the cluster.`,
  )
}
