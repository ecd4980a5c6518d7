/**
 * Compares the CPU time of starts and of an idle cluster with another build, in alternating order. It needs Linux.
 *
 *   footprint.bench.js FOLDER [rounds]
 */
import { execFileSync } from 'node:child_process'
import { setMaxListeners } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { range } from '../support/range.ts'
import { median } from './target.ts'

const [other, rounds = '5'] = process.argv.slice(2)
if (other === undefined) throw new Error('Expected the folder of a build to compare with.')
const [settlingMs, idleMs] = [20_000, 10_000]

/** Sums the number that `pattern` finds in one file of each thread. */
function sumOfThreads(pids, file, pattern) {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`))
  return threads.reduce((sum, thread) => sum + Number(pattern.exec(readFileSync(`${thread}/${file}`, 'utf8'))[1]), 0)
}

/** Returns the CPU seconds of running processes, with a finer resolution than /proc/PID/stat has. */
const secondsOf = (pids) => sumOfThreads(pids, 'schedstat', /^(\d+)/) / 1e9
const wakeupsOf = (pids) => sumOfThreads(pids, 'status', /^voluntary_ctxt_switches:\s+(\d+)/m)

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
  return { samsa, bootstrapServers, pids, end, seconds: up.seconds + secondsOf(pids) }
}

const builds = [resolve('.'), resolve(other)]

async function compare(title, measure) {
  const results = [[], []]
  for (const round of range(Number(rounds)))
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) results[side].push(await measure(side, round))
  const ratios = results[0].map((seconds, round) => seconds / results[1][round])
  const [middle, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) => one.toFixed(2))
  console.log(`| ${title} | ${results.map((one) => median(one).toFixed(2)).join(' | ')} | ${middle} (${low}–${high}) |`)
}

const testProgram = (
  build,
) => `const { createCluster } = await import(${JSON.stringify(join(build, 'dist/tools/testing/index.js'))})
  await (await createCluster()).stop()`
const runTest = (side) => run('--input-type=module', '-e', testProgram(builds[side])).seconds

/** Measures both clusters at the same time, so that they share the noise of the machine. */
async function compareIdle(title, clusters) {
  await sleep(settlingMs)
  const read = () => clusters.map(({ pids }) => ({ seconds: secondsOf(pids), wakeups: wakeupsOf(pids) }))
  const readings = [read()]
  for (const _ of range(Number(rounds))) readings.push(await sleep(idleMs).then(read))
  for (const unit of ['seconds', 'wakeups']) {
    const used = (side, round) => readings[round + 1][side][unit] - readings[round][side][unit]
    await compare(`${title}, ${unit} in ${idleMs / 1000} s`, used)
  }
}

async function addIdleConsumers({ samsa, bootstrapServers }, signal) {
  samsa('topic', 'create', 'wide', '--partitions', '1000')
  const consume = async () => {
    for await (const _ of new Consumer({ bootstrapServers, groupId: 'idle', topics: ['wide'], signal }))
      throw new Error('The topic has a record.')
  }
  await Promise.all(range(10).map(consume))
}

// These first runs also fill the code caches.
const clusters = [await start(builds[0]), await start(builds[1])]
try {
  await compareIdle('three idle nodes', clusters)
  for (const side of [0, 1, 0, 1]) void [clusters[side].samsa('topic', 'list'), runTest(side)]
  await compare('`samsa topic list`', (side) => clusters[side].samsa('topic', 'list').seconds)
  const stop = new AbortController()
  setMaxListeners(0, stop.signal)
  const consumers = Promise.all(clusters.map((cluster) => addIdleConsumers(cluster, stop.signal)))
  // The new partitions leave the journal in their first minute.
  await sleep(45_000)
  await compareIdle('1,000 partitions and ten idle consumers', clusters)
  stop.abort()
  await consumers
} finally {
  for (const { end } of clusters) end()
}
await compare('a process that calls `createCluster` once', runTest)
await compare('from nothing to the first acknowledgement', async (side) => {
  const { seconds, end } = await start(builds[side])
  end()
  return seconds
})
