/** Draws a time series with uPlot, in the colours of the current theme, and marks events on it. */
import uPlot from 'uplot'
import type { Mark } from '../live/moments.ts'
import { time } from '../parts/text.ts'

const height = 148
/** The room above the lines for the labels of the markers. */
const labelPixels = 18
const clockAxis = { format: time, steps: [10, 15, 30, 60, 120, 180, 300] }

/** The settings of a plot. `current` is called for each drawing, so its results may change. */
export interface PlotSettings {
  readonly lines: number
  readonly formatAxis: (value: number) => string
  /** The labels of the times, and the possible seconds between them. By default, they show the time of day. */
  readonly timeAxis?: { readonly format: (at: number) => string; readonly steps: readonly number[] }
  /** The width of the axis of the values. */
  readonly axisPixels?: number
  readonly current: () => { readonly range: readonly [number, number]; readonly marks: readonly Mark[] }
  /** Called with the index of the point under the pointer, or with undefined when the pointer leaves. */
  readonly onHover: (index: number | undefined) => void
}

/** Creates a plot that fills the width of `host`. The caller must call `close`. */
export function createPlot(host: HTMLElement, settings: PlotSettings) {
  const { lines, formatAxis, current, onHover, timeAxis = clockAxis, axisPixels = 52 } = settings
  const incrs = timeAxis.steps.map((seconds) => seconds * 1000)
  const color = (name: string) => () => colorOf(host, name)
  const axis = { stroke: color('quiet'), font: `11px ${getComputedStyle(host).fontFamily}`, ticks: { show: false } }
  const series = Array.from({ length: lines }, (_, index): uPlot.Series => ({
    stroke: color(`series-${index}`),
    width: 1.75,
    points: { show: (plot) => plot.data[0].length === 1, size: 6 },
    ...(index === 0 && { fill: color('series-fill') }),
  }))
  const options: uPlot.Options = {
    width: host.clientWidth,
    height,
    padding: [labelPixels, 26, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    scales: {
      x: { time: false, range: () => [...current().range] },
      y: { range: (_, __, max) => [0, uPlot.rangeNum(0, Math.max(max ?? 0, 1), 0.1, true)[1]] },
    },
    axes: [
      { ...axis, size: 24, space: 70, incrs, grid: { show: false }, values: (_, ticks) => ticks.map(timeAxis.format) },
      {
        ...axis,
        size: axisPixels,
        space: 28,
        grid: { stroke: color('line'), width: 1 },
        values: (_, ticks) => ticks.map(formatAxis),
      },
    ],
    series: [{}, ...series],
    hooks: {
      draw: [(plot) => drawMarks(plot, host, current().marks)],
      setCursor: [({ cursor }) => onHover(cursor.idx ?? undefined)],
    },
  }
  const plot = new uPlot(options, [[], ...series.map(() => [])], host)
  const resizing = new ResizeObserver(() => plot.setSize({ width: host.clientWidth, height }))
  resizing.observe(host)
  const scheme = matchMedia('(prefers-color-scheme: dark)')
  const redraw = (): void => plot.redraw()
  scheme.addEventListener('change', redraw)
  return {
    show: (data: uPlot.AlignedData): void => plot.setData(data),
    close: (): void => {
      scheme.removeEventListener('change', redraw)
      resizing.disconnect()
      plot.destroy()
    },
  }
}

/** Resolves a colour of the theme, because a canvas understands neither variables nor `light-dark()`. */
function colorOf(host: HTMLElement, name: string): string {
  host.style.color = `var(--${name})`
  return getComputedStyle(host).color
}

const markColors = { bad: 'bad', good: 'good', plain: 'quiet' } as const

/** The marker of one or several events that are too close to each other to be told apart. */
interface Marker {
  readonly x: number
  readonly tone: Mark['tone']
  readonly labels: Set<string>
}

const minMarkerPixels = 8

/** Groups the visible events into markers, faults first. */
function markersOf(plot: uPlot, marks: readonly Mark[]): readonly Marker[] {
  const markers: Marker[] = []
  for (const { at, mark, tone } of marks.toSorted((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'))) {
    const x = Math.round(plot.valToPos(at, 'x', true))
    if (mark === undefined || x < plot.bbox.left || x > plot.bbox.left + plot.bbox.width) continue
    const near = markers.find((marker) => Math.abs(marker.x - x) < minMarkerPixels * devicePixelRatio)
    if (near === undefined) markers.push({ x, tone, labels: new Set([mark]) })
    else near.labels.add(mark)
  }
  return markers
}

/** Draws a dashed line for each marker, and its label unless that would overlap an earlier one. */
function drawMarks(plot: uPlot, host: HTMLElement, marks: readonly Mark[]): void {
  const { ctx, bbox } = plot
  const taken: (readonly [left: number, right: number])[] = []
  ctx.save()
  ctx.font = `500 ${10.5 * devicePixelRatio}px ${getComputedStyle(host).fontFamily}`
  ctx.textAlign = 'left'
  ctx.textBaseline = 'bottom'
  ctx.lineWidth = devicePixelRatio
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio])
  for (const { x, tone, labels } of markersOf(plot, marks)) {
    ctx.strokeStyle = ctx.fillStyle = colorOf(host, markColors[tone])
    ctx.beginPath()
    ctx.moveTo(x, bbox.top)
    ctx.lineTo(x, bbox.top + bbox.height)
    ctx.stroke()
    const label = [...labels].slice(0, 2).join(', ')
    const { width } = ctx.measureText(label)
    const left = Math.max(bbox.left, Math.min(x - width / 2, ctx.canvas.width - width - 2))
    if (taken.some(([from, to]) => left < to + 6 && left + width > from - 6)) continue
    taken.push([left, left + width])
    ctx.fillText(label, left, bbox.top - 3)
  }
  ctx.restore()
}
