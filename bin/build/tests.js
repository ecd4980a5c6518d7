/**
 * Builds tests into dist-test/. Arguments such as `controller` or `cli/group` select folders and files of test/.
 *
 *   --run                 also runs the tests
 *   --tier quick|long     selects one tier: files named `*.long.test.ts` are long, and all others are quick
 *   --changed             selects the tests that the change since --since can affect
 *   --simulations MODE    selects `only` the long simulations, or `none` of them
 *   --except NAME         leaves out a folder or file
 *   --shard K/N           with --run, runs the Kth of N parts that take about equally long
 *   --list                only prints the selected tests
 *   --record              with --run, records the durations that determine the order of later runs
 *   --stress              runs the named or changed tests --runs times under load; a change begins at --since
 *   --soak                runs the randomized tests with new seeds for --minutes, with --factor times the rounds
 */
import { readFileSync, rmSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build, stop } from 'esbuild'
import { affectedTests } from './affected-tests.js'
import { editedFiles, touchedFiles } from './changed-files.js'
import { isNamed, isSimulation, testFiles, testNames, tierOf } from './test-names.js'

process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    run: { type: 'boolean' },
    tier: { type: 'string' },
    changed: { type: 'boolean' },
    simulations: { type: 'string' },
    except: { type: 'string', multiple: true, default: [] },
    shard: { type: 'string', default: '1/1' },
    list: { type: 'boolean' },
    record: { type: 'boolean' },
    stress: { type: 'boolean' },
    runs: { type: 'string', default: '20' },
    since: { type: 'string' },
    soak: { type: 'boolean' },
    minutes: { type: 'string', default: '10' },
    factor: { type: 'string', default: '2' },
  },
})
const isRunning = options.run || options.soak || options.stress

function refuse(message) {
  console.error(message)
  process.exit(1)
}

if (!/^[1-9]\d*$/.test(options.runs)) refuse(`--runs must be a positive integer, but is "${options.runs}".`)
if (![undefined, 'only', 'none'].includes(options.simulations))
  refuse(`--simulations must be "only" or "none", but is "${options.simulations}".`)
const [shardNumber, shardCount] = /^([1-9]\d*)\/(\d+)$/.exec(options.shard)?.slice(1).map(Number) ?? []
if (!(shardNumber <= shardCount)) refuse(`--shard must be a part such as 2/3, but is "${options.shard}".`)
const shared = { bundle: true, format: 'esm', platform: 'node', target: 'node20', logLevel: 'warning' }

/** The tap plugins that no test uses. Bundled without them, tap loads three times as fast. */
const unusedPlugins = /^@tapjs\/(chdir|filter|fixture|mock|node-serialize|snapshot|spawn|stdin|typescript|worker)$/
const lightTap = resolve('dist-test/tap.js')

const withoutUnusedPlugins = {
  name: 'without-unused-plugins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: unusedPlugins }, ({ path }) => ({ path, namespace: 'unused' }))
    const contents =
      'export const plugin = () => ({}), config = {}, loader = undefined, importLoader = undefined, testFileExtensions = undefined'
    onLoad({ filter: /./, namespace: 'unused' }, () => ({ contents }))
    // tap uses this module to print React elements in diffs, and it would load React.
    onLoad({ filter: /react-element-to-jsx-string\.js$/ }, () => ({ contents: 'export default String' }))
  },
}

const withLightTap = {
  name: 'with-light-tap',
  setup({ onResolve }) {
    onResolve({ filter: /^tap$/ }, () => ({ path: pathToFileURL(lightTap).href, external: true }))
  },
}

const files = testFiles()
const allTests = testNames(files)

function namedTests(wanted) {
  const unknown = wanted.find((name) => !allTests.some((test) => isNamed(test, name)))
  if (unknown !== undefined)
    refuse(`No tests are in a folder or file "${unknown}" of test/. Name files without ".test.ts".`)
  return allTests.filter((test) => wanted.some((name) => isNamed(test, name)))
}

function editedTests() {
  const advice = 'Name the tests, or the commit before your change with --since.'
  const edited = editedFiles(options.since) ?? refuse(`Git does not know "${options.since ?? 'main'}". ${advice}`)
  const tests = allTests.filter((test) => edited.includes(`test/${test}.test.ts`))
  return tests.length > 0 ? tests : refuse(`No test file has changed. ${advice}`)
}

async function testsForChange() {
  const changed = touchedFiles(options.since)
  if (changed === undefined) {
    console.error(`All tests are selected, because Git does not know "${options.since ?? 'main'}".`)
    return allTests
  }
  // Only this selection needs TypeScript's parser, which loads slowly.
  const { readDependencies } = await import('./test-dependencies.js')
  const dependenciesOf = await readDependencies().catch((error) => refuse(error.message))
  const { tests, unknown } = affectedTests(allTests, changed, dependenciesOf)
  if (unknown !== undefined) console.error(`All tests are selected, because ${unknown} can affect any of them.`)
  return tests
}

const excluded = namedTests(options.except)
const tests = (
  names.length > 0
    ? namedTests(names)
    : options.stress
      ? editedTests()
      : options.changed
        ? await testsForChange()
        : allTests
).filter((test) => !excluded.includes(test))
const isInPart = (test) => options.simulations === undefined || isSimulation(test) === (options.simulations === 'only')
const selected = tests.filter((test) => isInPart(test) && (options.tier === undefined || options.tier === tierOf(test)))
const sampleFactors = JSON.parse(readFileSync('test/support/runner/samples.json', 'utf8'))
const mayBeSampled = options.changed ? allTests : options.tier === 'quick' && options.run ? tests : []
const samples = mayBeSampled.filter((test) => test in sampleFactors && !selected.includes(test))
if (selected.length + samples.length === 0) refuse('None of the selected tests matches the options.')
if (options.list) {
  await new Promise((resolve) => process.stdout.write(`${selected.join('\n')}\n`, resolve))
  process.exit()
}
// The failed seeds may belong to tests of either tier.
const seeded = options.tier !== 'quick' && names.length === 0 && options.run ? tests.filter(isInPart) : []
// Tests start some fixtures as processes.
const others = files.filter(
  (path) => path.endsWith('.fixture.ts') || (names.length === 0 && !isRunning && path.endsWith('.bench.ts')),
)

// See test/support/commands.ts.
rmSync('dist-test/known-commands', { recursive: true, force: true })
await Promise.all([
  build({
    ...shared,
    entryPoints: ['test/support/runner/tap.ts'],
    outfile: lightTap,
    plugins: [withoutUnusedPlugins],
    alias: { 'async-hook-domain': './test/support/error-domain.ts' },
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url)",
    },
  }),
  build({
    ...shared,
    entryPoints: [
      ...Array.from(new Set([...selected, ...samples, ...seeded]), (test) => `${test}.test.ts`),
      ...others,
    ].map((path) => `test/${path}`),
    splitting: true,
    packages: 'external',
    sourcemap: true,
    outdir: 'dist-test',
    outbase: 'test',
    plugins: [withLightTap],
  }),
])

await stop()

if (isRunning) {
  const runner = await import(pathToFileURL(resolve('dist-test/support/runner/run-tests.fixture.js')).href)
  const failedSeeds = runner.readFailedSeeds().filter(({ name }) => seeded.includes(name))
  if (options.soak) await runner.soak(selected, Number(options.minutes), Number(options.factor))
  else if (options.stress) await runner.stress(selected, Number(options.runs))
  else if (options.record) await runner.record(selected, samples)
  else await runner.runOnce(selected, samples, failedSeeds, { number: shardNumber, count: shardCount })
}
