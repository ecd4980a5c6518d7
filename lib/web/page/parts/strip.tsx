/**
 * The live view of one partition. Each bar is a replica's log, with the newest records on the right. The vertical line
 * is the high watermark, below which consumers can read. The markers underneath show each group's committed offset.
 */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { PartitionMetrics } from '../../http/live/partition-metrics.ts'
import { drawnOffsets } from '../live/drawn-offsets.ts'
import { partitionName, type Picture, silenceOf } from '../live/picture.ts'
import { linkTo } from '../route.ts'
import { store } from '../store.ts'
import { useAction } from './action.tsx'
import { Badge } from './badge.tsx'
import { Lane, percentOf, type Scale, Watermark } from './lane.tsx'
import { count, duration, plural } from './text.ts'
import { nodeHealthOf } from '../live/health.ts'

/** The time span that the strip shows. */
const shownMs = 8000
const minRecords = 20
const shownReaders = 3

interface Sample {
  readonly at: number
  readonly end: number
}

/** The strip of one partition. */
export function Strip({
  metrics: reported,
  picture,
}: {
  readonly metrics: PartitionMetrics
  readonly picture: Picture
}) {
  const metrics = drawnOffsets(reported)
  const { leader, replicas, isr, ends, highWatermark, readers } = metrics
  const end = Math.max(0, ...Object.values(ends), highWatermark ?? 0)
  const scale = { end, span: useSpan({ at: picture.at, end }) }
  return (
    <section class="card strip" data-partition={partitionName(metrics)}>
      <header>
        <h3>{partitionName(metrics)}</h3>
        {leader < 0 ? (
          <Badge tone="bad">offline: no leader</Badge>
        ) : picture.assessment?.isCurrent === false ? (
          <Badge>
            last known: {isr.length} of {replicas.length} in sync
          </Badge>
        ) : (
          <Badge tone={isr.length < replicas.length ? 'warn' : 'good'}>
            {isr.length} of {replicas.length} in sync
          </Badge>
        )}
        <small title="Offset of the next record">{count(end)}</small>
        {store.connection !== undefined && <Explain metrics={metrics} />}
      </header>
      <div class="lanes">
        {replicas
          .toSorted((a, b) => a - b)
          .map((id) => (
            <Replica id={id} metrics={metrics} picture={picture} scale={scale} key={id} />
          ))}
        {highWatermark !== null && <Watermark scale={scale} offset={highWatermark} />}
      </div>
      <Readers readers={Object.entries(readers)} scale={scale} />
    </section>
  )
}

/** The markers at the committed offsets of the groups. */
function Readers({
  readers,
  scale,
}: {
  readonly readers: readonly (readonly [string, number])[]
  readonly scale: Scale
}) {
  return (
    <div class="readers">
      {readers.slice(0, shownReaders).map(([group, offset]) => (
        <div key={group}>
          <a
            class={`reader ${percentOf(scale, offset) < 50 ? 'early' : ''}`}
            href={linkTo('groups', group)}
            style={{ left: `${percentOf(scale, offset)}%` }}
            title={`Group ${group} has read up to offset ${count(offset)}`}
          >
            <span>{group}</span>
          </a>
        </div>
      ))}
      {readers.length > shownReaders && <p class="quiet">and {plural(readers.length - shownReaders, 'more group')}</p>}
    </div>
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
        Explain
      </button>
      {problem}
    </>
  )
}

function Replica({
  id,
  metrics: { leader, isr, ends },
  picture,
  scale,
}: {
  readonly id: number
  readonly metrics: PartitionMetrics
  readonly picture: Picture
  readonly scale: Scale
}) {
  const silence = silenceOf(picture, id)
  const isOut =
    silence !== undefined ||
    nodeHealthOf(picture, id).tone === 'bad' ||
    picture.cluster?.nodes.some((node) => node.id === id && node.fenced) === true
  const state = id === leader ? 'leader' : isr.includes(id) ? 'in sync' : 'not in sync'
  const end = ends[id]
  // Nodes are polled at different instants, so small differences between in-sync replicas are meaningless.
  const behind = state === 'not in sync' && end !== undefined ? scale.end - end : 0
  return (
    <Lane {...{ id, state, isOut, end, scale }} note={end === undefined ? 'end unknown' : lateness(silence, behind)} />
  )
}

function lateness(silence: number | undefined, behind: number): string {
  if (behind > 0) return `${count(behind)} behind`
  return silence === undefined ? '' : `stale for ${duration(silence)}`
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
