/** Tests which files `npm run test:changed` selects in this project. */
import { existsSync } from 'node:fs'
import t from 'tap'
import { affectedTests } from '../../../bin/build/affected-tests.js'
import * as hidden from '../../../bin/build/hidden-dependencies.js'
import { readDependencies } from '../../../bin/build/test-dependencies.js'
import { isNamed, testFiles, testNames } from '../../../bin/build/test-names.js'
import { makeProgram } from '../../../lib/tools/cli/program.ts'

const dependenciesOf = await readDependencies()

t.test('the tables name only files and tests that exist', async (t) => {
  const paths = [
    ...[hidden.launches, hidden.reads].flatMap((table) => Object.entries(table).flat(2)),
    ...hidden.lazyFeatures.flatMap(({ path, from }) => [path, from]),
    ...hidden.buildEntries.map(({ path }) => path),
    ...[hidden.dispatchers, hidden.commandOfAllLines, hidden.commandLists, hidden.commandRunners].flat(),
  ]
  t.strictSame(
    paths.filter((path) => !existsSync(path)),
    [],
  )
  const all = testNames(testFiles())
  t.strictSame(
    hidden.adviceTests.filter((name) => !all.some((test) => isNamed(test, name))),
    [],
  )
})

t.test('every command has a folder of its name, or a row in the table of other names', async (t) => {
  const otherNames = Object.values(hidden.otherCommandNames).flat()
  const names = makeProgram(true).commands.map((command) => command.name())
  t.strictSame(
    names.filter((name) => !existsSync(`lib/tools/cli/${name}/command.ts`) && !otherNames.includes(name)),
    [],
  )
})

t.test('a change selects the quick tier and the long tests that it can affect', async (t) => {
  const always = ['io/memory-pool', 'tidy/tidy.long']
  const long = {
    raft: 'raft/simulation/simulation.long',
    simulator: 'cluster-simulation/histories.long',
    processes: 'integration/cluster.long',
    mirror: 'tools/mirror/migration.long',
    pages: 'tools/cli/pages.long',
    browser: 'web/page/page.long',
    package: 'integration/package.long',
  }
  const withNodes = 'simulator processes mirror pages browser package'
  const all = Object.keys(long).join(' ')
  for (const [reason, path, affected, unaffected = ''] of [
    ['an import', 'lib/tools/mirror/cutover.ts', 'mirror package', 'raft simulator processes'],
    ['the build and the bundle of the simulator', 'lib/node/start/start.ts', withNodes, 'raft'],
    ['a thread', 'lib/node/start/process/codec-thread.ts', withNodes, 'raft'],
    ['a command on a page', 'lib/tools/cli/explain/explain.ts', 'pages', 'raft simulator processes'],
    ['the files that a node serves', 'lib/web/page/page.css', 'browser', 'raft simulator processes'],
    ['a page that a test reads', 'docs/start/tutorial.md', 'pages', 'raft simulator processes mirror'],
    ['data next to a test', 'test/raft/simulation/seeds.txt', 'raft', 'processes mirror'],
    ['a test', `test/${long.raft}.test.ts`, 'raft', withNodes],
    ['a deleted source file', 'lib/tools/deleted.ts', 'package', 'raft processes'],
    ['the runner', 'test/support/runner/test-runs.ts', all],
    ['an unknown file', 'package-lock.json', all],
  ]) {
    const testsOf = (names) => (names.match(/\w+/g) ?? []).map((name) => long[name])
    const candidates = [...always, ...testsOf(affected), ...testsOf(unaffected)]
    t.strictSame(affectedTests(candidates, [path], dependenciesOf).tests, [...always, ...testsOf(affected)], reason)
  }
})

t.test('a change selects the tests that depend on it without an import', async (t) => {
  for (const [test, path] of [
    ['support/runner/affected-tests.long', 'test/integration/cluster.long.test.ts'],
    ['cluster-simulation/histories.long', 'storage/inspect.ts'],
    ['platform/user-commands.long', 'lib/tools/streams/index.ts'],
  ])
    t.strictSame(affectedTests([test], [path], dependenciesOf).tests, [test], path)
})
