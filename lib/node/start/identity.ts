/**
 * The node and cluster that a data directory belongs to: written when the directory is formatted, checked at every
 * start. founding.ts says how a new directory gets its cluster.
 */
import type { DirectoryId, NodeId, Uuid } from '../../common/ids.ts'
import type { Random } from '../../common/ports.ts'
import type { ListedVoter } from '../../config/quorum-addresses.ts'
import type { Identity, InitialVoter, Store } from '../../../storage/types.ts'
import { aloneIdentity, foundAlone, type FoundingPorts, foundWithVoters, joinServers } from './founding.ts'
import { StartError } from './types.ts'

/** The identity that the configs and options ask for. */
export interface WantedIdentity {
  readonly nodeId: NodeId
  /** undefined: that of the directory, or of the cluster that the node joins or founds. */
  readonly clusterId: Uuid | undefined
  /** For messages. */
  readonly dataDir: string
  readonly isController: boolean
  /** host:port of the peer listener; empty without one. */
  readonly address: string
  /** Whether the peer listener has a configured port, at which the nodes of an earlier cluster may be calling. */
  readonly hasFixedPort?: boolean
  /** The first voters, if a new cluster is to be formed. */
  readonly initialVoters: readonly InitialVoter[]
  /** `controller.quorum.voters`. */
  readonly voters: readonly ListedVoter[]
  /** Addresses of the cluster that a new directory joins; empty: it forms a new single-node cluster. */
  readonly bootstrap: readonly string[]
}

/** Cluster id of a directory whose directory id is stored, but whose cluster is not founded yet. */
const pendingCluster: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA'

/** Whether the directory belongs to a cluster. */
export function isFormatted({ identity }: Store): boolean {
  return identity !== undefined && identity.clusterId !== pendingCluster
}

/** Formats a new directory. Throws StartError for a directory of another node or cluster. */
export async function establishIdentity(store: Store, wanted: WantedIdentity, ports: FoundingPorts): Promise<Identity> {
  const { identity } = store
  const { nodeId, clusterId, dataDir } = wanted
  if (identity !== undefined && identity.nodeId !== nodeId) {
    throw new StartError(
      `${dataDir} holds the data of node ${identity.nodeId}, but node.id is ${nodeId}.\n` +
        `  Start it with node.id=${identity.nodeId}, or give this node its own directory (log.dirs).`,
    )
  }
  if (identity === undefined || !isFormatted(store)) {
    const directoryId = identity?.directoryId ?? ports.random.uuid()
    const formatted = await newIdentity(store, wanted, directoryId, ports)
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
  wanted: WantedIdentity,
  directoryId: DirectoryId,
  ports: FoundingPorts,
): Promise<Identity> {
  const { nodeId, clusterId, address, initialVoters, bootstrap, isController, voters } = wanted
  const self = { nodeId, clusterId, directoryId }
  const own = { id: nodeId, directoryId, address }
  if (initialVoters.length > 0) return initialIdentity(wanted, directoryId, ports.random)
  if (bootstrap.length === 0)
    return wanted.hasFixedPort === true ? foundAlone(self, own, ports) : aloneIdentity(self, own, ports.random)
  if (isController && voters.some(({ id }) => id === nodeId)) {
    // Stored before others hear of it: it must be the same after a restart.
    await store.saveIdentity({ ...self, clusterId: pendingCluster, initialVoters: [] })
    return foundWithVoters(self, voters, ports)
  }
  return joinServers(self, isController ? own : undefined, bootstrap, ports)
}

/** For `--initial-voters`. */
function initialIdentity(
  { nodeId, clusterId, dataDir, initialVoters, isController }: WantedIdentity,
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
  // A broker that is no voter finds the voters at its bootstrap addresses.
  if (!isController && clusterId !== undefined) return { clusterId, nodeId, directoryId, initialVoters: [] }
  const ids = initialVoters.map(({ id }) => id).join(', ')
  throw new StartError(
    `node ${nodeId} is not among the initial voters (${ids}).\n  Omit --initial-voters to make it join the cluster.`,
  )
}
