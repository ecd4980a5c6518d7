/**
 * Every version of every API denies a client without permissions, with the errors of Apache Kafka 4.3.1, and reveals
 * nothing about topics and groups. Clients do not authenticate, so this client uses a separate loopback address.
 */
import t from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import type { ApiName } from '../../../../lib/protocol/apis.ts'
import * as schemas from '../../../../lib/protocol/schemas/index.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { startNodeProcess } from '../../../support/node-process.ts'
import { errorsIn } from '../../../support/response-errors.ts'
import { createTopic } from '../../../support/topics.ts'
import { Wire } from '../../../support/wire.ts'
import { sample, type Sample, samples } from '../samples.ts'

/** The expected error for each resource in a request. These match Kafka, except for the APIs that only Samsa has. */
const topic = 'TOPIC_AUTHORIZATION_FAILED'
const cluster = 'CLUSTER_AUTHORIZATION_FAILED'
const ofGroup = 'GROUP_AUTHORIZATION_FAILED'
const ofTransaction = 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
const expected: Readonly<Record<ApiName, readonly string[]>> = {
  produce: [topic],
  fetch: [topic],
  listOffsets: [topic],
  metadata: [topic],
  offsetCommit: [ofGroup],
  offsetFetch: [ofGroup],
  findCoordinator: [ofGroup],
  joinGroup: [ofGroup],
  heartbeat: [ofGroup],
  leaveGroup: [ofGroup],
  syncGroup: [ofGroup],
  describeGroups: [ofGroup],
  listGroups: [],
  // The listener does not use SASL.
  saslHandshake: ['ILLEGAL_SASL_STATE'],
  apiVersions: [],
  createTopics: [topic],
  deleteTopics: [topic],
  deleteRecords: [topic],
  initProducerId: [cluster],
  offsetForLeaderEpoch: [topic],
  // Earlier versions have only per-partition errors.
  addPartitionsToTxn: [cluster],
  addOffsetsToTxn: [ofTransaction],
  endTxn: [ofTransaction],
  txnOffsetCommit: [ofTransaction],
  describeTransactions: [ofTransaction],
  listTransactions: [],
  writeTxnMarkers: [cluster],
  describeAcls: [cluster],
  createAcls: [cluster],
  deleteAcls: [cluster],
  describeConfigs: [topic, cluster, ofGroup],
  alterConfigs: [topic, cluster, ofGroup],
  alterReplicaLogDirs: [cluster],
  // Versions 1 and 2 have no field for this error, and return an empty result.
  describeLogDirs: [cluster],
  saslAuthenticate: ['ILLEGAL_SASL_STATE'],
  createPartitions: [topic],
  deleteGroups: [ofGroup],
  electLeaders: [cluster],
  incrementalAlterConfigs: [topic, cluster, ofGroup],
  alterPartitionReassignments: [cluster],
  listPartitionReassignments: [cluster],
  offsetDelete: [ofGroup],
  describeClientQuotas: [cluster],
  alterClientQuotas: [cluster],
  describeUserScramCredentials: [cluster],
  alterUserScramCredentials: [cluster],
  describeQuorum: [cluster],
  updateFeatures: [cluster],
  // Kafka lists the brokers to any client.
  describeCluster: [],
  describeProducers: [topic],
  unregisterBroker: [cluster],
  consumerGroupHeartbeat: [ofGroup],
  consumerGroupDescribe: [ofGroup],
  listConfigResources: [cluster],
  describeTopicPartitions: [topic],
  shareGroupHeartbeat: [ofGroup],
  shareGroupDescribe: [ofGroup],
  streamsGroupHeartbeat: [ofGroup],
  streamsGroupDescribe: [ofGroup],
  streamsGroupTopologyDescriptionUpdate: [ofGroup],
  shareFetch: [ofGroup],
  shareAcknowledge: [ofGroup],
  describeShareGroupOffsets: [ofGroup],
  alterShareGroupOffsets: [ofGroup],
  deleteShareGroupOffsets: [ofGroup],
  initializeShareGroupState: [cluster],
  readShareGroupState: [cluster],
  writeShareGroupState: [cluster],
  deleteShareGroupState: [cluster],
  readShareGroupStateSummary: [cluster],
  addRaftVoter: [cluster],
  removeRaftVoter: [cluster],
  transferLeadership: [cluster],
  injectFaults: [cluster],
  interceptRequests: [cluster],
  describePartitionHistory: [topic],
  dumpLog: [topic],
  verifyLog: [topic],
  describeGroupActivity: [ofGroup],
  describeThrottledClients: [cluster],
  describeClients: [cluster],
  describeQuarantine: [cluster],
  describeForks: [cluster],
  removeQuarantine: [cluster],
  describeStore: [cluster],
  describeHealth: [cluster],
  backupCut: [cluster],
  backupRead: [cluster],
  backupMetadata: [cluster],
  restoreRecords: [cluster],
  restoreCredential: [cluster],
  describeNode: [cluster],
  describeTrends: [cluster],
  describeEvents: [],
  describeStalledReplicas: [topic],
  describeTraffic: [cluster],
  schemaRegistry: [topic],
}

