/** Source edits that adapt an earlier release to the simulation. The current code receives its limits as parameters. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import type { Edit } from '../support/mutation.ts'
import { quorumTimes } from './pace.ts'

type Change = readonly [file: string, find: string, replace: string]

/** Edits of an earlier release, for the sizes and intervals that the current one takes from the plan's `limits`. */
const ofEarlierNodes: readonly Change[] = [
  ['quorum/replica-options.ts', 'const tickMs = 20\n', `const tickMs = ${quorumTimes.tickMs}\n`],
  ['quorum/replica-options.ts', 'fetchWaitMs: 400,', `fetchWaitMs: ${quorumTimes.fetchWaitMs},`],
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
  const types = resolve(folder, 'lib/node/start/types.ts')
  const takesLimits = existsSync(types) && readFileSync(types, 'utf8').includes('interface NodeLimits')
  return [
    ...(takesLimits ? [] : ofEarlierNodes).map(([file, find, replace]) => ({ file: pathOf(file), find, replace })),
    {
      file: 'test/cluster-simulation/releases.ts',
      find: 'export const earlier: Release | undefined = undefined',
      replace,
    },
  ]
}
