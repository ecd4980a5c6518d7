/**
 * Writes the results of a comparison with Kafka into docs/reference/benchmarks.md and README.md, between their markers.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { version } from '../../lib/common/version.ts'
import { kafkaVersion } from './apache-kafka.ts'
import { format, medianAndRange, ratiosOf, table, valuesOf } from './comparison-table.ts'
import { median } from './target.ts'
import { type Comparison, wasWarm } from './warm-comparison.ts'

/** The name under which the results of new clusters are saved. */
export const newClusters = 'new-clusters'

/**
 * The published workloads, each with the minute of the run by which its warm-up must end. A workload that converges
 * early leaves its time to the next one. The last rounds and the new clusters take the rest of the hour.
 */
export const warmUpDeadlines: Readonly<Record<string, number>> = {
  'round-trips': 7,
  batches: 14,
  'tls-batches': 14,
  'large-batches': 18,
  'read-back': 24,
  services: 31,
  transactions: 38,
  mixed: 44,
  'beside-gzip': 51,
  'beside-zstd': 54,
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
      .flatMap(({ name, warmUp, warm, failedRuns }) => [
        ...(warmUp.length === 0 || wasWarm({ warmUp, warm }) ? [] : [`${name} did not converge in "${title}".`]),
        ...(failedRuns === 0 ? [] : [`${name} failed in ${failedRuns} runs of "${title}", which were repeated.`]),
      ]),
  )
  const header = ['workload', 'result', ...systems, 'ratio per round']
  return [table(header, 2, rows), ...warnings].join('\n\n')
}

/** Returns the Markdown of each section. The second cluster of each comparison must be Kafka. */
export function sectionsOf(comparisons: Readonly<Record<string, Comparison>>): Record<string, string> {
  const entries = Object.entries(comparisons)
  const rows = headlines.flatMap(([title, name, what, unit = what]) => {
    const values = comparisons[name]?.series.slice(0, 2).map((series) => median(valuesOf(series, what)))
    return values === undefined ? [] : [[title, ...values.map((value) => `${format(value)} ${unit}`)]]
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