const missing = { name: 'missing', topicId: zeroUuid }

/** From these versions on, topics are identified only by id. */
const byId: Readonly<Partial<Record<ApiName, number>>> = { produce: 13, fetch: 13 }

const [ofCluster, configOfGroup] = [
  { resourceType: 4, resourceName: '1' },
  { resourceType: 32, resourceName: 'g' },
]
const change = { configs: [{ name: 'retention.ms', value: '1', configOperation: 0 }] }
const resources = [ofCluster, configOfGroup].map((resource) => ({ ...resource, ...change }))

/** Requests that the other tests do not send: Samsa's extensions, topics by id, and broker and group configs. */
const more: readonly Sample[] = [
  sample(schemas.metadata, ({ name, topicId }, version) => ({
    topics: [version < 12 ? { name, topicId: zeroUuid } : { name: null, topicId }],
    allowAutoTopicCreation: true,
  })),
  sample(schemas.deleteTopics, ({ name, topicId }, version) => ({
    topicNames: [name],
    topics: version < 6 ? [] : [{ name: null, topicId }],
    timeoutMs: 1000,
  })),
  sample(schemas.describeConfigs, () => ({
    resources: [ofCluster, configOfGroup].map((resource) => ({ ...resource, configurationKeys: null })),
  })),
  sample(schemas.alterConfigs, () => ({ resources, validateOnly: false })),
  sample(schemas.incrementalAlterConfigs, () => ({ resources, validateOnly: false })),
  sample(schemas.transferLeadership, () => ({ voterId: 1, timeoutMs: 1000 })),
  sample(schemas.interceptRequests, () => ({ breakpoints: [], isTracing: false, releases: [], maxWaitMs: 0 })),
  sample(schemas.injectFaults, () => ({ heal: false, healPeers: null, faults: [] })),
  sample(schemas.describePartitionHistory, ({ name }) => ({
    topic: name,
    partition: -1,
    sinceMs: -1,
    beforeOffset: -1,
    maxEvents: 10,
  })),
  sample(schemas.dumpLog, ({ name }) => ({ topic: name, partition: 0, fromOffset: 0, maxBytes: 100 })),
  sample(schemas.verifyLog, ({ name }) => ({ topic: name, partition: 0 })),
  sample(schemas.describeGroupActivity, () => ({ groupId: 'g', clients: [] })),
  sample(schemas.describeThrottledClients, () => ({})),
  sample(schemas.describeClients, () => ({ includeClients: true, topics: [] })),
  sample(schemas.describeStore, () => ({})),
  sample(schemas.describeHealth, () => ({})),
  sample(schemas.backupCut, () => ({ step: 0 })),
  sample(schemas.backupRead, () => ({ partitions: [] })),
  sample(schemas.backupMetadata, () => ({})),
  sample(schemas.describeNode, () => ({ nodeId: 1 })),
  sample(schemas.describeTrends, () => ({})),
  sample(schemas.describeEvents, () => ({ fromOffset: 0 })),
  sample(schemas.restoreRecords, ({ name }) => ({
    topic: name,
    partition: 0,
    restoreId: 'r',
    timeoutMs: 100,
    previousEndOffset: 0,
    batches: [],
  })),
  sample(schemas.restoreCredential, () => ({
    user: 'u',
    mechanism: 'SCRAM-SHA-256',
    salt: '',
    storedKey: '',
    serverKey: '',
    iterations: 4096,
  })),
  sample(schemas.describeForks, () => ({})),
  sample(schemas.removeQuarantine, () => ({ ids: ['missing/0'] })),
  sample(schemas.describeQuarantine, () => ({})),
  sample(schemas.describeStalledReplicas, ({ name }) => ({ topic: name })),
  sample(schemas.describeTraffic, () => ({ topic: null })),
  sample(schemas.schemaRegistry, ({ name }) => ({
    method: 'GET',
    path: `/subjects/${name}-value/versions`,
    body: Buffer.alloc(0),
  })),
]

