/** The interface between the faults that users name and the two kinds of cluster: local processes and test clusters. */
import type { Injection, Repair } from '../../common/fault-table.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Failure } from '../common/failure.ts'
import type { ProcessState } from './deps.ts'

/** The result of an action on one node. */
export interface Outcome {
  readonly id: NodeId
  /** False if the node was already in the requested state. */
  readonly changed: boolean
}

/** The nodes of a cluster. All methods throw Failure. */
export interface FaultNodes<Result extends Outcome = Outcome> {
  readonly members: readonly {
    readonly id: NodeId
    readonly isBroker: boolean
    readonly isVoter: boolean
    readonly rack?: string | undefined
  }[]
  /** How long a fault waits for a role to move away from a node that is down. */
  readonly timeoutMs: Millis
  /** Throws unless the node is a member. */
  requireNode(id: NodeId): void
  states(): Promise<ReadonlyMap<NodeId, ProcessState>>
  /** Returns the active controller, or undefined during an election. */
  controller(): Promise<NodeId | undefined>
  /** Returns the leader of each partition, or -1 for a partition without a leader. */
  leaders(topic: string): Promise<readonly NodeId[]>
  coordinator(groupId: string): Promise<NodeId>
  /** Applies an action. `selection` is `all` if the user has not chosen these nodes individually. */
  act(
    action: 'kill' | 'pause' | 'stop' | Repair,
    ids: readonly NodeId[],
    selection: 'all' | 'named',
  ): Promise<readonly Result[]>
  inject(injection: Injection): Promise<readonly Result[]>
  /** Returns the role, such as `controller`, by which a fault that needs this repair has selected the node. */
  roleOf(repair: Repair, id: NodeId): Promise<string | undefined>
  setRole(repair: Repair, id: NodeId, role: string | undefined): Promise<void>
  /**
   * Reports a request that only test clusters accept, because released tests may rely on it. They warn with the
   * `consequence`, and other clusters throw the failure.
   */
  tolerate(failure: Failure, consequence: string): void
  warn(message: string): void
}
