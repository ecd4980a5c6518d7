/** Which folders are pure, and which may use the system directly. docs/internals/architecture.md explains why. */

/** Folders without promises, timers, sockets, files, wall clocks, randomness, environment or logger. */
export const pureFolders: readonly string[] = [
  'raft',
  'lib/common',
  'lib/config',
  'lib/node/metadata',
  'lib/node/authorizer',
  'lib/node/quotas',
  'lib/node/controller',
  'lib/node/liveness',
  'lib/node/replication',
  'lib/node/coordinator',
  'lib/values',
  'lib/sql',
  'lib/tools/chaos/core',
  'lib/tools/sql',
  'lib/tools/streams/core',
]

/** The files that provide the system clock, the random number generator and the exit of the process. */
export const realWorldFiles: readonly string[] = ['lib/common/system-deps.ts', 'lib/common/process-exit.ts']

/** Folders that may use the system clock and randomness directly. All others receive them as constructor arguments. */
export const realWorldFolders: readonly string[] = [
  'bin',
  'lib/platform',
  'lib/node/start',
  'lib/tools/common', // reads standard input
  'lib/tools/backup',
  'lib/tools/cli',
  'lib/tools/dump', // reads standard input, and writes standard output
  'lib/tools/local-chaos',
  'lib/tools/local-cluster',
  'lib/tools/testing',
  'lib/web/page',
  'test',
]

/** Node.js modules that a pure file may import as an exception, with the reason. */
export const pureExceptions: Readonly<Record<string, { readonly modules: readonly string[]; readonly why: string }>> = {
  'lib/common/pem.ts': { modules: ['node:crypto'], why: 'it only parses keys and certificates' },
  'lib/node/metadata/credential-version.ts': { modules: ['node:crypto'], why: 'it only computes a hash' },
  'lib/common/crc32c.ts': {
    modules: ['node:module'],
    why: 'an optional package can only be tried synchronously through createRequire',
  },
}
