/**
 * Separate brokers and controllers: brokers reach each other at their registered peer listeners, which clients do not
 * see.
 */
import t from 'tap'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import { replicaSettings } from '../../../lib/node/start/settings.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { configKey, emptyImage } from '../../../lib/node/metadata/image.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { describeCluster } from '../../../lib/protocol/schemas/60-describe-cluster.ts'
import { batchOf } from '../broker/batches.ts'
import { testNode } from '../server/node.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'

t.test('records are replicated between two brokers with a separate controller', async (t) => {
  const peerPort = await freePort()
  const clusterId = systemRandom.uuid()
  const directoryId = systemRandom.uuid()
  const address = `127.0.0.1:${peerPort}`
  const common: Partial<Record<BrokerConfigName, string>> = {
    'controller.listener.names': 'PEERS',
    'controller.quorum.bootstrap.servers': address,
    'cluster.id': clusterId,
  }
  const controller = testNode(
    t,
    { ...common, 'node.id': '9', 'process.roles': 'controller', listeners: `PEERS://${address}` },
    { clusterId, initialVoters: [{ id: 9, directoryId, address }] },
  )
  const broker = (id: number) =>
    testNode(
      t,
      {
        ...common,
        'node.id': String(id),
        'process.roles': 'broker',
        listeners: 'PLAINTEXT://127.0.0.1:0,PEERS://127.0.0.1:0',
        'min.insync.replicas': '2',
      },
      { clusterId },
    )
  const [, one, two] = await Promise.all([controller, broker(1), broker(2)])
  const wire = await one.wire()
  const created = await wire.request(createTopics, 7, {
    topics: [{ name: 'orders', numPartitions: 2, replicationFactor: 2, assignments: [], configs: [] }],
    timeoutMs: 10_000,
  })
  t.equal(created.topics[0]?.errorCode, 0)
  const { brokers, topics } = await wire.request(metadata, 12, {
    topics: [{ name: 'orders', topicId: created.topics[0]?.topicId ?? '' }],
  })
  t.strictSame(brokers.map(({ port }) => port).sort(), [one.port, two.port].sort(), 'clients do not see peer listeners')
  const described = await wire.request(describeCluster, 1, {
    includeClusterAuthorizedOperations: false,
    endpointType: 1,
    includeFencedBrokers: false,
  })
  t.strictSame(described.brokers.map(({ port }) => port).sort(), [one.port, two.port].sort())
  for (const { partitionIndex, leaderId } of topics[0]?.partitions ?? []) {
    const leader = await (leaderId === 1 ? one : two).wire()
    const answer = await leader.request(produce, 9, {
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: 'orders', partitionData: [{ index: partitionIndex, records: batchOf(3) }] }],
    })
    t.equal(
      answer.responses[0]?.partitionResponses[0]?.errorCode,
      0,
      `both brokers acknowledge partition ${partitionIndex}, led by node ${leaderId}`,
    )
  }
  t.strictSame(
    [one, two].flatMap(({ failures }) => failures),
    [],
  )
})

t.test('throttle rates come from static, cluster-wide and per-broker configs', (t) => {
  const settings = replicaSettings(
    1,
    configOf({
      'node.id': '1',
      'log.dirs': '/nowhere',
      'follower.replication.throttled.rate': '5000',
      'replication.quota.window.size.seconds': '2',
    }),
  )
  const rates = (configs: Readonly<Record<string, Readonly<Record<string, string>>>>) => {
    const image = {
      ...emptyImage,
      configs: new Map(
        Object.entries(configs).map(([name, texts]) => [configKey('broker', name), new Map(Object.entries(texts))]),
      ),
    }
    const { leaderRate, followerRate, throttleWindowMs } = settings(image)
    return [leaderRate, followerRate, throttleWindowMs]
  }
  t.strictSame(rates({}), [Infinity, 5000, 2000])
  t.strictSame(
    rates({ '': { 'leader.replication.throttled.rate': '100' }, 2: { 'leader.replication.throttled.rate': '7' } }),
    [100, 5000, 2000],
  )
  t.strictSame(
    rates({ '': { 'leader.replication.throttled.rate': '100' }, 1: { 'leader.replication.throttled.rate': '7' } }),
    [7, 5000, 2000],
  )
  t.end()
})
