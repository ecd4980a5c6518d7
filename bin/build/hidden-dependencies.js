/** The dependencies that imports do not show, and the imports that only some tests trigger. */

const cli = 'lib/tools/cli'

/** Matches the strings with which a test refers to the build in dist/. */
export const namesBuild =
  /\bdist\/|\bbin\/(samsa\.cjs|runtime)|^samsa\/|(from |import\(|require\(|resolve\()['"]samsa\b/

/** The entry points of the build. Each `word` is explained at `lazyFeatures`. */
export const buildEntries = [
  { path: 'bin/runtime/program.ts' },
  { path: 'lib/client/index.ts' },
  { path: 'lib/tools/testing/index.ts', word: /(samsa|dist\/tools)\/testing|testing\.cjs/ },
  { path: 'lib/tools/streams/index.ts', word: /(samsa|dist\/tools)\/streams|streams\.cjs/ },
]

/** The files or folders that a source file loads from the build, as a thread, a process or a web page. */
export const launches = {
  'lib/node/start/start-broker.ts': ['lib/node/start/process/codec-thread.ts'],
  'lib/platform/watchdog/watchdog.ts': ['lib/platform/watchdog/watchdog-program.ts'],
  'lib/platform/sandbox.ts': [`${cli}/sandbox.ts`],
  'lib/tools/local-cluster/launch.ts': [`${cli}/node/command.ts`],
  [`${cli}/exec/watchdog.ts`]: [`${cli}/down/command.ts`],
  [`${cli}/node/start.ts`]: [`${cli}/chaos/command.ts`],
  [`${cli}/page/command.ts`]: [`${cli}/http/command.ts`],
  'lib/web/http/page-files.ts': ['lib/web/page/'],
}

/** The nodes of the build and of `createCluster` have an HTTP listener by default. */
const canUseHttp = new RegExp(`http|create\\w*Cluster\\(|${namesBuild.source}`, 'im')

/** Code that is loaded on demand. A test can trigger that only if it, or one of its helpers, mentions the `word`. */
export const lazyFeatures = [
  { path: 'lib/web/http/', word: canUseHttp, from: 'lib/node/' },
  { path: 'lib/web/http/', word: canUseHttp, from: `${cli}/sandbox.ts` },
  { path: 'lib/web/page/', word: /html|playwright|page\.(js|css)/i, from: 'lib/web/http/' },
  // The web UI of a local node can inject faults.
  { path: `${cli}/chaos/command.ts`, word: /[/ ]chaos\b|^chaos$|playwright/m, from: `${cli}/node/` },
  { path: 'lib/tools/testing/verify.ts', word: /verify\(/, from: 'lib/tools/testing/index.ts' },
  { path: 'lib/tools/testing/check.ts', word: /check\(/, from: 'lib/tools/testing/index.ts' },
]

/** The files that register all commands. Only the commands that a test names count as its dependencies. */
export const dispatchers = [`${cli}/program.ts`, `${cli}/root-command.ts`]

/** Every command line passes through this command's file, so only its handlers count as that command. */
export const commandOfAllLines = `${cli}/exec/command.ts`

/** The names of commands that differ from their folder in lib/tools/cli, including the synonyms in shared/aliases.ts. */
export const otherCommandNames = {
  completion: ['complete'],
  consume: ['console-consumer'],
  down: ['stop'],
  exec: ['fixture'],
  group: ['groups', 'consumer-groups'],
  logs: ['log'],
  page: ['ui', 'open', 'web', 'dashboard'],
  produce: ['console-producer'],
  storage: ['log'],
  topic: ['topics'],
  up: ['start'],
}

/** Any other helper or test that imports one of `commandLists` can run every command. */
export const commandLists = [`${cli}/program.ts`, `${cli}/run.ts`]
export const commandRunners = ['test/support/commands.ts', 'test/support/command-server.fixture.ts']

/** The tests that run whichever command a message suggests. */
export const adviceTests = ['cli/advice', 'health']

/** The paths that a file uses apart from their imports, such as the sources of a package or of type declarations. */
export const reads = {
  'lib/platform/sandbox.ts': [`${cli}/run.ts`],
  'test/support/packed.ts': ['bin/', 'lib/', 'raft/', 'storage/'],
  'test/support/examples.ts': ['lib/client/', 'lib/common/', 'lib/values/', 'lib/tools/streams/', 'lib/tools/testing/'],
  'test/support/runner/affected-tests.long.test.ts': ['docs/', 'lib/', 'test/'],
  'test/cluster-simulation/marks.ts': ['lib/node/', 'raft/', 'storage/'],
  'test/packaging/user.ts': ['bin/python/', 'docs/fixtures/'],
  'test/deploy/containers.ts': ['docs/deploy/'],
}
