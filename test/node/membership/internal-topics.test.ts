/** Replicas of __consumer_offsets in clusters whose brokers start one after another. */
import t, { type Test } from 'tap'
import { errorName } from '../../../lib/common/errors.ts'
import type { Logger } from '../../../lib/common/deps.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { findCoordinator } from '../../../lib/protocol/schemas/10-find-coordinator.ts'
import { testNode } from '../server/node.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { until } from '../../support/waiting.ts'
import type { Wire } from '../../support/wire.ts'

type Settings = Partial<Record<BrokerConfigName, string>>

/** Starts a dedicated controller. Returns a function that starts a broker in its cluster. */
async function controller(t: Test, settings: Settings) {
  const address = `127.0.0.1:${await freePort()}`
  const [clusterId, directoryId] = [systemRandom.uuid(), systemRandom.uuid()]
  const common: Settings = {
    'controller.listener.names': 'PEERS',
    'controller.quorum.bootstrap.servers': address,
    'cluster.id': clusterId,
  }
  await testNode(
    t,
    { ...common, 'node.id': '9', 'process.roles': 'controller', listeners: `PEERS://${address}` },
    { clusterId, initialVoters: [{ id: 9, directoryId, address }] },
  )
  return async (id: number, logger: Logger = silentLogger) => {
    const listeners = 'PLAINTEXT://127.0.0.1:0,PEERS://127.0.0.1:0'
    const node = await testNode(
      t,
      { ...common, ...settings, 'node.id': String(id), 'process.roles': 'broker', listeners },
      { clusterId, logger },
    )
    return node.wire()
  }
}

const request = async (wire: Wire): Promise<string> =>
  errorName((await wire.request(findCoordinator, 2, { key: 'g', keyType: 0 })).errorCode ?? 0)

/** The number of in-sync replicas that every partition has, or undefined if the partitions differ. */
async function replicas(wire: Wire): Promise<number | undefined> {
  const { topics } = await wire.request(metadata, 12, { topics: null })
  const counts = new Set(
    topics.flatMap(({ partitions }) =>
      partitions.flatMap(({ replicaNodes, isrNodes }) => [replicaNodes.length, isrNodes.length]),
    ),
  )
  return counts.size === 1 ? [...counts][0] : undefined
}

t.test('offsets topic creation waits for enough brokers for a configured replication factor', async (t) => {
  const warnings: string[] = []
  const logger: Logger = { ...silentLogger, warn: (_, message) => warnings.push(message), child: () => logger }
  const start = await controller(t, { 'offsets.topic.replication.factor': '3', 'offsets.topic.num.partitions': '5' })
  const wire = await start(1, logger)
  for (let i = 0; i < 3; i++) t.equal(await request(wire), 'COORDINATOR_NOT_AVAILABLE')
  await start(2)
  t.equal(await request(wire), 'COORDINATOR_NOT_AVAILABLE')
  t.equal(await replicas(wire), undefined, 'the topic does not exist yet')
  await start(3)
  await until('the group has a coordinator', async () => (await request(wire)) === 'NONE')
  await until('three replicas are in sync', async () => (await replicas(wire)) === 3)
  t.strictSame(
    warnings.filter((message) => message.includes('__consumer_offsets')),
    ['waiting for more brokers before creating __consumer_offsets: too few for offsets.topic.replication.factor'],
  )
})

t.test('by default the offsets topic starts with one replica and grows to three as brokers join', async (t) => {
  const start = await controller(t, { 'offsets.topic.num.partitions': '12' })
  const wire = await start(1)
  await until('the group has a coordinator', async () => (await request(wire)) === 'NONE')
  t.equal(await replicas(wire), 1)
  await Promise.all([start(2), start(3)])
  await until('three replicas are in sync', async () => (await replicas(wire)) === 3)
  await start(4)
  t.equal(await replicas(wire), 3)
})
