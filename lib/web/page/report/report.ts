/** The script of a chaos report, which draws the same charts as the web UI. */
import { reportAxisPixels, type ReportChart } from '../../../common/chaos-charts.ts'
import { duration } from '../../../common/quantities.ts'
import { createPlot } from '../charts/plot.ts'
import { compact } from '../parts/text.ts'

for (const host of document.querySelectorAll<HTMLElement>('[data-chart]')) {
  const { unit, durationMs, points } = JSON.parse(host.dataset['chart'] ?? '') as ReportChart
  const format = unit === 'ms' ? duration : compact
  createPlot(host, {
    lines: 1,
    formatAxis: format,
    timeAxis: { format: (ms) => `${ms / 1000} s`, steps: [1, 2, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800] },
    axisPixels: reportAxisPixels,
    current: () => ({ range: [0, durationMs], marks: [] }),
    onHover: (index) => {
      const point = points[index ?? -1]
      host.title = point === undefined ? '' : `${point[0] / 1000} s: ${format(point[1])}`
    },
  }).show([points.map(([at]) => at), points.map(([, value]) => value)])
}
