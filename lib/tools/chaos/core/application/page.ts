/** Renders the HTML report of a run: a timeline of its faults, processes and results, and the findings. */
import type { Millis } from '../../../../common/ids.ts'
import { isCrashPoint } from './crash-points.ts'
import type { Observation } from './observation.ts'

interface Bar {
  readonly from: Millis
  readonly to: Millis
  readonly text: string
  readonly tone: string
}

const width = 1000
const laneHeight = 26

/** Renders a complete HTML document without scripts. `lines` is the verdict as text. */
export function runPage(seen: Observation, lines: readonly string[]): string {
  const end = seen.judged?.t ?? 0
  const lanes: readonly (readonly [name: string, bars: readonly Bar[]])[] = [
    ...processLanes(seen, end),
    ...pointLanes(seen, end),
    ...nodeLanes(seen, end),
  ]
  const title = `${seen.begun?.name ?? 'application'}, seed ${seen.begun?.seed ?? '?'}`
  const x = (t: Millis): string => ((Math.max(0, t) / Math.max(1, end)) * width).toFixed(1)
  const drawn = lanes.map(([name, bars], index) => {
    const y = 140 + index * laneHeight
    const rectangles = bars.map(
      ({ from, to, text, tone }) =>
        `<rect x="${x(from)}" y="${y}" width="${Math.max(2, Number(x(to)) - Number(x(from)))}" height="18" class="${tone}"><title>${escapeHtml(text)}</title></rect>`,
    )
    return `${rectangles.join('')}<text x="${width + 8}" y="${y + 14}">${escapeHtml(name)}</text>`
  })
  const seconds = Array.from({ length: Math.floor(end / 10_000) + 1 }, (_, index) => index * 10)
  const height = 150 + lanes.length * laneHeight
  const scale = seconds.map((second) => `<text x="${x(second * 1000)}" y="${height + 10}">${second} s</text>`)
  return `<!doctype html><html lang="en"><meta charset="utf-8"><title>${escapeHtml(title)}</title>
<style>${styles}</style><h1>${escapeHtml(title)}</h1><pre>${escapeHtml(lines.join('\n'))}</pre>
<svg viewBox="0 0 ${width + 140} ${height + 20}">${renderCurve(seen, end)}${drawn.join('\n')}${scale.join('')}</svg></html>
`
}

const styles = `
body { font: 15px system-ui, sans-serif; margin: 2em auto; max-width: 1200px; color: #222; background: #fff }
pre { white-space: pre-wrap; background: #f4f4f4; padding: 1em }
svg { width: 100%; font-size: 12px } text { fill: currentColor }
.up { fill: #8bc48b } .paused { fill: #e8c060 } .fault { fill: #d9705f } .results { fill: none; stroke: #3a6ea5; stroke-width: 1.5 }
@media (prefers-color-scheme: dark) { body { color: #ddd; background: #1b1b1b } pre { background: #2a2a2a } }`

/** Renders the results-per-second graph. */
function renderCurve(seen: Observation, end: Millis): string {
  const seconds = seen.outputTimes().map((t) => Math.floor(t / 1000))
  const counts = Array.from({ length: Math.ceil(end / 1000) + 1 }, () => 0)
  for (const second of seconds) counts[second] = (counts[second] ?? 0) + 1
  const peak = Math.max(1, ...counts)
  const points = counts.map(
    (count, second) =>
      `${((second * 1000 * width) / Math.max(1, end)).toFixed(1)},${(120 - (count / peak) * 100).toFixed(1)}`,
  )
  return `<polyline class="results" points="${points.join(' ')}"/><text x="${width + 8}" y="30">results per second, peak ${peak}</text>`
}

function processLanes({ begun, processes }: Observation, end: Millis): (readonly [string, readonly Bar[]])[] {
  return Array.from({ length: begun?.processes ?? 0 }, (_, index) => {
    const events = processes.filter(({ instance }) => instance === index + 1)
    const bars = events.flatMap(({ t, what }, eventIndex): readonly Bar[] => {
      if (what !== 'started' && what !== 'resumed' && what !== 'paused') return []
      const next = events[eventIndex + 1]
      const tone = what === 'paused' ? 'paused' : 'up'
      return [{ from: t, to: next?.t ?? end, text: next === undefined ? what : `${what}, then ${next.what}`, tone }]
    })
    return [`process ${index + 1}`, bars] as const
  })
}

function pointLanes({ faults }: Observation, end: Millis): (readonly [string, readonly Bar[]])[] {
  const bars = faults
    .filter(({ kind }) => isCrashPoint(kind))
    .map(({ t, healedAt, kind }) => ({ from: t, to: Math.min(healedAt, end), text: kind, tone: 'fault' }))
  return bars.length === 0 ? [] : [['crash points', bars]]
}

function nodeLanes({ faults }: Observation, end: Millis): (readonly [string, readonly Bar[]])[] {
  const nodes = [...new Set(faults.flatMap((fault) => fault.nodes))].sort((a, b) => a - b)
  return nodes.map((node) => {
    const nodeFaults = faults.filter((fault) => fault.nodes.includes(node))
    return [
      `node ${node}`,
      nodeFaults.map(({ t, healedAt, kind }) => ({ from: t, to: Math.min(healedAt, end), text: kind, tone: 'fault' })),
    ] as const
  })
}

function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')
}
