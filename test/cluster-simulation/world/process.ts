/** Simulated machines, and the processes on them. */
import type { Millis } from '../../../lib/common/ids.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import type { Disk } from './disk.ts'

/** Something that will happen to a process. */
export interface Event {
  at: Millis
  /** Among events of the same time. */
  order: number
  readonly owner: Process
  /** Undefined once it has run, or was cancelled. */
  run: (() => void) | undefined
}

/** A machine. */
export interface Machine {
  readonly name: string
  disk: Disk
  /** Answers where no other process does. */
  readonly kernel: Process
  isUp: boolean
  /** Changes with every boot. */
  boot: number
}

/** A process as the operating system has it. */
export class Process {
  readonly name: string
  readonly number: number
  /** What node:crypto gives it. */
  readonly random: Seeded
  isAlive = true
  /** How far the wall clock of the process is ahead of simulated time. */
  wallClockMs: Millis = 0
  /** How many milliseconds its clocks count in one. */
  clockRate = 1
  /** What makes up for changes of the rate: clocks do not jump then. */
  clockBaseMs: Millis = 0
  /** Errors that its disk has returned to it. */
  readonly diskErrors = new Set<'ENOSPC' | 'EIO'>()
  /** Whether it has waited for a stalled or very slow disk. */
  hasWaitedForDisk = false
  /** Called when one of its events begins. */
  onEvent: (() => void) | undefined
  readonly #release: (event: Event) => void
  /** When it was last paused; infinite while it is. */
  heldUntil: Millis = -Infinity
  /** What happened since the process was stopped by a signal. */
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

  /** Whether the event has to wait. */
  holds(event: Event): boolean {
    this.#held?.push(event)
    return this.#held !== undefined
  }

  /** Lets its clocks go faster or slower from `nowMs` on. */
  setClockRate(rate: number, nowMs: Millis): void {
    this.clockBaseMs += nowMs * (this.clockRate - rate)
    this.clockRate = rate
  }

  /** SIGSTOP. */
  pause(): void {
    this.#held ??= []
    this.heldUntil = Infinity
  }

  /** SIGCONT. */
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

  /** SIGKILL: nothing of the process runs any more. */
  kill(): void {
    if (!this.isAlive) return
    this.isAlive = false
    for (const close of this.#closing) close()
    this.#closing.clear()
  }
}
