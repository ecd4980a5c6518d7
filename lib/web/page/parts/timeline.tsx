/** The timeline of cluster events, with controls for rewinding the live view. */
import { maxRecentEvents } from '../../../client/events/event-text.ts'
import { useStore } from '../store.ts'
import { saveFile } from '../save.ts'
import { Events } from './events.tsx'
import { Empty } from './layout.tsx'
import { time } from './text.ts'

/** The distance that an arrow key moves the slider. */
const sliderStepMs = 200

/** A slider over the recording, and the list of events, newest first. */
export function Timeline() {
  const { recording, moments, shownAt, connection, picture, show } = bound(useStore())
  const { from, to } = recording.range
  const past = moments.filter(({ at }) => at <= (shownAt ?? to)).sort((a, b) => a.at - b.at)
  // The slider can only take whole steps, so its end is rounded up.
  const end = from + Math.ceil((to - from) / sliderStepMs) * sliderStepMs
  return (
    <section class="card timeline" aria-label="Timeline">
      <header>
        <h2>Timeline</h2>
      </header>
      <div class="controls">
        <input
          type="range"
          aria-label="Time"
          min={from}
          max={end}
          step={sliderStepMs}
          value={shownAt ?? end}
          aria-valuetext={time(shownAt ?? to)}
          onInput={({ currentTarget }) => {
            const position = Number(currentTarget.value)
            show(position >= end && connection !== undefined ? undefined : Math.min(position, to))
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
      <Events moments={past.slice(-maxRecentEvents)} rewindTo={(at) => (at < from ? undefined : () => show(at))} />
      {past.length === 0 && (
        <Empty icon="live" title="Nothing has happened yet">
          {connection?.canInjectFaults === true ? 'Kill a node and see who takes over.' : undefined}
        </Empty>
      )}
    </section>
  )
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
