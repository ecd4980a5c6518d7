/** Connects the HTTP server to brokers on behalf of a client, independently of the client listeners' TLS and SASL. */
import type { Socket } from 'node:net'
import type { Channel, ChannelListener, Connect } from '../../../client/deps.ts'
import { channelOver } from '../../../client/tcp.ts'
import { type Address, parseAddress } from '../../../common/address.ts'
import type { NodeId } from '../../../common/ids.ts'
import { listenersOf, peerListenerOf } from '../../../config/resolve.ts'
import { socketPair } from '../../../io/socket-pair.ts'
import { peerAddressOf } from '../../metadata/peer-address.ts'
import { type Delegation, delegationAccepted } from '../../../common/delegation.ts'
import type { NodeContext } from '../context.ts'
import type { LocalNodeView } from '../local-node.ts'

/** An authenticated HTTP client. */
export type Caller = Omit<Delegation, 'clusterId' | 'listener' | 'credentialVersion'> & {
  /** Set if the cluster stores the client's password. Returns the newest version that this password has matched. */
  readonly provenVersion: (() => string) | undefined
}

/** The parts of a node through which it reaches brokers. */
export type DelegationDeps = Pick<NodeContext, 'config' | 'view' | 'peers' | 'listeners'>

/** Returns a connector for `caller`. Brokers of an earlier release are reached with `direct`, as an outside client. */
export function delegatedConnect(deps: DelegationDeps, caller: Caller, direct: Connect): Connect {
  const { config, view } = deps
  const names = listenersOf(config).client.map(({ name }) => name)
  const preferred = view.clientListener
  return (address, events) => {
    const candidates = [preferred || view.clientListener, ...names]
    const listener = commonListener(view, candidates)
    const socket = open(deps, caller, listener, address)
    if (socket === undefined) return failedChannel(events, 'the node is starting, or does not know this broker')
    let state: 'waiting' | 'accepted' | 'direct' = 'waiting'
    let channel = channelOver(socket, 'connect', {
      onConnect: () => undefined,
      onData: (chunk) => {
        if (state === 'accepted') return events.onData(chunk)
        if (socket.destroyed) return
        state = chunk.equals(delegationAccepted) ? 'accepted' : 'direct'
        if (state === 'accepted') return events.onConnect()
        socket.destroy()
        channel = direct(address, events)
      },
      onClose: (error) => (state === 'direct' ? undefined : events.onClose(error)),
    })
    return {
      get isAuthenticated() {
        return state === 'accepted'
      },
      write: (pieces, sent) =>
        offeredByAll(view, listener) || listener === commonListener(view, candidates)
          ? channel.write(pieces, sent)
          : channel.close(),
      close: () => channel.close(),
    }
  }
}

/** Returns a channel that fails to connect. */
export function failedChannel(events: ChannelListener, reason: string): Channel {
  queueMicrotask(() => events.onClose(new Error(reason)))
  return { write: () => undefined, close: () => undefined }
}

/** Metadata omits the brokers that lack a connection's listener, which happens while listeners are added or removed. */
function commonListener(view: LocalNodeView, candidates: readonly string[]): string {
  return candidates.find((name) => offeredByAll(view, name)) ?? candidates[0] ?? ''
}

function offeredByAll(view: LocalNodeView, name: string): boolean {
  return view.brokers().every(({ fenced, endpoints }) => fenced || endpoints.some(({ listener }) => listener === name))
}

function open(deps: DelegationDeps, caller: Caller, listener: string, address: Address): Socket | undefined {
  const { config, view, peers, listeners } = deps
  const { replica } = view.parts
  const image = view.parts.quorum?.image
  const nodeId = brokerAt(deps, listener, address)
  if (replica === undefined || image === undefined || nodeId === undefined) return undefined
  const version = caller.provenVersion?.()
  const delegation = { ...caller, clusterId: replica.clusterId, listener, credentialVersion: version }
  if (nodeId === view.nodeId && listeners !== undefined) {
    const [own, served] = socketPair()
    listeners.serveDelegated(served, delegation)
    return own
  }
  const peer = parseAddress(peerAddressOf(nodeId, peerListenerOf(config), image) ?? '')
  return peer && peers.delegate(peer, delegation)
}

function brokerAt({ view, listeners }: DelegationDeps, name: string, { host, port }: Address): NodeId | undefined {
  const isSame = (other: Address): boolean => other.host === host && other.port === port
  if (listeners !== undefined && view.bootstrap().some(isSame)) return view.nodeId
  // A replaced broker stays registered with the address that its successor has taken over.
  const brokers = view.brokers().sort((a, b) => Number(a.fenced) - Number(b.fenced))
  const exact = brokers.find(({ endpoints }) => endpoints.some((own) => own.listener === name && isSame(own)))
  return (exact ?? brokers.find(({ endpoints }) => endpoints.some(isSame)))?.brokerId
}
