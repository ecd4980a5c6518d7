/** The state that each phase of a node's startup passes to the next. */
import type { Uuid } from '../../common/ids.ts'
import type { Clock, Random } from '../../common/deps.ts'
import type { RunningClock } from '../../io/running-clock.ts'
import type { Turns } from '../../io/turns.ts'
import type { Endpoint } from '../metadata/records.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import type { Identity, Store } from '../../../storage/types.ts'
import type { ClientListeners } from './listeners/client-listeners.ts'
import type { DirectoryCheck } from './disk/directory-check.ts'
import type { NodeReports } from './diagnostics/node-reports.ts'
import type { NodeFaults } from './faults.ts'
import type { LocalNodeView } from './local-node.ts'
import type { NodePeers } from './listeners/peer-listener.ts'
import type { PeerRouter } from './listeners/peer-router.ts'
import type { QuorumSettings } from './settings.ts'
import type { ShutdownStack } from './shutdown-stack.ts'
import type { NodeOptions } from './types.ts'
import type { NodeBudget } from './budget.ts'

/** A node whose listeners are bound. */
export interface NodeContext extends NodeOptions {
  readonly settings: QuorumSettings
  readonly clock: Clock
  /** The clock for everything that detects failures of other nodes, of clients or of the disk. */
  readonly runningClock: RunningClock
  readonly turns: Turns
  readonly budget: NodeBudget
  readonly random: Random
  /** Identifies this run of the node. */
  readonly incarnationId: Uuid
  /** The client listeners, or undefined on a node that is only a controller. */
  readonly listeners: ClientListeners | undefined
  readonly peers: NodePeers
  readonly view: LocalNodeView
  /** The HTTP listener; undefined without one. */
  readonly http: Endpoint | undefined
  /** The injected faults, or undefined unless chaos.enabled is set. */
  readonly faults: NodeFaults | undefined
  readonly shutdown: ShutdownStack
  /**
   * Closes the listeners after `shutdown`. The stack is separate, because a node that leaves its cluster after a fork
   * (disk/stay-out.ts) keeps its HTTP and peer listeners open.
   */
  readonly ports: ShutdownStack
  /**
   * Handles a fatal error. Closes all connections, because nothing may be acknowledged afterwards, and calls
   * `onFailure`.
   */
  readonly fail: (error: Error) => void
}

/** The node's data. */
export interface NodeStorage {
  readonly store: Store
  readonly identity: Identity
  readonly directoryCheck: DirectoryCheck
}

/** A broker that has joined the metadata quorum as a voter or an observer. */
export interface BrokerContext extends NodeContext, NodeStorage {
  readonly quorum: NodeQuorum
  readonly peerRouter: PeerRouter
  readonly reports: NodeReports
  readonly listeners: ClientListeners
}
