/**
 * `node dist-test/bench/transactional-ids.bench.js`: measures the memory that many transactional ids use on three
 * nodes, and how long new coordinators take to load them.
 *
 *   --ids 10000   --open 100   transactions that stay open, each in a separate partition
 */
import { parseArgs } from 'node:util'
import { Producer } from '../../lib/client/index.ts'
import { errorName } from '../../lib/common/errors.ts'
import { findCoordinator } from '../../lib/protocol/schemas/10-find-coordinator.ts'
import { initProducerId } from '../../lib/protocol/schemas/22-init-producer-id.ts'
import { listTransactions } from '../../lib/protocol/schemas/66-list-transactions.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { residentMegabytes } from '../support/memory.ts'
import { until } from '../support/waiting.ts'
import type { Wire } from '../support/wire.ts'
import { createTopicOn } from './target.ts'

const { values: options } = parseArgs({
  options: { ids: { type: 'string', default: '10000' }, open: { type: 'string', default: '100' } },
})
const [ids, open] = [Number(options.ids), Number(options.open)]
const requestsAtOnce = 500

const cluster = await startCluster({ detectors: productDetectors })
const memory = (): string =>
  cluster.nodes
    .flatMap(({ running, pid }) => (running && pid !== undefined ? residentMegabytes(pid).toFixed(0) : []))
    .join(' + ')

/** Counts the transactional ids that the running nodes coordinate. Throws while a coordinator is still loading. */
async function known(): Promise<number> {
  let count = 0
  for (const node of cluster.nodes.filter(({ running }) => running)) {
    const { errorCode, transactionStates } = await (
      await node.wire()
    ).request(listTransactions, 0, { stateFilters: [], producerIdFilters: [] })
    if (errorCode !== 0) throw new Error(errorName(errorCode))
    count += transactionStates.length
  }
  return count
}

async function initialize(transactionalIds: readonly string[]): Promise<void> {
  const wire = (await cluster.nodes[0]?.wire()) as Wire
  const { coordinators } = await wire.request(findCoordinator, 4, {
    keyType: 1,
    coordinatorKeys: [...transactionalIds],
  })
  await Promise.all(
    coordinators.map(async ({ key: transactionalId, nodeId }) => {
      const coordinator = await cluster.node(nodeId).wire()
      const answer = await coordinator.request(initProducerId, 4, { transactionalId, transactionTimeoutMs: 600_000 })
      if (answer.errorCode !== 0) throw new Error(errorName(answer.errorCode))
    }),
  )
}

try {
  const addresses = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`)
  await createTopicOn({ name: 'samsa', addresses, pids: [] }, 'open', open)
  await until('the coordinators are there', () =>
    initialize(['first']).then(
      () => true,
      () => false,
    ),
  )
  console.log(`memory before: ${memory()} MB`)
  const begun = performance.now()
  for (let from = 0; from < ids; from += requestsAtOnce)
    await initialize(Array.from({ length: Math.min(requestsAtOnce, ids - from) }, (_, i) => `id-${from + i}`))
  console.log(`${ids} ids initialized in ${((performance.now() - begun) / 1000).toFixed(1)} s; memory ${memory()} MB`)
  const producers = Array.from(
    { length: open },
    (_, i) =>
      new Producer({
        bootstrapServers: addresses.join(','),
        transactionalId: `id-${i}`,
        transactionTimeoutMs: 600_000,
      }),
  )
  for (const [partition, producer] of producers.entries())
    await (await producer.beginTransaction()).send('open', { value: 'x', partition })
  console.log(`${open} transactions open in ${open} partitions; memory ${memory()} MB`)
  for (const node of cluster.nodes) {
    const killed = performance.now()
    await node.kill()
    await until('all ids are loaded', () =>
      known().then(
        (count) => count > ids,
        () => false,
      ),
    )
    const passed = performance.now() - killed
    const loads = cluster.nodes
      .filter(({ running }) => running)
      .flatMap(({ log }) => [...log.matchAll(/"transactions":(\d+)[^\n]*"ms":(\d+)[^\n]*loaded transactions/g)])
      .map(([, , ms]) => Number(ms))
    console.log(
      `node ${node.id} killed: all ids known after ${passed.toFixed(0)} ms; longest load of a partition so far ${Math.max(0, ...loads)} ms; memory ${memory()} MB`,
    )
    await node.start()
    await until('it leads again or follows', () =>
      known().then(
        () => true,
        () => false,
      ),
    )
  }
} finally {
  await cluster.end()
}
process.exit()
