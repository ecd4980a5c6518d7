/**
 * Tracks the activity of group members, so that `samsa explain group` can report why a group is stuck: when each member
 * was last seen, and how former members left. It only observes requests and responses, and
 * its state is in memory only.
 */
import { errorName } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import type { ApiSchema, RequestOf, ResponseOf } from '../../../protocol/schema.ts'
import { fetch } from '../../../protocol/schemas/01-fetch.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { joinGroup } from '../../../protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../protocol/schemas/13-leave-group.ts'
import { syncGroup } from '../../../protocol/schemas/14-sync-group.ts'
import { consumerGroupHeartbeat } from '../../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeat } from '../../../protocol/schemas/88-streams-group-heartbeat.ts'
import type { ApiHandler, RequestContext } from '../handler.ts'
import { FetchPositions } from './fetch-positions.ts'
import type { Client, EndedMember, KnownActivity, MemberEnd, SeenMember } from './group-activity-types.ts'
import { observe } from './observe.ts'

interface Group {
  /** An array, because groups have few members and a map would use more memory. */
  readonly members: SeenMember[]
  ended: EndedMember[]
}

const maxGroups = 20_000
const maxEnded = 16

type Watch = (request: unknown, response: unknown, context: RequestContext) => void

/** The activity of all groups on a node. */
export class GroupActivity {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #groups = new Map<string, Group>()
  readonly #fetches = new FetchPositions()
  readonly #watches = new Map<number, Watch>([
    watch(joinGroup, (request, { errorCode, memberId }, context) => {
      if (errorCode === 0) this.#recordSeen(request.groupId, memberId, context)
    }),
    watch(syncGroup, (request, { errorCode }, context) => this.#recordResponse(request, errorCode, context)),
    watch(heartbeat, (request, { errorCode }, context) => this.#recordResponse(request, errorCode, context)),
    watch(offsetCommit, ({ groupId, memberId }, { topics }, context) => {
      if (memberId !== '')
        this.#recordResponse({ groupId, memberId }, topics[0]?.partitions[0]?.errorCode ?? 0, context)
    }),
    watch(leaveGroup, ({ groupId, memberId, members }, { errorCode }) => {
      if (errorCode !== 0) return
      for (const leaving of members.length === 0 ? [{ memberId, reason: null }] : members)
        this.#end(groupId, leaving.memberId, 'left', leaving.reason)
    }),
    ...[consumerGroupHeartbeat, streamsGroupHeartbeat].map((api) =>
      watch(api, (request, { errorCode, memberId }, context) => {
        const id = memberId || request.memberId
        if (request.memberEpoch < 0 && errorCode === 0) this.#end(request.groupId, id, 'left', null)
        else this.#recordResponse({ groupId: request.groupId, memberId: id }, errorCode, context)
      }),
    ),
  ])

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Wraps a handler with tracking if group members use its API. Other handlers are returned unchanged. */
  wrap(api: ApiHandler): ApiHandler {
    if (api.schema === fetch)
      return {
        ...api,
        handle: (request, context) => {
          this.#fetches.record(request as RequestOf<typeof fetch>, context, this.#now())
          return api.handle(request, context)
        },
      }
    const watched = this.#watches.get(api.schema.key)
    if (watched === undefined) return api
    return {
      ...api,
      handle: (request, context) => {
        const answered = (response: unknown): void => watched(request, response, context)
        return observe(() => api.handle(request, context), { answered, failed: () => undefined }, this.#logger)
      },
    }
  }

  /**
   * Returns the activity of a group's clients, and of the clients in `others`. The fetches of the connection `caller`
   * are omitted, because a diagnostic tool may have the same client id as a member.
   */
  describe(groupId: string, others: readonly Client[], caller?: AbortSignal): KnownActivity {
    const group = this.#groups.get(groupId)
    const members = group?.members ?? []
    const ended = group?.ended ?? []
    const clients = new Set([...members, ...ended, ...others].map(keyOf))
    return {
      members,
      ended,
      fetches: this.#fetches.fetchers(caller).filter((fetcher) => clients.has(keyOf(fetcher))),
      isOfGroup: (client) => clients.has(keyOf(client)) || client.clientId.startsWith(`consumer-${groupId}-`),
    }
  }

  /** Returns the time as an integer, which takes less memory than a double. */
  #now(): Millis {
    return Math.round(this.#clock.monotonic())
  }

  #recordResponse(request: { groupId: string; memberId: string }, code: number, context: RequestContext): void {
    const error = errorName(code)
    if (error === 'NONE' || error === 'REBALANCE_IN_PROGRESS')
      this.#recordSeen(request.groupId, request.memberId, context)
    else if (error === 'UNKNOWN_MEMBER_ID' || error === 'FENCED_MEMBER_EPOCH')
      this.#end(request.groupId, request.memberId, 'expired', null)
  }

  #recordSeen(groupId: string, memberId: string, { signal, clientId, host, principal }: RequestContext): void {
    const group: Group = this.#groups.get(groupId) ?? { members: [], ended: [] }
    const now = this.#now()
    const index = group.members.findIndex((member) => member.memberId === memberId)
    const existing = group.members[index]
    if (existing?.signal === signal) {
      existing.seenMs = now
      return
    }
    if (existing === undefined) {
      // Reinserting the group makes the most recently joined group the last to be evicted.
      this.#groups.delete(groupId)
      this.#groups.set(groupId, group)
      evictOldest(this.#groups, maxGroups)
    }
    existing?.signal.removeEventListener('abort', existing.closed)
    const closed = (): void => this.#end(groupId, memberId, 'disconnected', null)
    const joinedMs = existing?.joinedMs ?? now
    group.members.splice(index < 0 ? group.members.length : index, 1, {
      memberId,
      clientId: clientId ?? '',
      host,
      principal,
      joinedMs,
      seenMs: now,
      signal,
      closed,
    })
    if (signal.aborted) closed()
    else signal.addEventListener('abort', closed, { once: true })
  }

  #end(groupId: string, memberId: string, how: MemberEnd, reason: string | null): void {
    const group = this.#groups.get(groupId)
    const member = group?.members.find((candidate) => candidate.memberId === memberId)
    if (group === undefined || member === undefined) return
    group.members.splice(group.members.indexOf(member), 1)
    member.signal.removeEventListener('abort', member.closed)
    const { clientId, host, joinedMs } = member
    const ended = { memberId, clientId, host, joinedMs, endedMs: this.#now(), how, reason }
    group.ended = [...group.ended.slice(1 - maxEnded), ended]
  }
}

function keyOf({ clientId, host }: Client): string {
  return `${clientId} ${host}`
}

function evictOldest(map: Map<unknown, unknown>, max: number): void {
  if (map.size > max) for (const first of map.keys()) return void map.delete(first)
}

/** Creates a watch entry whose request and response types are inferred from the schema. */
function watch<Api extends ApiSchema>(
  schema: Api,
  seen: (request: RequestOf<Api>, response: ResponseOf<Api>, context: RequestContext) => void,
): [number, Watch] {
  return [
    schema.key,
    (request, response, context) => seen(request as RequestOf<Api>, response as ResponseOf<Api>, context),
  ]
}
