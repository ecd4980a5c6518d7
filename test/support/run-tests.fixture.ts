/** The entry point of the test runner. bin/build/tests.js selects and builds the files, and then calls one function. */
import { randomInt } from 'node:crypto'
import { appendFileSync, readFileSync } from 'node:fs'
import { isExclusive, runTests, type TestRun } from './test-runs.ts'

const failedSeedsPath = 'test/support/failed-seeds.txt'

/** Slow tests start first, so that none of them runs alone at the end. */
const slowestFirst = [
  'cluster-simulation',
  'cli/pages',
  'testing/verify',
  'platform',
  'integration/package',
  'tidy/lint',
  'simulation',
  'cli',
  'integration',
  'connect',
  'fuzz',
  'storage',
  'replication',
  'coordinator',
  'controller',
  'web/http',
  'tools',
]

function rank({ name }: TestRun): number {
  // At the start, an exclusive test does not have to wait for others.
  if (isExclusive({ name })) return -1
  const index = slowestFirst.findIndex((part) => new RegExp(`/${part}([/.]|$)`).test(`/${name}`))
  return index === -1 ? slowestFirst.length : index
}

/** Returns the runs that failed in a soak test. The long tier repeats them. */
export function readFailedSeeds(): TestRun[] {
  const lines = readFileSync(failedSeedsPath, 'utf8').split('\n')
  return lines
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [name = '', seed, factor] = line.split(' ')
      return { name, variation: { seed: Number(seed), factor: Number(factor) } }
    })
}

/** Executes each run once. */
export function runOnce(runs: readonly TestRun[]): Promise<void> {
  return runTests(runs.toSorted((a, b) => rank(a) - rank(b)).values())
}

/** Runs the randomized tests among `names` in turn with new seeds until the time is up, and records failing seeds. */
export function soak(names: readonly string[], minutes: number, factor: number): Promise<void> {
  const randomized = names.filter((name) => /\bchooseSeed\(/.test(readFileSync(`test/${name}.test.ts`, 'utf8')))
  if (randomized.length === 0) throw new Error('None of the selected tests is randomized.')
  const deadline = performance.now() + minutes * 60_000
  function* draw(): Generator<TestRun> {
    for (let index = randomInt(randomized.length); performance.now() < deadline; index++)
      yield { name: randomized[index % randomized.length] ?? '', variation: { seed: randomInt(2 ** 30), factor } }
  }
  return runTests(draw(), ({ name, variation }) => {
    appendFileSync(failedSeedsPath, `${name} ${variation?.seed} ${factor}\n`)
    process.stdout.write(`Added the seed to ${failedSeedsPath}. Commit it together with the fix.\n`)
  })
}
