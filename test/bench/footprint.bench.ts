/**
 * Compares the CPU time of starts and of an idle cluster with another build, in alternating order. It needs Linux.
 *
 *   footprint.bench.js FOLDER [rounds]
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin, Producer } from '../../lib/client/index.ts'
import { range } from '../support/range.ts'
import { median } from './target.ts'

const [other, rounds = '5'] = process.argv.slice(2)
if (other === undefined) throw new Error('Expected the folder of a build to compare with.')
const [settlingMs, idleMs] = [20_000, 10_000]

/** Returns the CPU seconds of running processes, with a finer resolution than /proc/PID/stat has. */
function secondsOf(pids) {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`))
  return threads.reduce((sum, thread) => sum + Number.parseInt(readFileSync(`${thread}/schedstat`, 'utf8')) / 1e9, 0)
}

/** Runs Node.js, and returns its output and its CPU seconds. */
function run(...words) {
  const text = execFileSync('bash', ['-c', '"$@" && times', 'bash', process.execPath, ...words], { stdio: 'pipe' })
  const lines = String(text).trim().split('\n')
  const [user, system] = lines.at(-1).match(/[\d.]+(?=s)/g)
  return { output: lines.slice(0, -2).join('\n'), seconds: Number(user) + Number(system) }
}

async function start(build) {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-footprint-'))
  const samsa = (...words) => run(join(build, 'bin/samsa.cjs'), ...words, '--dir', join(folder, 'cluster'))
  const up = samsa('up', '--json')
  const { bootstrap: bootstrapServers, nodes } = JSON.parse(up.output)
  const pids = nodes.map(({ pid }) => pid)
  await using admin = new Admin({ bootstrapServers })
  await using producer = new Producer({ bootstrapServers })
  await admin.createTopic('first', { partitions: 1 })
  await producer.send('first', { value: 'x' })
  const end = () => [samsa('down'), rmSync(folder, { recursive: true })]
  return { samsa, pids, end, seconds: up.seconds + secondsOf(pids) }
}

const builds = [resolve('.'), resolve(other)]

async function compare(title, measure) {
  const results = [[], []]
  for (const round of range(Number(rounds)))
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) results[side].push(await measure(side))
  const ratios = results[0].map((seconds, round) => seconds / results[1][round])
  const [middle, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(2))
  console.log(`| ${title} | ${results.map((one) => median(one).toFixed(2)).join(' | ')} | ${middle} (${low}–${high}) |`)
}

const testProgram = (
  build,
) => `const { createCluster } = await import(${JSON.stringify(join(build, 'dist/tools/testing/index.js'))})
  await (await createCluster()).stop()`
const runTest = (side) => run('--input-type=module', '-e', testProgram(builds[side])).seconds

// These first runs also fill the code caches.
const clusters = [await start(builds[0]), await start(builds[1])]
try {
  await sleep(settlingMs)
  const windows = [[], []]
  for (const _ of range(Number(rounds))) {
    const before = clusters.map(({ pids }) => secondsOf(pids))
    await sleep(idleMs)
    clusters.forEach(({ pids }, side) => windows[side].push(secondsOf(pids) - before[side]))
  }
  await compare(`three idle nodes, in ${idleMs / 1000} s`, (side) => windows[side].shift())
  for (const side of [0, 1, 0, 1]) void [clusters[side].samsa('topic', 'list'), runTest(side)]
  await compare('`samsa topic list`', (side) => clusters[side].samsa('topic', 'list').seconds)
} finally {
  for (const { end } of clusters) end()
}
await compare('a process that calls `createCluster` once', runTest)
await compare('from nothing to the first acknowledgement', async (side) => {
  const { seconds, end } = await start(builds[side])
  end()
  return seconds
})
