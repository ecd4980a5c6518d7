/**
 * Measures what `samsa watch` and a full history of events cost. It needs Linux, and an otherwise idle machine.
 *
 *   --only watch|history   runs one of the two parts
 *   --peer FOLDER          a build without a history, such as 0.8.0, whose start is compared
 */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, stripVTControlCharacters } from 'node:util'
import { Cluster } from '../../lib/client/cluster.ts'
import { connectTcp } from '../../lib/client/tcp.ts'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import { incrementalAlterConfigs } from '../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { requireState } from '../../lib/tools/local-cluster/cluster-state.ts'
import { runChild, startChild, stdoutOf } from '../support/children.ts'
import { program, removeFolder, samsa, temporaryFolder } from '../support/node-process.ts'
import { range } from '../support/range.ts'
import { medianAndRange } from './comparison-table.ts'
import { cpuSeconds, settledCpuSeconds } from './target.ts'

const { values } = parseArgs({ options: { only: { type: 'string' }, peer: { type: 'string' } } })
const folder = await temporaryFolder()

function clusterIn(name, main = program) {
  const dir = join(folder, name)
  const run = async (line) => stdoutOf(line, await runChild(process.execPath, [main, ...line.split(' '), '--dir', dir]))
  return { dir, run, nodes: async () => (await requireState(dir)).nodes }
}

async function timed(work) {
  const startedAt = performance.now()
  await work()
  return performance.now() - startedAt
}

const isHealthy = (screen) => screen.startsWith('HEALTHY')

async function openWatch(dir) {
  const command = `stty cols 100 rows 30; exec "${process.execPath}" "${program}" watch --dir "${dir}"`
  const child = await startChild('script', ['-qec', command, '/dev/null'], { env: { ...process.env, TERM: 'xterm' } })
  const screen = () => stripVTControlCharacters(child.stdout().slice(child.stdout().lastIndexOf('\x1b[H')))
  const shows = async (isShown) => {
    while (!isShown(screen())) await sleep(5)
  }
  await shows(isHealthy)
  const { pid } = child.process
  const close = () => (child.process.stdin.write('q'), child.ended)
  return { pid: Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), screen, shows, close }
}

async function measureKills(label, { dir, run, nodes }) {
  const watch = await openWatch(dir)
  const times = []
  for (const round of range(9)) {
    const { id, pid } = (await nodes())[round % 3]
    // The kills are spread over the interval of the view's polls.
    await sleep(2000 + round * 111)
    const before = watch.screen()
    const isNew = (line) => /^\d\d:.* was (fenced|elected)/.test(line) && !before.includes(line)
    process.kill(pid, 'SIGKILL')
    times.push(
      await timed(() => watch.shows((screen) => /^(DEGRADED|OUTAGE)/.test(screen) || screen.split('\n').some(isNew))),
    )
    await run(`chaos start ${id} --timeout 120`)
    await run('wait healthy --timeout 120')
    await watch.shows(isHealthy)
  }
  await watch.close()
  console.log(`${label}: a kill appears after ${medianAndRange(times)} ms`)
}

/** Returns the share of a core that each list of processes uses. */
async function coresOf(...lists) {
  const [seconds, before] = [15, lists.map(cpuSeconds)]
  await sleep(seconds * 1000)
  return lists.map((pids, index) => (cpuSeconds(pids) - before[index]) / seconds)
}

async function measureWatch() {
  const cluster = clusterIn('watch')
  await cluster.run('up --port 0')
  await cluster.run('topic create small -p 30')
  await measureKills('30 partitions', cluster)
  await cluster.run(
    `topic create ${range(50)
      .map((index) => `t${index}`)
      .join(' ')} -p 100 --timeout 300`,
  )
  const pids = (await cluster.nodes()).map(({ pid }) => pid)
  await sleep(20_000)
  const [idle, views, ratios] = [[], [], []]
  while (views.length < 3) {
    const [alone] = await coresOf(pids)
    const watch = await openWatch(cluster.dir)
    await sleep(3000)
    const [watched, view] = await coresOf(pids, [watch.pid])
    await watch.close()
    idle.push(100 * alone)
    views.push(100 * view)
    ratios.push(watched / alone)
  }
  console.log(`5,000 partitions: the view takes ${medianAndRange(views)} % of a core`)
  console.log(`The nodes take ${medianAndRange(idle)} % without it, and ${medianAndRange(ratios)} times that with it`)
  await measureKills('5,000 partitions', cluster)
  await cluster.run('down')
}

/** Writes more events than the history keeps. */
async function fillHistory({ run, nodes }) {
  const topics = range(100).map((index) => `t${index}`)
  await run('up --nodes 1 --port 0')
  await run(`topic create ${topics.join(' ')}`)
  const deps = { connect: connectTcp, clock: systemClock, random: systemRandom }
  const client = new Cluster({ bootstrap: await nodes() }, deps)
  const connection = await client.anyBroker()
  for (const round of range(1000)) {
    const configs = [{ name: 'retention.ms', value: String(1e9 + round), configOperation: 0 }]
    const resources = topics.map((resourceName) => ({ resourceType: 2, resourceName, configs }))
    const { responses } = await connection.request(incrementalAlterConfigs, { resources, validateOnly: false })
    if (responses.some(({ errorCode }) => errorCode !== 0)) throw new Error('A config was rejected.')
  }
  client.close()
  await settledCpuSeconds((await nodes()).map(({ pid }) => pid))
  await run('down')
}

async function measureHistory() {
  const own = clusterIn('own')
  const clusters = values.peer === undefined ? [own] : [own, clusterIn('peer', resolve(values.peer, 'bin/samsa.cjs'))]
  for (const cluster of clusters) await fillHistory(cluster)
  const starts = clusters.map(() => [])
  for (const round of range(20 * clusters.length)) {
    const index = round % clusters.length
    starts[index].push(await timed(() => clusters[index].run('up')))
    await clusters[index].run('down')
  }
  console.log(`A start with a full history takes ${starts.map(medianAndRange).join(' ms, and for the peer ')} ms`)
  if (starts.length > 1) console.log(`Ratio: ${medianAndRange(starts[0].map((ms, round) => ms / starts[1][round]))}`)
  await own.run('up')
  console.log((await own.run('events --kind election')).split('\n')[0])
  for (const subject of ['t7', 'quorum']) {
    const times = []
    while (times.length < 5) times.push(await timed(() => own.run(`explain ${subject}`)))
    console.log(`"samsa explain ${subject}" takes ${medianAndRange(times)} ms`)
  }
}

try {
  if (values.only !== 'history') await measureWatch()
  if (values.only !== 'watch') await measureHistory()
} finally {
  for (const name of ['watch', 'own', 'peer']) await samsa(['down', '--wipe', '--dir', join(folder, name)])
  await removeFolder(folder)
}
