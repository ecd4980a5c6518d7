/** Selects the tests for `npm run test:changed`. */
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { isNamed, tierOf } from './test-names.js'

/** The long tests that run the commands of many tools. */
const commands = ['cli/shared', 'cli/target', 'cli/schema', 'mirror/quiet-month']

/**
 * The long tests that each folder can affect. Every matching row applies, and a path without a row selects all tests.
 * The engine, the client and the local cluster have no row, because nearly all tests depend on them.
 */
export const folders = [
  {
    paths: ['lib/tools/backup/', 'lib/tools/cli/backup/', 'lib/tools/cli/restore/'],
    tests: [...commands, 'tools/backup', 'tools/mirror', 'cli/dump', 'cli/pages', 'cli/moving-page'],
  },
  { paths: ['lib/tools/backup/cut.ts'], tests: ['cluster-simulation/histories', 'cluster-simulation/planted-bugs'] },
  {
    paths: ['lib/tools/connect/', 'lib/tools/cli/connect/'],
    tests: [...commands, 'tools/connect', 'cli/acl', 'cli/redrive', 'packaging'],
  },
  { paths: ['lib/tools/connect/connectors/files/csv.ts'], tests: ['cli/chaos'] },
  { paths: ['lib/tools/dump/', 'lib/tools/cli/dump/'], tests: [...commands, 'cli/dump', 'cli/pages', 'tools/backup'] },
  { paths: ['lib/tools/kafka-env/'], tests: ['cli/node', 'deploy', 'integration/kafka-configs'] },
  {
    paths: ['lib/tools/mirror/', 'lib/tools/cli/mirror/'],
    tests: [...commands, 'tools/mirror', 'cli/dump', 'cli/moving-page'],
  },
  {
    paths: ['lib/tools/redrive/', 'lib/tools/cli/redrive/'],
    tests: [...commands, 'cli/redrive', 'cli/pages', 'share/accounting'],
  },
  {
    paths: ['lib/tools/sql/', 'lib/tools/cli/sql/'],
    tests: [...commands, 'tools/sql', 'cli/pages', 'cli/redrive', 'client/truncation-tools', 'integration/package'],
  },
  {
    paths: ['lib/tools/streams/', 'lib/tools/cli/stream/'],
    tests: [...commands, 'tools/streams', 'tools/sql', 'cli/acl', 'integration/package', 'packaging'],
  },
  { paths: ['lib/web/page/'], tests: ['web', 'health', 'integration/restore', 'cli/up/secure'] },
  { paths: ['docs/deploy/'], tests: ['deploy', 'health'] },
  { paths: ['docs/fixtures/', 'bin/python/'], tests: ['packaging'] },
]

/** Matches the files that affect only the tests that import or name them. */
const leafFiles = /^test\/.*\.test\.ts$|^test\/bench\/.*\.bench\.ts$|^(docs\/.*|[^/]*)\.md$/

/** Returns the code of a test and of the test files that it loads, and the paths of everything that they import. */
function readTest(test) {
  const paths = new Set([`test/${test}.test.ts`])
  let code = ''
  for (const path of paths) {
    if (!path.startsWith('test/') || !existsSync(path)) continue
    const source = readFileSync(path, 'utf8').replaceAll(/^ *(\/\/|\/?\*).*/gm, '')
    code += source
    for (const [, file] of source.matchAll(/^import (?!type )[^']*'(\..*)'/gm)) paths.add(posix.join(path, '..', file))
    for (const [, fixture] of source.matchAll(/dist-(test\/[\w/-]+\.fixture)\.js/g)) paths.add(`${fixture}.ts`)
  }
  return { code, paths: [...paths] }
}

const isIn = (row, path) => row.paths.some((prefix) => path.startsWith(prefix))

/**
 * Returns the quick tier, the check of the structure, the tests in the rows of the changed paths, and the tests that
 * import from those rows' folders. If a path is `unknown`, it returns all tests.
 */
export function affectedTests(tests, changed) {
  const unknown = changed.find((path) => !leafFiles.test(path) && !folders.some((row) => isIn(row, path)))
  if (unknown !== undefined) return { tests, unknown }
  const rows = folders.filter((row) => changed.some((path) => isIn(row, path)))
  const names = ['tidy', ...rows.flatMap((row) => row.tests)]
  const pages = changed.filter((path) => path.endsWith('.md')).map((path) => posix.basename(path))
  const isAffected = (test) => {
    if (tierOf(test) === 'quick' || names.some((name) => isNamed(test, name))) return true
    const { code, paths } = readTest(test)
    if (pages.some((page) => code.includes(page))) return true
    return paths.some((path) => changed.includes(path) || rows.some((row) => isIn(row, path)))
  }
  return { tests: tests.filter(isAffected) }
}
