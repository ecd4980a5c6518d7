/**
 * Limits the work for one Produce or Fetch, which determines its CPU time (docs/adr/0005-push-replication.md). The
 * test counts Samsa's calls instead of measuring time, so it depends on neither the machine nor the version of Node.js.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { systemRandom } from '../../../../lib/common/system-deps.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { connectTo, createTopicOn, systemCalls } from '../../../bench/target.ts'
import { writeBatches } from '../../../bench/throughput.ts'
import { temporaryDirectory } from '../../../storage/stores.ts'
import { startChild } from '../../../support/children.ts'
import { fetchOnce } from '../../../support/topics.ts'

const fixture = 'dist-test/node/broker/produce/counted-node.fixture.js'
const requests = 500

/** Starts a controller that is also a broker, and two more brokers, with the features that `samsa up` enables. */
async function startNodes(t: Test) {
  const [folder, controllerPort, clusterId] = [temporaryDirectory(), await freePort(), systemRandom.uuid()]
  const nodes = []
  for (const id of [1, 2, 3]) {
    const configs = {
      'node.id': String(id),
      'process.roles': id === 1 ? 'broker,controller' : 'broker',
      listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${id === 1 ? controllerPort : await freePort()}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': id === 1 ? '' : `127.0.0.1:${controllerPort}`,
      'log.dirs': join(folder, `node-${id}`),
      'log.retention.ms': '-1',
      'chaos.enabled': 'true',
      'samsa.http.listener': `http://127.0.0.1:${await freePort()}`,
    }
    const child = await startChild(process.execPath, [fixture, JSON.stringify(configs), clusterId], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // The calls of the leak check must not count.
      env: { ...process.env, SAMSA_VIOLATIONS_FILE: undefined },
    })
    t.teardown(() => (child.process.kill('SIGKILL'), child.ended))
    const next = async () => {
      const exited = child.ended.then(() => Promise.reject(new Error(`node ${id} has exited: ${child.stderr()}`)))
      return (await Promise.race([once(child.process, 'message'), exited]))[0]
    }
    const { port } = await next()
    nodes.push({
      pid: child.pid,
      address: `127.0.0.1:${port}`,
      ask: (command: string) => (child.process.send(command), next()),
    })
  }
  return nodes
}

const nodes = await startNodes(t)
const addresses = nodes.map(({ address }) => address)
const target = { name: 'the cluster', addresses, pids: nodes.map(({ pid }) => pid) }
const [leader] = await createTopicOn(target, 'orders', 1)
const bulkLeaders = await createTopicOn(target, 'bulk', 6)
const wire = await connectTo(leader.address)
t.teardown(() => wire.close())
const askAll = (command: string) => Promise.all(nodes.map(({ ask }) => ask(command)))

const small = [{ value: Buffer.alloc(100), timestamp: 1 }]
const large = Array(128).fill({ value: Buffer.alloc(1000), timestamp: 1 })
let sequence = 0

async function write(count: number, batch): Promise<void> {
  for (let i = 0; i < count; i++, sequence += batch.length) {
    const records = buildBatch(batch, { producerId: 7, producerEpoch: 0, baseSequence: sequence })
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }]
    const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData }
    const [response] = (await wire.request(produce, 10, request)).responses[0]?.partitionResponses ?? []
    if (response?.errorCode !== 0 || response.baseOffset !== sequence) throw new Error(JSON.stringify(response))
  }
}

/**
 * The read buffers of a Produce whose frames arrive whole, and the calls that each further buffer adds. The kernel
 * splits more frames on a busy machine. The leader reads the request and two acknowledgements.
 */
const socketReads = { leader: { expected: 3, calls: 26 }, follower: { expected: 1, calls: 12 } }

/** Returns the calls per request on all nodes, and the functions that the leader runs for most requests. */
async function countCalls(count: number, send: (count: number) => Promise<void>) {
  for (let round = 0; round < 2; round++) {
    await send(count / 5)
    await askAll('pause')
  }
  await send(count)
  const calls: (readonly [string, number])[][] = await askAll('calls')
  const leaderIndex = addresses.indexOf(leader.address)
  const onLeader = calls[leaderIndex].filter(([, times]) => times > count / 2)
  const forSplitFrames = calls.map((ofNode, index) => {
    const read = index === leaderIndex ? socketReads.leader : socketReads.follower
    const reads = ofNode.reduce((sum, [name, times]) => sum + (name === 'nextBuffer' ? times : 0), 0) / count
    return read.calls * Math.max(0, reads - read.expected)
  })
  return {
    total: Math.round(calls.flat().reduce((sum, [, times]) => sum + times, 0) / count),
    forSplitFrames: Math.round(forSplitFrames.reduce((sum, more) => sum + more)),
    functions: onLeader.map(([name, times]) => `${name} ${Math.round(times / count)}`),
  }
}

t.test('a small replicated Produce runs a limited amount of code, without timers or promises', async (t) => {
  const { total, functions } = await countCalls(requests, (count) => write(count, small))
  t.ok(total <= 1130, `${total} calls on the three nodes; the limit is 1,130`, { functions })

  await write(requests, small)
  const resources: Record<string, number>[] = await askAll('resources')
  for (const kind of ['timers', 'Immediate', 'TickObject', 'PROMISE']) {
    const count = resources.reduce((sum, counts) => sum + (counts[kind] ?? 0), 0)
    t.equal(Math.round(count / requests), 0, `no ${kind} for a request`)
  }
})

t.test('writing and reading batches of 128 KB run a limited amount of code', async (t) => {
  const start = sequence + 50 * large.length
  const written = await countCalls(500, (count) => write(count, large))
  const calls = written.total - written.forSplitFrames
  t.ok(calls <= 1160, `${calls} calls for a Produce whose frames arrive whole; the limit is 1,160`, written)

  const read = await countCalls(100, async (count) => {
    for (let i = 0; i < count; i++) {
      const { batches } = await fetchOnce(wire, 'orders', 0, start + i * large.length, 1 << 20)
      if (batches.length !== 8) throw new Error(`the response has ${batches.length} batches`)
    }
  })
  t.ok(read.total <= 720, `${read.total} calls for a Fetch of 1 MB from a segment file; the limit is 720`, read)
})

const onLinux = { skip: process.platform !== 'linux' && 'only Linux counts system calls' }

// Each request has two batches, like the Java client's requests. A client that sends one batch per request, such as
// librdkafka, causes more system calls.
t.test('a busy producer of 128 KB batches causes a limited number of system calls', onLinux, async (t) => {
  await askAll('pause')
  const load = { topic: 'bulk', acks: -1, seconds: Infinity }
  const send = (maxBatches: number) =>
    writeBatches(target, { ...load, maxBatches }, bulkLeaders, buildBatch(large), 128_000)
  await send(300)
  const before = systemCalls(target.pids)
  const { bytes } = await send(900)
  const [reads, writes] = systemCalls(target.pids).map((count, i) => Math.round((count - before[i]) / (bytes / 1e9)))
  t.ok(reads <= 40_000, `${reads} reads per GB; the limit is 40,000`)
  t.ok(writes <= 55_000, `${writes} writes per GB; the limit is 55,000`)
})
