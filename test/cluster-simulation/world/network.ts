/**
 * Simulates TCP between machines. The bytes of a connection arrive in order or not at all, but different connections
 * can overtake each other. A cut link holds back data until it is healed, whereas a rejecting link resets its
 * connections and refuses new ones.
 */
import type { Duplex } from 'node:stream'
import type { Millis } from '../../../lib/common/ids.ts'
import type { Seeded } from '../../support/seed.ts'
import type { Events } from './events.ts'
import type { Machine, Process } from './process.ts'

/** A port that a process listens on. */
export interface OpenPort {
  readonly owner: Process
  readonly allowHalfOpen: boolean
  accept(socket: Duplex): void
}

/** One direction of a connection. */
export class Way {
  readonly from: Process
  readonly to: Process
  /** Arrival time of the most recently sent packet. */
  lastAt: Millis = 0
  /** Packets that were sent while the link was cut. */
  readonly stalled: (() => void)[] = []
  /** The link has healed, and the delivery of `stalled` is scheduled. */
  isResuming = false
  /** The size of the largest write among `stalled`. */
  stalledBytes = 0

  constructor(from: Process, to: Process) {
    this.from = from
    this.to = to
  }
}

/** A fault of one direction of a link. An infinite delay cuts the link. */
interface LinkFault {
  readonly from: Machine
  readonly to: Machine
  readonly delayMs: Millis
  /** Returns the delay of one packet, instead of a random one around `delayMs`. */
  readonly extraMs?: () => Millis
  /** Larger writes are lost, and hold back the rest of their connection. */
  readonly maxBytes?: number
  /** The connections that `from` opens are reset or refused. */
  readonly rejects?: true
}

/** An established connection, which the machine `from` has opened. */
interface Connection {
  readonly from: Machine
  readonly to: Machine
  reset(): void
}

/** Maximum TCP retransmission timeout. */
const retransmissionMs: Millis = 400

/** Links between machines, with their faults. */
export class Network {
  readonly ports = new Map<number, OpenPort>()
  /** Most packets arrive within this time. A few take ten times as long. */
  delayMs: Millis = 1
  /** Number of bytes that the send and receive buffers of a connection hold together before a writer blocks. */
  bufferBytes = 512 * 1024
  readonly connections = new Set<Connection>()
  /** The times at which a proxy between all nodes has stopped. */
  readonly proxyStops: Millis[] = []
  /** The machines whose proxy is down, once for each overlapping restart. */
  readonly #unproxied = new Set<readonly Machine[]>()
  readonly #random: Seeded
  readonly #events: Events
  /** The active faults. Several may affect the same link. */
  #faults: readonly LinkFault[] = []
  /** The time at which the last fault of each link ended. */
  readonly #healedAt = new Map<string, Millis>()
  readonly #stalled = new Set<Way>()
  /** For each machine that lost power, the functions that reset the remote ends of its connections. */
  readonly #orphans = new Map<Machine, (() => void)[]>()

  constructor(random: Seeded, events: Events) {
    this.#random = random
    this.#events = events
  }

