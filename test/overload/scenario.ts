/** Runs every API at its largest ordinary size, and every background job, on a large cluster of real processes. */
import { deepStrictEqual } from 'node:assert'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import type { TurnMeter } from '../support/counting/turn-meter.ts'
import { until } from '../support/waiting.ts'
import { changingSteps, creationSteps, deletionSteps, describingSteps, movingSteps } from './admin-steps.ts'
import { dataSteps, produceToAll } from './data-steps.ts'
import { consumerSteps, groupRemovalSteps, shareSteps, transactionSteps } from './group-steps.ts'
import { LargeCluster, largeClusterConfigs, patienceMs, timeoutMs } from './large-cluster.ts'
import { storm } from './storm.ts'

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
let meter: TurnMeter

const httpPorts = [await freePort(), await freePort(), await freePort()]
const follower = () => processes.nodes.find((node) => node.running && node !== processes.controller)

async function shutDown(cluster: LargeCluster): Promise<void> {
  const node = follower()
  cluster.ports.delete(node.id)
  // A node that has handed over its partitions closes all their replicas in one turn.
  meter.ignore(node.pid)
  await node.stop(patienceMs)
  await cluster.settled()
  await cluster.endOffsets()
}

async function rejoin(cluster: LargeCluster): Promise<void> {
  const node = processes.nodes.find(({ running }) => !running)
  await node.begin()
  await node.ready(patienceMs)
  // A starting node has no clients and no heartbeats yet. Its first response follows the last turn of its start.
  await (await node.wire()).request(schemas.apiVersions, 0, {})
  meter.watch(node.pid)
  cluster.ports.set(node.id, node.port)
  await cluster.settled()
}

const jobSteps = {
  async 'a scrape of the metrics'() {
    for (const port of httpPorts) {
      const headers = { 'X-Prometheus-Scrape-Timeout-Seconds': '3600' }
      const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).text()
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
export const steps = {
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

const countExpiredLeases = () =>
  processes.nodes.flatMap(({ log }) => log.match(/lost contact with the controller/g) ?? []).length

function problemsOf({ id, running, log }): string {
  const lines = log.split('\n').filter((line) => !/"level":30|event loop was blocked/.test(line))
  return [`Node ${id} ${running ? 'is running' : 'has exited'}.`, ...lines.slice(-20)].join('\n')
}

/** Runs the steps, and yields what the meter has measured during each. */
export async function* measureSteps(turnMeter: TurnMeter, configs = {}) {
  meter = turnMeter
  processes = await startCluster({
    detectors: productDetectors,
    ...meter.nodeOptions,
    set: { ...largeClusterConfigs, ...frequentJobs, 'chaos.enabled': 'true', ...configs },
    setOf: (id) => ({ 'samsa.http.listener': `http://127.0.0.1:${httpPorts[id - 1]}` }),
  })
  const began = performance.now()
  const cluster = new LargeCluster(new Map(processes.nodes.map(({ id, port }) => [id, port])))
  try {
    // A node loads its HTTP server on the first connection.
    for (const port of httpPorts) await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    // The first run of a build saves its compiled code after two seconds.
    await until('the code cache is saved', () => performance.now() - began > 4000)
    for (const { pid } of processes.nodes) meter.watch(pid)
    for (const [name, step] of Object.entries(steps)) {
      const before = countExpiredLeases()
      await step(cluster)
      if (processes.nodes.some(({ log }) => /closing connection: (unexpected|invalid|unsupported)/.test(log)))
        throw new Error(`a node could not handle a request of the step "${name}"`)
      yield { name, ...meter.take(), expiredLeases: Math.max(0, countExpiredLeases() - before) }
    }
  } catch (cause) {
    throw new Error(`${String(cause)}\n${processes.nodes.map(problemsOf).join('\n')}`, { cause })
  } finally {
    cluster.close()
    await processes.end()
  }
}
