/** The node interface, as seen by the code that starts a node. */
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { AgingClock, Clock, Logger, Random } from '../../common/deps.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { LocalNode } from '../../web/http/types.ts'
import type { ReplicationLimits } from '../broker/replication/replication-limits.ts'
import type { Quorum } from '../quorum/types.ts'
import type { PeerLimits } from '../rpc/deps.ts'
import type { ApiHandler, FaultControl } from '../server/handler.ts'
import type { LogControl } from './process/logger.ts'
import type { MemoryDisk } from '../../../storage/memory-disk.ts'
import type { InitialVoter, Store } from '../../../storage/types.ts'
import type { StoreOptions } from '../../../storage/open.ts'
import type { ReplicaTimes } from '../quorum/replica-options.ts'
import type { NodeBudget } from './budget.ts'
import type { TimeSpan } from '../../common/data-age.ts'

/** The limits and intervals of a node that have no config. */
export interface NodeLimits {
  readonly replication?: ReplicationLimits
  readonly peers?: Partial<PeerLimits>
  readonly quorum?: Partial<ReplicaTimes>
  /** Replaces the retention of committed offsets for the groups whose ids have this prefix. */
  readonly expiringGroups?: { readonly prefix: string; readonly retentionMs: Millis }
  readonly store?: Pick<StoreOptions, 'limits' | 'journalFileBytes' | 'checkpointBytes'>
  /** The time for which a node keeps store format 3 after it has learned that the upgrade is finalized. */
  readonly storeUpgradeDelayMs?: Millis
  /** The time for client requests and background jobs in one turn of the event loop. */
  readonly turnBudgetMs?: Millis
}

/** Options of a node. None of them is process-wide, so one process may run several nodes. */
export interface NodeOptions {
  readonly config: BrokerConfig
  /** A logger without `control` has a fixed level, and adds no lines to a debug bundle. */
  readonly logger: Logger & { readonly control?: LogControl }
  /** 'disk' is the config's `log.dirs`. Tests use memory, or a store of their own, which the node closes. */
  readonly storage?: 'disk' | 'memory' | MemoryDisk | Store
  /**
   * The cluster that this node belongs to. By default, a new data directory gets a random id. A directory of another
   * cluster is rejected.
   */
  readonly clusterId?: Uuid
  /**
   * Called once after a fatal error, such as a failed write or a bug. The process should then exit without waiting for
   * `stop`.
   */
  readonly onFailure: (error: Error) => void
  /**
   * The initial voters of a new cluster. A new data directory is formatted as one of them, with the directory id given
   * here. This option is ignored if the directory is already formatted. By default, a new directory joins the cluster
   * at `controller.quorum.bootstrap.servers`, or bootstraps a single-node cluster if that is empty.
   */
  readonly initialVoters?: readonly InitialVoter[]
  /** Runs `samsa chaos` with the given arguments on this node's cluster, on behalf of the web UI. */
  readonly runChaos?: LocalNode['chaos']
  readonly chaosNews?: LocalNode['chaosNews']
  /** Returns whether the declared topics of a new cluster are still being created. */
  readonly awaitsDeclaredTopics?: () => boolean
  /** Whether only this node uses the event loop, so that it can log what has blocked the loop. */
  readonly ownsProcess?: boolean
  /** For tests: replaces the handler of a client API. */
  readonly wrapApi?: (api: ApiHandler) => ApiHandler
  /** Aborts a startup that is still in progress, which then throws StartError. */
  readonly stop?: AbortSignal
  /** For tests: replaces default limits, so that a small workload reaches them. */
  readonly limits?: NodeLimits
  readonly clock?: Clock
  /** For tests: creates a clock that makes stored data age faster than the node's `clock` does. */
  readonly agingClockOf?: (clock: Clock) => AgingClock
  /** The periods for which the cluster was saved. A node with a data directory reads them from there. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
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
  readonly budget: NodeBudget
  readonly quorum: Pick<Quorum, 'image' | 'leader' | 'epoch' | 'subscribe'>
  /** Controls injected faults. It is undefined unless chaos.enabled is set. */
  readonly faults: FaultControl | undefined
  /** Shuts down gracefully: refuses new connections, completes pending requests, and then closes the store. */
  stop(): Promise<void>
  /** Closes all connections immediately, as a crash of the process would, and then closes the store. */
  kill(): Promise<void>
}
