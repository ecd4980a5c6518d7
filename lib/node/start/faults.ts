/**
 * The faults injected into this node, which stay active until they are healed or the process exits. They drop or delay
 * frames to and from other nodes, reject their connections, fail or delay disk writes, pause the event loop, and skew
 * the wall clock. They exist only if chaos.enabled is true.
 */
import { unreachable } from '../../common/assert.ts'
import { type ClientFault, clientFaultKey } from '../../common/client-faults.ts'
import type { Fault, FaultDirection, FaultPeers } from '../../common/faults.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock, Random } from '../../common/deps.ts'
import type { FaultDecision, PeerFaults } from '../rpc/deps.ts'
import type { FaultControl } from '../server/handler.ts'
import type { DiskFault, DiskFaults } from '../../../storage/types.ts'
import { systemClock } from '../../common/system-deps.ts'
import { blockingCall } from '../../platform/watchdog/blocking-calls.ts'
import { CpuFault } from './process/cpu-fault.ts'

/** Faults of one direction of a link. */
interface DirectionFaults {
  readonly isCut: boolean
  readonly isRejected: boolean
  readonly lostPerMillion: number
  /** The treatment of frames that are not lost. */
  readonly decision: FaultDecision
}

interface LinkFaults {
  readonly in: DirectionFaults
  readonly out: DirectionFaults
}

const noFaults: DirectionFaults = { isCut: false, isRejected: false, lostPerMillion: 0, decision: 'pass' }
const million = 1_000_000

/** Applies the active faults to each frame and each disk write. */
export class NodeFaults implements FaultControl, PeerFaults, DiskFaults {
  readonly #random: Random
  readonly #inForce = new Map<string, Fault>()
  /**
   * The combined link faults, cached per peer. The key undefined is for peers that have not identified themselves yet.
   */
  readonly #links = new Map<NodeId | undefined, LinkFaults>()
  hasLinkFaults = false
  #disk: DiskFault = 'pass'
  /** The skew that is added to the wall clock. */
  skewMs: Millis = 0
  /** Receives the active client faults after every change. */
  onClientFaults: ((faults: readonly ClientFault[]) => void) | undefined
  onRejection: PeerFaults['onRejection']
  /** Called when faults are healed. */
  onHeal: (() => void) | undefined
  block: DiskFaults['block']
  readonly #cpu: CpuFault

  constructor(random: Random, clock: Clock = systemClock) {
    this.#random = random
    this.#cpu = new CpuFault(clock)
  }

