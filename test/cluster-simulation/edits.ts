/**
 * What is changed in Samsa for the simulation. Time is simulated, so what happens too often only costs time: polls,
 * pings, retries, and messages that carry a single record.
 */
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { Edit } from '../support/mutation.ts'
import { cachedPages } from './plan.ts'

type Change = readonly [file: string, find: string, replace: string]

/** Below lib/node. */
const ofNodes: readonly Change[] = [
  ['quorum/replica-options.ts', 'export const tickMs = 20\n', 'export const tickMs = 400\n'],
  ['quorum/replica-options.ts', 'fetchWaitMs: 400,', 'fetchWaitMs: 2400,'],
  ['broker/replication/follower-session.ts', 'offsetUpdateDelayMs: Millis = 5\n', 'offsetUpdateDelayMs = 2000\n'],
  ['rpc/deps.ts', 'pingAfterMs: 1000,\n  closeAfterMs: 5000,', 'pingAfterMs: 4000,\n  closeAfterMs: 9000,'],
  ['rpc/deps.ts', 'minBackoffMs: 20,', 'minBackoffMs: 250,'],
  // Each attempt to connect allocates that, which would keep the garbage collector busy.
  ['rpc/peers.ts', 'readBufferBytes = 256 * 1024\n', 'readBufferBytes = 2048\n'],
  // No config sets these sizes.
  [
    'start/start.ts',
    '    tailCacheBytes: ',
    `    journalFileBytes: globalThis.simulatedPlan.journalBytes,
      checkpointBytes: globalThis.simulatedPlan.journalBytes,
      tailCacheBytes: `,
  ],
]

/** Below lib/tools/chaos. */
const ofClients: readonly Change[] = [
  ['workload.ts', 'after(tickMs, ', 'after(globalThis.untilNextMoment(), '],
  ['workload.ts', 'lane.credit + due', 'lane.credit + globalThis.simulatedPlan.recordsPerMoment'],
  ['clients.ts', 'retryBackoffMs: 20,', 'retryBackoffMs: 250,'],
  ['clients.ts', 'retryBackoffMaxMs: 250,', 'retryBackoffMaxMs: 2000,'],
  ['clients.ts', 'metadataMaxAgeMs: 5000,', 'metadataMaxAgeMs: 30_000,'],
  ['reader.ts', 'maxWaitMs: 250,', 'maxWaitMs: 8000,'],
  ['chain.ts', 'between(500, 10_000)', 'between(500, 40_000)'],
  ['processor.ts', 'const gatherMs: Millis = 40\n', 'const gatherMs: Millis = 1000\n'],
  ['watcher.ts', 'clock, 250)', 'clock, 2000)'],
  ['watcher.ts', 'const freshMs: Millis = 1500\n', 'const freshMs: Millis = 15_000\n'],
  ['fault-injector.ts', 'delay(this.#clock, 20)\n', 'delay(this.#clock, 2000)\n'],
  ['run.ts', 'await delay(clock, 20)\n', 'await delay(clock, 200)\n'],
  // The faults of a simulation do not wait until everything is in sync, and the run ends with them.
  ['run.ts', 'if (!this.#signal.aborted && !isHealthy)', 'if (this.#recorder.now() < durationMs && !isHealthy)'],
  ['run.ts', 'this.#recorder.now() + durationMs)', 'durationMs)'],
]

/** Sizes that the few records of a history would otherwise never reach. Earlier releases keep their own. */
const sizes: readonly Change[] = [
  [
    'storage/log/index-page.ts',
    'export const pageEntries = 128\n',
    'export let pageEntries = 128\nglobalThis.setPageEntries = (count) => (pageEntries = count)\n',
  ],
  ['storage/log/page-store.ts', 'const cachedPages = 256\n', `const cachedPages = ${cachedPages}\n`],
  ['lib/common/reusable-memory.ts', 'const smallestBytes = 64 << 10\n', 'const smallestBytes = 64\n'],
  ['lib/config/topic-configs.ts', 'minSegmentBytes = 1048576\n', 'minSegmentBytes = 1024\n'],
  [
    'lib/node/broker/cleanup/cleaning-round.ts',
    '{ readBytes: 256 << 10, replacementBytes: 512 << 10 }',
    '{ readBytes: 1024, replacementBytes: 2048 }',
  ],
]

/** The edits of this clone. */
export const usualEdits: readonly Edit[] = [
  ...sizes.map(([file, find, replace]) => ({ file, find, replace })),
  ...ofNodes.map(([file, find, replace]) => ({ file: join('lib/node', file), find, replace })),
  ...ofClients.map(([file, find, replace]) => ({ file: join('lib/tools/chaos', file), find, replace })),
]

/** Lets nodes begin with the release whose sources are in this folder. Raises Error if they are not. */
export function earlierRelease(folder: string): readonly Edit[] {
  const pathOf = (file: string): string => {
    // The first releases have fewer levels of folders, and some files have been renamed since.
    const paths = [file, file.replace('rpc/deps.ts', 'rpc/ports.ts')]
    const places = paths
      .flatMap((path) => [join('node', path), path, join('node', basename(path))])
      .map((path) => resolve(folder, 'lib', path))
    const found = places.find((path) => existsSync(path))
    if (found === undefined) throw new Error(`${folder} has no sources of Samsa: ${places[0]} is missing`)
    return found
  }
  const replace = `import { resolveConfig as resolveEarlier } from ${JSON.stringify(pathOf('config/resolve.ts'))}
    import { startNode as startEarlier } from ${JSON.stringify(pathOf('start/start.ts'))}
    import { loadCodecs as loadEarlier } from ${JSON.stringify(pathOf('protocol/records/codecs.ts'))}
    export const earlier = { resolveConfig: resolveEarlier, startNode: startEarlier, loadCodecs: loadEarlier }`
  return [
    ...ofNodes.map(([file, find, replace]) => ({ file: pathOf(file), find, replace })),
    {
      file: 'test/cluster-simulation/releases.ts',
      find: 'export const earlier: Release | undefined = undefined',
      replace,
    },
  ]
}
