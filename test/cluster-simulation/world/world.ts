/** The simulated world on which the replacement modules in modules/ operate. Only one exists at a time. */
import type { Millis, Timestamp } from '../../../lib/common/ids.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { Disk } from './disk.ts'
import { Events } from './events.ts'
import { Network } from './network.ts'
import { type Event, type Machine, Process } from './process.ts'

/** The wall clock when a simulation begins: the first second of 2026. */
const beginning: Timestamp = 1_767_225_600_000

/** Limit on clock reads during one event, far above what correct code needs. */
const mostLooks = 50_000

/** Machines with their processes, a network between them, and time. */
export class World {
  readonly random: Seeded
  readonly events: Events
  readonly network: Network
  /** Whether a power loss can remove new directories. Earlier releases do not sync the directories that they create. */
  losesDirectories = true
  readonly #release = (event: Event): void => this.events.release(event)
  readonly #processes: Process[] = []
  readonly #crashed: (owner: Process, error: unknown) => void
  /** Number of clock reads during the current event, whose number is `#looksDuring`. */
  #looks = 0
  #looksDuring = 0

  /** `crashed` receives the uncaught errors of simulated processes. */
  constructor(seed: number, crashed: (owner: Process, error: unknown) => void) {
    this.random = seeded(seed)
    this.events = new Events(crashed)
    this.#crashed = crashed
    this.network = new Network(this.random, this.events)
    world = this
  }

  /** Boots a new machine. */
  machine(name: string): Machine {
    const kernel = this.#process(`${name}'s system`, undefined)
    const machine = { name, disk: new Disk(this.random), kernel, isUp: true, boot: 0 }
    kernel.machine = machine
    return machine
  }

  /** Replaces the machine's disk, by default with an empty one. */
  replaceDisk(machine: Machine, disk = new Disk(this.random)): void {
    disk.delayMs = machine.disk.delayMs
    machine.disk = disk
  }

  /** Starts a process, which begins with `main`. */
  start(name: string, machine: Machine, main: () => void): Process {
    const process = this.#process(name, machine)
    this.events.after(0, main, process)
    return process
  }

  /** Ends all processes. */
  end(): void {
    for (const process of this.#processes) process.kill()
  }

  #process(name: string, machine: Machine | undefined): Process {
    const process = new Process(name, machine, this.#processes.length, this.random.below(2 ** 31), this.#release)
    this.#processes.push(process)
    return process
  }

  /** Returns the wall-clock time of the current process. */
  wallClock(): Timestamp {
    return Math.floor(beginning + this.monotonic() + this.events.current.wallClockMs)
  }

  /** Returns the monotonic time of the current process. */
  monotonic(): Millis {
    this.#noteLook()
    const { clockRate, clockBaseMs } = this.events.current
    return clockBaseMs + this.events.now * clockRate
  }

  /**
   * Detects busy waiting. Time does not advance during an event, so a loop that waits for the clock would never end.
   */
  #noteLook(): void {
    const { count, current } = this.events
    if (this.#looksDuring !== count) this.#looks = 0
    this.#looksDuring = count
    if (++this.#looks < mostLooks) return
    const error = new Error('the same event looks at the clock again and again')
    if (this.#looks === mostLooks) this.#crashed(current, error)
    throw error
  }

  /** Calls back after `delayMs` on the clock of the current process. */
  after(delayMs: Millis, run: () => void): Event {
    return this.events.after(delayMs / this.events.current.clockRate, run)
  }
}

let world: World | undefined

/** Returns the world of the running simulation. */
export function currentWorld(): World {
  if (world === undefined) throw new Error('there is no simulated world')
  return world
}
