/** Formats the results of a comparison of warm clusters as Markdown. */
import { median, quantile } from './target.ts'
import { type Comparison, type Series, wasWarm } from './warm-comparison.ts'

export const format = (value: number): string =>
  Number.isFinite(value) ? value.toLocaleString('en-US', { maximumSignificantDigits: value < 1 ? 2 : 3 }) : '–'

export function medianAndRange(values: readonly number[]): string {
  if (!values.some(Number.isFinite)) return format(NaN)
  return `${format(median(values))} (${format(quantile(values, 0))}–${format(quantile(values, 1))})`
}

/** Formats a table whose first `textColumns` columns are aligned left, and whose other columns are aligned right. */
export function table(header: readonly string[], textColumns: number, rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const alignment = `|${header.map((_, column) => (column < textColumns ? '---' : '---:')).join('|')}|`
  return [line(header), alignment, ...rows.map(line)].join('\n')
}

export const valuesOf = ({ warm }: Series, what: string): number[] => warm.map(({ results }) => results[what] ?? NaN)

/** Returns the ratio of each round, because the machine's speed varies between rounds. */
export function ratiosOf(own: Series, other: Series, what: string): number[] {
  return valuesOf(own, what).map((value, round) => value / valuesOf(other, what)[round])
}

function resultRows({ title, series }: Comparison): readonly (readonly string[])[] {
  const [own, ...others] = series
  return Object.keys(own.warm[0]?.results ?? {}).map((what, row) => [
    row === 0 ? title : '',
    what,
    ...series.map(({ warmUp }) => format(warmUp[0]?.results[what] ?? NaN)),
    ...series.map((one) => medianAndRange(valuesOf(one, what))),
    ...others.map((other) => medianAndRange(ratiosOf(own, other, what))),
  ])
}

function describeWarmUp(series: Series): string {
  const { warmUp, warmUpSeconds, slowDisks, failedRuns } = series
  const mode =
    slowDisks.length === 0
      ? ''
      : `; only asynchronous writes in ${slowDisks.filter(Boolean).length} of ${slowDisks.length} samples`
  const repeated = failedRuns === 0 ? '' : `; ${failedRuns} failed runs were repeated`
  const outcome = wasWarm(series) ? 'converged' : 'did not converge'
  return `${outcome} in ${warmUp.length} ${warmUp.length === 1 ? 'run' : 'runs'} (${warmUpSeconds.toFixed(0)} s)${mode}${repeated}`
}

/** Returns a table of the results, a table of the warm-ups, and the CPU usage of each cluster while it was idle. */
export function formatComparisons(comparisons: readonly Comparison[]): string {
  const names = comparisons[0]?.series.map(({ name }) => name) ?? []
  const columns = ['first run', 'rounds'].flatMap((state) => names.map((name) => `${name}, ${state}`))
  const ratioColumn = names.slice(1).map((name) => `${names[0]} / ${name}`)
  const warmUps = comparisons
    .filter(({ series }) => series[0].warmUp.length > 0)
    .map(({ title, series }) => [title, ...series.map(describeWarmUp)])
  const idleLoads = names.map((name, index) => {
    const percent = format(100 * median(comparisons.flatMap(({ series }) => series[index]?.idleLoad ?? [])))
    return `While ${name} was measured, the idle clusters used ${percent} % of a core (median).`
  })
  return [
    table(['workload', 'result', ...columns, ...ratioColumn], 2, comparisons.flatMap(resultRows)),
    table(['warm-up', ...names], 1 + names.length, warmUps),
    ...(names.length > 1 ? [idleLoads.join('\n')] : []),
  ].join('\n\n')
}
