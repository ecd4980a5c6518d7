/**
 * Takes a cluster under load from three nodes to six, restarts each node in maintenance mode, and shrinks the cluster
 * again. It prints its observations as JSON. It needs a private mount namespace for the disks of the new nodes.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, statfsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { Admin, Producer } from '../../lib/client/index.ts'
import { freePort } from '../../lib/tools/local-cluster/port-search.ts'
import { stdoutOf } from '../support/children.ts'
import { ClusterNode, ClusterProcesses } from '../support/cluster-processes.ts'
import { runCommand } from '../support/commands.ts'
import { within } from '../support/waiting.ts'
import { recordsOf } from '../tools/backup/support.ts'

const [, , folder = ''] = process.argv
const partitions = 30
const hourMs = 3_600_000
/** The disks of the new nodes in MB. An equal share of the data, which is 45 MB, does not fit on the first one. */
const diskMb = new Map([
  [4, 30],
  [5, 120],
  [6, 400],
])

const nodes: ClusterNode[] = []
for (let id = 1; id <= 6; id++) {
  const ports = { port: await freePort(), peerPort: await freePort() }
  nodes.push(new ClusterNode(id, id <= 3 ? 'broker,controller' : 'broker', ports, folder, {}))
}
const cluster = new ClusterProcesses(folder, nodes, () => ({
  'min.insync.replicas': '2',
  'samsa.disk.reserve.bytes': '1000000',
  // A write that waits for one of these timeouts fails the test, but a busy machine fences nothing.
  'broker.session.timeout.ms': String(hourMs),
  'controller.quorum.fetch.timeout.ms': String(hourMs),
  'replica.lag.time.max.ms': String(hourMs),
  // The long lag time would otherwise disable this default.
  'samsa.slow.broker.handling.enable': 'true',
}))
for (const [id, size] of diskMb) {
  mkdirSync(cluster.node(id).dataDir)
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}m`, 'none', cluster.node(id).dataDir])
}
await cluster.configure()
await Promise.all(nodes.slice(0, 3).map((node) => node.start()))

const bootstrapServers = nodes
  .slice(0, 3)
  .map(({ port }) => `127.0.0.1:${port}`)
  .join()
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers, requestTimeoutMs: hourMs, deliveryTimeoutMs: 2 * hourMs })
let phase = 'start'

async function samsa(line: string) {
  return JSON.parse(stdoutOf(`samsa ${line}`, await runCommand([...line.split(' '), '--json', '-b', bootstrapServers])))
}

async function leaderCounts(): Promise<number[]> {
  const { brokers } = await samsa('cluster describe')
  return brokers.map(({ leaders }: { leaders: number }) => leaders)
}

for (const name of ['stored', 'live']) await admin.createTopic(name, { partitions, replicationFactor: 3 })
const value = randomBytes(75_000).toString('base64')
for (let n = 0; n < 30; n++)
  await producer.send(
    'stored',
    Array.from({ length: partitions }, (_, partition) => ({ partition, value })),
  )

const acknowledged: string[] = []
const longestWaitMs: Record<string, number> = {}
const leastFreeBytes: Record<number, number> = {}
const writes: Promise<void>[] = []
let isRunning = true

async function write(n: number): Promise<void> {
  const [sentIn, sentAt] = [phase, performance.now()]
  await producer.send('live', { partition: n % partitions, value: String(n) })
  longestWaitMs[sentIn] = Math.max(longestWaitMs[sentIn] ?? 0, Math.round(performance.now() - sentAt))
  acknowledged.push(String(n))
}

/** Writes to every partition and waits for all writes so far, so that the next step cannot release a stalled write. */
async function expectProgress(when: string): Promise<void> {
  for (let i = 0; i < partitions; i++) writes.push(write(writes.length))
  await within(`all writes are acknowledged ${when}`, Promise.all(writes))
}

/** Writes to every partition at a fixed rate, without waiting for earlier writes. */
async function load(): Promise<void> {
  while (isRunning) {
    for (let i = 0; i < 10; i++) writes.push(write(writes.length))
    for (const id of diskMb.keys()) {
      const { bavail, bsize } = statfsSync(cluster.node(id).dataDir)
      leastFreeBytes[id] = Math.min(leastFreeBytes[id] ?? Infinity, bavail * bsize)
    }
    await delay(100)
  }
  await Promise.all(writes)
}

const loading = load()
for (const id of diskMb.keys()) await cluster.node(id).start()
await expectProgress('after the new nodes have started')
phase = 'rebalance'
const { brokers: grown } = await samsa('cluster rebalance --concurrent-moves 2')
await expectProgress('after the rebalance')
const { stderr: rejection } = await runCommand(['reassign', 'execute', '--brokers', '4,5,6', '-b', bootstrapServers])

phase = 'restarts'
/** The nodes that led a partition or the quorum after their restart in maintenance mode. */
const leading: number[] = []
for (const node of nodes) {
  await samsa(`cluster maintenance enable ${node.id} --wait 60`)
  await expectProgress(`while node ${node.id} is in maintenance mode`)
  await node.stop()
  await expectProgress(`while node ${node.id} is stopped`)
  await node.start()
  const { brokers, controllerId } = await samsa('cluster describe')
  if (controllerId === node.id || brokers[node.id - 1].leaders > 0) leading.push(node.id)
  await samsa(`cluster maintenance disable ${node.id} --wait 60`)
  await expectProgress(`after node ${node.id} has returned`)
}
const leadersOfSix = await leaderCounts()

phase = 'decommission'
await samsa('cluster decommission 4 5 6')
await expectProgress('after the new nodes were drained')
for (const id of diskMb.keys()) await cluster.node(id).stop()
await samsa('cluster decommission 4 5 6 --wait 60')
await samsa('cluster rebalance')
const leadersOfThree = await leaderCounts()
isRunning = false
await expectProgress('after the cluster has shrunk')
await loading

const client = openCluster({ bootstrapServers })
const read = (await recordsOf(client, 'live')).map((record) => record.value)
const stored = (await recordsOf(client, 'stored')).filter((record) => record.value === value).length
const isIntact = read.sort().join() === acknowledged.sort().join() && stored === 30 * partitions
const sizes = grown.map(({ sizeBytes }: { sizeBytes: number }) => sizeBytes)
console.log(
  JSON.stringify({
    isIntact,
    writes: read.length,
    sizes,
    rejection,
    leastFreeBytes,
    leading,
    leadersOfSix,
    leadersOfThree,
    longestWaitMs,
  }),
)
await Promise.all(nodes.map((node) => node.kill()))
process.exit(0)
