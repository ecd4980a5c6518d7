/** Describes the faults that are active in a node. */
import { unreachable } from './assert.ts'
import { describeClientFault } from './client-faults.ts'
import { nodeNames } from './enumeration.ts'
import { cpuSliceMs, type Fault, type FaultDirection, type LinkFault, type OwnFault } from './faults.ts'
import { duration } from './quantities.ts'

const faultNames: Readonly<Record<Fault['kind'], string>> = {
  cut: 'isolated',
  reject: 'rejecting links',
  slow: 'slow network',
  client: 'client fault',
  diskFull: 'disk full',
  diskSlow: 'slow disk',
  cpuSlow: 'slow CPU',
  skew: 'clock skew',
}

/** Formats faults as in "isolated, slow disk". */
export function faultText(faults: readonly Fault[]): string {
  return [
    ...new Set(
      faults.map((fault) =>
        'peers' in fault && fault.peers !== 'all'
          ? `${fault.kind === 'reject' ? 'rejecting' : fault.kind} link`
          : faultNames[fault.kind],
      ),
    ),
  ].join(', ')
}

/** Describes a fault in a few words. */
export function describeFault(fault: Fault): string {
  switch (fault.kind) {
    case 'cut': {
      const peers = fault.peers === 'all' ? 'all nodes' : nodeNames(fault.peers)
      return {
        both: `cut off from ${peers}`,
        in: `receives nothing from ${peers}`,
        out: `cannot send to ${peers}`,
      }[fault.direction]
    }
    case 'reject':
      return rejection(fault.direction, fault.peers === 'all' ? 'all nodes' : nodeNames(fault.peers))
    case 'slow': {
      const links = { both: 'slow links', in: 'slow incoming links', out: 'slow outgoing links' }[fault.direction]
      return `${links}${fault.peers === 'all' ? '' : ` with ${nodeNames(fault.peers)}`} (${slowness(fault)})`
    }
    case 'client':
      return describeClientFault(fault)
    case 'diskFull':
      return 'disk full'
    case 'diskSlow':
      return `disk slow by ${duration(fault.delayMs)} per write`
    case 'cpuSlow':
      return cpuText(fault.delayMs)
    case 'skew':
      return `clock ${skewText(fault.skewMs)}`
    default:
      return unreachable(fault)
  }
}

/** Describes a node whose links have a fault, as the words after "Node 1". */
export function linkOutcome(fault: LinkFault, direction: FaultDirection): string {
  if (fault.kind === 'reject') return rejection(direction, 'other nodes')
  if (fault.kind === 'cut')
    return {
      both: 'is isolated',
      in: 'receives nothing from other nodes',
      out: 'cannot send to other nodes',
    }[direction]
  const links = { both: 'slow links', in: 'slow incoming links', out: 'slow outgoing links' }[direction]
  return `has ${links} (${slowness(fault)})`
}

/** Describes a node that has a fault, as the words after "Node 1". */
export function ownOutcome(fault: OwnFault): string {
  switch (fault.kind) {
    case 'client':
      return `has a client fault: ${describeClientFault(fault)}`
    case 'diskFull':
      return 'has a full disk'
    case 'diskSlow':
      return `has a slow disk (+${duration(fault.delayMs)} per write)`
    case 'cpuSlow':
      return cpuText(fault.delayMs)
    case 'skew':
      return fault.skewMs === 0 ? 'has the correct time again' : `has a clock that is ${skewText(fault.skewMs)}`
    default:
      return unreachable(fault)
  }
}

function rejection(direction: FaultDirection, peers: string): string {
  return `rejects connections ${{ both: 'to and from', in: 'from', out: 'to' }[direction]} ${peers}`
}

function slowness({ delayMs, lossRate }: { readonly delayMs: number; readonly lossRate: number }): string {
  return (
    [
      ...(delayMs > 0 ? [`+${duration(delayMs)}`] : []),
      ...(lossRate > 0 ? [`${Number((lossRate * 100).toPrecision(3))}% lost`] : []),
    ].join(', ') || 'no delay'
  )
}

function cpuText(pauseMs: number): string {
  return `runs for only ${duration(cpuSliceMs)} of every ${duration(cpuSliceMs + pauseMs)}`
}

function skewText(skewMs: number): string {
  return `${duration(Math.abs(skewMs))} ${skewMs < 0 ? 'behind' : 'ahead'}`
}
