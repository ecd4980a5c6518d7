/**
 * Runs three nodes with a memory budget under replaying consumers, producers, HTTP tails, compaction and a replica that
 * catches up. Consumers and producers connect to every node, and use the nodes in turn. A tenth of the clients stall,
 * and reconnect if they are disconnected. Exits with 1 if a node exceeds its budget or is fenced, or if a live client
 * fails or does not progress in the second half of the run. Requires Linux.
 *
 *   node bin/build/run.js test/bench/budget/pressure.bench.ts [--megabytes 512] [--clients 500] [--batch 1000000]
 *
 * LOGS=FILE saves the logs of the nodes.
 */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { nodeAllocatorSettings } from '../../../lib/node/start/process/garbage-collection.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch as fetchApi } from '../../../lib/protocol/schemas/01-fetch.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { alterPartitionReassignments } from '../../../lib/protocol/schemas/45-alter-partition-reassignments.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { productDetectors } from '../../support/failure-detectors.ts'
import { peakResidentMegabytes } from '../../support/memory.ts'
import { range } from '../../support/range.ts'
import { Wire } from '../../support/wire.ts'
import { batchOf, fetchNext, fetchRequest, fill, produceRequest } from './logs.ts'

const defaults = { megabytes: 512, clients: 500, batch: 1_000_000, seconds: 120 }
const { values } = parseArgs({
  options: Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: 'string' }])),
})
const [megabytes, clientCount, batchBytes, seconds] = Object.entries(defaults).map(([name, value]) =>
  Number(values[name] ?? value),
)
let batch = batchOf(batchBytes)
// Segments roll by the timestamps of their batches.
setInterval(() => (batch = batchOf(batchBytes)), 2000)
const urls = await Promise.all(range(3).map(async () => `http://127.0.0.1:${await freePort()}`))
Object.assign(process.env, nodeAllocatorSettings)
const cluster = await startCluster({
  detectors: productDetectors,
  set: { 'samsa.memory.bytes': String(megabytes << 20), 'log.cleaner.backoff.ms': '1000' },
  setOf: (id) => ({ 'samsa.http.listener': urls[id - 1] }),
  // Node.js chooses this heap limit in a container of that size.
  nodeArgs: [`--max-old-space-size=${megabytes / 2}`],
})
const { nodes } = cluster
const ledBy = (node: number) => range(4).map((index) => node + 3 * index)
const startOffsets = (node: number) => new Map(ledBy(node).map((partition) => [partition, 0]))
const replicasOf = (partition: number, count: number) => range(count).map((index) => ((partition + index) % 3) + 1)
const connect = (node: number) => Wire.open(nodes[node].port)

/** The index of each partition's leader, by topic. */
const leaders: Record<string, number[]> = {}
async function findLeaders() {
  for (const { name, partitions } of (await nodes[0].metadata()).topics)
    leaders[name] = partitions.map(({ leaderId }) => Math.max(0, leaderId - 1))
}

/** Connections that are opened before the load starts, in sets of one for each node. */
const connections: Wire[][] = []
let reconnects = 0

/** Returns 0 and reconnects after a disconnect, which a broker also causes when it hands over for a slow disk. */
function send(wires: Wire[], node: number, request) {
  return request(wires[node]).catch(async (error) => {
    if (!wires[node].socket.destroyed) throw error
    reconnects++
    wires[node] = await connect(node)
    return 0
  })
}

const live = {
  async consumer(id: number, advance) {
    const wires = connections.pop()
    const offsets = wires.map(() => new Map())
    for (let node = id % 3; ; node = (node + 1) % 3) {
      if (offsets[node].size === 0)
        for (const [partition, leader] of leaders.history.entries())
          if (leader === node) offsets[node].set(partition, 0)
      const bytes =
        offsets[node].size === 0 ? 0 : await send(wires, node, (wire) => fetchNext(wire, 'history', offsets[node]))
      if (bytes === 0) offsets[node].clear()
      advance(bytes)
    }
  },
  async producer(id: number, advance) {
    const wires = connections.pop()
    for (let turn = id; ; turn++) {
      const request = produceRequest('compacted', [turn % 12], batch)
      const response = await send(wires, leaders.compacted[turn % 12], (wire) => wire.request(produce, 9, request))
      advance(response.responses?.[0].partitionResponses[0].errorCode === 0 ? batch.length : 0)
      await sleep(500)
    }
  },
  async tail(id: number, advance) {
    for (;;) {
      let [lines, last] = [0, undefined]
      const response = await openTail(id)
      for await (const chunk of response) {
        last = chunk
        advance(chunk.includes('"offset"') ? chunk.length : 0)
        for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, at + 1)) lines++
        if (lines >= historyRecords) break
      }
      if (lines < historyRecords)
        throw new Error(`the stream ended with status ${response.statusCode}: ${last?.subarray(-200)}`)
    }
  },
}
const partitionBytes = batchBytes < 1000 ? 2e6 : 10e6
const historyRecords = 12 * Math.ceil(partitionBytes / batch.length) * Math.ceil(batchBytes / 1000)

async function openTail(id: number) {
  const request = get(`${urls[id % 3]}/topics/history/records?from=beginning`, { agent: false })
  const [response] = await once(
    request.on('error', () => undefined),
    'response',
  )
  return response
}