  get faults(): readonly Fault[] {
    return [...this.#inForce.values()]
  }

  inject(faults: readonly Fault[]): void {
    for (const fault of faults) {
      const key = keyOf(fault)
      // Delete first, so that the map keeps the faults in the order of injection.
      this.#inForce.delete(key)
      this.#inForce.set(key, fault)
    }
    this.#update()
    if (faults.some(({ kind }) => kind === 'reject')) this.onRejection?.()
  }

  heal(peers: readonly NodeId[] | 'all'): void {
    if (peers === 'all') this.#inForce.clear()
    else for (const [key, fault] of [...this.#inForce]) this.#healLinks(key, fault, peers)
    this.#update()
    this.onHeal?.()
  }

  /** Removes a client fault whose time is over. */
  expire(fault: ClientFault): void {
    this.#inForce.delete(keyOf(fault))
    this.#update()
  }

  outgoing(to: NodeId | undefined): FaultDecision {
    return this.hasLinkFaults ? this.#decide(this.#link(to).out) : 'pass'
  }

  incoming(from: NodeId | undefined): FaultDecision {
    return this.hasLinkFaults ? this.#decide(this.#link(from).in) : 'pass'
  }

  rejects(peer: NodeId, direction: 'in' | 'out'): boolean {
    return this.hasLinkFaults && this.#link(peer)[direction].isRejected
  }

  write(): DiskFault {
    return this.#disk
  }

  /** Makes a slow disk block the event loop, which a node that shares its process with a test must not do. */
  allowBlocking(): void {
    this.block = (delayMs) =>
      void blockingCall(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delayMs))
  }

  #decide({ isCut, lostPerMillion, decision }: DirectionFaults): FaultDecision {
    if (isCut || (lostPerMillion > 0 && this.#random.below(million) < lostPerMillion)) return 'drop'
    return decision
  }

  #link(peer: NodeId | undefined): LinkFaults {
    const cached = this.#links.get(peer)
    if (cached !== undefined) return cached
    const all = [...this.#inForce.values()]
    const link = { in: combine(all, peer, 'in'), out: combine(all, peer, 'out') }
    this.#links.set(peer, link)
    return link
  }

  #healLinks(key: string, fault: Fault, healed: readonly NodeId[]): void {
    if (!isLinkFault(fault) || fault.peers === 'all') return
    const peers = fault.peers.filter((peer) => !healed.includes(peer))
    if (peers.length === fault.peers.length) return
    this.#inForce.delete(key)
    if (peers.length > 0) this.#inForce.set(keyOf({ ...fault, peers }), { ...fault, peers })
  }

  #update(): void {
    const all = this.faults
    this.onClientFaults?.(all.filter((fault) => fault.kind === 'client'))
    this.#links.clear()
    this.hasLinkFaults = all.some(isLinkFault)
    const slow = all.find((fault) => fault.kind === 'diskSlow')
    this.#disk = all.some(({ kind }) => kind === 'diskFull')
      ? 'full'
      : slow === undefined
        ? 'pass'
        : { delayMs: slow.delayMs }
    this.#cpu.set(all.find((fault) => fault.kind === 'cpuSlow')?.delayMs ?? 0)
    this.skewMs = all.find((fault) => fault.kind === 'skew')?.skewMs ?? 0
  }
}

/** Wraps a clock so that its wall time includes the active skew. */
export function skewedClock(clock: Clock, faults: Pick<NodeFaults, 'skewMs'>): Clock {
  return {
    now: () => clock.now() + faults.skewMs,
    monotonic: clock.monotonic.bind(clock),
    after: (delayMs, callback) => clock.after(delayMs, callback),
  }
}

type LinkFault = Extract<Fault, { readonly peers: FaultPeers }>

function isLinkFault(fault: Fault): fault is LinkFault {
  return 'peers' in fault
}

/** Returns the identity of a fault. A fault replaces an earlier fault with the same key. */
function keyOf(fault: Fault): string {
  switch (fault.kind) {
    case 'cut':
    case 'reject':
    case 'slow':
      return `${fault.kind} ${fault.direction} ${fault.peers === 'all' ? 'all' : [...fault.peers].sort((a, b) => a - b).join()}`
    case 'client':
      return clientFaultKey(fault)
    case 'diskFull':
    case 'diskSlow':
    case 'cpuSlow':
    case 'skew':
      return fault.kind
    default:
      return unreachable(fault)
  }
}

/**
 * Combines the link faults for one peer and direction into the longest delay and the highest loss rate. A peer that has
 * not identified itself is affected only by faults for all peers.
 */
function combine(
  all: readonly Fault[],
  peer: NodeId | undefined,
  direction: Exclude<FaultDirection, 'both'>,
): DirectionFaults {
  const here = all.filter(isLinkFault).filter((fault) => {
    const isPeer = fault.peers === 'all' || (peer !== undefined && fault.peers.includes(peer))
    return isPeer && (fault.direction === 'both' || fault.direction === direction)
  })
  if (here.length === 0) return noFaults
  const slow = here.filter((fault) => fault.kind === 'slow')
  const delayMs = Math.max(0, ...slow.map((fault) => fault.delayMs))
  const lossRate = Math.max(0, ...slow.map((fault) => fault.lossRate))
  return {
    isCut: here.some(({ kind }) => kind === 'cut'),
    isRejected: here.some(({ kind }) => kind === 'reject'),
    lostPerMillion: Math.round(lossRate * million),
    decision: delayMs > 0 ? { delayMs } : 'pass',
  }
}
