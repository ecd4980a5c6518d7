/**
 * Sends requests to the coordinator of a group or a transactional id. The coordinator is the leader of the
 * corresponding partition of __consumer_offsets or __transaction_state, and is rediscovered whenever it moves.
 */
import { errorName, type ErrorName } from '../common/errors.ts'
import type { Millis, NodeId } from '../common/ids.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../protocol/schema.ts'
import { findCoordinator as findCoordinatorApi } from '../protocol/schemas/10-find-coordinator.ts'
import type { Cluster, Purpose } from './cluster.ts'
import type { Connection } from './connection.ts'
import type { Subject } from './subject.ts'
import { ResponseError, checkCode, ClientError } from './errors.ts'
import { leaderCheckMs, withWatch } from './time-limit.ts'

/** Key types in FindCoordinator. */
const keyTypes = { group: 0, transaction: 1 } as const

/** The kind of entity that a coordinator manages. */
export type Coordinated = keyof typeof keyTypes

/** A request to a coordinator, and how to interpret its response. */
export interface CoordinatorRequest<A extends ApiSchema> {
  readonly api: A
  readonly input: RequestInput<A>
  readonly maxVersion?: number
  /** How long the coordinator may delay its response, as it does for JoinGroup. */
  readonly maxWaitMs?: Millis
  /** Extracts the top-level error from the response. */
  readonly errorOf: (response: ResponseOf<A>) => {
    readonly code: number
    readonly message?: string | null
    /** The resource to report in an authorization error. Defaults to the group or the transactional id. */
    readonly refused?: Subject
  }
}

/** Caches the coordinator of one group. For a transaction coordinator, `groupId` holds the transactional id. */
export class GroupCoordinator {
  readonly groupId: string
  readonly #cluster: Cluster
  readonly #purpose: Purpose
  readonly #kind: Coordinated
  #nodeId: NodeId | undefined
  #connection: Connection | undefined

  constructor(cluster: Cluster, groupId: string, purpose: Purpose = 'main', kind: Coordinated = 'group') {
    this.#kind = kind
    this.#cluster = cluster
    this.groupId = groupId
    this.#purpose = purpose
  }

  /** Returns the coordinator's id, and looks it up if necessary. Throws ResponseError and ClientError. */
  async nodeId(): Promise<NodeId> {
    return (this.#nodeId ??= await findCoordinator(this.#cluster, this.groupId, this.#kind))
  }

  /**
   * Connects to the coordinator. Throws ResponseError and ClientError, after which the next call repeats the lookup.
   */
  async connection(): Promise<Connection> {
    const nodeId = await this.nodeId()
    try {
      return (this.#connection = await this.#cluster.broker(nodeId, this.#purpose))
    } catch (error) {
      this.forget()
      throw error
    }
  }

  /**
   * Sends the request once. Throws ResponseError for a top-level error, and ClientError. If the coordinator has moved
   * or is unreachable, the next call repeats the lookup. A hung coordinator is abandoned as soon as other brokers
   * report a new one.
   */
  async request<A extends ApiSchema>(request: CoordinatorRequest<A>): Promise<ResponseOf<A>> {
    const { api, input, maxVersion, maxWaitMs = 0, errorOf } = request
    const connection = await this.connection()
    const nodeId = this.#nodeId
    try {
      const sent = connection.request(api, input, {
        timeoutMs: maxWaitMs + this.#cluster.options.requestTimeoutMs,
        ...(maxVersion === undefined ? {} : { maxVersion }),
      })
      const hasMoved = async (): Promise<boolean> =>
        (await findCoordinator(this.#cluster, this.groupId, this.#kind).catch(() => nodeId)) !== nodeId
      const abandon = (): void => connection.abandon('and other brokers report a new coordinator')
      const response = await withWatch(this.#cluster.deps.clock, leaderCheckMs, sent, hasMoved, abandon)
      const { code, message = null, refused = {} } = errorOf(response)
      checkCode(code, connection.address, message, { ...subjectOf(this.#kind, this.groupId), ...refused })
      return response
    } catch (error) {
      if (error instanceof ClientError || (error instanceof ResponseError && isMovedError(error.error))) this.forget()
      throw error
    }
  }

  /** Retries transient errors for `timeoutMs`. */
  requestWithRetry<A extends ApiSchema>(request: CoordinatorRequest<A>, timeoutMs: Millis): Promise<ResponseOf<A>> {
    return this.#cluster.retry(timeoutMs, () => this.request(request))
  }

  /** Clears the cached coordinator, so that the next request looks it up again. */
  forget(): void {
    this.#nodeId = undefined
  }

  /** Closes the connection unless it is shared. */
  close(): void {
    if (this.#purpose !== 'main') this.#connection?.close()
  }
}

function subjectOf(kind: Coordinated, id: string): Subject {
  return kind === 'group' ? { group: id } : { transactionalId: id }
}

function isMovedError(error: ErrorName): boolean {
  return error === 'NOT_COORDINATOR' || error === 'COORDINATOR_NOT_AVAILABLE'
}

/**
 * Finds a group-level error in a response that has only per-partition error codes. Returns the first code that means
 * that the coordinator has moved or is loading, or 0.
 */
export function groupErrorOf(codes: Iterable<number>): number {
  for (const code of codes) {
    const error = errorName(code)
    if (isMovedError(error) || error === 'COORDINATOR_LOAD_IN_PROGRESS') return code
  }
  return 0
}

/** Looks up a coordinator. Throws ResponseError, such as COORDINATOR_NOT_AVAILABLE, and ClientError. */
async function findCoordinator(cluster: Cluster, groupId: string, kind: Coordinated): Promise<NodeId> {
  return cluster.tryBrokers(async (connection) => {
    const response = await connection.request(findCoordinatorApi, {
      key: groupId,
      keyType: keyTypes[kind],
      coordinatorKeys: [groupId],
    })
    const coordinator =
      connection.versionOf(findCoordinatorApi) >= 4
        ? response.coordinators.find(({ key }) => key === groupId)
        : response
    if (coordinator === undefined)
      throw new ClientError(
        'corrupt',
        `Broker ${connection.address} did not return the coordinator of ${kind} "${groupId}".`,
      )
    checkCode(coordinator.errorCode, connection.address, coordinator.errorMessage, subjectOf(kind, groupId))
    return coordinator.nodeId
  })
}
