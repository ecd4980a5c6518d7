/**
 * Source edits that adapt Samsa to the simulation. Most make polls, pings, retries and single-record messages less
 * frequent, because in simulated time they only cost CPU time.
 */
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { Edit } from '../support/mutation.ts'
import { expiringGroups } from './plan.ts'

type Change = readonly [file: string, find: string, replace: string]

/** Edits of files in lib/node. */
const ofNodes: readonly Change[] = [
  ['quorum/replica-options.ts', 'export const tickMs = 20\n', 'export const tickMs = 400\n'],
  ['quorum/replica-options.ts', 'fetchWaitMs: 400,', 'fetchWaitMs: 2400,'],
]

/** Edits of an earlier release, for the sizes and intervals that the current one takes from the plan's `limits`. */
const ofEarlierNodes: readonly Change[] = [
  ['broker/replication/follower-session.ts', 'offsetUpdateDelayMs: Millis = 5\n', 'offsetUpdateDelayMs = 2000\n'],
  ['rpc/deps.ts', 'pingAfterMs: 1000,\n  closeAfterMs: 5000,', 'pingAfterMs: 4000,\n  closeAfterMs: 9000,'],
  ['rpc/deps.ts', 'minBackoffMs: 20,', 'minBackoffMs: 250,'],
  [
    'start/start.ts',
    '    tailCacheBytes: ',
    `    journalFileBytes: globalThis.simulatedPlan.journalBytes,
      checkpointBytes: globalThis.simulatedPlan.journalBytes,
      tailCacheBytes: `,
  ],
]

/** Edits of files in lib/tools/chaos. */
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
  // The simulator injects faults without waiting for replicas to be in sync, and the run ends when the faults end.
  ['run.ts', 'if (!this.#signal.aborted && !isHealthy)', 'if (this.#recorder.now() < durationMs && !isHealthy)'],
  ['run.ts', 'this.#recorder.now() + durationMs)', 'durationMs)'],
  // Unlike in a real run, faults may already be active while the topics are being created.
  [
    'run.ts',
    'throwError(await createTopics(this.#client(), topics, 15_000))',
    `for (const client = this.#client(); ; await delay(this.#deps.client.clock, 1000)) {
      try {
        const outcomes = await createTopics(client, topics, 15_000)
        return throwError(outcomes.filter(({ error }) => error?.error !== 'TOPIC_ALREADY_EXISTS'))
      } catch (error) {
        if (this.#recorder.now() > durationMs + this.#options.recoveryMs) throw error
      }
    }`,
  ],
]

/** Removes state that the public clients share within a real process, and that would outlive a simulated one. */
const ofPublicClients: readonly Change[] = [
  ['lib/client/api/lifetime.ts', 'beforeProcessEnds(() => void this.close())', '() => undefined'],
  [
    'lib/common/system-deps.ts',
    'if (spare.length < uuidBytes) spare = randomBytes(256 * uuidBytes)',
    'spare = randomBytes(uuidBytes)',
  ],
]

/** Reduces limits that a short history with few records would never reach. Not applied to an earlier release. */
const sizes: readonly Change[] = [
  ['lib/common/buffer-pool.ts', 'const smallestBytes = 16 << 10\n', 'const smallestBytes = 64\n'],
  ['lib/common/frame-splitter.ts', 'const readBufferBytes = 64 << 10\n', 'const readBufferBytes = 256\n'],
  ['lib/io/socket-writes.ts', 'const joinedBytes = 4000\n', 'const joinedBytes = 100\n'],
  ['lib/config/topic-configs.ts', 'minSegmentBytes = 1048576\n', 'minSegmentBytes = 1024\n'],
  [
    'lib/node/broker/cleanup/cleaning-round.ts',
    '{ readBytes: 256 << 10, replacementBytes: 512 << 10 }',
    '{ readBytes: 1024, replacementBytes: 2048 }',
  ],
  [
    'lib/node/start/settings.ts',
    'if (own === undefined) return plain\n',
    `if (groupId.startsWith('${expiringGroups.prefix}')) return { ...plain, offsetsRetentionMs: ${expiringGroups.retentionMs} }
    if (own === undefined) return plain\n`,
  ],
]

/** The edits that are applied to the current sources in every simulation. */
export const usualEdits: readonly Edit[] = [
  ...[...sizes, ...ofPublicClients].map(([file, find, replace]) => ({ file, find, replace })),
  ...ofClients.map(([file, find, replace]) => ({ file: join('lib/tools/chaos', file), find, replace })),
]

/** The edits for the long timeouts of most simulations. */
export const longTimeouts: readonly Edit[] = ofNodes.map(([file, find, replace]) => ({
  file: join('lib/node', file),
  find,
  replace,
}))

/** Returns edits that make nodes start on the release whose sources are in `folder`. Throws if they are missing. */
export function earlierRelease(folder: string): readonly Edit[] {
  const pathOf = (file: string): string => {
    // Early releases have a flatter directory layout, and some files have been renamed since.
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
    ...[...ofNodes, ...ofEarlierNodes].map(([file, find, replace]) => ({ file: pathOf(file), find, replace })),
    {
      file: 'test/cluster-simulation/releases.ts',
      find: 'export const earlier: Release | undefined = undefined',
      replace,
    },
  ]
}
