/**
 * Bundles Samsa for simulated machines: modules and globals of Node.js that reach the outside are replaced by those in
 * modules/. Code that uses anything else of Node.js does not run, so nothing gets past the simulation unnoticed.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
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

/** These compute, and reach nothing. */
const pure: ReadonlySet<string> = new Set(
  ['buffer', 'diagnostics_channel', 'events', 'module', 'path', 'stream', 'url', 'util', 'zlib'].map(
    (name) => `node:${name}`,
  ),
)

const load = createRequire(import.meta.url)

/** Every function of the module throws. */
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
      const module = replaced[path]
      if (pure.has(path) || importer.startsWith(modules)) return { path, external: true }
      return module === undefined ? { path, namespace: 'absent' } : { path: join(modules, `${module}.ts`) }
    })
    bundler.onLoad({ filter: /./, namespace: 'absent' }, ({ path }) => ({ contents: absentModule(path) }))
  },
}

/**
 * Time is simulated, so what happens too often only costs time: polls, and messages that carry a single record. Samsa
 * stays as it is otherwise.
 */
const calmWork: readonly Edit[] = (
  [
    ['node/quorum/replica-options.ts', 'export const tickMs = 20\n', 'export const tickMs = 400\n'],
    ['node/quorum/replica-options.ts', 'fetchWaitMs: 400,', 'fetchWaitMs: 2400,'],
    [
      'node/broker/replication/follower-session.ts',
      'offsetUpdateDelayMs: Millis = 5\n',
      'offsetUpdateDelayMs = 2000\n',
    ],
    ['node/rpc/ports.ts', 'pingAfterMs: 1000,\n  closeAfterMs: 5000,', 'pingAfterMs: 4000,\n  closeAfterMs: 9000,'],
    ['node/rpc/ports.ts', 'minBackoffMs: 20,', 'minBackoffMs: 250,'],
    ['tools/chaos/watcher.ts', 'clock, 250)', 'clock, 2000)'],
    ['tools/chaos/clients.ts', 'retryBackoffMs: 20,', 'retryBackoffMs: 250,'],
    ['tools/chaos/clients.ts', 'retryBackoffMaxMs: 250,', 'retryBackoffMaxMs: 2000,'],
    ['tools/chaos/reader.ts', 'maxWaitMs: 250,', 'maxWaitMs: 8000,'],
    ['tools/chaos/workload.ts', 'after(tickMs, ', 'after(globalThis.untilNextMoment(), '],
    ['tools/chaos/workload.ts', 'lane.credit + due', 'lane.credit + globalThis.simulatedPlan.recordsPerMoment'],
    ['tools/chaos/chain.ts', 'between(500, 10_000)', 'between(500, 40_000)'],
    ['tools/chaos/clients.ts', 'metadataMaxAgeMs: 5000,', 'metadataMaxAgeMs: 30_000,'],
    ['tools/chaos/processor.ts', 'const gatherMs: Millis = 40\n', 'const gatherMs: Millis = 1000\n'],
    ['tools/chaos/watcher.ts', 'const freshMs: Millis = 1500\n', 'const freshMs: Millis = 15_000\n'],
    ['tools/chaos/run.ts', 'await delay(clock, 20)\n', 'await delay(clock, 200)\n'],
    // The faults of a simulation do not wait until everything is in sync, and the run ends with them.
    ['tools/chaos/run.ts', 'if (!this.#signal.aborted && !whole)', 'if (this.#recorder.now() < durationMs && !whole)'],
    ['tools/chaos/run.ts', 'this.#recorder.now() + durationMs)', 'durationMs)'],
    ['tools/chaos/fault-injector.ts', 'delay(this.#clock, 20)\n', 'delay(this.#clock, 2000)\n'],
  ] as const
).map(([file, find, replace]) => ({ file: join('lib', file), find, replace }))

/** No config sets these sizes. */
const smallSizes: readonly Edit[] = [
  // Each attempt to connect allocates that, which would keep the garbage collector busy.
  { file: 'lib/node/rpc/peers.ts', find: 'readBufferBytes = 256 * 1024\n', replace: 'readBufferBytes = 2048\n' },
  {
    file: 'lib/node/start/start.ts',
    find: '    tailCacheBytes: ',
    replace: `    journalFileBytes: globalThis.simulatedPlan.journalBytes,
      checkpointBytes: globalThis.simulatedPlan.journalBytes,
      tailCacheBytes: `,
  },
]

/** The simulator, over a Samsa with these edits. Raises Error when a text to change is not there exactly once. */
export async function loadSimulator(name = 'plain', edits: readonly Edit[] = []): Promise<Simulate> {
  // Below the project, so that packages are found.
  mkdirSync('dist-test', { recursive: true })
  const outdir = mkdtempSync(resolve('dist-test/simulated-'))
  try {
    const outfile = join(outdir, 'run.mjs')
    await bundleMutant(name, [...calmWork, ...smallSizes, ...edits], {
      entryPoints: [`${folder}/run.ts`],
      outfile,
      inject: [`${folder}/modules/globals.ts`],
      packages: 'external',
      plugins: [simulatedMachine],
      sourcemap: true,
    })
    const { simulate } = (await import(pathToFileURL(outfile).href)) as { readonly simulate: Simulate }
    return simulate
  } finally {
    rmSync(outdir, { recursive: true, force: true })
  }
}
