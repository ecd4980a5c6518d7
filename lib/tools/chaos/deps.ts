/** Dependencies of a chaos run: control over nodes, client connections, and a file for the history. */
import type { NodeId } from '../../common/ids.ts'
import type { ClientDeps } from '../../client/deps.ts'
import type { Phase } from '../../common/request-steps.ts'
import type { Crash } from './core/crashes.ts'
import type { NodeUsage } from './core/mixed/statistics.ts'
import type { RunPace } from './pace.ts'
import type { Injection } from '../../common/fault-table.ts'

/**
 * Actions on nodes. Each action resolves once it has taken effect or turns out to be unnecessary, and rejects if it
 * fails.
 */
export interface ChaosActions {
  /** SIGKILL; resolves once the process has exited. */
  kill(node: NodeId): Promise<void>
  /** SIGSTOP. */
  pause(node: NodeId): Promise<void>
  /** SIGCONT. */
  resume(node: NodeId): Promise<void>
  /** Starts a stopped node; resolves once it is ready. */
  start(node: NodeId): Promise<void>
  /** SIGTERM; resolves once the process has exited. */
  stop(node: NodeId): Promise<void>
  inject(injection: Injection): Promise<void>
  /** Heals all injected faults of running nodes. Does not resume or start nodes. */
  heal(): Promise<void>
}

/** Actions on the data directories of nodes. */
export interface DiskActions {
  /** Resolves once other nodes have all data of this node, and rejects if that does not happen soon. */
  untilRedundant(node: NodeId): Promise<void>
  /** Copies the directory of the node, which may be running. */
  backUp(node: NodeId): Promise<void>
  /** Kills the node and deletes its directory. */
  wipe(node: NodeId): Promise<void>
  /** Kills the node and replaces its directory with the last copy. */
  rollBack(node: NodeId): Promise<void>
}

/** Returns the id of the active controller, or undefined if it is unknown. */
export type FindController = () => Promise<NodeId | undefined>

/** State of a node's process. */
export type ProcessState = 'running' | 'paused' | 'gone'

/** The processes of the user's application, numbered from 1. Each action resolves when it has taken effect. */
export interface ApplicationProcesses {
  readonly count: number
  /** Starts the process unless it is running. */
  start(instance: number): Promise<void>
  /** Sends SIGKILL to the process and its children. */
  kill(instance: number): Promise<void>
  /** Sends SIGTERM, and SIGKILL after a grace period. */
  stop(instance: number): Promise<void>
  pause(instance: number): Promise<void>
  resume(instance: number): Promise<void>
  /** Sets the callback for a process that exits unexpectedly. */
  onEnd(callback: (instance: number, code: number | undefined) => void): void
}

/** A request to a dependency, or its response, that a proxy holds back. */
export interface HeldCall {
  /** Forwards the data, cuts its connection, or responds to an HTTP request with this status. */
  release(how: 'continue' | 'drop' | number): void
}

/** A proxy between the application and one of its dependencies, such as a database. */
export interface Dependency {
  /** The number of requests so far. */
  readonly requests: number
  /** Whether a request has been HTTP/1 without TLS. */
  readonly isHttp: boolean
  /** Passes each request (`before`) or each response (`after`) to `onHeld`, which must release it. */
  arm(phase: Phase, onHeld: (call: HeldCall) => void): void
  disarm(): void
  /** Cuts all connections, and refuses new ones until `listen` is called. */
  refuse(): Promise<void>
  listen(): Promise<void>
}

/** Dependencies of a chaos run. */
export interface ChaosDeps {
  readonly client: ClientDeps
  readonly pace?: RunPace
  readonly actions: ChaosActions
  readonly controller: FindController
  processes(): Promise<ReadonlyMap<NodeId, ProcessState>>
  /** Returns a function that lists the fatal errors and aborts of nodes since this call. */
  readonly watchCrashes?: () => Promise<() => Promise<readonly Crash[]>>
  /** Called once the run's topics exist. It throws if the client lacks a permission. */
  readonly checkAccess?: () => Promise<void>
  /** Required for the faults `wipe` and `rollback`. */
  readonly disks?: DiskActions
  /** Required for application faults. */
  readonly application?: ApplicationProcesses
  /** Measures the resources of every node, for the report of the mixed workload. */
  readonly usage?: () => Promise<readonly NodeUsage[]>
  /** Appends a line to the history; `line` has no line break. */
  append(line: string): void
}
