/** The timeline of cluster events, with controls for rewinding the live view. */
import type { Picture } from '../live/picture.ts'
import { useStore } from '../store.ts'
import { saveFile } from '../save.ts'
import { time } from './text.ts'

const shownMoments = 100
/** The distance that an arrow key moves the slider. */
const sliderStepMs = 200

/** A slider over the recording, and the list of events, newest first. */
export function Timeline() {
  const { recording, moments, shownAt, connection, picture, show } = bound(useStore())
  const { from, to } = recording.range
  const past = moments.filter(({ at }) => at <= (shownAt ?? to)).slice(-shownMoments)
  return (
    <section class="timeline">
      <div class="controls">
        <input
          type="range"
          aria-label="Time"
          min={from}
          max={to}
          step={sliderStepMs}
          value={shownAt ?? to}
          aria-valuetext={time(shownAt ?? to)}
          onInput={({ currentTarget }) => {
            const position = Number(currentTarget.value)
            show(position > to - sliderStepMs && connection !== undefined ? undefined : position)
          }}
        />
        <output aria-live="off">{picture.at === 0 ? '' : time(shownAt ?? to)}</output>
        {connection === undefined ? (
          <Play />
        ) : (
          <>
            <button type="button" disabled={shownAt === undefined} onClick={() => show(undefined)}>
              Now
            </button>
            <button
              type="button"
              title="Saves the last few minutes as an HTML file that plays without a server"
              onClick={() => void saveFile()}
            >
              Save
            </button>
          </>
        )}
      </div>
      <ol aria-live="polite" aria-label="Events">
        {past.toReversed().map(({ at, text, tone, partition }, index) => (
          <li key={`${at} ${past.length - index}`} data-tone={tone}>
            <button type="button" onClick={() => show(at)} title="Show this moment">
              <time>{time(at)}</time>
            </button>{' '}
            {partition !== undefined && <b>{partition}: </b>}
            {text}
          </li>
        ))}
      </ol>
      {past.length === 0 && <p class="quiet">{emptyTimelineText(picture, connection?.canInjectFaults === true)}</p>}
    </section>
  )
}

/** Returns the text to show while the timeline is empty. */
function emptyTimelineText({ cluster }: Picture, canInjectFaults: boolean): string {
  const down = cluster?.nodes.filter(({ fenced }) => fenced).map(({ id }) => id) ?? []
  if (down.length > 0) return `Node ${down.join(', ')} was already down when the web UI was opened.`
  return `Nothing has happened yet.${canInjectFaults ? ' Kill a node and see who takes over.' : ''}`
}

function bound(store: ReturnType<typeof useStore>) {
  const { recording, moments, shownAt, connection, picture } = store
  return { recording, moments, shownAt, connection, picture, show: (at: number | undefined) => store.show(at) }
}

function Play() {
  const store = useStore()
  const play = (): void => {
    const { from, to } = store.recording.range
    const isAtEnd = (store.shownAt ?? to) >= to
    const start = isAtEnd ? from : (store.shownAt ?? from)
    const startedAt = performance.now()
    const step = (): void => {
      const position = start + performance.now() - startedAt
      store.show(Math.min(position, to))
      if (position < to) requestAnimationFrame(step)
    }
    step()
  }
  return (
    <button type="button" onClick={play}>
      Play
    </button>
  )
}
