/** A list of cluster events. */
import type { Moment } from '../live/moments.ts'
import { shortMoment } from './text.ts'

/** Lists events, newest first. `rewindTo` returns the action for a click on an event's time, if there is one. */
export function Events({
  moments,
  rewindTo,
}: {
  readonly moments: readonly Moment[]
  readonly rewindTo?: (at: number) => (() => void) | undefined
}) {
  return (
    <ol class="events" aria-live="polite" aria-label="Events" tabIndex={0}>
      {moments.toReversed().map(({ at, text, tone, partition }, index) => {
        const rewind = rewindTo?.(at)
        const stamp = <time>{shortMoment(at)}</time>
        return (
          <li key={`${at} ${moments.length - index}`} data-tone={tone}>
            <span>
              {partition !== undefined && <b>{partition}: </b>}
              {text}
            </span>
            {rewind === undefined ? (
              stamp
            ) : (
              <button type="button" class="link" onClick={rewind} title="Show this moment">
                {stamp}
              </button>
            )}
          </li>
        )
      })}
    </ol>
  )
}
