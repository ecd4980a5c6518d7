/** Addresses requests to other brokers. */
import { peerAddressOf } from '../metadata/peer-address.ts'
import type { AskNode } from '../broker/transactions/transaction-coordinator-service.ts'
import type { PeerService } from '../rpc/types.ts'
import type { BrokerContext } from './context.ts'

/** Returns a function that sends requests to one service of other brokers. */
export function askService({ settings, quorum, peers }: BrokerContext, service: PeerService): AskNode {
  return (nodeId, payload, timeoutMs) => {
    const address = peerAddressOf(nodeId, settings.peerListener?.name ?? '', quorum.image)
    return peers.request({ nodeId, address }, service, payload, timeoutMs)
  }
}
