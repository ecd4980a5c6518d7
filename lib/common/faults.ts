/** The faults that can be injected into a node for cluster tests, and their limits. */
import { unreachable } from './assert.ts'
import { type ClientFault, clientFaultProblem } from './client-faults.ts'
import type { Millis, NodeId } from './ids.ts'

/** Which frames on inter-node connections are affected: inbound, outbound, or both. */
export type FaultDirection = 'in' | 'out' | 'both'

/** Affected peers; `all` includes nodes that connect later. */
export type FaultPeers = readonly NodeId[] | 'all'

/** An injected fault. It replaces an earlier fault of the same kind (for links, with the same peers and direction). */
export type Fault =
  /** Drops all frames. */
  | { readonly kind: 'cut'; readonly peers: FaultPeers; readonly direction: FaultDirection }
  /** Closes and refuses connections, as a firewall does. `out` means those that this node opens. */
  | { readonly kind: 'reject'; readonly peers: FaultPeers; readonly direction: FaultDirection }
  /** Delays frames without reordering them, and drops a fraction of them (0 to 1). */
  | {
      readonly kind: 'slow'
      readonly peers: FaultPeers
      readonly direction: FaultDirection
      readonly delayMs: Millis
      readonly lossRate: number
    }
  /** Affects the requests of clients. */
  | ClientFault
  /** Makes writes to the store fail as if the disk were full. */
  | { readonly kind: 'diskFull' }
  /** Delays each write and sync of the store. */
  | { readonly kind: 'diskSlow'; readonly delayMs: Millis }
  /** Blocks the event loop for `delayMs` after each `cpuSliceMs`. */
  | { readonly kind: 'cpuSlow'; readonly delayMs: Millis }
  /** Shifts the wall clock; measured durations remain correct. */
  | { readonly kind: 'skew'; readonly skewMs: Millis }

/** A fault of links, without the peers and the direction. */
export type LinkFault =
  | { readonly kind: 'cut' }
  | { readonly kind: 'reject' }
  | { readonly kind: 'slow'; readonly delayMs: Millis; readonly lossRate: number }

/** A node-local fault. */
export type OwnFault = Exclude<Fault, { readonly peers: unknown }>

/** The time for which a node with a slow CPU runs between two pauses. */
export const cpuSliceMs: Millis = 100
/** Maximum delay of a frame or a write. */
export const maxFaultDelayMs: Millis = 60_000
/** Maximum shift of the wall clock: one day. */
export const maxSkewMs: Millis = 86_400_000
/** Maximum number of faults in a request. */
export const maxFaults = 100
/** Maximum number of peers in a fault. */
export const maxFaultPeers = 1000

/** Validates a fault. Returns an error message, or undefined if the fault is valid. */
export function faultProblem(fault: Fault): string | undefined {
  switch (fault.kind) {
    case 'cut':
    case 'reject':
      return peersProblem(fault.peers)
    case 'slow':
      if (!(fault.lossRate >= 0 && fault.lossRate <= 1)) return 'the loss must be between 0 and 1'
      return peersProblem(fault.peers) ?? delayProblem(fault.delayMs)
    case 'diskSlow':
    case 'cpuSlow':
      return delayProblem(fault.delayMs)
    case 'skew':
      return Math.abs(fault.skewMs) <= maxSkewMs ? undefined : `the clock can be shifted by at most ${maxSkewMs} ms`
    case 'client':
      return clientFaultProblem(fault, maxFaultDelayMs)
    case 'diskFull':
      return undefined
    default:
      return unreachable(fault)
  }
}

function delayProblem(delayMs: Millis): string | undefined {
  return delayMs >= 0 && delayMs <= maxFaultDelayMs
    ? undefined
    : `the delay must be between 0 and ${maxFaultDelayMs} ms`
}

function peersProblem(peers: FaultPeers): string | undefined {
  if (peers === 'all') return undefined
  return peers.length > 0 && peers.length <= maxFaultPeers ? undefined : `expected 1 to ${maxFaultPeers} peers, or all`
}
