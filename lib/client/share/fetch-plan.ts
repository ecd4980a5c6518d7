/**
 * Divides a share consumer's free handlers among the brokers. A fetch reserves the handlers for its records, so a long
 * wait on an idle broker would starve a broker that has records. A waiting fetch also delays later acknowledgements to
 * the same broker.
 */
import type { Millis } from '../../common/ids.ts'
import type { FetchLimits } from './share-session.ts'

/** The state of a broker that leads assigned partitions, as far as it affects the fetch plan. */
export interface FetchSource {
  /** Whether a fetch can be sent now. */
  readonly isReady: boolean
  /** Whether the last fetch returned records. */
  readonly isProductive: boolean
  readonly fetchedAt: Millis
  readonly hasPendingAcks: boolean
  readonly holdsRecords: boolean
  readonly lockDurationMs: Millis
}

/** The state of the whole consumer. */
export interface FetchDemand {
  readonly now: Millis
  readonly freeHandlers: number
  /** When the consumer last received a record. */
  readonly receivedAt: Millis
  readonly maxWaitMs: Millis
}

const minWaitMs: Millis = 5

/** While another broker has records, an idle broker is asked at this interval, without waiting. */
export const probeIntervalMs: Millis = 50

/** Returns the fetches to send now. Brokers take turns if there are more of them than free handlers. */
export function planFetches<S extends FetchSource>(sources: readonly S[], demand: FetchDemand): Map<S, FetchLimits> {
  const { now, freeHandlers, receivedAt, maxWaitMs } = demand
  const productive = sources.filter(({ isProductive }) => isProductive).length
  const due = sources
    .filter(({ isReady }) => isReady)
    .filter(({ isProductive, fetchedAt }) => isProductive || productive === 0 || now - fetchedAt >= probeIntervalMs)
    .sort((a, b) => a.fetchedAt - b.fetchedAt)
  // The wait grows with the time since the last record: latency matters less for an idle consumer, and longer waits
  // save requests.
  const patienceMs = Math.max(minWaitMs, (now - receivedAt) / 4)
  const waitOf = (source: S): Millis => {
    if (productive > Number(source.isProductive)) return 0
    if (source.hasPendingAcks) return minWaitMs
    if (sources.length === 1 && !source.holdsRecords) return maxWaitMs
    return Math.min(
      patienceMs,
      source.lockDurationMs / 4,
      freeHandlers < due.length ? maxWaitMs / due.length : Infinity,
    )
  }
  const plan = new Map<S, FetchLimits>()
  let free = freeHandlers
  for (const [index, source] of due.entries()) {
    if (free <= 0) break
    const maxRecords = Math.ceil(free / (due.length - index))
    plan.set(source, { maxRecords, maxWaitMs: Math.ceil(Math.min(maxWaitMs, waitOf(source))) })
    free -= maxRecords
  }
  return plan
}

/**
 * The interval at which a busy consumer checks whether another consumer has taken a suspected poison record. The
 * consumer can fetch that record only after all its handlers have finished.
 */
export const suspectPollMs: Millis = 500

/**
 * A fetch that acquires nothing. It opens the session's partitions, and reports whether they have a suspected poison
 * record.
 */
export const emptyFetch: FetchLimits = { maxRecords: 0, maxWaitMs: 0 }

/**
 * Returns the fetches to send while brokers have suspects: records that were in progress during repeated crashes. The
 * consumer lets its handlers finish and then takes one record, so that another crash can have only one cause.
 */
export function planSuspectFetches<S extends FetchSource>(
  sources: readonly S[],
  { now, isIdle }: { readonly now: Millis; readonly isIdle: boolean },
): Map<S, FetchLimits> {
  const ready = sources.filter(({ isReady }) => isReady).sort((a, b) => a.fetchedAt - b.fetchedAt)
  if (isIdle)
    return new Map(ready.slice(0, 1).map((source) => [source, { maxRecords: 1, maxWaitMs: minWaitMs, isAlone: true }]))
  return new Map(
    ready.filter(({ fetchedAt }) => now - fetchedAt >= suspectPollMs).map((source) => [source, emptyFetch]),
  )
}
