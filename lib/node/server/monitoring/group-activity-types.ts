/** Types for the group activity that group-activity.ts tracks. */
import type { Millis, Offset } from '../../../common/ids.ts'

/** Identifies the client behind a group member. */
export interface Client {
  readonly clientId: string
  readonly host: string
}

/** A member from which this node has received requests. */
export interface SeenMember extends Client {
  readonly memberId: string
  readonly principal: string
  readonly joinedMs: Millis
  seenMs: Millis
  /** Aborted when the connection closes. */
  readonly signal: AbortSignal
  /** The abort listener that is registered on `signal`. */
  readonly closed: () => void
}

/**
 * Why a membership ended: the member left, its connection closed, or the coordinator removed it while it was connected.
 */
export type MemberEnd = 'left' | 'disconnected' | 'expired'

/** A former member. */
export interface EndedMember extends Client {
  readonly memberId: string
  readonly joinedMs: Millis
  readonly endedMs: Millis
  readonly how: MemberEnd
  readonly reason: string | null
}

/** The position of a connection in one partition. */
export interface FetchPosition {
  readonly firstOffset: Offset
  /** The offset of the latest fetch. */
  offset: Offset
  /** The time of the last request that included the partition, or undefined if the latest request did. */
  droppedMs: Millis | undefined
  /** How many times in a row the connection has moved back to the offset `rewoundTo`, most recently at `rewoundMs`. */
  rewinds: number
  rewoundTo: Offset
  rewoundMs: Millis
}

/** A connection that has sent Fetch requests. */
export interface Fetcher extends Client {
  atMs: Millis
  /** The positions by topic and partition. The key is the topic's name or its id, depending on the request version. */
  readonly topics: Map<string, Map<number, FetchPosition>>
}

/** The tracked activity of a group. Times are from the monotonic clock. */
export interface KnownActivity {
  readonly members: readonly SeenMember[]
  readonly ended: readonly EndedMember[]
  readonly fetches: readonly Fetcher[]
  /** Whether a client is or was a member, or has the default client id of the group's Java consumers. */
  isOfGroup(client: Client): boolean
}
