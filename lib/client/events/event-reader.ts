/**
 * Reads the events of a Samsa cluster in order. The offset of the metadata log is the only state, so the reader
 * continues on any broker without a gap or a repetition.
 */
import { formatAddress } from '../../common/address.ts'
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import type { LogPosition, MetadataEvent } from '../../common/metadata-events.ts'
import { describeEvents } from '../../protocol/schemas/10052-describe-events.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode, ClientError, shouldRetry } from '../errors.ts'

type Connection = Awaited<ReturnType<Cluster['broker']>>

/** The start of a read. Brokers may omit the events before `since`. */
export interface EventQuery {
  readonly from: Offset
  readonly since: Timestamp
  readonly wantsRecords: boolean
}

/** The next events, and the state of the broker that has sent them. */
export interface EventPage {
  readonly clusterId: string
  readonly events: readonly MetadataEvent[]
  readonly nextOffset: Offset
  readonly endOffset: Offset
  /** False if no available broker knows an active controller. */
  readonly hasController: boolean
  readonly seesCluster: boolean
}

/** A hung broker delays a follower by the sum of these times. */
const [pollMs, pollMarginMs]: readonly [Millis, Millis] = [500, 1500]
const retryMs: Millis = 200
/** Brokers that know a controller cannot all lack a committed entry for this long. */
const maxBehindMs: Millis = 5000
/** After this many rounds in which every broker has closed the connection, none of them supports the API. */
const maxClosedRounds = 3

/** A position in the events of one cluster. */
export class EventReader {
  readonly #cluster: Cluster
  readonly #query: EventQuery
  #next: Offset
  #clusterId: string | undefined
  #connection: Connection | undefined
  #behindSince: Millis | undefined
  /** The last event that was read, and the connection whose broker is known to have that same event. */
  #last: (LogPosition & { readonly connection: Connection }) | undefined

  constructor(cluster: Cluster, query: EventQuery) {
    this.#cluster = cluster
    this.#query = query
    this.#next = query.from
  }

  /** Yields the pages up to the current end of the log. Throws ClientError and ResponseError. */
  async *stored(timeoutMs: Millis): AsyncGenerator<EventPage> {
    for (let end = Infinity; this.#next < end;) {
      let closedRounds = 0
      const isRetriable = (error: unknown): boolean =>
        shouldRetry(error) && !(isClosed(error) && ++closedRounds >= maxClosedRounds)
      const page = await this.#cluster.retry(timeoutMs, () => this.#read(0, timeoutMs), isRetriable)
      end = Math.min(end, page.endOffset)
      yield page
    }
  }

  /** Yields the further pages until the client is closed, or undefined each time that no broker has responded. */
  async *follow(): AsyncGenerator<EventPage | undefined> {
    for (;;) {
      try {
        yield await this.#read(pollMs, pollMs + pollMarginMs)
      } catch (error) {
        if (error instanceof ClientError && error.kind === 'stopped') return
        if (!shouldRetry(error)) throw error
        yield undefined
        await this.#cluster.delay(retryMs)
      }
    }
  }

