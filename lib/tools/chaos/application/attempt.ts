/** The parts that the attempts at all kinds of crash points share. */
import type { Cluster } from '../../../client/cluster.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Profile } from '../core/application/events.ts'
import type { ChaosActions, Dependency } from '../deps.ts'
import type { FaultInjector } from '../fault-injector.ts'
import type { GroupWatch } from './group-watch.ts'
import type { WatchedProcesses } from './processes.ts'
import type { ApplicationRecorder } from './recorder.ts'
import type { RequestWatch } from './request-watch.ts'

/** The parts of a run that crash points use. */
export interface CrashPointDeps {
  readonly requests: RequestWatch
  readonly processes: WatchedProcesses
  readonly groups: GroupWatch
  readonly recorder: ApplicationRecorder
  readonly injector: FaultInjector
  readonly actions: ChaosActions
  readonly dependencies: ReadonlyMap<string, Dependency>
  /** A client of the cluster, and the partitions that the application reads. */
  readonly adminClient: Cluster
  readonly inputs: readonly NamedPartition[]
  readonly clock: Clock
  /** Waits for a condition, for at most `limitMs`, or until the run is interrupted. */
  readonly until: (condition: () => boolean, limitMs: Millis) => Promise<void>
}

/** One attempt to inject the fault of a crash point. */
export interface Attempt {
  /** Sets the breakpoint. */
  arm(): Promise<void>
  /** Injects the fault, and returns false if the application does not reach the breakpoint within `limitMs`. */
  run(limitMs: Millis): Promise<boolean>
}

/** How long a request is held while the application shuts down. */
export const shutdownMs: Millis = 1500

/** Returns how long to wait for the application to reach a breakpoint: more than the default auto-commit interval. */
export function reachMs({ latencyMs }: Profile): Millis {
  return Math.max(6500, 3 * latencyMs)
}

/** The requests that wait at a breakpoint. */
export class HeldRequests<Request> {
  readonly all: Request[] = []
  #onAdd: () => void = () => undefined

  add(request: Request): void {
    this.all.push(request)
    this.#onAdd()
  }

  /** Waits for the first request. */
  async first({ until }: CrashPointDeps, limitMs: Millis): Promise<Request | undefined> {
    // Wake up as soon as a request is held. Polling alone would delay a kill, and let the application's other threads
    // finish their work.
    const added = new Promise<void>((resolve) => (this.#onAdd = resolve))
    let isOver = false
    await Promise.race([added, until(() => isOver || this.all.length > 0, limitMs)])
    isOver = true
    return this.all[0]
  }
}
