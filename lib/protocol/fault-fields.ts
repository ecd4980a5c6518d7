/** Converts faults to and from InjectFaults (10001), which has one struct for all fault kinds. */
import { unreachable } from '../common/assert.ts'
import type { ClientFault } from '../common/client-faults.ts'
import { type Fault, type FaultDirection, faultProblem } from '../common/faults.ts'
import { type ClientFaultFields, clientFaultFields, clientFaultOf } from './client-fault-fields.ts'
import type { RequestOf } from './schema.ts'
import type { injectFaults } from './schemas/10001-inject-faults.ts'

/** The wire representation of a fault. */
export type FaultFields = RequestOf<typeof injectFaults>['faults'][number]

const unused: Omit<FaultFields, 'kind'> = { peers: null, direction: 'both', delayMs: 0, lossRate: 0, skewMs: 0 }

/** The fields of a request or a response that list faults. */
interface FaultLists {
  readonly faults: FaultFields[]
  readonly clientFaults: ClientFaultFields[]
}

export function faultLists(faults: readonly Fault[]): FaultLists {
  return {
    faults: faults.filter((fault) => fault.kind !== 'client').map(faultFields),
    clientFaults: faults.filter((fault) => fault.kind === 'client').map(clientFaultFields),
  }
}

/** Converts the lists of a message to faults. An invalid fault becomes a message. */
export function faultsOfLists({ faults, clientFaults }: FaultLists): readonly (Fault | string)[] {
  return [...faults.map(faultOf), ...clientFaults.map(clientFaultOf)]
}

export function faultFields(fault: Exclude<Fault, ClientFault>): FaultFields {
  const { kind } = fault
  switch (kind) {
    case 'cut':
    case 'reject':
      return { ...unused, kind, peers: peersField(fault.peers), direction: fault.direction }
    case 'slow':
      return {
        ...unused,
        kind,
        peers: peersField(fault.peers),
        direction: fault.direction,
        delayMs: fault.delayMs,
        lossRate: fault.lossRate,
      }
    case 'diskFull':
      return { ...unused, kind }
    case 'diskSlow':
    case 'cpuSlow':
      return { ...unused, kind, delayMs: fault.delayMs }
    case 'skew':
      return { ...unused, kind, skewMs: fault.skewMs }
    default:
      return unreachable(fault)
  }
}

/** Converts fields to a fault. Returns a message if they are invalid. */
export function faultOf(fields: FaultFields): Fault | string {
  const fault = ofKind(fields)
  return typeof fault === 'string' ? fault : (faultProblem(fault) ?? fault)
}

function ofKind({ kind, peers, direction, delayMs, lossRate, skewMs }: FaultFields): Fault | string {
  if (!isDirection(direction)) return `unknown direction "${direction.slice(0, 40)}"`
  switch (kind) {
    case 'cut':
    case 'reject':
      return { kind, peers: peers ?? 'all', direction }
    case 'slow':
      return { kind, peers: peers ?? 'all', direction, delayMs, lossRate }
    case 'diskFull':
      return { kind }
    case 'diskSlow':
    case 'cpuSlow':
      return { kind, delayMs }
    case 'skew':
      return { kind, skewMs }
    default:
      return `unknown fault "${kind.slice(0, 40)}"`
  }
}

function peersField(peers: readonly number[] | 'all'): number[] | null {
  return peers === 'all' ? null : [...peers]
}

function isDirection(text: string): text is FaultDirection {
  return text === 'in' || text === 'out' || text === 'both'
}
