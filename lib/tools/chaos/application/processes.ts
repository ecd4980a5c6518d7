/**
 * Supervises the application's processes during a run. It writes their events to the history, restarts processes that
 * exit unexpectedly, and clears the group members and transactions that dead processes leave behind.
 */
import type { Cluster } from '../../../client/cluster.ts'
import type { RequestFacts } from '../../../common/request-steps.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { ProcessEvent } from '../core/application/events.ts'
import { delay } from '../../../io/delay.ts'
import type { ApplicationProcesses } from '../deps.ts'
import { expireTransaction, removeAllMembers } from '../eviction.ts'
import type { RequestWatch } from './request-watch.ts'
import type { GroupWatch } from './group-watch.ts'
import type { ApplicationRecorder } from './recorder.ts'

/** The delay before a process that has exited is restarted: after its first exit since a fault, and in a crash loop. */
const restartMs = { first: 50, repeated: 1000 } as const

/** How long a coordinator may need to notice closed connections. */
const disconnectDetectionMs: Millis = 3000

/** The parts of a run that know the application's clients. */
export interface ClientWatchers {
  readonly groups: GroupWatch
  readonly requests: RequestWatch
  readonly adminClient: Cluster
}

/** Wraps the application's processes, and records what happens to them. */
export class WatchedProcesses implements ApplicationProcesses {
  readonly count: number
  readonly #processes: ApplicationProcesses
  readonly #groups: GroupWatch
  readonly #requests: RequestWatch
  readonly #adminClient: Cluster
  readonly #recorder: ApplicationRecorder
  readonly #clock: Clock
  readonly #up = new Set<number>()
  #hasStopped = false
  /** The latest start, which waits for the one before it. */
  #starting: Promise<void> = Promise.resolve()
  /** The latest kill or stop of each process. A start waits for all of them. */
  readonly #ending = new Map<number, Promise<void>>()
  /** The processes that have exited unexpectedly and are waiting for their automatic restart. */
  readonly #awaitingRestart = new Map<number, ProcessEvent>()
  /** The unexpected exits of processes. */
  ended: ProcessEvent[] = []

  constructor(
    processes: ApplicationProcesses,
    { groups, requests, adminClient }: ClientWatchers,
    recorder: ApplicationRecorder,
  ) {
    this.count = processes.count
    this.#processes = processes
    this.#groups = groups
    this.#recorder = recorder
    this.#requests = requests
    this.#adminClient = adminClient
    this.#clock = adminClient.deps.clock
    processes.onEnd((instance, code) => this.#onExit(instance, code))
  }

  onEnd(callback: (instance: number, code: number | undefined) => void): void {
    this.#processes.onEnd(callback)
  }

  /** Starts a process unless it is running. A start never overlaps with another start, a kill or a stop. */
  start(instance: number): Promise<void> {
    const ending = [...this.#ending.values()]
    const start = async (): Promise<void> => {
      await Promise.allSettled(ending)
      if (this.#hasStopped || this.#up.has(instance)) return
      if (this.#up.size === 0 && this.#recorder.seen.processes.length > 0) await this.#clearLeftovers()
      if (this.#hasStopped) return
      this.#up.add(instance)
      await this.#processes.start(instance)
      this.#record(instance, 'started')
    }
    return (this.#starting = this.#starting.then(start, start))
  }

  /** Removes all members of the application's groups, including the sender of a request. Throws the broker's error. */
  async removeAllMembers(sender?: RequestFacts): Promise<void> {
    const groupIds = new Set([...this.#groups.ids, ...this.#requests.groups])
    const joining = (groupId: string): string | null => (sender?.groupId === groupId ? sender.memberId : null)
    await Promise.all([...groupIds].map((groupId) => removeAllMembers(this.#adminClient, groupId, joining(groupId))))
  }

  /**
   * Removes the application's group members and aborts its transactions, so that a restart need not wait for their
   * timeouts. Call it only while no process runs.
   */
  async #clearLeftovers(): Promise<void> {
    const aborts = [...this.#requests.transactionalIds].map((id) => expireTransaction(this.#adminClient, id))
    for (const outcome of await Promise.allSettled([this.removeAllMembers(), ...aborts]))
      if (outcome.status === 'rejected') this.#recorder.trouble('dead clients', outcome.reason)
  }

  kill(instance: number): Promise<void> {
    return this.#end(instance, async () => {
      this.#record(instance, 'killed')
      await this.#processes.kill(instance)
    })
  }

  stop(instance: number): Promise<void> {
    return this.#end(instance, async () => {
      this.#record(instance, 'stopping')
      await this.#processes.stop(instance)
      this.#record(instance, 'stopped')
    })
  }

  /** Takes a process down after the pending starts. The process stays down until `start` is called. */
  #end(instance: number, end: () => Promise<void>): Promise<void> {
    const ending = Promise.allSettled([this.#starting, this.#ending.get(instance)]).then(async () => {
      this.#awaitingRestart.delete(instance)
      if (!this.#up.delete(instance)) return
      const isDead = this.#deadMemberFilter()
      await end()
      this.#removeMembers(isDead)
    })
    this.#ending.set(instance, ending)
    return ending
  }

  async pause(instance: number): Promise<void> {
    this.#record(instance, 'paused')
    await this.#processes.pause(instance)
  }

  async resume(instance: number): Promise<void> {
    this.#record(instance, 'resumed')
    await this.#processes.resume(instance)
  }

  /** Takes all processes down, because a request does not show which process has sent it. */
  async endAll(how: 'kill' | 'stop'): Promise<void> {
    await Promise.all(Array.from({ length: this.count }, (_, index) => this[how](index + 1)))
  }

  /** Starts all processes that are down. */
  async startAll(): Promise<void> {
    for (let instance = 1; instance <= this.count; instance++) await this.start(instance)
  }

  /** Stops all processes permanently, and removes their members so that they do not delay the next run. */
  async close(how: 'stop' | 'kill'): Promise<void> {
    this.#hasStopped = true
    await this.#starting.catch(() => undefined)
    const members = new Set(this.#groups.members)
    await Promise.all(Array.from({ length: this.count }, (_, index) => this.#processes[how](index + 1)))
    await this.#groups.remove((member) => members.has(member)).catch(() => undefined)
  }

  #onExit(instance: number, code: number | undefined): void {
    if (this.#hasStopped || !this.#up.delete(instance)) return
    const isDead = this.#deadMemberFilter()
    const faultAt = this.#recorder.seen.faults.at(-1)?.t ?? 0
    const isRepeated = this.ended.some((earlier) => earlier.instance === instance && earlier.t >= faultAt)
    const exit = this.#record(instance, 'ended', code)
    this.ended.push(exit)
    this.#awaitingRestart.set(instance, exit)
    this.#removeMembers(isDead)
    void delay(this.#clock, isRepeated ? restartMs.repeated : restartMs.first).then(async () => {
      if (this.#awaitingRestart.get(instance) === exit) await this.start(instance)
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
