/** The options and dependencies of the HTTP server. */
import type { Socket } from 'node:net'
import type { PartitionDescription, TopicDescription } from '../../client/admin/partitions.ts'
import type { ClientDeps } from '../../client/deps.ts'
import type { Address } from '../../common/address.ts'
import type { Millis, NodeId, Timestamp } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import type { StopVerdict } from '../../common/stop-safety.ts'
import type { MetricFamily } from '../../common/metric-families.ts'
import type { MemoryPool } from '../../io/memory-pool.ts'
import type { Turns } from '../../io/turns.ts'

/** The server's options, which are fixed at startup. */
export interface HttpOptions {
  /** Returns the bootstrap servers. It is called when the first request needs the cluster. */
  readonly bootstrap: () => readonly Address[]
  /** See `samsa.http.allowed.hosts`; includes the host of the listener. */
  readonly allowedHosts: readonly string[]
  /** See `samsa.http.allowed.origins`. */
  readonly allowedOrigins?: readonly string[]
  /** Whether the server is on the schema registry's own port, where it serves only the registry and health checks. */
  readonly isRegistryOnly?: boolean
  /** The node that this server is part of; undefined for `samsa http`. */
  readonly node: LocalNode | undefined
  /** The URL of a Connect worker's REST API, whose connectors the web UI shows. */
  readonly connectUrl?: string | undefined
  /** The authenticator. If undefined, there is no authentication, and all requests use the server's own credentials. */
  readonly logIn?: LogIn | undefined
  /** Returns the principal of a connection's verified client certificate. */
  readonly certificateOf?: (socket: Socket) => string | undefined
  /** Set for `samsa http`. */
  readonly console?: ConsoleSettings
}

/** A cluster of `samsa http`. The browser receives it before authentication, so it must contain no secret. */
export interface ConsoleCluster {
  readonly name: string
  /** The prefix of the cluster's routes, which is empty for a cluster without a profile. */
  readonly path: string
  readonly readOnly: boolean
}

/** The cluster that a page or a route belongs to, and all clusters of its server. */
export interface ConsoleSettings {
  readonly current: ConsoleCluster
  readonly clusters: readonly ConsoleCluster[]
}

/** The options and dependencies for one cluster of a server. */
export interface Site {
  readonly options: HttpOptions
  readonly deps: HttpDeps
}

/** The content of an Authorization header. A bearer token is a password without a user. */
export interface Secret {
  readonly user: string | undefined
  readonly password: string
}

/** The facts that identify the sender of a request. */
export interface Credentials {
  readonly secret: Secret | undefined
  /** The principal of the client certificate. */
  readonly certificate: string | undefined
  readonly remote: string
}

/** Authenticates a client. Resolves with undefined if its credentials are missing or, after a delay, wrong. */
export type LogIn = (credentials: Credentials) => Promise<AuthenticatedUser | undefined>

/** The reactions of a session to changes of its user. */
export interface LoginWatcher {
  /** Called when the user has been deleted, so that everything of the session must end. */
  readonly revoked: () => void
  /** Called when the session's password no longer authenticates new requests. */
  readonly replaced: () => void
}

/** The resources of an authenticated user. */
export interface AuthenticatedUser {
  /** Requests share a session if this and `host` are equal. */
  readonly identity: string
  /** The address that the brokers see, unless it is the server's own. */
  readonly host?: string
  /** Explains which further credential the cluster requires. Such a user can read only the node's own metrics. */
  readonly missing?: string
  /** The expiry time of the user's token, at which its streams end. */
  readonly expiresAt?: Timestamp | undefined
  /** The time on the monotonic clock at which an open stream must prove its credentials again. */
  readonly reauthenticateAt?: Millis
  /** Whether the same credentials are accepted without another check. */
  isCurrent(): boolean
  /** Whether the same ACLs apply to the user at another address. */
  hasSameAclsAt?(host: string): boolean
  /** Reports changes of the user's credentials, until the returned function is called. */
  watch?(watcher: LoginWatcher): (() => void) | undefined
  /** Connects to the cluster as the user, so that the user's ACLs apply. */
  readonly client: Pick<ClientDeps, 'connect' | 'login'>
  /** The local node, restricted to what the user may see. Undefined for `samsa http`. */
  readonly node: LocalNode | undefined
}

/** Dependencies of the HTTP server. */
export interface HttpDeps extends ClientDeps {
  readonly logger: Logger
  /** The memory for request bodies and records. By default, the server has a dedicated pool. */
  readonly memory?: MemoryPool | undefined
  /** The node's scheduler, within whose budget records are formatted. */
  readonly turns?: Turns | undefined
  /** The number of record streams that the node's file descriptors still allow. By default, there is no limit. */
  readonly streamSlots?: { free: number } | undefined
}

/** A topic whose partitions name the replicas that a reassignment is adding, if those are known. */
export interface TopicWithAdding extends Omit<TopicDescription, 'partitions'> {
  readonly partitions: readonly (PartitionDescription & { readonly adding?: readonly NodeId[] })[]
}

/** The node's in-memory view of the cluster's topics. */
export interface NodeTopics {
  /** Describes the named topics, or all topics for null. Throws ClientError while the node is starting. */
  describe(names: readonly string[] | null): readonly TopicWithAdding[]
  /** Calls back with the names of changed and deleted topics, until the returned function is called. */
  onChange(listener: (names: readonly string[]) => void): () => void
}

/** The result of a command that ran in a child process. */
export interface CommandOutcome {
  readonly exitCode: number
  readonly output: string
}

/** The progress or result of `samsa chaos run`. */
export interface ChaosNews {
  readonly at: Timestamp
  readonly text: string
  readonly tone: 'good' | 'bad' | 'plain'
}

/** The information that is available only when the server runs inside a node. */
export interface LocalNode {
  readonly nodeId: NodeId
  /** Returns an explanation if the node does not join its cluster because its metadata log has forked. */
  fork(): string | undefined
  /** Returns why the node cannot serve clients, or undefined if it is ready. */
  unreadyReason(): string | undefined
  /** Resolves with what the node has not caught up with, or with undefined if it is ready and in sync. */
  outOfSyncReason(): Promise<string | undefined>
  /** Resolves with the consequences of stopping the node now. */
  stopVerdict(): Promise<StopVerdict>
  /** Returns the web UI URL of each broker that has one, such as `http://127.0.0.1:9592`. */
  pages(): ReadonlyMap<NodeId, string>
  /** Collects the node's current metrics. */
  metrics(): Promise<readonly MetricFamily[]>
  /** Undefined for authenticated users, whose topics are requested with their own credentials so that ACLs apply. */
  readonly topics: NodeTopics | undefined
  /**
   * Runs `samsa chaos` with these arguments. Undefined unless `chaos.enabled` is set and `samsa up` started the node.
   */
  readonly chaos: ((words: readonly string[]) => Promise<CommandOutcome>) | undefined
  /** Returns the latest status of a chaos run on this cluster. */
  chaosNews(): Promise<ChaosNews | undefined>
}
