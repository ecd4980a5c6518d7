/**
 * Builds tests into dist-test/. Arguments such as `controller` or `cli/group` select folders and files of test/.
 *
 *   --run                 also runs the tests
 *   --tier quick|long     selects one tier: files named `*.long.test.ts` are long, and all others are quick
 *   --record              with --run, records the durations that determine the order of later runs
 *   --stress              runs the named or changed tests --runs times under load; a change begins at --since
 *   --soak                runs the randomized tests with new seeds for --minutes, with --factor times the rounds
 */
import { readdirSync, rmSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build, stop } from 'esbuild'
import { changedTests } from './changed-tests.js'

process.chdir(fileURLToPath(new URL('../..', import.meta.url)))
const { values: options, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    run: { type: 'boolean' },
    tier: { type: 'string' },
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

const files = readdirSync('test', { recursive: true }).map((path) => path.replaceAll('\\', '/'))
const isNamed = (path, name) =>
  `/${path}`.includes(`/${name}/`) || ['.test.ts', '.long.test.ts'].some((end) => `/${path}`.endsWith(`/${name}${end}`))
const tierOf = (path) => (path.endsWith('.long.test.ts') ? 'long' : 'quick')
let tests = files.filter((path) => path.endsWith('.test.ts'))
if (names.length > 0) {
  const unknown = names.find((name) => !tests.some((path) => isNamed(path, name)))
  if (unknown !== undefined)
    refuse(`No tests are in a folder or file "${unknown}" of test/. Name files without ".test.ts".`)
  tests = tests.filter((path) => names.some((name) => isNamed(path, name)))
} else if (options.stress) {
  const advice = 'Name the tests, or the commit before your change with --since.'
  const changed = changedTests(options.since) ?? refuse(`Git does not know "${options.since ?? 'main'}". ${advice}`)
  tests = tests.filter((path) => changed.includes(path))
  if (tests.length === 0) refuse(`No test file has changed. ${advice}`)
}
const selected = tests.filter((path) => options.tier === undefined || options.tier === tierOf(path))
if (selected.length === 0) refuse(`None of the selected tests is in the tier "${options.tier}".`)
// The failed seeds may belong to tests of either tier.
const repeatsFailedSeeds = options.tier === 'long' && names.length === 0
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
    entryPoints: [...(repeatsFailedSeeds ? tests : selected), ...others].map((path) => `test/${path}`),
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
  const selectedNames = selected.map((path) => path.replace(/\.test\.ts$/, '')).sort()
  if (options.soak) await runner.soak(selectedNames, Number(options.minutes), Number(options.factor))
  else if (options.stress) await runner.stress(selectedNames, Number(options.runs))
  else if (options.record) await runner.record(selectedNames)
  else await runner.runOnce(selectedNames, repeatsFailedSeeds ? runner.readFailedSeeds() : [])
}
