/**
 * Compares the CPU time of this checkout with another commit, layer by layer. The two run alternately, so that other
 * load on the machine affects them equally.
 *
 *   compare.bench.js COMMIT [pairs]
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const layers: Readonly<Record<string, readonly string[]>> = {
  protocol: ['dist-test/bench/codec.bench.js'],
  store: ['dist-test/bench/storage.bench.js', '64'],
  replication: ['dist-test/bench/replication.bench.js'],
}
const [commit, pairs = '10'] = process.argv.slice(2)
if (commit === undefined) throw new Error('Expected a commit to compare with.')

const parent = mkdtempSync(join(tmpdir(), 'samsa-compare-'))
const other = join(parent, 'checkout')
const times = join(parent, 'times')

/** A script that makes every benchmark process append its CPU time to a file when it exits. */
const report = `import { appendFileSync } from 'node:fs'
process.on('exit', () => {
  const { user, system } = process.cpuUsage()
  appendFileSync(${JSON.stringify(times)}, (user + system) / 1e6 + ' ')
})`
const preload = `--import=data:text/javascript,${encodeURIComponent(report)}`
const env = { ...process.env, NODE_OPTIONS: preload, SAMSA_NODE_OPTIONS: preload }

/** Runs a benchmark and returns the CPU seconds that it used, including its child processes. */
async function cpuSeconds(checkout: string, words: readonly string[]): Promise<number> {
  rmSync(times, { force: true })
  execFileSync(process.execPath, words, { cwd: checkout, env, stdio: 'ignore' })
  // The followers of the replication benchmark exit shortly after the main process.
  await sleep(500)
  return readFileSync(times, 'utf8')
    .trim()
    .split(' ')
    .reduce((sum, seconds) => sum + Number(seconds), 0)
}

const median = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[values.length >> 1] ?? NaN

try {
  execFileSync('git', ['worktree', 'add', '--quiet', '--detach', other, commit])
  symlinkSync(resolve('node_modules'), join(other, 'node_modules'))
  execFileSync('npm', ['run', '--silent', 'build:test'], { cwd: other, stdio: 'inherit' })
  for (const [layer, words] of Object.entries(layers)) {
    const [here, there]: [number[], number[]] = [[], []]
    for (let pair = 0; pair < Number(pairs); pair++) {
      there.push(await cpuSeconds(other, words))
      here.push(await cpuSeconds('.', words))
    }
    const ratios = here.map((seconds, pair) => seconds / (there[pair] as number))
    console.log(
      `${layer}: ${median(there).toFixed(2)} CPU seconds at ${commit}, ${median(here).toFixed(2)} here; ratio ${median(ratios).toFixed(2)} (${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`,
    )
  }
} finally {
  execFileSync('git', ['worktree', 'remove', '--force', other])
  rmSync(parent, { recursive: true })
}
