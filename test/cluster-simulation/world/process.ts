/** Simulated machines, and the processes on them. */
import type { Millis } from '../../../lib/common/ids.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import type { Disk } from './disk.ts'

/** A scheduled event of a process. */
export interface Event {
  at: Millis
  /** Orders events that are scheduled for the same time. */
  order: number
  readonly owner: Process
  /** Undefined once it has run, or was cancelled. */
  run: (() => void) | undefined
}

export interface Machine {
  readonly name: string
  disk: Disk
  /** The process that runs the events of the operating system, such as refusing a connection. */
  readonly kernel: Process
  isUp: boolean
  /** Incremented at every boot. */
  boot: number
}

/** A simulated operating system process. */
export class Process {
  readonly name: string
  readonly number: number
  /** The random source behind node:crypto in this process. */
  readonly random: Seeded
  isAlive = true
  /** How far the wall clock of the process is ahead of simulated time. */
  wallClockMs: Millis = 0
  /** Speed of the process's clocks, relative to simulated time. */
  clockRate = 1
  /** An offset that keeps the clocks from jumping when their rate changes. */
  clockBaseMs: Millis = 0
  /** The disk errors that this process has received. */
  readonly diskErrors = new Set<'ENOSPC' | 'EIO'>()
  /** Whether this process has waited for a stalled or very slow disk. */
  hasWaitedForDisk = false
  /** Called before each event of this process. */
  onEvent: (() => void) | undefined
  readonly #release: (event: Event) => void
  /** The time at which the last pause ended, or Infinity while the process is paused. */
  heldUntil: Millis = -Infinity
  /** The number of pauses that have begun. */
  pauses = 0
  /** Events that became due while the process was paused. */
  #held: Event[] | undefined
  readonly #closing = new Set<() => void>()
  #machine: Machine | undefined

  constructor(
    name: string,
    machine: Machine | undefined,
    number: number,
    seed: number,
    release: (event: Event) => void,
  ) {
    this.name = name
    this.#machine = machine
    this.number = number
    this.random = seeded(seed)
    this.#release = release
  }

  get machine(): Machine {
    if (this.#machine === undefined) throw new Error(`${this.name} has no machine yet`)
    return this.#machine
  }

  set machine(machine: Machine) {
    this.#machine = machine
  }

  /** Queues the event if the process is paused. Returns whether it was queued. */
  holds(event: Event): boolean {
    this.#held?.push(event)
    return this.#held !== undefined
  }

  /** Changes the speed of the process's clocks from `nowMs` on. */
  setClockRate(rate: number, nowMs: Millis): void {
    this.clockBaseMs += nowMs * (this.clockRate - rate)
    this.clockRate = rate
  }

  get isPaused(): boolean {
    return this.#held !== undefined
  }

  /** Pauses the process, like SIGSTOP. */
  pause(): void {
    this.pauses++
    this.#held ??= []
    this.heldUntil = Infinity
  }

  /** Resumes the process, like SIGCONT. */
  resume(nowMs: Millis): void {
    const held = this.#held
    this.heldUntil = nowMs
    this.#held = undefined
    for (const event of held ?? []) this.#release(event)
  }

  /** Calls back when the process ends, as the operating system closes its files and sockets. */
  onEnd(close: () => void): () => void {
    this.#closing.add(close)
    return () => this.#closing.delete(close)
  }

  /** Kills the process, like SIGKILL. None of its pending events run. */
  kill(): void {
    if (!this.isAlive) return
    this.isAlive = false
    for (const close of this.#closing) close()
    this.#closing.clear()
  }
}
