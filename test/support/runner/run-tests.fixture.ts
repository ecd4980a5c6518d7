/** The entry point of the test runner. bin/build/tests.js selects and builds the files, and then calls one function. */
import { randomInt } from 'node:crypto'
import { appendFileSync, readFileSync } from 'node:fs'
import { isExclusive, isLong, runTests, type TestResult, type TestRun } from './test-runs.ts'
import { isSimulation } from '../../../bin/build/test-names.js'
import { range } from '../range.ts'
import { withBusyProcesses } from './disturbances.ts'
import { longestFirst, recordDurations, runsOfShard, type Shard } from './durations.ts'
import { groupFiles } from './grouping.ts'

const failedSeedsPath = 'test/support/failed-seeds.txt'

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

/** Runs each file once and a few rounds of each of the `samples`, and repeats the runs in `failedSeeds`. */
export function runOnce(
  names: readonly string[],
  samples: readonly string[],
  failedSeeds: readonly TestRun[],
  shard: Shard = { number: 1, count: 1 },
): Promise<TestResult[]> {
  const runs = runsOfShard([...groupFiles(names, samples), ...failedSeeds], shard)
  // At the start, an exclusive test does not have to wait for others. Quick runs come last, because more of them run
  // concurrently than long tests tolerate.
  const rank = (run: TestRun): number => (isExclusive(run) ? 0 : isLong(run) ? 1 : 2)
  const foreground = runs.filter(({ name }) => !isSimulation(name)).sort((a, b) => rank(a) - rank(b))
  const background = runs.filter(({ name }) => isSimulation(name)).map((run) => ({ ...run, isBackground: true }))
  return runTests([foreground, background])
}

/** Runs each file once, and records how long each run took. */
export async function record(names: readonly string[], samples: readonly string[]): Promise<void> {
  recordDurations(await runOnce(names, samples, []))
}

/** Runs each file `count` times next to busy processes, and with short pauses. */
export function stress(names: readonly string[], count: number): Promise<TestResult[]> {
  const runs = longestFirst(groupFiles(names)).map((run) => ({ ...run, isPaused: true }))
  process.stdout.write(`Running these files ${count} times under load: ${names.join(', ')}\n`)
  return withBusyProcesses(() => runTests([range(count).flatMap(() => runs)]))
}

/** Runs the randomized tests among `names` in turn with new seeds until the time is up, and records failing seeds. */
export function soak(names: readonly string[], minutes: number, factor: number): Promise<TestResult[]> {
  const randomized = names.filter((name) => /\bchooseSeed\(/.test(readFileSync(`test/${name}.test.ts`, 'utf8')))
  if (randomized.length === 0) throw new Error('None of the selected tests is randomized.')
  const deadline = performance.now() + minutes * 60_000
  function* draw(): Generator<TestRun> {
    for (let index = randomInt(randomized.length); performance.now() < deadline; index++)
      yield { name: randomized[index % randomized.length] ?? '', variation: { seed: randomInt(2 ** 30), factor } }
  }
  return runTests([draw()], ({ name, variation }) => {
    appendFileSync(failedSeedsPath, `${name} ${variation?.seed} ${factor}\n`)
    process.stdout.write(`Added the seed to ${failedSeedsPath}. Commit it together with the fix.\n`)
  })
}
