/** The interface of API handlers: schema, handler and error response. Each file under apis/ defines one. */
import type { ScrubFacts } from '../../common/health/facts.ts'
import type { BrokerHealth } from '../../common/health/reports.ts'
import type { Authorizer } from '../authorizer/authorizer.ts'
import type { ErrorName } from '../../common/errors.ts'
import type { Fault } from '../../common/faults.ts'
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import type { LogLevels } from '../../common/log-levels.ts'
import type { Later } from '../../io/later.ts'
import type { Turns } from '../../io/turns.ts'
import type { Broker, OffsetLookup, OffsetResult } from '../broker/types.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { ApiSchema, Decoded, Encodable, Fields } from '../../protocol/schema.ts'
import type { EventHistory } from '../events/event-history.ts'
import type { ChangeOrigin, Quorum } from '../quorum/types.ts'
import type { FetchSessions } from './apis/shared/fetch-sessions.ts'
import type { Session } from './interception/session.ts'
import type { Client, KnownActivity } from './monitoring/group-activity-types.ts'
import type { RequestUsage } from './throttling/throttling.ts'
import type { ThrottledClients } from './throttling/throttled-clients.ts'
import type { ClientEntry, ClientTable } from './monitoring/client-table.ts'
import type { TopicUse } from './monitoring/topic-use.ts'
import type { ClusterEvents } from './monitoring/cluster-events.ts'
import type { Trends } from './monitoring/trends.ts'
import type { TrafficHistory } from './monitoring/traffic-history.ts'
import type { LineageEpoch, StoreLayout } from '../../../storage/types.ts'
import type { ReadMemory } from '../broker/fetch/read-memory.ts'

/** The client that sent a request, and its connection. */
export interface RequestContext extends ChangeOrigin {
  /** The authenticated principal, or `User:ANONYMOUS`. */
  readonly principal: string
  /** The client's IP address, in the form that ACLs use. */
  readonly host: string
  /** If undefined, everything is allowed. */
  readonly authorizer: Authorizer | undefined
  /** Undefined if the client has no quotas. */
  readonly usage?: RequestUsage | undefined
  /** The name of the listener, as in `listeners`. Responses advertise the addresses of the same listener. */
  readonly listener: string
  readonly clientId: string | null
  readonly apiVersion: number
  /** Address of the peer, for logs. */
  readonly remote: string
  /**
   * Aborted when the connection closes or the listener stops: the response is no longer needed. All requests of a
   * connection have the same signal, which therefore identifies the connection.
   */
  readonly signal: AbortSignal
  /** The memory that a handler must reserve before it reads records. */
  readonly memory?: ReadMemory | undefined
  /** Passes references to pooled buffers to the connection, which releases them once it has sent the response. */
  readonly releaseWhenSent?: ((buffers: readonly Buffer[]) => void) | undefined
  /** Whether the response may contain unread buffers (see `takeUnreadBuffer`). */
  readonly sendsFiles?: boolean | undefined
  /** The client's entry in the client table. It is undefined for a request that another broker has relayed. */
  readonly client?: ClientEntry | undefined
}

/** Space on the device with the data directory, in bytes. */
export interface DiskSpace {
  readonly totalBytes: number
  readonly usableBytes: number
}

/** The recent traffic and events that a node records. */
export interface RecentHistory {
  readonly traffic: TrafficHistory
  readonly events: ClusterEvents
}

