/** The interface of a node to the code that starts it. */
import type { NodeId, Uuid } from '../../common/ids.ts'
import type { AgingClock, Clock, Logger, Random } from '../../common/ports.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { LocalNode } from '../http/types.ts'
import type { Quorum } from '../quorum/types.ts'
import type { ApiHandler, FaultControl } from '../server/handler.ts'
import type { MemoryDisk } from '../../../storage/memory-disk.ts'
import type { InitialVoter, Store } from '../../../storage/types.ts'

/** Nothing here is process-wide: a process may run several nodes. */
export interface NodeOptions {
  readonly config: BrokerConfig
  readonly logger: Logger
  /** 'disk' is the config's `log.dirs`. Tests use memory, or a store of their own, which the node closes. */
  readonly storage?: 'disk' | 'memory' | MemoryDisk | Store
  /**
   * The cluster this node belongs to. By default, a new data directory gets a random id. A directory of another cluster
   * is refused.
   */
  readonly clusterId?: Uuid
  /**
   * Called once after a fatal error, such as a failed write or a bug. The process should then exit without waiting for
   * `stop`.
   */
  readonly onFailure: (error: Error) => void
  /**
   * Formats a new data directory as that of one of the first voters of a new cluster, with the directory id given here.
   * Ignored if the directory is already formatted. By default, a new directory joins the cluster at
   * `controller.quorum.bootstrap.servers`, or forms a single-node cluster if that is empty.
   */
  readonly initialVoters?: readonly InitialVoter[]
  /** Runs `samsa chaos WORDS` on the cluster of this node, for its page. */
  readonly runChaos?: LocalNode['chaos']
  readonly chaosNews?: LocalNode['chaosNews']
  /** For tests: replaces the handler of a client API. */
  readonly wrapApi?: (api: ApiHandler) => ApiHandler
  /** Aborts a start that is still in progress, which then throws StartError. */
  readonly stop?: AbortSignal
  readonly clock?: Clock
  /** For tests: lets stored data grow old faster than `clock`, which is the node's. */
  readonly agingClockOf?: (clock: Clock) => AgingClock
  readonly random?: Random
}

/** A node that has started. */
export interface RunningNode {
  readonly nodeId: NodeId
  readonly clusterId: Uuid
  readonly roles: readonly string[]
  /** The advertised address for clients; undefined for a node that is only a controller. */
  readonly client: { readonly host: string; readonly port: number } | undefined
  /** The advertised address for other nodes; undefined without a peer listener. */
  readonly peer: { readonly host: string; readonly port: number } | undefined
  /** The address of the HTTP listener; undefined without one. */
  readonly http: { readonly host: string; readonly port: number } | undefined
  readonly dataDir: string
  readonly quorum: Pick<Quorum, 'image' | 'leader' | 'epoch' | 'subscribe'>
  /** undefined unless chaos.enabled. */
  readonly faults: FaultControl | undefined
  /** Graceful: refuses new connections, answers pending requests, then closes the store. */
  stop(): Promise<void>
  /** Closes all connections at once, as the end of its process would, then the store. */
  kill(): Promise<void>
}

/** A node could not start; the message is for the person who started it. */
export class StartError extends Error {
  override readonly name = 'StartError'
}

/** Why a start ends that was given up. */
export function stoppedEarly(): StartError {
  return new StartError('the node was stopped while it started.')
}

/** The error of a process that starts with the id of a running node. */
export function duplicateNode(nodeId: NodeId, reason: string, options?: ErrorOptions): StartError {
  return new StartError(
    `another running node has node.id ${nodeId}: ${reason}.\n  Stop it, or give this node another node.id.`,
    options,
  )
}
