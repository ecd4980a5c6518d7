/**
 * Runs every API at its largest ordinary size, and every background job, on a large cluster of real processes. It
 * reports the CPU time of each step's longest turn of the event loop, apart from garbage collection.
 */
import { deepStrictEqual } from 'node:assert'
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { apis } from '../../lib/protocol/apis.ts'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'
import { changingSteps, creationSteps, deletionSteps, describingSteps, movingSteps } from './admin-steps.ts'
import { dataSteps, produceToAll } from './data-steps.ts'
import { consumerSteps, groupRemovalSteps, shareSteps, transactionSteps } from './group-steps.ts'
import { LargeCluster, largeClusterConfigs, patienceMs, timeoutMs } from './large-cluster.ts'
import { storm } from './storm.ts'

/**
 * The goal is 50 ms, which the largest steps still miss on a slow machine; see docs/benchmarks.md. The default limit is
 * well below the timeouts of the failure detectors.
 */
const limitMs = Number(process.env['TURN_LIMIT_MS'] ?? 250)
const skip = process.platform !== 'linux' && 'only Linux reports the CPU time of a thread'
t.setTimeout(590_000)

/** Short intervals make the periodic jobs run many times during the other steps. */
const frequentJobs = {
  'log.retention.check.interval.ms': '5000',
  'leader.imbalance.check.interval.seconds': '10',
  'log.cleaner.backoff.ms': '3000',
  'offsets.retention.check.interval.ms': '10000',
  'transaction.remove.expired.transaction.cleanup.interval.ms': '10000',
  'metadata.log.max.record.bytes.between.snapshots': '500000',
}

let processes
/** The file in which the nodes report their long turns, and the number of its lines that were read. */
let [delays, seenLines] = ['', 0]
/** The uptime from which the turns of each process count. A starting node has no clients and no heartbeats yet. */
const readyAfterSeconds = new Map<number, number>()

async function start(node): Promise<void> {
  const began = performance.now()
  await node.start()
  readyAfterSeconds.set(node.pid, (performance.now() - began) / 1000)
}

/** Returns the CPU time of the longest turn since the previous call. */
function longestTurn(): number {
  const lines = readFileSync(delays, 'utf8').split('\n').slice(seenLines, -1)
  seenLines += lines.length
  const turns = lines.map((line) => /computing (\S+) after (\S+) s in (\d+)/.exec(line).slice(1).map(Number))
  return Math.max(0, ...turns.filter(([, uptime, pid]) => uptime > readyAfterSeconds.get(pid)).map(([ms]) => ms))
}

const httpPorts = [await freePort(), await freePort(), await freePort()]
const follower = () => processes.nodes.find((node) => node.running && node !== processes.controller)

async function shutDown(cluster: LargeCluster): Promise<void> {
  const node = follower()
  cluster.ports.delete(node.id)
  // A node that has handed over its partitions closes all their replicas in one turn.
  readyAfterSeconds.delete(node.pid)
  await node.stop()
  await cluster.settled()
  await cluster.endOffsets()
}

async function rejoin(cluster: LargeCluster): Promise<void> {
  const node = processes.nodes.find(({ running }) => !running)
  await start(node)
  cluster.ports.set(node.id, node.port)
  await cluster.settled()
}

const jobSteps = {
  async 'a scrape of the metrics'() {
    for (const port of httpPorts) {
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
      if (!metrics.includes('small-999')) throw new Error(`the metrics lack a topic: ${metrics.slice(0, 500)}`)
    }
  },
  async 'a killed controller, while 1,000 clients reconnect'(cluster: LargeCluster) {
    const victim = processes.controller
    await storm(cluster, victim.id, () => victim.kill())
    await cluster.endOffsets()
    const logs = processes.nodes.map(({ log }) => log).join('')
    const fenced = [...logs.matchAll(/"brokerId":(\d+),[^\n]*"msg":"broker fenced"/g)].map(([, id]) => Number(id))
    deepStrictEqual(fenced, [victim.id], 'only the killed broker was ever fenced')
  },
  'writes that the killed node misses': (cluster) => produceToAll(cluster),
  'the return of that node': rejoin,
  TransferLeadership: (cluster) => cluster.any(schemas.transferLeadership, { timeoutMs, voterId: follower().id }),
  'a graceful shutdown': shutDown,
  UnregisterBroker: (cluster) =>
    cluster.any(schemas.unregisterBroker, { brokerId: processes.nodes.find(({ running }) => !running).id }),
  'the return of an unregistered node': rejoin,
  async 'a metadata snapshot'() {
    const hasSnapshot = () => processes.nodes.some(({ log }) => log.includes('metadata snapshot taken'))
    await until('a node has taken a snapshot', hasSnapshot, patienceMs)
  },
}

const { Produce, Fetch, ...laterDataSteps } = dataSteps
const steps = {
  ...creationSteps,
  Produce,
  Fetch,
  ...consumerSteps,
  ...transactionSteps,
  ...shareSteps,
  ...changingSteps,
  ...describingSteps,
  ...laterDataSteps,
  ...jobSteps,
  ...movingSteps,
  ...groupRemovalSteps,
  ...deletionSteps,
}

t.test('every API has a step', async (t) => {
  t.strictSame(
    apis.map(({ name }) => name).filter((name) => !(name in steps)),
    [],
  )
})

t.test(`no request or job blocks the event loop for more than ${limitMs} ms`, { skip }, async (t) => {
  const folder = await temporaryFolder()
  delays = join(folder, 'delays')
  writeFileSync(delays, '')
  process.env['LOOP_DELAY_FILE'] = delays
  processes = await startCluster({
    set: { ...largeClusterConfigs, ...frequentJobs, 'chaos.enabled': 'true' },
    setOf: (id) => ({ 'samsa.http.listener': `http://127.0.0.1:${httpPorts[id - 1]}` }),
    nodeArgs: ['--import', pathToFileURL(resolve('dist-test/support/loop-delay.fixture.js')).href],
  })
  const began = performance.now()
  const cluster = new LargeCluster(new Map(processes.nodes.map(({ id, port }) => [id, port])))
  t.teardown(async () => {
    cluster.close()
    await processes.end()
    await removeFolder(folder)
  })

  // A node loads its HTTP server on the first connection.
  for (const port of httpPorts) await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  // The first run of a build saves its compiled code after two seconds.
  await until('the code cache is saved', () => performance.now() - began > 4000)
  for (const { pid } of processes.nodes) readyAfterSeconds.set(pid, 0)
  longestTurn()
  for (const [name, step] of Object.entries(steps)) {
    await step(cluster)
    const ms = longestTurn()
    // A step may overlap with background work of an earlier one, so a failure shows which work the nodes blame.
    const causes = processes.nodes.map(
      ({ log }) => ms > limitMs && log.match(/^.*event loop was blocked.*/gm)?.slice(-3),
    )
    t.ok(ms <= limitMs, `${name}: the longest turn took ${ms < 10 ? 'less than 10' : ms} ms`, { causes })
  }
})
