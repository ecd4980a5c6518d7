/**
 * Share sessions. A session holds the partitions from which one member fetches on this broker. When it ends, or the
 * connection that opened it closes, the member's records are released.
 */
import { ApiError } from '../../../common/errors.ts'
import { partitionKey, type TopicPartition } from '../../../common/ids.ts'
import { shareSessionEpochs } from '../../../common/share-groups.ts'
import type { SharePartition } from './share-partition.ts'
import type { SessionRequest } from './types.ts'

/** A partition of a session, and the share partition that the session has attached to, if any. */
export interface SessionPartition {
  readonly topicPartition: TopicPartition
  share: SharePartition | undefined
}

/** The session of one member. */
export interface ShareSession {
  readonly groupId: string
  readonly memberId: string
  readonly partitions: Map<string, SessionPartition>
  nextEpoch: number
  /** The number of fetches so far. It selects the partition that is served first, so that none is starved. */
  fetches: number
  /** Ends the fetch that is waiting in this session, if there is one. */
  endFetch: (() => void) | undefined
  /** Stops watching the connection that opened the session. */
  unwatch: () => void
}

const maxEpoch = 0x7fffffff
/** The maximum number of partitions in all sessions of a broker together. */
const maxPartitions = 500_000

/** The share sessions of a broker. */
export class ShareSessions {
  readonly #byMember = new Map<string, ShareSession>()
  readonly #maxSessions: () => number
  #partitionCount = 0

  constructor(maxSessions: () => number) {
    this.#maxSessions = maxSessions
  }

  /** Opens a session, or restarts the member's session without releasing its records. Throws ApiError. */
  open(
    { groupId, memberId }: SessionRequest,
    partitions: readonly TopicPartition[],
    connection: AbortSignal,
  ): ShareSession {
    const existing = this.#byMember.get(keyOf(groupId, memberId))
    if (existing === undefined && this.#byMember.size >= this.#maxSessions())
      throw new ApiError('SHARE_SESSION_LIMIT_REACHED', 'This broker has reached group.share.max.share.sessions.')
    const session: ShareSession = existing ?? {
      groupId,
      memberId,
      partitions: new Map(),
      nextEpoch: 1,
      fetches: 0,
      endFetch: undefined,
      unwatch: () => undefined,
    }
    const kept = new Set(partitions.map(partitionKey))
    const dropped = [...session.partitions]
      .filter(([key]) => !kept.has(key))
      .map(([, { topicPartition }]) => topicPartition)
    this.update(session, partitions, dropped)
    const onClosed = (): void => this.close(session)
    session.unwatch()
    session.unwatch = () => connection.removeEventListener('abort', onClosed)
    session.nextEpoch = 1
    this.#byMember.set(keyOf(groupId, memberId), session)
    if (connection.aborted) onClosed()
    else connection.addEventListener('abort', onClosed)
    return session
  }

  /** Returns the session of a request that continues or closes it, and advances its epoch. Throws ApiError. */
  continue({ groupId, memberId, sessionEpoch }: SessionRequest): ShareSession {
    const session = this.#byMember.get(keyOf(groupId, memberId))
    if (session === undefined) throw new ApiError('SHARE_SESSION_NOT_FOUND')
    if (sessionEpoch === shareSessionEpochs.close) return session
    if (sessionEpoch !== session.nextEpoch) throw new ApiError('INVALID_SHARE_SESSION_EPOCH')
    session.nextEpoch = sessionEpoch === maxEpoch ? 1 : sessionEpoch + 1
    return session
  }

  /** Adds and removes partitions. The records of a removed partition stay locked. Throws ApiError. */
  update(session: ShareSession, added: readonly TopicPartition[], removed: readonly TopicPartition[]): void {
    const { partitions } = session
    const fresh = added.filter((topicPartition) => !partitions.has(partitionKey(topicPartition)))
    if (this.#partitionCount + fresh.length > maxPartitions)
      throw new ApiError(
        'SHARE_SESSION_LIMIT_REACHED',
        `The share sessions of a broker may have at most ${maxPartitions} partitions.`,
      )
    session.endFetch?.()
    const before = partitions.size
    for (const topicPartition of fresh)
      partitions.set(partitionKey(topicPartition), { topicPartition, share: undefined })
    for (const key of removed.map(partitionKey)) {
      partitions.get(key)?.share?.detach()
      partitions.delete(key)
    }
    this.#partitionCount += partitions.size - before
  }

  /** Ends a session and releases the member's records. */
  close(session: ShareSession): void {
    session.endFetch?.()
    session.unwatch()
    for (const { share } of session.partitions.values()) {
      share?.release(session.memberId)
      share?.detach()
    }
    this.#partitionCount -= session.partitions.size
    session.partitions.clear()
    this.#byMember.delete(keyOf(session.groupId, session.memberId))
  }
}

function keyOf(groupId: string, memberId: string): string {
  return `${memberId.length}:${memberId}${groupId}`
}
