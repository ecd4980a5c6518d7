/**
 * Supervises the application's processes during a run. It writes their events to the history, restarts processes that
 * exit unexpectedly, and removes the group members that dead processes leave behind.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { ProcessEvent } from '../core/application/events.ts'
import { type ApplicationProcesses, delay } from '../deps.ts'
import type { GroupWatch } from './group-watch.ts'
import type { ApplicationRecorder } from './recorder.ts'

/** The delay before a process that has exited is restarted, as a supervisor would do. */
const restartMs: Millis = 1000

/** How long a coordinator may need to notice closed connections. */
const disconnectDetectionMs: Millis = 3000

/** Wraps the application's processes, and records what happens to them. */
export class WatchedProcesses implements ApplicationProcesses {
  readonly count: number
  readonly #processes: ApplicationProcesses
  readonly #groups: GroupWatch
  readonly #recorder: ApplicationRecorder
  readonly #clock: Clock
  readonly #down = new Set<number>()
  #hasStopped = false
  /** The unexpected exits of processes. */
  ended: ProcessEvent[] = []
  /** A hook that is awaited before each kill, so that the caller can choose the moment of the kill. */
  beforeKill: () => Promise<void> = () => Promise.resolve()

  constructor(processes: ApplicationProcesses, groups: GroupWatch, recorder: ApplicationRecorder, clock: Clock) {
    this.count = processes.count
    this.#processes = processes
    this.#groups = groups
    this.#recorder = recorder
    this.#clock = clock
    processes.onEnd((instance, code) => this.#onExit(instance, code))
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#processes.onEnd(callback)
  }

  async start(instance: number): Promise<void> {
    this.#down.delete(instance)
    await this.#processes.start(instance)
    this.#record(instance, 'started')
  }

  async kill(instance: number): Promise<void> {
    await this.beforeKill()
    this.#down.add(instance)
    const isDead = this.#deadMemberFilter()
    this.#record(instance, 'killed')
    await this.#processes.kill(instance)
    this.#removeMembers(isDead)
  }

  async stop(instance: number): Promise<void> {
    this.#down.add(instance)
    const isDead = this.#deadMemberFilter()
    this.#record(instance, 'stopping')
    await this.#processes.stop(instance)
    this.#record(instance, 'stopped')
    this.#removeMembers(isDead)
  }

  async pause(instance: number): Promise<void> {
    this.#record(instance, 'paused')
    await this.#processes.pause(instance)
  }

  async resume(instance: number): Promise<void> {
    this.#record(instance, 'resumed')
    await this.#processes.resume(instance)
  }

  /** Starts all processes that are down. */
  async startAll(): Promise<void> {
    for (let instance = 1; instance <= this.count; instance++) if (this.#down.has(instance)) await this.start(instance)
  }

  /** Stops all processes permanently, and removes their members so that they do not delay the next run. */
  async close(): Promise<void> {
    this.#hasStopped = true
    const members = new Set(this.#groups.members)
    await Promise.all(Array.from({ length: this.count }, (_, index) => this.#processes.stop(index + 1)))
    await this.#groups.remove((member) => members.has(member)).catch(() => undefined)
  }

  #onExit(instance: number, code: number | undefined): void {
    if (this.#hasStopped || this.#down.has(instance)) return
    const isDead = this.#deadMemberFilter()
    this.#down.add(instance)
    this.ended.push(this.#record(instance, 'ended', code))
    this.#removeMembers(isDead)
    void delay(this.#clock, restartMs).then(async () => {
      if (!this.#hasStopped && this.#down.has(instance)) await this.start(instance)
    })
  }

  #record(instance: number, what: ProcessEvent['what'], code?: number): ProcessEvent {
    const event = {
      e: 'process',
      t: this.#recorder.now(),
      instance,
      what,
      ...(code === undefined ? {} : { code }),
    } as const
    this.#recorder.add(event)
    return event
  }

  /**
   * Returns a predicate for the members of a process that is going down. If the application has one process, these are
   * all known members, and possibly one that has just joined. Otherwise they are the members whose connections close.
   */
  #deadMemberFilter(): (member: string) => boolean {
    const since = this.#recorder.now()
    const members = new Set(this.count === 1 ? this.#groups.members : [])
    return (member) => members.has(member) || this.#groups.disconnected(since - 100, since + 500).has(member)
  }

  #removeMembers(isDead: (member: string) => boolean): void {
    const remove = async (): Promise<void> => {
      const until = this.#recorder.now() + disconnectDetectionMs
      do {
        await this.#groups.remove(isDead)
        await delay(this.#clock, 250)
      } while (this.#recorder.now() < until && !this.#hasStopped)
    }
    void remove().catch((error: unknown) => this.#recorder.trouble('dead members', error))
  }
}
