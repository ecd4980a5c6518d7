/**
 * Writes the results of a comparison with Kafka into docs/reference/benchmarks.md and README.md, between their markers.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { version } from '../../lib/common/version.ts'
import { kafkaVersion } from './apache-kafka.ts'
import { format, medianAndRange, ratiosOf, table, valuesOf } from './comparison-table.ts'
import { median } from './target.ts'
import { type Comparison, type Series, wasWarm } from './warm-comparison.ts'

/** The name under which the results of new clusters are saved. */
export const newClusters = 'new-clusters'

/** The published workloads in their order, each with its share of the time. */
const timeShares: Readonly<Record<string, number>> = {
  'round-trips': 6,
  batches: 7,
  'tls-batches': 7,
  'large-batches': 3,
  'read-back': 4,
  services: 6.5,
  transactions: 6.5,
  'producer-tool': 5,
  mixed: 7,
  'beside-gzip': 5,
}

export const publishedWorkloads = Object.keys(timeShares)

/** Returns whether a workload needs no further run, because it has measured only warm clusters. */
export const isFinal = (comparison: Comparison | undefined): boolean => comparison?.series.every(wasWarm) === true

/**
 * Divides the time between the workloads that are not final, and returns the minute of the run by which each warm-up
 * must end. A workload that converges early leaves its time to the next one.
 */
export function warmUpDeadlines(saved: Readonly<Record<string, Comparison>>, minutes: number): Record<string, number> {
  const pending = publishedWorkloads.filter((name) => !isFinal(saved[name]))
  const shareOf = (count: number): number => pending.slice(0, count).reduce((sum, name) => sum + timeShares[name], 0)
  return Object.fromEntries(pending.map((name, at) => [name, (minutes * shareOf(at + 1)) / shareOf(pending.length)]))
}

const systems = [`Samsa ${version}, Node.js ${parseInt(process.versions.node)}`, `Kafka ${kafkaVersion}`]

/** The rows of the README: a title, a workload, one of its results, and a unit unless the result is named after it. */
const headlines = [
  ['time to start three nodes', newClusters, 'start, s', 's'],
  ['memory of the idle cluster', newClusters, 'memory before the load, MB', 'MB'],
  ['pause after a leader is killed, with the default timeouts', newClusters, 'leader killed to next write, ms', 'ms'],
  ['rate of writing, receiving and committing single records', 'services', 'operations/s', 'records/s'],
  ['rate of transactions', 'transactions', 'operations/s', 'transactions/s'],
  ['rate of writing large batches', 'large-batches', 'MB/s'],
  ['rate of writing batches over TLS', 'tls-batches', 'MB/s'],
  ['rate of reading large batches', 'read-back', 'MB/s'],
]

const sectionOf = (name: string): string =>
  name === newClusters ? name : /^(mixed|beside-)/.test(name) ? 'tenants' : 'workloads'

/** New clusters have no warm-up. */
const isWarmingUp = (series: Series): boolean => series.warmUp.length > 0 && !wasWarm(series)

function tableOf(comparisons: readonly Comparison[]): string {
  const rows = comparisons.flatMap(({ title, series: [own, kafka] }) =>
    Object.keys(own.warm[0].results).map((what, row) => [
      row === 0 ? title : '',
      what,
      ...[own, kafka].map((series) => format(median(valuesOf(series, what)))),
      medianAndRange(ratiosOf(own, kafka, what)),
    ]),
  )
  const warnings = comparisons.flatMap(({ title, series }) =>
    series
      .slice(0, 2)
      .flatMap((one) => [
        ...(isWarmingUp(one) ? [`${one.name} did not converge in "${title}".`] : []),
        ...(one.failedRuns === 0
          ? []
          : [`${one.name} failed in ${one.failedRuns} runs of "${title}", which were repeated.`]),
      ]),
  )
  const header = ['workload', 'result', ...systems, 'ratio per round']
  return [table(header, 2, rows), ...warnings].join('\n\n')
}

/** Returns the Markdown of each section. The second cluster of each comparison must be Kafka. */
export function sectionsOf(comparisons: Readonly<Record<string, Comparison>>): Record<string, string> {
  const entries = Object.entries(comparisons)
  const rows = headlines.flatMap(([title, name, what, unit = what]) => {
    const cellOf = (series: Series): string =>
      `${format(median(valuesOf(series, what)))} ${unit}${isWarmingUp(series) ? ' (still warming up)' : ''}`
    return name in comparisons ? [[title, ...comparisons[name].series.slice(0, 2).map(cellOf)]] : []
  })
  const sections = { headlines: table(['result', ...systems], 1, rows) }
  for (const section of ['workloads', 'tenants', newClusters])
    sections[section] = tableOf(entries.filter(([name]) => sectionOf(name) === section).map(([, one]) => one))
  return sections
}

/** Replaces the text between `<!-- NAME -->` and `<!-- /NAME -->`. */
export function replaceSection(page: string, name: string, text: string): string {
  const pattern = new RegExp(`(<!-- ${name} -->).*(<!-- /${name} -->)`, 's')
  if (!pattern.test(page)) throw new Error(`The markers of the section "${name}" are missing.`)
  return page.replace(pattern, (_, start, end) => [start, text, end].join('\n\n'))
}

export function publish(comparisons: Readonly<Record<string, Comparison>>): void {
  for (const [name, text] of Object.entries(sectionsOf(comparisons))) {
    const path = name === 'headlines' ? 'README.md' : 'docs/reference/benchmarks.md'
    writeFileSync(path, replaceSection(readFileSync(path, 'utf8'), name, text))
  }
  execFileSync(process.execPath, ['dist-test/bench/chart.test.js'], { env: { ...process.env, UPDATE: '1' } })
}
