/** Makes each kind of change through one broker, and immediately uses it through another. */
import { createAcls, deleteAcls } from '../../lib/client/admin/acls.ts'
import { electLeaders, updateFeatures } from '../../lib/client/admin/brokers.ts'
import { alterConfigs } from '../../lib/client/admin/configs.ts'
import { alterReassignments } from '../../lib/client/admin/reassignments.ts'
import { deleteTopics } from '../../lib/client/admin/topics.ts'
import { setPassword } from '../../lib/client/admin/users.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { loginOf } from '../../lib/client/sasl.ts'
import { errorName } from '../../lib/common/errors.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import * as api from '../../lib/protocol/schemas/index.ts'

const timeoutMs = 30_000
const mechanism = 'SCRAM-SHA-256'

export interface Brokers {
  /** A client with all permissions, which nothing else uses. */
  readonly admin: Cluster
  readonly changing: number
  readonly using: number
  /** The port of the SASL listener of the broker `using`. */
  readonly saslPort: number
  readonly report: (api: string, result: { isStale: boolean; tookMs: number }) => void
}

type Row = readonly [api: string, change: () => Promise<unknown>, use: () => Promise<unknown>, expected: unknown]

async function play({ admin, changing, report }: Brokers, rows: readonly Row[]): Promise<void> {
  const { clock } = admin.deps
  admin.anyBroker = () => admin.broker(changing)
  for (const [name, change, use, expected] of rows) {
    const startedAt = clock.monotonic()
    await change()
    const tookMs = clock.monotonic() - startedAt
    const isStale = (await use()) !== expected
    report(name, { isStale, tookMs })
    // The next row depends on this change.
    if (isStale) await admin.delay(1000)
  }
}

/** Takes a new topic and a new user with this name through all changes. */
export async function changeTopicAndUser(brokers: Brokers, name: string): Promise<void> {
  const { admin, changing, using, saslPort } = brokers
  const [near, far] = [await admin.broker(changing), await admin.broker(using)]
  const write = async (index: number, connection = far) => {
    const records = buildBatch([{ key: null, value: Buffer.alloc(100), timestamp: admin.deps.clock.now() }])
    const input = {
      transactionalId: null,
      acks: 1,
      timeoutMs,
      topicData: [{ name, partitionData: [{ index, records }] }],
    }
    const { responses, throttleTimeMs } = await connection.request(api.produce, input, { maxVersion: 12 })
    return throttleTimeMs > 0 ? 'throttled' : errorName(responses[0].partitionResponses[0].errorCode)
  }
  const writeAsUser = async () => {
    const login = loginOf({ mechanism, username: name, password: name }, admin.deps.random)
    const user = new Cluster({ bootstrap: [{ host: '127.0.0.1', port: saslPort }] }, { ...admin.deps, login })
    return user
      .anyBroker()
      .then(
        (connection) => write(0, connection),
        () => 'not authenticated',
      )
      .finally(() => user.close())
  }
  const acl = {
    resourceType: 'topic',
    patternType: 'literal',
    resourceName: name,
    principal: `User:${name}`,
    host: '*',
    operation: 'write',
    permission: 'allow',
  }
  const quota = (remove: boolean) => () => {
    const entity = [{ entityType: 'user', entityName: name }]
    return near.request(api.alterClientQuotas, {
      entries: [{ entity, ops: [{ key: 'producer_byte_rate', value: 10, remove }] }],
      validateOnly: false,
    })
  }
  const ofTopic = (schema, fields) => () =>
    near.request(schema, { topics: [{ name, ...fields }], timeoutMs, validateOnly: false })
  const assignments = [
    [using, changing],
    [changing, using],
  ].map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }))
  const move = (...replicas: number[]) =>
    alterReassignments(admin, [{ topic: name, partition: 1, replicas }], timeoutMs)
  const elect = () => electLeaders(admin, 'preferred', [{ topic: name, partition: 1 }], timeoutMs)
  const limit = [{ name: 'max.message.bytes', value: '80' }]
  const noConfigs = { resources: [{ resourceType: 2, resourceName: name, configs: [] }], validateOnly: false }
  const key = Buffer.alloc(32).toString('base64')
  const otherKeys = { user: name, mechanism, salt: key, storedKey: key, serverKey: key, iterations: 4096 }
  const autoCreate = () =>
    near.request(
      api.metadata,
      { topics: [{ name, topicId: zeroUuid }], allowAutoTopicCreation: true },
      { maxVersion: 6 },
    )
  const remove = () => deleteTopics(admin, [name], timeoutMs)
  const exists = async () => (await write(0)) !== 'UNKNOWN_TOPIC_OR_PARTITION'
  await play(brokers, [
    [
      'CreateTopics',
      ofTopic(api.createTopics, { numPartitions: -1, replicationFactor: -1, assignments, configs: [] }),
      () => write(0),
      'NONE',
    ],
    [
      'CreatePartitions',
      ofTopic(api.createPartitions, { count: 3, assignments: [{ brokerIds: assignments[0].brokerIds }] }),
      () => write(2),
      'NONE',
    ],
    [
      'IncrementalAlterConfigs',
      () => alterConfigs(admin, { type: 'topic', name }, limit, timeoutMs),
      () => write(0),
      'MESSAGE_TOO_LARGE',
    ],
    ['AlterConfigs', () => near.request(api.alterConfigs, noConfigs), () => write(0), 'NONE'],
    [
      'AlterUserScramCredentials',
      () => setPassword(admin, { name, password: name, salt: Buffer.from(name) }, timeoutMs),
      writeAsUser,
      'TOPIC_AUTHORIZATION_FAILED',
    ],
    ['CreateAcls', () => createAcls(admin, [acl], timeoutMs), writeAsUser, 'NONE'],
    ['AlterClientQuotas', quota(false), writeAsUser, 'throttled'],
    ['AlterClientQuotas', quota(true), writeAsUser, 'NONE'],
    ['DeleteAcls', () => deleteAcls(admin, [acl], timeoutMs), writeAsUser, 'TOPIC_AUTHORIZATION_FAILED'],
    [
      'RestoreCredential',
      () => near.request(api.restoreCredential, otherKeys, { unadvertised: true }),
      writeAsUser,
      'not authenticated',
    ],
    ['ElectLeaders', () => move(using, changing).then(elect), () => write(1), 'NONE'],
    ['AlterPartitionReassignments', () => move(changing), () => write(1), 'NOT_LEADER_OR_FOLLOWER'],
    ['DeleteTopics', remove, exists, false],
    ['Metadata', autoCreate, exists, true],
    ['DeleteTopics', remove, exists, false],
  ])
}

/** Disables a feature, and enables it again. */
export async function changeFeature(brokers: Brokers): Promise<void> {
  const { admin, using } = brokers
  const far = await admin.broker(using)
  const update = (level: number, upgradeType: string) => () =>
    updateFeatures(admin, [{ name: 'group.version', level, upgradeType }], timeoutMs)
  const use = async () =>
    errorName((await far.request(api.consumerGroupHeartbeat, { groupId: '', memberId: 'm', memberEpoch: 0 })).errorCode)
  await play(brokers, [
    ['UpdateFeatures', update(0, 'safeDowngrade'), use, 'UNSUPPORTED_VERSION'],
    ['UpdateFeatures', update(1, 'upgrade'), use, 'INVALID_REQUEST'],
  ])
}
