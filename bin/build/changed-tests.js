/** Finds the test files that a change has added or edited. */
import { spawnSync } from 'node:child_process'

/** Returns the lines that a Git command prints, or undefined if it fails. */
function git(...args) {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' })
  return status === 0 ? stdout.split('\n').filter((line) => line !== '') : undefined
}

/**
 * Returns the changed paths below test/, including uncommitted ones. The change begins where HEAD has left `since`, or
 * else `origin/main` or `main`. Returns undefined if Git knows no such commit.
 */
export function changedTests(since) {
  const candidates = since === undefined ? ['origin/main', 'main'] : [since]
  const [base] = candidates.flatMap((commit) => git('merge-base', commit, 'HEAD') ?? [])
  if (base === undefined) return undefined
  return [
    ...git('-C', 'test', 'diff', '--name-only', '--relative', '--find-renames=100%', '--diff-filter=AM', base),
    ...git('-C', 'test', 'ls-files', '--others', '--exclude-standard'),
  ]
}
