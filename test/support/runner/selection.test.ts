/** Tests which files `npm run test:changed` and the quick tier select. */
import { existsSync } from 'node:fs'
import t from 'tap'
import { affectedTests, folders } from '../../../bin/build/affected-tests.js'
import { isNamed, testFiles, testNames } from '../../../bin/build/test-names.js'
import { groupFiles } from './grouping.ts'
import samples from './samples.json' with { type: 'json' }

t.test('the tables name only folders and tests that exist', async (t) => {
  const all = testNames(testFiles())
  const names = [...folders.flatMap(({ tests }) => tests), ...Object.keys(samples)]
  t.strictSame(
    names.filter((name) => !all.some((test) => isNamed(test, name))),
    [],
  )
  t.strictSame(
    folders.flatMap(({ paths }) => paths).filter((path) => !existsSync(path)),
    [],
  )
})

t.test('a change selects the quick tier and the long tests that it can affect', async (t) => {
  const always = ['io/memory-pool', 'tidy/tidy.long']
  const long = [
    'tools/mirror/migration.long',
    'client/truncation-tools.long',
    'raft/simulation/simulation.long',
    'tools/cli/pages.long',
  ]
  const [mirror, importer, raft, pages] = long
  for (const [changed, expected] of [
    [[], []],
    [['lib/tools/mirror/cutover.ts'], [mirror, importer]],
    [
      [`test/${raft}.test.ts`, 'docs/start/tutorial.md'],
      [raft, pages],
    ],
    [['lib/tools/mirror/cutover.ts', 'lib/tools/mirror-two/new.ts'], long],
    [['storage/open.ts'], long],
    [['test/support/wire.ts'], long],
    [['package-lock.json'], long],
  ])
    t.strictSame(affectedTests([...always, ...long], changed).tests, [...always, ...expected], changed.join(' '))
})

t.test('a sample runs in the shared process of its component, even without other files', async (t) => {
  const sample = 'schema/properties.long'
  t.strictSame(groupFiles([], [sample]), [{ name: 'schema', files: [sample] }])
})
