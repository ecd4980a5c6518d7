/**
 * Bundles Samsa for simulated machines. The Node.js modules and globals that perform I/O or read the time are replaced
 * by the ones in modules/. Any other I/O throws, so nothing bypasses the simulation unnoticed.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Plugin } from 'esbuild'
import { bundleMutant, type Edit } from '../support/mutation.ts'
import type { Simulate } from './run.ts'

const folder = 'test/cluster-simulation'

const replaced: Readonly<Record<string, string>> = {
  'node:crypto': 'crypto',
  'node:fs': 'fs',
  'node:fs/promises': 'fs-promises',
  'node:net': 'net',
  'node:timers/promises': 'timers-promises',
  level: 'level',
}

/** Node.js modules that perform no I/O and need no replacement. */
const pure: ReadonlySet<string> = new Set(
  ['buffer', 'diagnostics_channel', 'events', 'module', 'stream', 'url', 'util', 'zlib'].map((name) => `node:${name}`),
)

const load = createRequire(import.meta.url)

/** Returns the source of a stub module in which every function throws. */
function absentModule(name: string): string {
  const functions = Object.keys(load(name) as object).filter((key) => /^\w+$/.test(key) && key !== 'default')
  return [
    `const absent = (name) => function () { throw new Error(name + ' of ${name} is not simulated') }`,
    ...functions.map((key) => `export const ${key} = absent('${key}')`),
  ].join('\n')
}

const simulatedMachine: Plugin = {
  name: 'simulated-machine',
  setup(bundler) {
    const modules = resolve(folder, 'modules')
    bundler.onResolve({ filter: /^(node:.*|level)$/ }, ({ path, importer }) => {
      // The simulated disk has the paths of Linux, whichever system runs the test.
      if (path === 'node:path') return { path: 'node:path/posix', external: true }
      const module = replaced[path]
      if (pure.has(path) || importer.startsWith(modules)) return { path, external: true }
      return module === undefined ? { path, namespace: 'absent' } : { path: join(modules, `${module}.ts`) }
    })
    // Functions cannot be wrapped at run time like methods, so the broker imports this one from the probes.
    bundler.onResolve({ filter: /\/write-markers\.ts$/ }, ({ importer }) =>
      importer === resolve('lib/node/broker/broker.ts') ? { path: resolve(folder, 'invariants/probes.ts') } : undefined,
    )
    bundler.onResolve({ filter: /\/common\/(mark|process-exit)\.ts$/ }, ({ path }) => ({
      path: join(modules, basename(path)),
    }))
    bundler.onLoad({ filter: /./, namespace: 'absent' }, ({ path }) => ({ contents: absentModule(path) }))
  },
}

const smallSizes: Plugin = {
  name: 'small-sizes',
  setup(bundler) {
    bundler.onResolve({ filter: /\/sizes\.ts$/ }, ({ path, resolveDir }) =>
      resolve(resolveDir, path) === resolve('lib/common/sizes.ts')
        ? { path: resolve(folder, 'modules/sizes.ts') }
        : undefined,
    )
  },
}

/** Bundles and loads the simulator with these edits applied. Throws unless each text to replace occurs exactly once. */
export async function loadSimulator(name = 'plain', edits: readonly Edit[] = []): Promise<Simulate> {
  return (await loadSimulated<{ readonly simulate: Simulate }>('run.ts', name, edits, [smallSizes])).simulate
}

/** Bundles and loads a module of this folder with these edits applied. */
export async function loadSimulated<Module>(
  entry: string,
  name: string,
  edits: readonly Edit[],
  plugins: readonly Plugin[] = [],
): Promise<Module> {
  // The bundle must be inside the project directory, so that its imports of packages resolve.
  mkdirSync('dist-test', { recursive: true })
  const outdir = mkdtempSync(resolve('dist-test/simulated-'))
  try {
    const outfile = join(outdir, 'run.mjs')
    await bundleMutant(name, edits, {
      entryPoints: [`${folder}/${entry}`],
      outfile,
      inject: [`${folder}/modules/globals.ts`],
      // The simulated machines run Linux, whichever system runs the test.
      // invariants/leaks.ts replaces the leak check of real nodes.
      define: { 'process.platform': '"linux"', 'process.env.SAMSA_VIOLATIONS_FILE': 'undefined' },
      packages: 'external',
      plugins: [simulatedMachine, ...plugins],
      sourcemap: true,
    })
    return (await import(pathToFileURL(outfile).href)) as Module
  } finally {
    // A coverage report needs the bundle and its source map after the process has exited.
    if (process.env['NODE_V8_COVERAGE'] === undefined) rmSync(outdir, { recursive: true, force: true })
  }
}