/** The parts of a node that handlers use. */
export interface Services {
  readonly nodeId: NodeId
  readonly clusterId: Uuid
  readonly config: BrokerConfig
  /** A change that is requested here returns once every healthy broker has applied it. Pass its context. */
  readonly quorum: Quorum
  /** Catches up with the active controller, and returns whether this broker has replayed its changes. */
  readonly confirmMetadata: (timeoutMs: Millis, origin?: ChangeOrigin) => Promise<boolean>
  readonly metadataEvents: Pick<EventHistory, 'read'>
  readonly broker: Broker
  readonly fetchSessions: FetchSessions
  /** Returns the tracked activity of a group and of the given clients. */
  readonly groupActivity: { describe(groupId: string, others: readonly Client[], caller: AbortSignal): KnownActivity }
  readonly clients: ClientTable
  readonly topicUse: TopicUse
  readonly throttledClients: Pick<ThrottledClients, 'current'>
  /** Undefined unless the node has an HTTP listener. */
  readonly history?: RecentHistory | undefined
  readonly clock: Clock
  /** A handler uses this to continue after a shared wait, and to split long work. */
  readonly turns: Turns
  readonly random: Random
  readonly logger: Logger
  /** Undefined if the levels of the logger cannot be changed. */
  readonly logLevels?: LogLevels | undefined
  readonly trends: Pick<Trends, 'diskGrowth' | 'absences' | 'losses'>
  /** See `ClusterMismatch.reason`. */
  readonly clusterMismatch?: (() => string | undefined) | undefined
  /** Returns the `NodeReport` of any node as JSON. Throws ApiError. */
  nodeReport(nodeId: NodeId): Promise<Uint8Array>
  /** Path of the data directory, as DescribeLogDirs shows it. */
  readonly dataDir: string
  diskSpace(): Promise<DiskSpace>
  storeLayout(): StoreLayout
  readonly scrubFacts?: (() => ScrubFacts | undefined) | undefined
  /** Returns the latest epochs of the metadata log, oldest first. */
  metadataEpochs(): readonly LineageEpoch[]
  /**
   * Resolves once the metadata reflects recently lost brokers, or after a short timeout. Returns undefined if there are
   * none.
   */
  lostBrokersSettled?(): Promise<void> | undefined
  /** Returns the recently fenced brokers that a client should keep in its metadata for now. */
  stillListedBrokers?(namedTopics: number): ReadonlySet<NodeId>
  /** Whether this broker sends its clients to other brokers. */
  readonly isCutOff?: (() => boolean) | undefined
  /** Whether the declared topics of a new cluster are still being created. */
  readonly awaitsDeclaredTopics?: (() => boolean) | undefined
  /** Repeats a lookup at the current leader, if this broker was the leader before. */
  readonly lookUpAtSuccessor?: ((lookup: OffsetLookup) => Promise<OffsetResult | undefined>) | undefined
  /** Returns this broker's verdicts about itself and its peers. */
  readonly health?: (() => BrokerHealth | undefined) | undefined
  /** Undefined unless `chaos.enabled` is true. */
  readonly faults?: FaultControl | undefined
  /** Undefined unless `chaos.enabled` is true. */
  readonly interceptor?: { sessionOf(context: RequestContext): Session } | undefined
}

/** Injects faults into this node. */
export interface FaultControl {
  /** The active faults. */
  readonly faults: readonly Fault[]
  inject(faults: readonly Fault[]): void
  /** Removes all faults, or only the faults on the links to the given nodes. */
  heal(peers: readonly NodeId[] | 'all'): void
}

/**
 * A handler's result: a response, no response (acks=0), or closing the connection (acks=0 with an error). The
 * dispatcher sets the throttle time.
 */
export type ApiResponse<Response> = Response | 'none' | 'close'

/** A result that may not be available yet. */
export type Eventually<T> = T | Promise<T> | Later<T>

/** Measures how long the requests of an API take. */
export interface RequestTiming {
  readonly now: () => Millis
  finished(startedAt: Millis): void
}

/** A type-erased handler, as the dispatcher stores it. */
export interface ApiHandler {
  readonly schema: ApiSchema
  /**
   * Whether requests may start while earlier overlapping requests of the connection are in flight. All other requests
   * wait for earlier requests to complete, so that clients see the effects of their earlier requests, as with Kafka.
   */
  readonly overlaps: boolean
  /**
   * Whether the response may wait for other clients, as in a long poll, and so hold the request's memory for a long
   * time.
   */
  readonly waits: boolean
  /** Whether the request's memory may be reused after the response. The handler must retain what it still needs. */
  readonly releasesRequest: boolean
  readonly timing?: RequestTiming
  handle(request: unknown, context: RequestContext): Eventually<ApiResponse<unknown>>
  /** Builds a response that reports `error` for every item in the request. */
  errorResponse(request: unknown, error: ErrorName, message: string, context: RequestContext): unknown
}

/** A handler with its types. */
export interface ApiDefinition<Request extends Fields, Response extends Fields> {
  readonly schema: ApiSchema<Request, Response>
  readonly overlaps?: boolean
  readonly waits?: boolean
  readonly releasesRequest?: boolean
  handle(request: Decoded<Request>, context: RequestContext): Eventually<ApiResponse<Encodable<Response>>>
  errorResponse(
    request: Decoded<Request>,
    error: ErrorName,
    message: string,
    context: RequestContext,
  ): Encodable<Response>
}

/**
 * Erases a handler's types. This is safe because they are checked at the definition, and requests are decoded with its
 * schema.
 */
export function defineApi<Request extends Fields, Response extends Fields>(
  definition: ApiDefinition<Request, Response>,
): ApiHandler {
  const { schema, overlaps = false, waits = false, releasesRequest = false } = definition
  return {
    schema,
    overlaps,
    waits,
    releasesRequest,
    handle: definition.handle.bind(definition) as ApiHandler['handle'],
    errorResponse: (request, error, message, context) =>
      definition.errorResponse(request as Decoded<Request>, error, message, context),
  }
}
