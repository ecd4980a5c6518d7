/**
 * `npm run release-branch`: commits the packed package to the branch `release`. Package managers install that
 * branch from a git URL without a build, and so without the development packages.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { npmCommand } from './npm.js'

const folder = mkdtempSync(join(tmpdir(), 'samsa-release-'))

// git or npm has already printed its error, so a stack trace would only add noise.
process.on('uncaughtException', (error) => {
  if (error.status === undefined) process.stderr.write(`${error.stack}\n`)
  process.exitCode = 1
})

/** Runs a program and returns its output. git uses a separate index and work tree, so the clone is not changed. */
function run(program, ...words) {
  const env = { ...process.env, GIT_INDEX_FILE: join(folder, 'index'), GIT_WORK_TREE: join(folder, 'package') }
  return execFileSync(program, words, { env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim()
}

try {
  const tarball = run(...npmCommand(['pack', '--silent', '--pack-destination', folder]).flat())
    .split('\n')
    .at(-1)
  run('tar', 'xzf', join(folder, tarball), '-C', folder)
  // With a `build` or `prepack` script, npm would install all development dependencies for a git URL.
  const manifest = join(folder, 'package/package.json')
  const { scripts: _, devDependencies: __, ...published } = JSON.parse(readFileSync(manifest, 'utf8'))
  writeFileSync(manifest, `${JSON.stringify(published, null, 2)}\n`)
  run('git', 'add', '--all', '--force', '.')
  const tree = run('git', 'write-tree')
  const known = run('git', 'for-each-ref', '--format=%(objectname)', 'refs/heads/release')
  const message = `${tarball.replace('.tgz', '')} of ${run('git', 'rev-parse', '--short', 'HEAD')}`
  const commit = run('git', 'commit-tree', tree, ...(known === '' ? [] : ['-p', known]), '-m', message)
  run('git', 'update-ref', 'refs/heads/release', commit)
  process.stdout.write(`Committed ${message} to the branch release.\n`)
} finally {
  rmSync(folder, { recursive: true })
}
