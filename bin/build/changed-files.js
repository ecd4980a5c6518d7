/** Finds the files that a change has touched. */
import { spawnSync } from 'node:child_process'

/** Returns the lines that a Git command prints, or undefined if it fails. */
function git(...args) {
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' })
  return status === 0 ? stdout.split('\n').filter((line) => line !== '') : undefined
}

/**
 * Returns the changed paths, including uncommitted ones. The change begins where HEAD has left `since`, or else
 * `origin/main` or `main`. Returns undefined if Git knows no such commit.
 */
function changedPaths(since, diffOptions) {
  const candidates = since === undefined ? ['origin/main', 'main'] : [since]
  const [base] = candidates.flatMap((commit) => git('merge-base', commit, 'HEAD') ?? [])
  if (base === undefined) return undefined
  return [
    ...git('diff', '--name-only', '--relative', ...diffOptions, base),
    ...git('ls-files', '--others', '--exclude-standard'),
  ]
}

/** Returns the files with new content. */
export const editedFiles = (since) => changedPaths(since, ['--find-renames=100%', '--diff-filter=AM'])

/** Returns all changed files, including deleted files and both paths of a moved file. */
export const touchedFiles = (since) => changedPaths(since, ['--no-renames'])
