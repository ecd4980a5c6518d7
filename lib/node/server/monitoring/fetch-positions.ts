/**
 * Tracks the offsets from which each connection fetches. They show `samsa explain group` whether a consumer has paused
 * a partition, keeps seeking back, or reads without committing.
 */
import type { Millis, Offset } from '../../../common/ids.ts'
import { maxTopicNameLength } from '../../../common/topic-names.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import type { fetch } from '../../../protocol/schemas/01-fetch.ts'
import type { RequestContext } from '../handler.ts'
import type { Fetcher, FetchPosition } from './group-activity-types.ts'

type Request = RequestOf<typeof fetch>

/** The limit on tracked partitions across all connections. Each partition takes about 150 bytes. */
const defaultMaxPositions = 50_000

interface Connection extends Fetcher {
  /** The number of entries in `topics`, counting both topics and partitions. */
  size: number
}

/** The fetch positions of all open connections of a node. */
export class FetchPositions {
  /** Keyed by the abort signal of the connection. */
  readonly #connections = new Map<AbortSignal, Connection>()
  #free: number

  constructor(maxPositions = defaultMaxPositions) {
    this.#free = maxPositions
  }

  /** Returns the connections that have fetched, except for the given one. */
  fetchers(except: AbortSignal | undefined): readonly Fetcher[] {
    return [...this.#connections].flatMap(([signal, connection]) => (signal === except ? [] : [connection]))
  }

  /** Records a Fetch request. */
  record(request: Request, context: RequestContext, now: Millis): void {
    const connection = this.#connections.get(context.signal) ?? this.#open(context, now)
    if (connection === undefined) return
    const drop = (position: FetchPosition | undefined): void => {
      if (position !== undefined) position.droppedMs ??= connection.atMs
    }
    // An incremental request (KIP-227) lists only changes. A full request replaces all partitions.
    if (request.sessionEpoch <= 0) for (const topic of connection.topics.values()) topic.forEach(drop)
    for (const { topic, topicId, partitions } of request.forgottenTopicsData)
      for (const partition of partitions) drop(connection.topics.get(topic || topicId)?.get(partition))
    for (const { topic, topicId, partitions } of request.topics) {
      const positions = this.#topicOf(connection, topic || topicId)
      if (positions === undefined) continue
      for (const { partition, fetchOffset } of partitions) {
        const position = positions.get(partition)
        if (position !== undefined) move(position, fetchOffset, now)
        else if (this.#reserve(connection)) positions.set(partition, firstPosition(fetchOffset))
      }
    }
    connection.atMs = now
  }

  #open({ signal, clientId, host }: RequestContext, atMs: Millis): Connection | undefined {
    if (signal.aborted) return undefined
    const connection: Connection = { clientId: clientId ?? '', host, atMs, topics: new Map(), size: 0 }
    this.#connections.set(signal, connection)
    const closed = (): void => {
      this.#connections.delete(signal)
      this.#free += connection.size
    }
    signal.addEventListener('abort', closed, { once: true })
    return connection
  }

  #topicOf(connection: Connection, key: string): Map<number, FetchPosition> | undefined {
    if (!connection.topics.has(key) && key.length <= maxTopicNameLength && this.#reserve(connection))
      connection.topics.set(key, new Map())
    return connection.topics.get(key)
  }

  #reserve(connection: Connection): boolean {
    if (this.#free === 0) return false
    this.#free--
    connection.size++
    return true
  }
}

function firstPosition(offset: Offset): FetchPosition {
  return { firstOffset: offset, offset, droppedMs: undefined, rewinds: 0, rewoundTo: -1, rewoundMs: 0 }
}

function move(position: FetchPosition, offset: Offset, now: Millis): void {
  if (offset < position.offset) {
    position.rewinds = offset === position.rewoundTo ? position.rewinds + 1 : 1
    position.rewoundTo = offset
    position.rewoundMs = now
  }
  position.offset = offset
  position.droppedMs = undefined
}
