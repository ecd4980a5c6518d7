/** Formats the results of a comparison of warm clusters as Markdown. */
import { median, quantile } from './target.ts'
import { type Comparison, hasConverged, type Series } from './warm-comparison.ts'
import type { Trial } from './workloads.ts'

const format = (value: number): string =>
  Number.isFinite(value) ? value.toLocaleString('en-US', { maximumSignificantDigits: value < 1 ? 2 : 3 }) : '–'

function medianAndRange(values: readonly number[]): string {
  return `${format(median(values))} (${format(quantile(values, 0))}–${format(quantile(values, 1))})`
}

/** Formats a table whose first `textColumns` columns are aligned left, and whose other columns are aligned right. */
function table(header: readonly string[], textColumns: number, rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const alignment = `|${header.map((_, column) => (column < textColumns ? '---' : '---:')).join('|')}|`
  return [line(header), alignment, ...rows.map(line)].join('\n')
}

function resultRows({ title, series }: Comparison): readonly (readonly string[])[] {
  return Object.keys(series[0]?.warmUp[0]?.results ?? {}).map((what, row) => {
    const valueOf = (trial: Trial | undefined): number => trial?.results[what] ?? NaN
    const warm = series.map((one) => one.warm.map(valueOf))
    const [own = [], other] = warm
    const ratios = other === undefined ? [] : [own.map((value, round) => value / (other[round] ?? NaN))]
    const cold = series.map(({ warmUp }) => format(valueOf(warmUp[0])))
    return [row === 0 ? title : '', what, ...cold, ...[...warm, ...ratios].map(medianAndRange)]
  })
}

function describeWarmUp({ warmUp, warmUpSeconds, slowDisks, failedRuns }: Series): string {
  const mode =
    slowDisks.length === 0
      ? ''
      : `; only asynchronous writes in ${slowDisks.filter(Boolean).length} of ${slowDisks.length} samples`
  const repeated = failedRuns === 0 ? '' : `; ${failedRuns} failed runs were repeated`
  const outcome = hasConverged(warmUp) ? 'converged' : 'did not converge'
  return `${outcome} in ${warmUp.length} ${warmUp.length === 1 ? 'run' : 'runs'} (${warmUpSeconds.toFixed(0)} s)${mode}${repeated}`
}

/** Returns a table of the results, a table of the warm-ups, and the CPU usage of each cluster while it was idle. */
export function formatComparisons(comparisons: readonly Comparison[]): string {
  const names = comparisons[0]?.series.map(({ target }) => target.name) ?? []
  const columns = ['cold', 'warm'].flatMap((state) => names.map((name) => `${name}, ${state}`))
  const ratioColumn = names.length > 1 ? [`${names.join(' / ')}, warm`] : []
  const warmUps = comparisons.map(({ title, series }) => [title, ...series.map(describeWarmUp)])
  const idleLoads = names.toReversed().map((idleName, index) => {
    const percent = format(100 * median(comparisons.flatMap(({ series }) => series[index]?.idleLoad ?? [])))
    return `While ${names[index]} was measured, the idle ${idleName} cluster used ${percent} % of a core (median).`
  })
  return [
    table(['workload', 'result', ...columns, ...ratioColumn], 2, comparisons.flatMap(resultRows)),
    table(['warm-up', ...names], 1 + names.length, warmUps),
    ...(names.length > 1 ? [idleLoads.join('\n')] : []),
  ].join('\n\n')
}
