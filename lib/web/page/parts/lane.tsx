/** The drawing of a replicated log, which the partitions and the metadata quorum share. */

/** The role of a replica. */
export type LaneState = 'leader' | 'in sync' | 'not in sync' | 'follower' | 'observer' | 'unknown'

/** Maps the newest `span` offsets below `end` to the width of a lane. */
export interface Scale {
  readonly end: number
  readonly span: number
}

/** Returns the position of an offset in percent. */
export function percentOf({ end, span }: Scale, offset: number): number {
  return Math.min(100, Math.max(0, 100 - ((end - offset) / span) * 100))
}

/** The log of one replica, with the newest records on the right. `end` is undefined if it is unknown. */
export function Lane({
  id,
  state,
  isOut,
  end,
  scale,
  note,
}: {
  readonly id: number
  readonly state: LaneState
  readonly isOut: boolean
  readonly end: number | undefined
  readonly scale: Scale
  readonly note: string
}) {
  const start = percentOf(scale, 0)
  // Scroll the bar's pattern to the left as the log grows, so that growth is visible.
  const shift = `${-((scale.end / scale.span) % 1000) * 100 - start}cqw`
  return (
    <div class={`lane ${isOut ? 'out' : ''}`} data-state={state} data-end={end}>
      <span class="who">
        node {id} <b>{state}</b>
      </span>
      <div class={`log ${end === undefined ? 'unknown' : ''}`}>
        {end !== undefined && (
          <div
            class="written"
            style={{ marginLeft: `${start}%`, width: `${percentOf(scale, end) - start}%`, backgroundPositionX: shift }}
          />
        )}
      </div>
      <span class="behind">{note}</span>
    </div>
  )
}

/** The vertical line at the high watermark, drawn across all lanes. */
export function Watermark({ scale, offset }: { readonly scale: Scale; readonly offset: number }) {
  return (
    <div class="marks" aria-hidden="true">
      <i class="watermark" style={{ left: `${percentOf(scale, offset)}%` }} />
    </div>
  )
}
