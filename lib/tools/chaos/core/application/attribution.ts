/** Finds the fault that affected a record, from the times at which the brokers delivered the record. */
import type { Millis } from '../../../../common/ids.ts'
import type { InputEvent } from './events.ts'
import { type Observation, type Output, placeName, type SeenFault, sentAt } from './observation.ts'

/** Returns the fault that began last before a time. An accompanying mild fault begins before its main fault. */
function lastBefore({ faults }: Observation, t: Millis): SeenFault | undefined {
  return faults.findLast((fault) => fault.t <= t)
}

/** Returns the first fault that was not over at a time. */
function firstFrom({ faults }: Observation, t: Millis): SeenFault | undefined {
  return faults.find(({ healedAt, isCompanion }) => healedAt >= t && !isCompanion) ?? faults.at(-1)
}

function endsProcess({ kind }: SeenFault): boolean {
  return /(^app-|:)(kill|stop)$/.test(kind)
}

function isStopping({ processes }: Observation, t: Millis): boolean {
  return processes.findLast((event) => event.t <= t)?.what === 'stopping'
}

/** Returns the fault that interrupted the processing of a record, or after which the application skipped it. */
export function faultInFlight(seen: Observation, input: InputEvent): SeenFault | undefined {
  const [deliveredAt] = seen.deliveriesOf(input)
  if (deliveredAt !== undefined) {
    const next = firstFrom(seen, deliveredAt)
    const commit = seen.commits.get(placeName(input))?.find(({ offset }) => offset > input.offset)
    // A record may wait in a backlog through several faults, and then be skipped by the shutdown.
    if (commit !== undefined && isStopping(seen, commit.t)) return firstFrom(seen, commit.t)
    // A record may also be fetched again after several faults, and be lost in a fault that follows its last delivery.
    const lastAt = seen.deliveriesOf(input).findLast((t) => t <= (commit?.t ?? -1)) ?? deliveredAt
    const latest = commit && lastBefore(seen, commit.t)
    if (lastAt > deliveredAt && latest !== undefined && latest.t >= lastAt) return latest
    // If the record was committed before the next fault began, that fault explains the loss only if it ends the
    // process. Otherwise, blame the previous fault, which the application was still handling.
    if (next === undefined || commit === undefined || commit.t >= next.t || endsProcess(next)) return next
    return lastBefore(seen, commit.t) ?? next
  }
  const skip = seen.deliveries.get(placeName(input))?.find(({ offset }) => offset > input.offset)
  return skip === undefined ? firstFrom(seen, sentAt(input)) : lastBefore(seen, skip.t)
}

/** Returns the fault after which a record was delivered again, or else the fault that affected its first output. */
export function faultOfDuplicate(
  seen: Observation,
  input: InputEvent,
  first: Output,
  second: Output,
): SeenFault | undefined {
  const again = seen.deliveriesOf(input).findLast((t, index) => index > 0 && t <= second.to)
  if (again !== undefined && again >= first.from) return lastBefore(seen, again)
  const met = firstFrom(seen, first.from)
  return met !== undefined && met.t <= (second.record?.t ?? second.to) ? met : lastBefore(seen, second.to)
}
