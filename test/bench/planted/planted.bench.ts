/**
 * Builds Samsa with each planted bug, and counts how often the manual's check of the engine fails. The name `none`
 * stands for a build without a bug, which gets twice as many runs.
 *
 *   node bin/build/run.js test/bench/planted/planted.bench.ts [--runs 10] [--jobs 2] [--builds FOLDER] [NAME…]
 *
 * `--builds` keeps the builds in a folder, and reuses those that it already has. The cluster of a run with a wrong
 * verdict is copied to `dist-test`.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { runChild, stdoutOf } from '../../support/children.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { plantedBugs } from './bugs.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    runs: { type: 'string', default: '10' },
    jobs: { type: 'string', default: '2' },
    builds: { type: 'string' },
  },
})
const known = ['none', ...plantedBugs.map(({ name }) => name)]
const names = positionals.length > 0 ? positionals : known
assert(
  names.every((name) => known.includes(name)),
  `Use these names: ${known.join(', ')}.`,
)
const [command] = /chaos run --workload engine .*/.exec(await readFile('docs/test/cluster-faults.md', 'utf8'))
const folder = await temporaryFolder()
const builds = resolve(values.builds ?? folder)
/** The duration of the command, by the folder of its cluster. */
const seconds = new Map<string, number>()

async function copySource(name: string): Promise<void> {
  const root = join(builds, name)
  await mkdir(root, { recursive: true })
  for (const path of ['bin', 'lib', 'raft', 'storage', 'package.json', 'package-lock.json', 'tsconfig.json'])
    await cp(path, join(root, path), { recursive: true })
  await symlink(resolve('node_modules'), join(root, 'node_modules'))
  const { file, edits = [] } = plantedBugs.find((bug) => bug.name === name) ?? {}
  for (const [find, replacement] of edits) {
    const parts = (await readFile(join(root, file), 'utf8')).split(find)
    assert.equal(parts.length, 2, `${file} must contain "${find}" once`)
    await writeFile(join(root, file), parts.join(replacement))
  }
}

/** Runs the command on a new cluster, and returns its verdict in a few words. */
async function check(name: string, dir: string): Promise<string> {
  const samsa = (words: string) =>
    runChild(process.execPath, [join(builds, name, 'bin/samsa.cjs'), ...words.split(' '), '--dir', dir])
  try {
    // A bug of the quorum can break the cluster while it starts, which does not test the command.
    for (let attempt = 1; (await samsa('up --port 0 --timeout 60')).code !== 0; attempt++) {
      if (name === 'none' || attempt === 3) return 'no verdict: the cluster did not start'
      console.error(`${name}: replacing a cluster that did not start`)
      await samsa('down --wipe --grace 0.1')
    }
    const startedAt = performance.now()
    const { stdout, stderr } = await samsa(`${command} --json`)
    seconds.set(dir, Math.round((performance.now() - startedAt) / 1000))
    const { passed, result, reasons, worst, crashes } = JSON.parse(stdout || '{}')
    if (result !== (name === 'none' ? 'passed' : 'failed'))
      await cp(dir, resolve('dist-test', `wrong-verdict-${name}-${Date.now()}`), {
        recursive: true,
        filter: (path) => !/\.sock$/.test(path),
      })
    if (passed === true) return 'passed'
    if (passed === undefined) return `no verdict: ${stderr.split('\n')[0]}`
    if (result === 'inconclusive') return `inconclusive: ${reasons[0]}`
    return `failed (${worst?.kind ?? (crashes > 0 ? 'crash' : 'no recovery')})`
  } finally {
    await samsa('down --wipe --grace 0.1')
  }
}

try {
  const missing = names.filter((name) => !existsSync(join(builds, name)))
  for (const name of missing) await copySource(name)
  for (const name of missing)
    stdoutOf('build', await runChild(process.execPath, ['bin/build/build.js'], { cwd: join(builds, name) }))
  const queue = range(Number(values.runs)).flatMap(() =>
    names.flatMap((name) => (name === 'none' ? [name, name] : name)),
  )
  const counts = new Map<string, number>()
  const work = async (): Promise<void> => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      const dir = join(folder, `cluster-${queue.length}`)
      const row = `${name}: ${await check(name, dir)}`
      counts.set(row, (counts.get(row) ?? 0) + 1)
      console.error(`${row} in ${seconds.get(dir) ?? 0} s`)
    }
  }
  await Promise.all(range(Number(values.jobs)).map(work))
  for (const row of [...counts.keys()].sort()) console.log(`${String(counts.get(row)).padStart(3)} × ${row}`)
} finally {
  await removeFolder(folder)
}