/** The first version of each API that has a top-level error field. */
const withoutField: Readonly<Partial<Record<ApiName, number>>> = { describeLogDirs: 3, addPartitionsToTxn: 4 }

/** ACLs that grant all permissions to the client at this address, which is not a super user. */
const everything = [
  [2, '*'],
  [3, '*'],
  [4, 'kafka-cluster'],
  [5, '*'],
] as const

t.test('every API denies a client without permissions', async (t) => {
  const node = await startNodeProcess({
    set: { 'authorizer.class.name': standardAuthorizer, 'allow.everyone.if.no.acl.found': 'true' },
  })
  t.teardown(() => node.stop())
  const admin = await Wire.open(node.port)
  t.teardown(() => admin.close())
  const secret = { name: 'secret', ...(await createTopic(admin, 'secret', 1)) }
  const creations = everything.map(([resourceType, resourceName]) => ({
    resourceType,
    resourceName,
    resourcePatternType: 3,
    principal: 'User:ANONYMOUS',
    host: '127.0.0.1',
    operation: 2,
    permissionType: 3,
  }))
  const { results } = await admin.request(schemas.createAcls, 3, { creations })
  t.ok(
    results.every(({ errorCode }) => errorCode === 0),
    'the first ACLs',
  )
  for (const name of Object.keys(schemas) as ApiName[]) {
    const { key, versions } = schemas[name]
    const isAsked = ({ api }: Sample): boolean => api.key === key
    for (let version = versions.min; version <= versions.max; version++) {
      const wire = await Wire.open(node.port, '127.0.0.1', '127.0.0.2')
      const isNamed = expected[name].includes(topic) && version < (byId[name] ?? Infinity)
      const responses = await Promise.all([
        ...samples.filter(isAsked).map(({ send }) => send(wire, version, secret)),
        ...samples.filter((candidate) => isNamed && isAsked(candidate)).map(({ send }) => send(wire, version, missing)),
        ...more.filter(isAsked).map(({ send }) => send(wire, version, secret)),
      ])
      wire.close()
      t.not(responses.length, 0)
      const errors = new Set(responses.flatMap(errorsIn))
      errors.delete('NONE')
      const expectedErrors = version < (withoutField[name] ?? 0) ? [] : expected[name]
      t.strictSame([...errors].sort(), [...expectedErrors].sort(), `${name} ${version}`)
      if (name === 'listGroups' || name === 'describeLogDirs')
        assertExcludes(t, JSON.stringify(responses), /secret/, `${name} ${version} is silent`)
    }
  }
  const { topics } = await admin.request(schemas.metadata, 12, {
    topics: null,
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  })
  t.strictSame(
    topics.map(({ name, errorCode }) => [name, errorName(errorCode)]),
    [['secret', 'NONE']],
    'nothing was changed',
  )

  // As observed on Kafka, ALL on the cluster lets a principal create and delete topics, but not alter them.
  const all = {
    resourceType: 4,
    resourceName: 'kafka-cluster',
    resourcePatternType: 3,
    operation: 2,
    permissionType: 3,
  }
  const granted = await admin.request(schemas.createAcls, 3, {
    creations: [{ ...all, principal: 'User:ANONYMOUS', host: '127.0.0.3' }],
  })
  assertMatch(t, granted.results, [{ errorCode: 0 }])
  const ruler = await Wire.open(node.port, '127.0.0.1', '127.0.0.3')
  t.teardown(() => ruler.close())
  const { results: changed } = await ruler.request(schemas.createPartitions, 3, {
    topics: [{ name: 'secret', count: 2, assignments: null }],
    timeoutMs: 5000,
    validateOnly: false,
  })
  t.strictSame(changed.map(errorsIn), [[topic]])
  const { responses } = await ruler.request(schemas.deleteTopics, 6, {
    topics: [{ name: null, topicId: secret.topicId }],
    timeoutMs: 5000,
  })
  t.strictSame(responses.map(errorsIn), [['NONE']])
})
