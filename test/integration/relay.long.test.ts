/** Real clients of a broker that has lost its link to the controller. */
import kafkajs from 'kafkajs'
import t from 'tap'
import { injectFaults } from '../../lib/client/admin/faults.ts'
import { clientDeps } from '../../lib/client/api/open-cluster.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { errorName } from '../../lib/common/errors.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { createAcls } from '../../lib/protocol/schemas/30-create-acls.ts'
import { startCluster } from '../support/cluster-processes.ts'
import { productDetectors } from '../support/failure-detectors.ts'
import { until } from '../support/waiting.ts'
import { Wire } from '../support/wire.ts'

const cluster = await startCluster({
  detectors: productDetectors,
  roles: ['controller', 'broker', 'broker'],
  set: {
    'chaos.enabled': 'true',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  },
})
t.teardown(() => cluster.end())
const [, healthy, cut] = cluster.nodes
const faults = new Cluster({ bootstrap: [{ host: '127.0.0.1', port: cut.port }], clientId: 'test' }, clientDeps())
await injectFaults(faults, { faults: [{ kind: 'cut', peers: [1], direction: 'both' }] }).finally(() => faults.close())
await until('the broker is fenced', () => /"brokerId":3,.*"broker fenced"/.test(cluster.node(1).log))

/** On a slow machine, the other broker may respond too late to relay for a while. */
const eventually = (what, attempt) => until(what, () => attempt().catch(() => undefined))

t.test('a new kafkajs client that knows only this broker creates a topic and writes to it', async (t) => {
  const kafka = new kafkajs.Kafka({ brokers: [`127.0.0.1:${cut.port}`], logLevel: 0 })
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  t.teardown(() => Promise.all([admin.disconnect(), producer.disconnect()]))
  const [{ topicName, errorCode }] = await eventually('kafkajs writes', async () => {
    await Promise.all([admin.connect(), producer.connect()])
    await admin.createTopics({ topics: [{ topic: 'orders', replicationFactor: 1 }] })
    return producer.send({ topic: 'orders', messages: [{ value: 'x' }] })
  })
  t.strictSame({ topicName, errorCode }, { topicName: 'orders', errorCode: 0 })
})

const skip = process.platform !== 'linux' && 'the test needs a second loopback address'
t.test("a relayed request is authorized for the client's address, with the newest ACLs", { skip }, async (t) => {
  const [topic, literal, allOperations, allow] = [2, 3, 2, 3]
  const resource = { resourceType: topic, resourceName: 'orders', resourcePatternType: literal }
  const entry = { principal: 'User:ANONYMOUS', host: '127.0.0.2', operation: allOperations, permissionType: allow }
  await (await healthy.wire()).request(createAcls, 3, { creations: [{ ...resource, ...entry }] })
  const errorFrom = (address) =>
    eventually('the request is relayed', async () => {
      const wire = await Wire.open(cut.port, '127.0.0.1', address)
      const request = { topics: [{ name: 'orders', topicId: zeroUuid }], allowAutoTopicCreation: false }
      const { topics } = await wire.request(metadata, 12, request).finally(() => wire.close())
      const error = errorName(topics[0].errorCode)
      return !['LEADER_NOT_AVAILABLE', 'UNKNOWN_TOPIC_OR_PARTITION'].includes(error) && error
    })
  t.strictSame([await errorFrom('127.0.0.2'), await errorFrom('127.0.0.1')], ['NONE', 'TOPIC_AUTHORIZATION_FAILED'])
})
