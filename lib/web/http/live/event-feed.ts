/** Sends the events of the metadata log to the web UI's timeline. */
import { ReplacedClusterError } from '../../../client/events/event-reader.ts'
import { maxRecentEvents, type TimelineEntry, timelineEntry } from '../../../client/events/event-text.ts'
import { recentEvents, unsupportedMs } from '../../../client/events/recent-events.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import { httpClientId, type Kafka } from '../kafka.ts'

/** The data of an `events` event. The first one of a stream is sent even if it is empty. */
export interface EventsEvent {
  readonly at: Timestamp
  /** A token from which a new stream resumes, or null if the cluster provides no events. */
  readonly state: string | null
  readonly events: readonly TimelineEntry[]
}

/** The events of one cluster, for any number of streams. */
export class EventFeed {
  readonly #kafka: Kafka
  #retryAt: Millis = -Infinity

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  /** Returns a function that sends the events after `token`. After a return or a failure, another call continues. */
  sender(token: string, send: (event: EventsEvent) => Promise<unknown>, ended: AbortSignal): () => Promise<void> {
    const { clock } = this.#kafka.deps
    let position = positionOf(token)
    let wasSupported: boolean | undefined
    const report = async (state: EventsEvent['state'], events: readonly TimelineEntry[]): Promise<void> => {
      if (events.length === 0 && wasSupported === (state !== null)) return
      wasSupported = state !== null
      await send({ at: clock.now(), state, events })
    }
    return async () => {
      if (clock.monotonic() < this.#retryAt) return report(null, [])
      // A long poll would delay the other requests of a shared client.
      const client = this.#kafka.connect(httpClientId)
      const close = (): void => client.close()
      ended.addEventListener('abort', close)
      try {
        for await (const page of recentEvents(client, position?.offset ?? 0)) {
          if (page === 'unsupported') {
            this.#retryAt = clock.monotonic() + unsupportedMs
            return await report(null, [])
          }
          const { clusterId, nextOffset: offset, events } = page
          if (position !== undefined && position.clusterId !== clusterId) throw new ReplacedClusterError()
          position = { clusterId, offset }
          // The start of the history is not an event of the cluster.
          const shown = events.filter((event) => event.kind !== 'gap' || event.offset > 0).slice(-maxRecentEvents)
          await report(
            `${offset}.${clusterId}`,
            shown.map((event) => timelineEntry(event, clock.now())),
          )
        }
      } catch (error) {
        if (!(error instanceof ReplacedClusterError)) throw error
        position = undefined
      } finally {
        ended.removeEventListener('abort', close)
        close()
      }
    }
  }
}

function positionOf(token: string): { readonly clusterId: string; readonly offset: Offset } | undefined {
  const [, offset, clusterId] = /^(\d{1,15})\.(.+)$/.exec(token) ?? []
  return clusterId === undefined ? undefined : { clusterId, offset: Number(offset) }
}
