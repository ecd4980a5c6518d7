/** Selects the tests for `npm run test:changed`. */
import { posix } from 'node:path'
import { isNamed, tierOf } from './test-names.js'

/** Matches the files whose users can be found. Any other file, such as the lockfile, can affect every test. */
const traceable = /^(lib|raft|storage|test|docs|bin\/python|\.ci|\.github)\/|^([^/]*\.md|llms\.txt|\.ox\w+\.json)$/

/** Matches the files of the test runner that determine how every test runs. */
const runner = /^test\/support\/(runner\/.*(?<!\.test)\.ts|error-domain\.ts|failed-seeds\.txt)$/

/** Whether a file is data for the tests in its folder, or in the folder above, which may compute its path. */
const isDataNear = (path, file) =>
  /^test\/(?!support\/).*(?<!\.ts)$/.test(path) &&
  [posix.dirname(path), posix.dirname(posix.dirname(path))].includes(posix.dirname(file))

/**
 * Returns the quick tier, the check of the structure, and the tests that depend on a changed path. If a path is
 * `unknown`, it returns all tests.
 */
export function affectedTests(tests, changed, dependenciesOf) {
  const unknown = changed.find((path) => !traceable.test(path) || runner.test(path))
  if (unknown !== undefined) return { tests, unknown }
  const isAffected = (test) => {
    if (tierOf(test) === 'quick' || isNamed(test, 'tidy')) return true
    const { files, prefixes, reads } = dependenciesOf(test)
    return changed.some(
      (path) =>
        files.has(path) ||
        reads.some((prefix) => path.startsWith(prefix)) ||
        (!path.endsWith('.test.ts') && prefixes.some((prefix) => path.startsWith(prefix))) ||
        (path.startsWith('test/') && [...files.keys()].some((file) => isDataNear(path, file))),
    )
  }
  return { tests: tests.filter(isAffected) }
}