  /** Sends a packet: runs `happen` at the receiver, after everything that was sent earlier on `way`. */
  send(way: Way, happen: () => void, bytes = 0): void {
    way.lastAt = Math.max(way.lastAt, this.#events.now + this.delay(way.from.machine, way.to.machine))
    this.#events.after(way.lastAt - this.#events.now, () => this.#arrive(way, happen, bytes), way.to)
  }

  /** Returns a random latency from one machine to another. */
  delay(from: Machine, to: Machine): Millis {
    const usual = (0.05 + this.#random.below(1000) / 1000) * this.delayMs * (this.#random.below(100) === 0 ? 10 : 1)
    const { delayMs: more = 0, extraMs } =
      this.#faultsOf(from, to).find(({ delayMs, rejects }) => delayMs < Infinity && !rejects) ?? {}
    if (extraMs !== undefined) return usual + extraMs()
    return more === 0 ? usual : usual + this.#random.below(2 * more)
  }

  /** Whether no packets get from one machine to the other. */
  isCut(from: Machine, to: Machine): boolean {
    return !to.isUp || this.#faultsOf(from, to).some(({ delayMs }) => delayMs === Infinity)
  }

  /** Cuts a link in one direction. Returns a function that ends this fault. */
  cut(from: Machine, to: Machine): () => void {
    return this.slow(from, to, Infinity)
  }

  /** Adds about `delayMs` of latency to a link. Returns a function that ends this fault. */
  slow(from: Machine, to: Machine, delayMs: Millis): () => void {
    const fault = { from, to, delayMs }
    this.#faults = [...this.#faults, fault]
    return () => this.#heal(fault)
  }

  /** Delays each packet of a link by `extraMs()`. Returns a function that ends this fault. */
  degrade(from: Machine, to: Machine, extraMs: () => Millis): () => void {
    const fault = { from, to, delayMs: 0, extraMs }
    this.#faults = [...this.#faults, fault]
    return () => this.#heal(fault)
  }

  /** Drops the large packets of a link, as a wrong MTU does. Returns a function that ends this fault. */
  limitPackets(from: Machine, to: Machine, maxBytes: number): () => void {
    const fault = { from, to, delayMs: 0, maxBytes }
    this.#faults = [...this.#faults, fault]
    return () => this.#heal(fault)
  }

  /** Rejects the connections that one machine opens to another, like a firewall. Returns a function that ends this. */
  reject(from: Machine, to: Machine): () => void {
    const fault = { from, to, delayMs: 0, rejects: true } as const
    this.#faults = [...this.#faults, fault]
    this.#resetRejected()
    return () => this.#heal(fault)
  }

  /** Stops a proxy through which these machines reach each other. Returns a function that restarts it. */
  stopProxy(machines: readonly Machine[]): () => void {
    this.proxyStops.push(this.#events.now)
    this.#unproxied.add(machines)
    this.#resetRejected()
    return () => void this.#unproxied.delete(machines)
  }

  /** Whether a connection from one machine to the other is refused, although its port may be open. */
  rejects(from: Machine, to: Machine): boolean {
    const needsProxy = [...this.#unproxied].some((machines) => machines.includes(from) && machines.includes(to))
    return needsProxy || this.#faultsOf(from, to).some(({ rejects }) => rejects)
  }

  #resetRejected(): void {
    for (const { from, to, reset } of [...this.connections]) if (this.rejects(from, to)) reset()
  }

  #drops({ from, to }: Way, bytes: number): boolean {
    if (this.isCut(from.machine, to.machine)) return true
    return this.#faultsOf(from.machine, to.machine).some(({ maxBytes = Infinity }) => bytes > maxBytes)
  }

  /** Whether the link was cut, slow or rejecting at any time after `since`. */
  wasDisturbed(from: Machine, to: Machine, since: Millis): boolean {
    return this.#faultsOf(from, to).length > 0 || (this.#healedAt.get(linkOf(from, to)) ?? -1) >= since
  }

  #faultsOf(from: Machine, to: Machine): readonly LinkFault[] {
    return this.#faults.length === 0
      ? this.#faults
      : this.#faults.filter((fault) => fault.from === from && fault.to === to)
  }

  #heal(fault: LinkFault): void {
    this.#faults = this.#faults.filter((other) => other !== fault)
    this.#healedAt.set(linkOf(fault.from, fault.to), this.#events.now)
    for (const way of this.#stalled) {
      if (this.#drops(way, way.stalledBytes)) continue
      way.stalledBytes = 0
      this.#stalled.delete(way)
      way.lastAt = Math.max(way.lastAt, this.#events.now + this.#random.below(retransmissionMs))
      way.isResuming = true
      this.#events.after(way.lastAt - this.#events.now, () => this.#resume(way), way.to)
    }
  }

  /** Delivers the oldest stalled packet, unless the link has been cut again. */
  #resume(way: Way): void {
    if (this.isCut(way.from.machine, way.to.machine)) {
      way.isResuming = false
      this.#stalled.add(way)
      return
    }
    const happen = way.stalled.shift()
    way.isResuming = way.stalled.length > 0
    if (way.isResuming) this.#events.after(0, () => this.#resume(way), way.to)
    happen?.()
  }

  /** Registers a half-open connection. `reset` notifies its remote end when `machine` has rebooted. */
  orphan(machine: Machine, reset: () => void): void {
    this.#orphans.set(machine, [...(this.#orphans.get(machine) ?? []), reset])
  }

  /** Resets the half-open connections of a machine that has rebooted. */
  booted(machine: Machine): void {
    for (const reset of this.#orphans.get(machine) ?? []) reset()
    this.#orphans.delete(machine)
  }

  #arrive(way: Way, happen: () => void, bytes: number): void {
    if (way.stalled.length === 0 && !this.#drops(way, bytes)) return happen()
    way.stalledBytes = Math.max(way.stalledBytes, bytes)
    way.stalled.push(happen)
    if (!way.isResuming) this.#stalled.add(way)
  }
}

const linkOf = (from: Machine, to: Machine): string => `${from.name}>${to.name}`
