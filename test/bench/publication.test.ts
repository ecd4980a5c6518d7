/** Tests how results are saved, resumed and turned into the manual's tables. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { temporaryDirectory } from '../storage/stores.ts'
import { publishedWorkloads, replaceSection, sectionsOf, warmUpDeadlines } from './publication.ts'
import { SavedResults } from './saved-results.ts'
import { assertThrows } from '../support/assertions.ts'

const series = (name: string, rates: number[], compilerShare: number) => ({
  name,
  failedRuns: 0,
  warmUp: Array(7).fill({ cost: 1, compilerShare }),
  warm: rates.map((rate) => ({ results: { 'MB/s': rate } })),
})
const reading = { title: 'reading', series: [series('Samsa', [10, 40, 30], 0), series('Kafka', [20, 20, 40], 0.5)] }

t.test('results resume only with the same setup', async (t) => {
  const path = join(temporaryDirectory(), 'results.json')
  new SavedResults(path, 'one').add('read-back', reading)
  t.strictSame(new SavedResults(path, 'one').comparisons, { 'read-back': reading })
  assertThrows(t, () => new SavedResults(path, 'two'), { message: /other code or other options/ })
})

t.test('tables have the ratios of the rounds, and name a cluster that has not converged', async (t) => {
  const { workloads, headlines } = sectionsOf({ 'read-back': reading })
  t.strictSame(workloads.split('\n').slice(2), [
    '| reading | MB/s | 30 | 20 | 0.75 (0.5–2) |',
    '',
    'Kafka did not converge in "reading".',
  ])
  t.strictSame(headlines.split('\n').slice(2), [
    '| rate of reading large batches | 30 MB/s | 20 MB/s (still warming up) |',
  ])
})

t.test('a further run gives all its time to the workloads that are missing or have not converged', async (t) => {
  const converged = { title: 'converged', series: [series('Samsa', [1], 0), series('Kafka', [1], 0)] }
  const others = publishedWorkloads.filter((name) => name !== 'mixed').map((name) => [name, converged])
  const deadlines = warmUpDeadlines({ ...Object.fromEntries(others), 'read-back': reading }, 50)
  t.strictSame(Object.keys(deadlines), ['read-back', 'mixed'])
  t.ok(deadlines['read-back'] > 0 && deadlines['read-back'] < 50)
  t.equal(deadlines['mixed'], 50)
})

t.test('the pages have a place for every section', async (t) => {
  const pages = readFileSync('README.md', 'utf8') + readFileSync('docs/reference/benchmarks.md', 'utf8')
  for (const name of Object.keys(sectionsOf({})))
    t.ok(replaceSection(pages, name, 'new').includes(`<!-- ${name} -->\n\nnew\n\n<!-- /${name} -->`), name)
})
