/**
 * Limits the work for one Produce or Fetch, which determines its CPU time (docs/adr/0005-push-replication.md). The
 * test counts calls instead of measuring time, so it does not depend on the speed of the machine.
 */
import { once } from 'node:events'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { systemRandom } from '../../../../lib/common/system-deps.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { connectTo, createTopicOn } from '../../../bench/target.ts'
import { temporaryDirectory } from '../../../storage/stores.ts'
import { startChild } from '../../../support/children.ts'
import { fetchOnce } from '../../../support/topics.ts'

const fixture = 'dist-test/node/broker/produce/counted-node.fixture.js'
const requests = 500
t.setTimeout(180_000)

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
      'chaos.enabled': 'true',
      'samsa.http.listener': `http://127.0.0.1:${await freePort()}`,
    }
    const child = await startChild(process.execPath, [fixture, JSON.stringify(configs), clusterId], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    t.teardown(() => (child.process.kill('SIGKILL'), child.ended))
    const next = async () => {
      const exited = child.ended.then(() => Promise.reject(new Error(`node ${id} has exited: ${child.stderr()}`)))
      return (await Promise.race([once(child.process, 'message'), exited]))[0]
    }
    const { port } = await next()
    nodes.push({ address: `127.0.0.1:${port}`, ask: (command: string) => (child.process.send(command), next()) })
  }
  return nodes
}

const nodes = await startNodes(t)
const addresses = nodes.map(({ address }) => address)
const [leader] = await createTopicOn({ name: 'the cluster', addresses, pids: [] }, 'orders', 1)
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

/** Returns the calls per request on all nodes, and the functions that the leader runs for most requests. */
async function countCalls(count: number, send: (count: number) => Promise<void>) {
  for (let round = 0; round < 2; round++) {
    await send(count / 5)
    await askAll('pause')
  }
  await send(count)
  const calls: (readonly [string, number])[][] = await askAll('calls')
  const onLeader = calls[addresses.indexOf(leader.address)].filter(([, times]) => times > count / 2)
  return {
    total: Math.round(calls.flat().reduce((sum, [, times]) => sum + times, 0) / count),
    functions: onLeader.map(([name, times]) => `${name} ${Math.round(times / count)}`),
  }
}

t.test('a small replicated Produce runs a limited amount of code, without timers or promises', async (t) => {
  const { total, functions } = await countCalls(requests, (count) => write(count, small))
  t.ok(total <= 1300, `${total} calls on the three nodes; the limit is 1,300`)
  t.ok(functions.length <= 250, `${functions.length} functions on the leader; the limit is 250`, { functions })

  await write(requests, small)
  const resources: Record<string, number>[] = await askAll('resources')
  for (const kind of ['timers', 'Immediate', 'TickObject', 'PROMISE']) {
    const count = resources.reduce((sum, counts) => sum + (counts[kind] ?? 0), 0)
    t.equal(Math.round(count / requests), 0, `no ${kind} for a request`)
  }
})

t.test('writing and reading batches of 128 KB run a limited amount of code', async (t) => {
  const start = sequence + 50 * large.length
  const written = await countCalls(300, (count) => write(count, large))
  // The budget is 1,400 calls. The margin is for frames that the kernel delivers in several reads.
  t.ok(written.total <= 1500, `${written.total} calls for a Produce; the limit is 1,500`, written)

  const read = await countCalls(100, async (count) => {
    for (let i = 0; i < count; i++) {
      const { batches } = await fetchOnce(wire, 'orders', 0, start + i * large.length, 1 << 20)
      if (batches.length !== 8) throw new Error(`the response has ${batches.length} batches`)
    }
  })
  t.ok(read.total <= 900, `${read.total} calls for a Fetch of 1 MB from a segment file; the limit is 900`, read)
})
