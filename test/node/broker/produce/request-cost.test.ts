/**
 * Limits the work for one replicated Produce, which determines its CPU time (docs/adr/0005-push-replication.md). The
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

t.test('a small replicated Produce runs a limited amount of code, without timers or promises', async (t) => {
  const nodes = await startNodes(t)
  const addresses = nodes.map(({ address }) => address)
  const [leader] = await createTopicOn({ name: 'the cluster', addresses, pids: [] }, 'orders', 1)
  const wire = await connectTo(leader?.address ?? '')
  t.teardown(() => wire.close())
  let sequence = 0
  const write = async (count: number): Promise<void> => {
    for (const end = sequence + count; sequence < end; sequence++) {
      const records = buildBatch([{ value: Buffer.alloc(100), timestamp: 1 }], {
        producerId: 7,
        producerEpoch: 0,
        baseSequence: sequence,
      })
      const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }]
      const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData }
      const [response] = (await wire.request(produce, 10, request)).responses[0]?.partitionResponses ?? []
      if (response?.errorCode !== 0 || response.baseOffset !== sequence) throw new Error(JSON.stringify(response))
    }
  }
  const askAll = (command: string) => Promise.all(nodes.map(({ ask }) => ask(command)))
  await write(100)
  await askAll('pause')
  await write(100)
  await askAll('pause')

  await write(requests)
  const calls: (readonly [string, number])[][] = await askAll('calls')
  const total = Math.round(calls.flat().reduce((sum, [, count]) => sum + count, 0) / requests)
  t.ok(total <= 1300, `${total} calls on the three nodes; the limit is 1,300`)
  const onLeader = (calls[addresses.indexOf(leader?.address ?? '')] ?? []).filter(([, count]) => count > requests / 2)
  const functions = onLeader.map(([name, count]) => `${name} ${Math.round(count / requests)}`).join(', ')
  t.ok(onLeader.length <= 250, `${onLeader.length} functions on the leader; the limit is 250`, { functions })

  await write(requests)
  const resources: Record<string, number>[] = await askAll('resources')
  for (const kind of ['timers', 'Immediate', 'TickObject', 'PROMISE']) {
    const count = resources.reduce((sum, counts) => sum + (counts[kind] ?? 0), 0)
    t.equal(Math.round(count / requests), 0, `no ${kind} for a request`)
  }
})
