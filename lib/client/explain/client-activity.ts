/** Queries Samsa's nodes for the recent activity of a group's clients. Other Kafka brokers do not track it. */
import type { ClientRejection } from '../../common/client-rejections.ts'
import type { Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import { describeGroupActivity } from '../../protocol/schemas/10005-describe-group-activity.ts'
import { mergeRejections } from '../admin/clients.ts'
import type { GroupDescription } from '../admin/groups.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, ClientError } from '../errors.ts'
import type { NamedPartition } from '../topic-partition.ts'

/** A client's id and host, as reported by DescribeGroups. */
export interface ClientName {
  readonly clientId: string
  readonly clientHost: string
}

/** A member and the time of its last request to the coordinator. */
export interface SeenMember extends ClientName {
  readonly memberId: string
  readonly at: Timestamp
  readonly isConnected: boolean
}

/** A member that has left, disconnected or expired. */
export interface EndedMember extends ClientName {
  readonly memberId: string
  readonly at: Timestamp
  readonly livedMs: Millis
  /** One of `left`, `disconnected` or `expired`. */
  readonly how: string
  readonly reason: string | null
}

/** A request that was denied by ACLs. */
export interface DeniedRequest extends ClientName {
  readonly at: Timestamp
  readonly principal: string
  readonly operation: string
  readonly resourceType: string
  readonly resourceName: string
}

/** The position of a connection in one partition. Ages are relative to the time of the query. */
export interface FetchPosition extends NamedPartition {
  /** The offset of the first fetch. */
  readonly offset: Offset
  /** The offset of the latest fetch, or -1 if the node is too old to report it and the following fields. */
  readonly latestOffset: Offset
  /** The time since the last fetch that included this partition. */
  readonly agoMs: Millis
  /** How many times in a row the connection has moved back to the same offset. */
  readonly rewinds: number
  readonly rewoundAgoMs: Millis
}

/** The time of a connection's latest fetch, and its positions. */
export interface FetchActivity extends ClientName {
  readonly at: Timestamp
  readonly positions: readonly FetchPosition[]
}

/** The recent activity of a group's clients. */
export interface ClientActivity {
  readonly members: readonly SeenMember[]
  /** Oldest first. */
  readonly ended: readonly EndedMember[]
  readonly fetches: readonly FetchActivity[]
  readonly refusals: readonly DeniedRequest[]
  /** The requests that were rejected for other reasons than ACLs, most recent first. */
  readonly rejections?: readonly ClientRejection[]
  /** Set if the nodes are too old to report the members' users, so that a denial may concern another user. */
  readonly lacksUsers?: true
}

const maxWaitMs: Millis = 2000

/**
 * Collects client activity from all nodes. Returns undefined if the coordinator is not a Samsa node or does not
 * respond. Other nodes that do not respond are skipped.
 */
export async function clientActivity(
  cluster: Cluster,
  groupId: string,
  group: Pick<GroupDescription, 'coordinator' | 'members'> | undefined,
): Promise<ClientActivity | undefined> {
  const query = async (id: NodeId, clients: readonly ClientName[]) => {
    try {
      // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
      const connection = await cluster.broker(id, 'spare')
      const settings = { unadvertised: true, timeoutMs: maxWaitMs } as const
      const response = await connection.request(describeGroupActivity, { groupId, clients }, settings)
      return response.errorCode === 0 ? response : undefined
    } catch (error) {
      if (error instanceof ClientError || error instanceof ResponseError) return undefined
      throw error
    }
  }
  const { brokers } = await cluster.metadata([])
  const members = group?.members ?? []
  const first = group === undefined ? undefined : await query(group.coordinator, members.map(nameOf))
  if (group !== undefined && first === undefined) return undefined
  const clients = [...members, ...(first?.ended ?? [])].map(nameOf)
  const others = await Promise.all(
    brokers.filter(({ id }) => id !== group?.coordinator).map(({ id }) => query(id, clients)),
  )
  const responses = [first, ...others].filter((response) => response !== undefined)
  if (responses.length === 0) return undefined
  const now = cluster.deps.clock.now()
  const withTimestamp = <T extends { readonly agoMs: Millis }>({ agoMs, ...entry }: T) => ({
    ...entry,
    at: now - agoMs,
  })
  // Another user's client is no member, even if it has the same client id and address.
  const users = new Set(responses.flatMap((response) => response.users.map(({ principal }) => principal)))
  const mayBeMember = ({ principal }: { readonly principal: string }): boolean =>
    members.length === 0 || users.size === 0 || users.has(principal)
  return {
    members: (first?.members ?? []).map(withTimestamp),
    ended: (first?.ended ?? []).map(withTimestamp),
    fetches: responses.flatMap(({ fetches }) => fetches.map(withTimestamp)),
    refusals: responses
      .flatMap(({ refusals }) => refusals.filter(mayBeMember).map(withTimestamp))
      .sort((a, b) => b.at - a.at),
    rejections: mergeRejections(
      responses.flatMap(({ rejections }) => rejections.filter((one) => one.api === '' || mayBeMember(one))),
    ),
    ...(members.length > 0 && users.size === 0 && { lacksUsers: true }),
  }
}

function nameOf({ clientId, clientHost }: ClientName): ClientName {
  return { clientId, clientHost }
}