  /** Asks the last broker, and the others if that one fails, may be behind, or lacks the next events. */
  async #read(maxWaitMs: Millis, timeoutMs: Millis): Promise<EventPage> {
    let best: { readonly page: EventPage; readonly connection: Connection } | undefined
    let failure: unknown
    for await (const connect of this.#candidates()) {
      try {
        const connection = await connect()
        const page = await this.#request(connection, best === undefined ? maxWaitMs : 0, timeoutMs)
        if (best === undefined || rankOf(page, this.#next) < rankOf(best.page, this.#next)) best = { page, connection }
        const { hasController, events, endOffset } = best.page
        if (hasController && events[0]?.kind !== 'gap' && endOffset >= this.#next) break
      } catch (error) {
        if (!shouldRetry(error)) throw error
        // A closed connection is reported only if all brokers close it, because it then means an unknown API.
        if (failure === undefined || isClosed(failure)) failure = error
      }
    }
    this.#connection = best?.connection
    if (best === undefined) throw failure
    this.#rejectShorterLog(best.page)
    await this.#rejectOtherLog(best.connection, best.page, timeoutMs)
    const last = best.page.events.findLast(({ kind }) => kind !== 'gap')
    if (last !== undefined) this.#last = { offset: last.offset, timestamp: last.timestamp, connection: best.connection }
    this.#next = best.page.nextOffset
    return best.page
  }

  /** A cluster that was restored from a copy uses the same offsets for other events, which a follower would skip. */
  #rejectShorterLog({ hasController, endOffset }: EventPage): void {
    const now = this.#cluster.deps.clock.monotonic()
    this.#behindSince = hasController && endOffset < this.#next ? (this.#behindSince ?? now) : undefined
    if (now - (this.#behindSince ?? now) > maxBehindMs)
      throw new ReplacedClusterError(shorterLogText(endOffset, this.#next))
  }

  /** A restored log may have grown again, so the last event is compared once on each new connection. */
  async #rejectOtherLog(connection: Connection, { endOffset }: EventPage, timeoutMs: Millis): Promise<void> {
    const last = this.#last
    if (last === undefined || last.connection === connection || endOffset <= last.offset) return
    const { events } = await this.#request(connection, 0, timeoutMs, last.offset)
    if (
      events.some(
        ({ kind, offset, timestamp }) => kind !== 'gap' && offset === last.offset && timestamp !== last.timestamp,
      )
    )
      throw new ReplacedClusterError(`The metadata log now has another entry at offset ${last.offset}. ${restoredText}`)
    this.#last = { ...last, connection }
  }

  async *#candidates(): AsyncGenerator<() => Promise<Connection>> {
    const first = this.#connection ?? (await this.#cluster.anyBroker())
    yield async () => first
    const { brokers } = await this.#cluster.metadata([]).catch(() => ({ brokers: [] }))
    for (const broker of brokers)
      if (formatAddress(broker) !== first.address) yield () => this.#cluster.broker(broker.id)
  }

  async #request(
    connection: Connection,
    maxWaitMs: Millis,
    timeoutMs: Millis,
    fromOffset = this.#next,
  ): Promise<EventPage> {
    const { since: sinceMs, wantsRecords } = this.#query
    const request = { fromOffset, sinceMs, maxWaitMs, wantsRecords }
    const response = await connection.request(describeEvents, request, { timeoutMs, unadvertised: true })
    checkCode(response.errorCode, connection.address, response.errorMessage)
    this.#clusterId ??= response.clusterId
    if (response.clusterId !== this.#clusterId)
      throw new ReplacedClusterError(`Cluster ${this.#clusterId} has been replaced by cluster ${response.clusterId}.`)
    return { ...response, events: JSON.parse(response.events.toString()) as readonly MetadataEvent[] }
  }
}

const restoredText = 'The cluster may have been restored from a copy.'

/** Describes a position beyond the end of the log. */
export function shorterLogText(endOffset: Offset, position: Offset): string {
  return `The metadata log ends at offset ${endOffset}, before offset ${position}. ${restoredText}`
}

/** The addresses now belong to another cluster, or to an older copy, whose offsets mean something else. */
export class ReplacedClusterError extends Error {}

function isClosed(error: unknown): boolean {
  return error instanceof ClientError && error.kind === 'closed'
}

/** Ranks the pages for an offset, best first: events, a short gap, and nothing. A current broker breaks a tie. */
function rankOf({ events: [first], hasController, nextOffset, endOffset }: EventPage, from: Offset): number {
  if (first?.kind === 'gap') return first.endOffset
  if (nextOffset > from) return hasController ? -Infinity : -endOffset
  return hasController ? Number.MAX_SAFE_INTEGER - endOffset : Infinity
}
