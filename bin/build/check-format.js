/**
 * Finds files that Prettier would format differently. oxfmt looks at all of them in a second, but breaks some unions
 * where Prettier does not; so Prettier judges the files that oxfmt would change, or all if oxfmt fails.
 */
import { spawnSync } from 'node:child_process'

const { status, stdout } = spawnSync('oxfmt', ['-c', '.prettierrc.json', '--list-different', '.'], {
  stdio: ['ignore', 'pipe', 'ignore'],
  encoding: 'utf8',
})
const listed = status === 1 ? stdout.split('\n').filter((line) => line !== '') : []
const files = status === 0 || listed.length > 0 ? listed : ['.']
if (files.length > 0)
  process.exitCode = spawnSync('prettier', ['--check', '--log-level=warn', ...files], { stdio: 'inherit' }).status ?? 1
