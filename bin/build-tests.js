/**
 * Builds tests into dist-test/, and with --run also runs them: all, or those in the folders and files that are named,
 * such as `controller` or `cli/groups`.
 */
import { readdirSync, rmSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { resolve } from 'node:path'
import { build, stop } from 'esbuild'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const words = process.argv.slice(2)
const names = words.filter((word) => word !== '--run')
const shared = { bundle: true, format: 'esm', platform: 'node', target: 'node20', logLevel: 'warning' }

/** Plugins of tap that no test uses. In one file without them, tap loads in a third of the time. */
const unusedPlugins = /^@tapjs\/(chdir|filter|fixture|mock|node-serialize|snapshot|spawn|stdin|typescript|worker)$/
const lightTap = resolve('dist-test/tap.js')

const withoutUnusedPlugins = {
  name: 'without-unused-plugins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: unusedPlugins }, ({ path }) => ({ path, namespace: 'unused' }))
    const contents =
      'export const plugin = () => ({}), config = {}, loader = undefined, importLoader = undefined, testFileExtensions = undefined'
    onLoad({ filter: /./, namespace: 'unused' }, () => ({ contents }))
    // It prints elements of React in differences, and would load React for that.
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
const isChosen = (path) =>
  names.length === 0 ||
  names.some((name) => `/${path}`.includes(`/${name}/`) || `/${path}`.endsWith(`/${name}.test.ts`))
const tests = files.filter((path) => path.endsWith('.test.ts') && isChosen(path))
if (tests.length === 0) {
  console.error(`No tests are in a folder or file "${names.join('", "')}" of test/. Name files without ".test.ts".`)
  process.exit(1)
}
// Tests start some fixtures as processes.
const others = files.filter(
  (path) => path.endsWith('.fixture.ts') || (names.length === 0 && path.endsWith('.bench.ts')),
)

// See test/support/commands.ts.
rmSync('dist-test/known-commands', { recursive: true, force: true })
await Promise.all([
  build({
    ...shared,
    entryPoints: ['node_modules/tap/dist/esm/index.js'],
    outfile: lightTap,
    plugins: [withoutUnusedPlugins],
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url)",
    },
  }),
  build({
    ...shared,
    entryPoints: [...tests, ...others].map((path) => `test/${path}`),
    splitting: true,
    packages: 'external',
    sourcemap: true,
    outdir: 'dist-test',
    outbase: 'test',
    plugins: [withLightTap],
  }),
])

await stop()

if (words.includes('--run')) {
  process.argv.splice(2, Infinity, ...tests.map((path) => path.replace(/ts$/, 'js')))
  await import(pathToFileURL(resolve('dist-test/support/run-tests.fixture.js')).href)
}
