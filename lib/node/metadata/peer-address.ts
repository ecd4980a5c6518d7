/** Looks up the address at which a node accepts connections from other nodes. */
import { formatAddress } from '../../common/address.ts'
import type { NodeId } from '../../common/ids.ts'
import type { MetadataImage } from './image.ts'

/** Returns the host:port of a node's peer listener, from its broker registration or else from the voter set. */
export function peerAddressOf(
  nodeId: NodeId,
  peerListener: string,
  { brokers, voters }: MetadataImage,
): string | undefined {
  const endpoint = brokers.get(nodeId)?.endpoints.find(({ listener }) => listener === peerListener)
  if (endpoint === undefined) return voters.voters.find(({ id }) => id === nodeId)?.address
  return formatAddress(endpoint)
}