/** A client that does not read cannot notice a disconnect, so it starts again after this time. */
const stallMs = 15_000
const stalled = {
  async consumer(id: number) {
    const wire = await connect(id % 3)
    wire.socket.pause()
    // Several responses are needed to fill the buffers of the operating system.
    for (const _ of range(20)) wire.sendRaw(wire.encode(fetchApi, 11, fetchRequest('history', startOffsets(id % 3))))
    await sleep(stallMs)
    wire.close()
  },
  async producer(id: number) {
    const wire = await connect(id % 3)
    const frame = Buffer.concat(wire.encode(produce, 9, produceRequest('compacted', [id % 3], batch)))
    wire.sendRaw([frame.subarray(0, frame.length * 0.7)])
    await wire.closed
  },
  async tail(id: number) {
    const response = await openTail(id)
    await new Promise((resolve) => response.on('error', resolve).on('close', resolve))
  },
}

async function prepare() {
  const topic = (name: string, replicas: number, configs: object) => ({
    name,
    numPartitions: -1,
    replicationFactor: -1,
    assignments: range(12).map((index) => ({ partitionIndex: index, brokerIds: replicasOf(index, replicas) })),
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  })
  const topics = [topic('history', 2, {}), topic('compacted', 3, { 'cleanup.policy': 'compact', 'segment.ms': '1000' })]
  await (await connect(0)).request(createTopics, 7, { topics, timeoutMs: 60_000, validateOnly: false })
  await Promise.all(
    range(3).map(async (node) => fill(await connect(node), 'history', ledBy(node), batch, partitionBytes)),
  )
}

async function run() {
  const clients = []
  for (const [kind, count] of Object.entries({ tail: clientCount * 0.4, consumer: clientCount, producer: clientCount }))
    for (const id of range(count)) {
      const stall = () =>
        void stalled[kind](id)
          .catch(() => sleep(1000))
          .then(stall)
      const client = { kind, bytes: 0, at: performance.now(), gapMs: 0, error: undefined }
      const advance = (bytes: number) => {
        if (bytes === 0) return
        client.bytes += bytes
        client.gapMs = Math.max(client.gapMs, performance.now() - client.at)
        client.at = performance.now()
      }
      await sleep(kind === 'tail' ? 15 : 1)
      if (id % 10 === 9) stall()
      else {
        clients.push(client)
        live[kind](id, advance).catch((error) => (client.error = String(error)))
      }
    }
  const partitions = range(12).map((index) => ({ partitionIndex: index, replicas: replicasOf(index, 3) }))
  await (
    await nodes[0].wire()
  ).request(alterPartitionReassignments, 0, { timeoutMs: 60_000, topics: [{ name: 'history', partitions }] })
  await sleep(seconds * 500)
  const halfway = clients.map(({ bytes }) => bytes)
  await sleep(seconds * 500)
  return clients.map((client, index) => ({
    ...client,
    isStuck: halfway[index] === client.bytes,
  }))
}

let isOk = false
try {
  await prepare()
  for (const _ of range(2 * clientCount)) connections.push(await Promise.all(range(3).map(connect)))
  await findLeaders()
  setInterval(() => void findLeaders().catch(() => undefined), 1000)
  const logStarts = nodes.map(({ log }) => log.length)
  const clients = await run()
  const log = nodes.map((node, index) => node.log.slice(logStarts[index])).join('')
  if (process.env.LOGS) writeFileSync(process.env.LOGS, log)
  const count = (pattern: RegExp) => log.match(pattern)?.length ?? 0
  for (const kind of Object.keys(live)) {
    const own = clients.filter((client) => client.kind === kind)
    console.log(
      kind,
      JSON.stringify({
        megabytes: Math.round(own.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6),
        longestWaitMs: Math.round(Math.max(...own.map(({ gapMs }) => gapMs))),
        stuck: own.filter(({ isStuck }) => isStuck).length,
        errors: [...new Set(own.flatMap(({ error }) => error ?? []))],
      }),
    )
  }
  for (const message of new Set(log.match(/"msg":"[^"]*"|FATAL.*/g)))
    console.log(log.split(message).length - 1, message)
  console.log(
    'longest pause',
    Math.max(0, ...Array.from(log.matchAll(/"delayMs":(\d+),"cpuMs/g), ([, ms]) => Number(ms))),
    'ms',
  )
  const peaks = nodes.map(({ pid }) => Math.round(peakResidentMegabytes(pid)))
  console.log('peak MiB', peaks.join(', '))
  const { partitions } = (await nodes[0].metadata()).topics.find(({ name }) => name === 'history')
  const caughtUp = partitions.filter(({ isrNodes }) => isrNodes.length === 3).length
  const [fenced, compactions] = [count(/"msg":"[^"]*\bfenc/g), count(/log compacted/g)]
  console.log(JSON.stringify({ fenced, compactions, caughtUp, reconnects }))
  isOk = Math.max(...peaks) < megabytes && fenced === 0 && compactions > 0 && caughtUp === 12
  isOk &&= clients.every(({ isStuck, error }) => !isStuck && error === undefined)
} finally {
  await cluster.end()
}
console.log(isOk ? 'ok' : 'FAILED')
process.exit(isOk ? 0 : 1)
