/**
 * Expires group sessions when a test advances time. Connected members would have kept sending heartbeats, so they stay.
 * Disconnected members are removed once their session timeout has passed.
 */
import { ApiError } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { RequestOf } from '../../protocol/schema.ts'
import { joinGroup } from '../../protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../protocol/schemas/13-leave-group.ts'
import { syncGroup } from '../../protocol/schemas/14-sync-group.ts'
import { consumerGroupHeartbeat } from '../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeat } from '../../protocol/schemas/88-streams-group-heartbeat.ts'
import type { ApiHandler, RequestContext } from '../../node/server/handler.ts'

type ClassicRequest = RequestOf<typeof heartbeat> & Partial<RequestOf<typeof joinGroup>>
type ConsumerRequest = RequestOf<typeof consumerGroupHeartbeat>

interface Member {
  readonly clientId: string | null
  /** Aborted when the member's connection closes. */
  readonly signal: AbortSignal
  readonly nodeId: NodeId
  readonly sessionMs: Millis
  readonly seenMs: Millis
  /** Removes the member from its group. */
  readonly leave: () => Promise<unknown>
}

const classicApis = [joinGroup, heartbeat, syncGroup].map(({ key }) => key)

/** The members of all groups of a test cluster. */
export class GroupSessions {
  readonly #now: () => Millis
  readonly #members = new Map<string, Member>()
  /** The LeaveGroup handler of each node. */
  readonly #leaveApis = new Map<NodeId, ApiHandler>()

  /** `now` is a clock that includes skipped time. */
  constructor(now: () => Millis) {
    this.#now = now
  }

  /** Wraps a node's API handler to track the requests of group members. */
  watch(nodeId: NodeId, api: ApiHandler, config: BrokerConfig): ApiHandler {
    const { key } = api.schema
    if (key === leaveGroup.key) this.#leaveApis.set(nodeId, api)
    const isClassic = classicApis.includes(key)
    if (!isClassic && key !== consumerGroupHeartbeat.key && key !== streamsGroupHeartbeat.key) return api
    const handle = async (request: unknown, context: RequestContext) => {
      const response = await api.handle(request, context)
      // New members get their id from the response.
      const memberId =
        (request as ClassicRequest | ConsumerRequest).memberId || (response as { memberId?: string }).memberId
      if (!memberId) return response
      const { clientId, signal } = context
      const seen = { clientId, signal, nodeId, seenMs: this.#now() }
      if (isClassic) {
        const classic = request as ClassicRequest
        const sessionMs = classic.sessionTimeoutMs ?? this.#members.get(memberId)?.sessionMs ?? 0
        const leave = async () =>
          this.#leaveApis.get(nodeId)?.handle(leaveRequest(classic, memberId), detachedContext(context, 5))
        this.#members.set(memberId, { ...seen, sessionMs, leave })
      } else {
        const last = { ...(request as ConsumerRequest), ...unchanged, memberId, memberEpoch: -1 }
        const leave = async () => api.handle(last, detachedContext(context))
        const sessionMs =
          config[`group.${key === streamsGroupHeartbeat.key ? 'streams' : 'consumer'}.session.timeout.ms`]
        this.#members.set(memberId, { ...seen, sessionMs, leave })
      }
      return response
    }
    return { ...api, handle }
  }

  /** Forgets the members of a stopped node. They will find a new coordinator, which restarts their sessions. */
  nodeEnded(nodeId: NodeId): void {
    for (const [memberId, member] of this.#members) if (member.nodeId === nodeId) this.#members.delete(memberId)
  }

  /**
   * Expires the sessions that have timed out. Members with the client id `silentClient` are treated as unresponsive.
   */
  async expire(silentClient: string | undefined): Promise<void> {
    const now = this.#now()
    const leaving: Promise<unknown>[] = []
    for (const [memberId, member] of this.#members) {
      const { signal, clientId, seenMs, sessionMs, leave } = member
      const isSilent = signal.aborted || clientId === silentClient
      if (!isSilent) this.#members.set(memberId, { ...member, seenMs: now })
      else if (now - seenMs >= sessionMs) {
        this.#members.delete(memberId)
        leaving.push(leave().catch(ignoreApiError))
      }
    }
    await Promise.all(leaving)
  }
}

/** Ignores the error of a coordinator that has moved. The new coordinator restarts the session. */
function ignoreApiError(error: unknown): void {
  if (!(error instanceof ApiError)) throw error
}

const unchanged = {
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
  topology: null,
}

function leaveRequest({ groupId, groupInstanceId }: ClassicRequest, memberId: string): RequestOf<typeof leaveGroup> {
  return { groupId, memberId: '', members: [{ memberId, groupInstanceId, reason: 'session timeout' }] }
}

/** Returns a context for a request on behalf of the same client, even if it has disconnected. */
function detachedContext(context: RequestContext, apiVersion = context.apiVersion): RequestContext {
  return { ...context, apiVersion, signal: new AbortController().signal }
}
