/** Runs a command under c8, and prints the coverage of the node's code by folder. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

const folder = mkdtempSync(join(tmpdir(), 'samsa-coverage-'))
// The filters apply to the bundles, whose source maps lead to the sources.
const options = ['--include=dist-test/**', '--exclude=dist-test/tap.js', '--reporter=json-summary', '--merge-async']
const paths = [`--reports-dir=${folder}`, `--temp-directory=${join(folder, 'raw')}`]
try {
  const args = ['node_modules/c8/bin/c8.js', ...options, ...paths, ...process.argv.slice(2)]
  process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1
  const files = Object.entries(JSON.parse(readFileSync(join(folder, 'coverage-summary.json'), 'utf8')))
  for (const source of ['raft', 'storage', 'lib/node']) {
    const summaries = files.filter(([path]) => path.includes(`${resolve(source)}/`)).map(([, summary]) => summary)
    const sum = (kind, key) => summaries.reduce((total, summary) => total + summary[kind][key], 0)
    const share = (kind) => `${sum(kind, 'covered')} of ${sum(kind, 'total')} ${kind}`
    console.log(`${source}: ${share('branches')}, ${share('functions')}`)
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
