/** The charts of throughput, produce latency and consumer lag. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { historyMs, type TrafficCounts } from '../../../common/traffic.ts'
import type { LagPoint } from '../../http/live/lag-history.ts'
import { usePolled } from '../parts/action.tsx'
import { compact, count, perSecond, time } from '../parts/text.ts'
import { store } from '../store.ts'
import { createPlot, type PlotSettings } from './plot.ts'
import type { Traffic } from './use-traffic.ts'

const minRangeMs = 60_000
const lagRefreshMs = 5000
/**
 * The lag chart shows a gap between samples that are further apart than this. Such gaps occur because lag is sampled
 * only while the web UI is open.
 */
const lagGapMs = 150_000

/** A time with the value of each line. Unknown values are null. */
type Row = readonly [at: number, ...values: (number | null)[]]

interface ChartProps {
  readonly title: string
  readonly labels: readonly string[]
  readonly rows: readonly Row[] | undefined
  readonly format: (value: number | null | undefined) => string
  readonly formatAxis: (value: number) => string
  readonly traffic: Traffic
  readonly problem: string | undefined
}

/** A chart. Its legend shows the latest values, or those under the pointer. */
function Chart({ title, labels, rows, format, formatAxis, traffic, problem }: ChartProps) {
  const host = useRef<HTMLDivElement>(null)
  const plot = useRef<ReturnType<typeof createPlot> | undefined>(undefined)
  const [hovered, setHovered] = useState<number>()
  // All charts of a view cover the same period, so that their markers line up.
  const to = store.recording.picture.at
  const oldest = Math.min(traffic.points?.[0]?.at ?? rows?.[0]?.[0] ?? to, to - minRangeMs)
  const latest = useRef<ReturnType<PlotSettings['current']>>({ range: [0, 0], marks: [] })
  latest.current = { range: [Math.max(oldest, to - historyMs), to], marks: traffic.marks }
  useEffect(() => {
    if (host.current === null) return undefined
    const settings = { lines: labels.length, formatAxis, current: () => latest.current, onHover: setHovered }
    plot.current = createPlot(host.current, settings)
    return plot.current.close
  }, [])
  useEffect(() => {
    const columns = labels.map((_, line) => (rows ?? []).map((row) => row[line + 1] ?? null))
    plot.current?.show([(rows ?? []).map(([at]) => at), ...columns])
  }, [rows, traffic.marks, to === 0])
  const row = rows?.at(hovered ?? -1)
  return (
    <section class="card chart" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <small>{hovered !== undefined && row !== undefined && time(row[0])}</small>
      </header>
      <dl>
        {labels.map((label, line) => (
          <div key={label} data-line={line}>
            <dt>{label}</dt>
            <dd>{format(row?.[line + 1])}</dd>
          </div>
        ))}
      </dl>
      <div class="plot" ref={host} role="img" aria-label={`Chart: ${title}`} />
      {problem !== undefined && rows === undefined && <p class="unavailable">{problem}</p>}
    </section>
  )
}

function useRows({ points }: Traffic, values: (counts: TrafficCounts, seconds: number) => readonly (number | null)[]) {
  return useMemo(
    () => points?.map(({ at, counts, seconds }): Row => [at, ...(counts === null ? [] : values(counts, seconds))]),
    [points],
  )
}

/** The records that clients produce and consume per second. */
export function ThroughputChart({ traffic }: { readonly traffic: Traffic }) {
  const rows = useRows(traffic, ({ recordsIn, recordsOut }, seconds) => [recordsIn / seconds, recordsOut / seconds])
  const shown = { rows, traffic, problem: traffic.problem, format: perSecond, formatAxis: compact }
  return <Chart title="Records per second" labels={['Produced', 'Consumed']} {...shown} />
}

function latency(ms: number | null | undefined): string {
  if (ms === null || ms === undefined) return '–'
  return ms < 1000 ? `${Number(ms.toPrecision(ms < 100 ? 2 : 3))} ms` : `${compact(ms / 1000)} s`
}

/** The time that brokers take to acknowledge a batch, which includes the wait for replication. */
export function LatencyChart({ traffic }: { readonly traffic: Traffic }) {
  const rows = useRows(traffic, ({ batches, totalLatencyMs, maxLatencyMs }) =>
    batches === 0 ? [] : [totalLatencyMs / batches, maxLatencyMs],
  )
  const shown = { rows, traffic, problem: traffic.problem, format: latency, formatAxis: latency }
  return <Chart title="Produce latency" labels={['Average', 'Maximum']} {...shown} />
}

/** The lag of one group, of all groups in one topic, or of all groups. */
export function LagChart({
  traffic,
  scope = {},
}: {
  readonly traffic: Traffic
  readonly scope?: { readonly group: string } | { readonly topic: string } | Record<string, never>
}) {
  const path = `/api/lags/history?${new URLSearchParams(scope).toString()}`
  const { data, problem } = usePolled<{ readonly points: readonly LagPoint[] }>(path, lagRefreshMs)
  const rows = useMemo(
    () =>
      data?.points.flatMap(([at, lag], index): Row[] =>
        at - (data.points[index - 1]?.[0] ?? at) > lagGapMs ? [[at - 1], [at, lag]] : [[at, lag]],
      ),
    [data],
  )
  const labels = ['group' in scope ? 'Unread records' : 'Unread records, all groups']
  return <Chart title="Consumer lag" format={count} formatAxis={compact} {...{ labels, rows, traffic, problem }} />
}

/** All three charts, for the cluster or for one topic. */
export function Charts({ traffic, topic }: { readonly traffic: Traffic; readonly topic?: string }) {
  return (
    <div>
      <div class={topic === undefined ? 'charts' : 'charts stacked'}>
        <ThroughputChart traffic={traffic} />
        <LatencyChart traffic={traffic} />
        <LagChart traffic={traffic} scope={topic === undefined ? {} : { topic }} />
      </div>
      <p class="footnote">Lag is recorded while the web UI is open. {traffic.gaps}</p>
    </div>
  )
}
