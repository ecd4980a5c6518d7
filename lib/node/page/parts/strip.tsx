/**
 * The live view of one partition. Each bar is a replica's log, with the newest records on the right. The vertical line
 * is the high watermark, below which consumers can read. The markers underneath show each group's committed offset.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { PartitionMetrics } from '../../http/live/partition-metrics.ts'
import { partitionName, type Picture, silenceOf } from '../live/picture.ts'
import { linkTo } from '../route.ts'
import { store } from '../store.ts'
import { useAction } from './action.tsx'
import { count, duration, plural } from './text.ts'

/** The time span that the strip shows. */
const shownMs = 8000
const minRecords = 20
const shownReaders = 5

interface Sample {
  readonly at: number
  readonly end: number
}

/** The strip of one partition. */
export function Strip({ metrics, picture }: { readonly metrics: PartitionMetrics; readonly picture: Picture }) {
  const { replicas, ends, highWatermark, readers } = metrics
  const end = Math.max(0, ...Object.values(ends), highWatermark ?? 0)
  const span = useSpan({ at: picture.at, end })
  const percent = (offset: number): number => Math.min(100, Math.max(0, 100 - ((end - offset) / span) * 100))
  const position = (offset: number): string => `${percent(offset)}%`
  // Scroll the bar's pattern to the left as the log grows, so that growth is visible.
  const shift = `${-((end / span) % 1000) * 100}cqw`
  return (
    <section class="strip" data-partition={partitionName(metrics)}>
      <header>
        <h2>{partitionName(metrics)}</h2>
        <small title="Offset of the next record">{count(end)}</small>
        {store.connection !== undefined && <Explain metrics={metrics} />}
        {metrics.leader < 0 && <b class="bad">No leader: the partition is offline.</b>}
      </header>
      <div class="lanes">
        {replicas.map((id) => (
          <Lane id={id} metrics={metrics} picture={picture} percent={percent} shift={shift} key={id} />
        ))}
        <div class="marks" aria-hidden="true">
          {highWatermark !== null && (
            <i
              class="watermark"
              style={{ left: position(highWatermark) }}
              title={`High watermark ${count(highWatermark)}: earlier records are on all in-sync replicas and can be consumed`}
            />
          )}
        </div>
      </div>
      <div class="readers">
        {Object.entries(readers)
          .slice(0, shownReaders)
          .map(([group, offset]) => (
            <div key={group}>
              <a
                class={`reader ${percent(offset) < 50 ? 'early' : ''}`}
                href={linkTo('groups', group)}
                style={{ left: position(offset) }}
                title={`Group ${group} has read up to offset ${count(offset)}`}
              >
                <span>{group}</span>
              </a>
            </div>
          ))}
        {Object.keys(readers).length > shownReaders && (
          <p class="quiet">and {plural(Object.keys(readers).length - shownReaders, 'more group')}</p>
        )}
      </div>
    </section>
  )
}

/** A button that adds the reasons for past and future leader and ISR changes to the timeline. */
function Explain({ metrics: { topic, partition, leaderEpoch, isr } }: { readonly metrics: PartitionMetrics }) {
  const [isOn, setOn] = useState(false)
  const { run, problem } = useAction()
  useEffect(() => {
    if (isOn) run(() => store.explain(topic, partition))
  }, [isOn, leaderEpoch, isr.join()])
  return (
    <>
      <button
        type="button"
        class="link"
        aria-label={`explain ${topic}/${partition}`}
        title="Shows in the timeline why the leader and the in-sync replicas changed"
        disabled={isOn}
        onClick={() => setOn(true)}
      >
        explain
      </button>
      {problem}
    </>
  )
}

/** The log of one replica. */
function Lane({
  id,
  metrics: { leader, leaderEpoch, isr, ends },
  picture,
  percent,
  shift,
}: {
  readonly id: number
  readonly metrics: PartitionMetrics
  readonly picture: Picture
  readonly percent: (offset: number) => number
  readonly shift: string
}) {
  const silence = silenceOf(picture, id)
  const isOut = silence !== undefined || picture.cluster?.nodes.some((node) => node.id === id && node.fenced) === true
  const state = id === leader ? 'leader' : isr.includes(id) ? 'in sync' : 'not in sync'
  const end = ends[id]
  // Nodes are polled at different instants, so small differences between in-sync replicas are meaningless.
  const behind = state === 'not in sync' && end !== undefined ? Math.max(0, ...Object.values(ends)) - end : 0
  return (
    <div class={`lane ${isOut ? 'out' : ''}`} data-state={state}>
      <span class="who">
        node {id} <b title={id === leader ? `Leader epoch ${leaderEpoch}` : undefined}>{state}</b>
      </span>
      {end === undefined ? (
        <div class="log unknown" title="This node has not reported its log end offset since the web UI was opened" />
      ) : (
        <div class="log" title={`Ends at offset ${count(end)}`}>
          <div
            class="written"
            style={{
              marginLeft: `${percent(0)}%`,
              width: `${percent(end) - percent(0)}%`,
              backgroundPositionX: shift,
            }}
          />
        </div>
      )}
      <span class="behind">{end === undefined ? 'end unknown' : lateness(silence, behind)}</span>
    </div>
  )
}

function lateness(silence: number | undefined, behind: number): string {
  if (silence !== undefined) return `stale for ${duration(silence)}`
  return behind > 0 ? `${count(behind)} behind` : ''
}

/** Returns the width of the strip in records. It is a power of two, so that it rarely changes. */
function useSpan(now: Sample): number {
  const samples = useRef<readonly Sample[]>([])
  const kept = samples.current.filter(({ at }) => at <= now.at && now.at - at < shownMs)
  // The end offset is unknown until the first node has responded.
  if (now.end > 0 && kept.at(-1)?.at !== now.at) kept.push(now)
  samples.current = kept
  const grown = now.end - (kept[0]?.end ?? now.end)
  return 2 ** Math.ceil(Math.log2(Math.max(minRecords, grown * 1.2)))
}
