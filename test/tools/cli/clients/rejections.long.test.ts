/** Crosses the reasons for a rejection with `clients`, `status`, and the diagnoses of groups with that client id. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { rejectionReasons } from '../../../../lib/common/client-rejections.ts'
import { encodeRequest } from '../../../../lib/protocol/frames.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { metadata } from '../../../../lib/protocol/schemas/03-metadata.ts'
import { offsetCommit } from '../../../../lib/protocol/schemas/08-offset-commit.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { joinGroup } from '../../../../lib/protocol/schemas/11-join-group.ts'
import { initProducerId } from '../../../../lib/protocol/schemas/22-init-producer-id.ts'
import { alterClientQuotas } from '../../../../lib/protocol/schemas/49-alter-client-quotas.ts'
import { consumerGroupHeartbeat } from '../../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { createCluster } from '../../../../lib/tools/testing/index.ts'
import { batchOf, batchOfSize, edited } from '../../../node/broker/batches.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { commandsWith } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { faultsOf, groupKinds, startGroups } from '../explain/running-groups.ts'

const cluster = await createCluster({
  topics: {
    plain: {},
    small: { config: { 'max.message.bytes': '1000', 'message.timestamp.after.max.ms': '1000' } },
    compacted: { config: { 'cleanup.policy': 'compact' } },
    forbidden: {},
    hidden: {},
    restoring: { config: { 'samsa.restoring': 'backup' } },
    working: {},
    joined: {},
    'denied-topic': {},
    'denied-groups': {},
  },
  set: {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
    'group.consumer.max.size': 3,
  },
})
t.teardown(() => cluster.stop())
const { run, output } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: cluster.bootstrap } }))
const groups = startGroups(cluster.bootstrap, 'working')

const frame = (api, version, value, clientId = 'working') =>
  Buffer.concat(encodeRequest(api, version, 0, clientId, value))
const topicData = (name, records) => [{ name, partitionData: [{ index: 0, records }] }]
const write = (name, records, acks = -1, version = 9) =>
  frame(produce, version, { acks, timeoutMs: 60_000, topicData: topicData(name, records) })
const join = (groupId, others = {}) =>
  frame(joinGroup, 3, {
    ...{ groupId, sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000, memberId: '', protocolType: 'consumer' },
    ...{ protocols: [{ name: 'other', metadata: Buffer.alloc(10) }], ...others },
  })
const heartbeat = (others, clientId?: string) =>
  frame(
    consumerGroupHeartbeat,
    1,
    {
      ...{ groupId: 'other', memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 30_000, topicPartitions: [] },
      ...{ subscribedTopicNames: ['plain'], ...others },
    },
    clientId,
  )
const staticMember = (memberId, memberEpoch) => heartbeat({ groupId: 'static', instanceId: 'i', memberId, memberEpoch })
const commit = (committedMetadata) =>
  frame(offsetCommit, 2, {
    ...{ groupId: 'manual', generationIdOrMemberEpoch: -1, memberId: '' },
    topics: [{ name: 'plain', partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata }] }],
  })
const transaction = (transactionalId, transactionTimeoutMs) =>
  frame(initProducerId, 1, { transactionalId, transactionTimeoutMs })
const changed = (bytes: Buffer, change: (bytes: Buffer) => unknown) => (change(bytes), bytes)

const requests = {
  unsupportedVersion: changed(commit(''), (bytes) => bytes.writeInt16BE(1, 6)),
  invalidRequest: changed(commit('').subarray(0, 30), (bytes) => bytes.writeInt32BE(26)),
  oversizedRequest: Buffer.from('7fffffff00000000', 'hex'),
  wrongProtocol: Buffer.from('GET / HTTP/1.1\r\n\r\n'),
  TOPIC_AUTHORIZATION_FAILED: write('forbidden', batchOf(1)),
  GROUP_AUTHORIZATION_FAILED: join('forbidden'),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: transaction('forbidden', 1000),
  CLUSTER_AUTHORIZATION_FAILED: frame(alterClientQuotas, 0, {
    entries: [{ entity: [{ entityType: 'user', entityName: 'app' }], ops: [] }],
    validateOnly: true,
  }),
  MESSAGE_TOO_LARGE: write('small', batchOfSize(2000)),
  INVALID_RECORD: write('compacted', batchOfSize(10)),
  CORRUPT_MESSAGE: write(
    'plain',
    changed(batchOf(1), (batch) => batch[20]++),
  ),
  INVALID_TIMESTAMP: write('small', batchOf(1, {}, 2 ** 45)),
  UNSUPPORTED_COMPRESSION_TYPE: write(
    'plain',
    edited(batchOf(1), (batch) => batch.writeInt16BE(4, 21)),
    -1,
    6,
  ),
  INVALID_REQUIRED_ACKS: write('plain', batchOf(1), 2),
  POLICY_VIOLATION: write('restoring', batchOf(1)),
  INVALID_TRANSACTION_TIMEOUT: transaction('slow', 2 ** 30),
  INCONSISTENT_GROUP_PROTOCOL: join('working-classic'),
  UNSUPPORTED_ASSIGNOR: heartbeat({ serverAssignor: 'other' }),
  INVALID_SESSION_TIMEOUT: join('other', { sessionTimeoutMs: 2 ** 30 }),
  GROUP_MAX_SIZE_REACHED: ['a', 'b', 'c', 'd'].map((memberId) => heartbeat({ groupId: 'full', memberId })),
  UNRELEASED_INSTANCE_ID: [staticMember('a', 0), staticMember('b', 0)],
  FENCED_INSTANCE_ID: [staticMember('a', 0), staticMember('b', 1)],
  INVALID_REGULAR_EXPRESSION: heartbeat({ subscribedTopicRegex: '(' }),
  OFFSET_METADATA_TOO_LARGE: commit('x'.repeat(10_000)),
}

async function send(frames: Buffer | readonly Buffer[]): Promise<void> {
  const wire = await Wire.open(Number(cluster.bootstrap.split(':')[1]))
  for (const request of [frames].flat()) await wire.requestFrame([request]).catch(() => undefined)
  wire.close()
}

const explain = async (topic: string, causes?: readonly string[]): Promise<string[]> =>
  (await Promise.all(groupKinds.map((kind) => output(`explain group ${topic}-${kind} --json --timeout 2m`)))).flatMap(
    (text) => faultsOf(text, causes),
  )

t.test('each rejection is listed with its remedy, and no working group is blamed', async (t) => {
  t.teardown(() => groups.stop())
  for (const resource of ['write forbidden', 'read group forbidden', 'write transactional-id forbidden'])
    await output(`acl deny ANONYMOUS to ${resource}`)
  for (const rule of ['allow ANONYMOUS to all', 'deny ANONYMOUS to alter-configs']) await output(`acl ${rule} cluster`)
  await groups.progress()
  for (const [reason, request] of Object.entries(requests)) {
    // A coordinator may still be loading at first.
    const rejection = await until(`${reason} is listed`, async () => {
      for (let times = 0; times < 3; times++) await send(request)
      const { clients } = JSON.parse(await output('clients --rejected --json'))
      return clients.flatMap(({ rejections }) => rejections).find((one) => one.reason === reason)
    })
    t.ok(rejection.message.includes(rejectionReasons[reason].text) && rejection.remedy.length > 10, reason)
    t.strictSame(await explain('working'), [], reason)
  }
})

t.test('a client that cannot join neither blocks a group, nor hides its other findings', async (t) => {
  const others = startGroups(cluster.bootstrap, 'joined')
  t.teardown(() => others.stop())
  await others.progress()
  for (let times = 0; times < 3; times++) await send(join('joined-classic'))
  const { health, findings } = JSON.parse(await output('explain group joined-classic --json --timeout 2m'))
  assertMatch(t, [health, findings[0].cause], ['uncertain', 'requests rejected'])
  t.ok(findings.length > 1)
})

t.test('a shell expands nothing in a remedy', async (t) => {
  const name = `x$(echo y)\`echo z\`'"`
  for (const rule of ['allow ANONYMOUS to all', 'deny ANONYMOUS to read']) await output(`acl ${rule} group x*`)
  await send(join(name))
  const { clients } = JSON.parse(await output('clients --rejected --json'))
  const { remedy } = clients.flatMap(({ rejections }) => rejections).find(({ remedy }) => remedy.includes('echo'))
  t.equal(execFileSync('sh', ['-c', `printf %s ${remedy.split(' group ')[1]}`], { encoding: 'utf8' }), name)
})

t.test('repeated rejections are a warning that changes no exit code', async (t) => {
  const status = await until('the warning', async () => {
    await send(requests.MESSAGE_TOO_LARGE)
    const result = await run('status --fail-on-warning')
    return result.stdout.includes('Brokers keep rejecting') && result
  })
  t.equal(status.code, 0)
})

t.test('a name with control characters matches its group, and forges no line', async (t) => {
  const [groupId, clientId] = ['x\nforged', 'y\nforged']
  const protocols = [{ name: 'range', metadata: Buffer.alloc(10) }]
  const request = { groupId, sessionTimeoutMs: 30_000, memberId: '', protocolType: 'consumer', protocols }
  const status = await until('the warning', async () => {
    await send(Array(50).fill(frame(joinGroup, 0, request, clientId)))
    const { stdout } = await run('status')
    return stdout.includes('forged') && stdout
  })
  await send(frame(produce, 9, { acks: 1, timeoutMs: 60_000, topicData: topicData('plain', batchOf(1)) }, clientId))
  const commands = ['clients', 'topic describe plain', `explain group ${groupId}`]
  for (const text of [status, ...(await Promise.all(commands.map((command) => output(command))))])
    t.strictSame([text.includes('y\\nforged'), text.includes('\nforged')], [true, false], text.slice(0, 20))
})

t.test('a consumer that is denied its topic before it joins is found by its search for the coordinator', async (t) => {
  await output('acl deny ANONYMOUS to describe hidden')
  const firstRequests = {
    classic: frame(metadata, 4, { topics: [{ name: 'hidden' }], allowAutoTopicCreation: false }, 'classic'),
    consumer: heartbeat({ groupId: 'new-consumer', subscribedTopicNames: ['hidden'] }, 'consumer'),
  }
  for (const [type, request] of Object.entries(firstRequests))
    await send([frame(findCoordinator, 2, { key: `new-${type}` }, type), request])
  // The command has the same user as the consumer, and must be able to see the topic.
  await output('acl remove ANONYMOUS to describe hidden')
  const expected = [{ cause: 'not allowed', remedies: [{ command: 'samsa acl allow ANONYMOUS to read hidden' }] }]
  for (const type of Object.keys(firstRequests))
    assertMatch(t, JSON.parse(await output(`explain group new-${type} --json --timeout 2m`)).findings, expected, type)
  assertMatch(t, await run('explain group misspelled --timeout 2m'), { stdout: '', stderr: /does not exist/ })
})

t.test('groups that an ACL blocks are not healthy', async (t) => {
  const denials = {
    'denied-topic': ['read denied-topic'],
    'denied-groups': groupKinds.map((kind) => `read group denied-groups-${kind}`),
  }
  const blocked = Object.entries(denials).map(async ([topic, resources]) => {
    const denied = startGroups(cluster.bootstrap, topic)
    t.teardown(() => denied.stop())
    await denied.progress()
    for (const resource of resources) {
      await output(`acl allow ANONYMOUS to ${resource.replace('read', 'all')}`)
      await output(`acl deny ANONYMOUS to ${resource}`)
    }
    await until('several denials', async () => {
      const { clients } = JSON.parse(await output('clients --rejected --json'))
      return clients.find(({ clientId }) => clientId === topic)?.rejections.some(({ count }) => count > 10)
    })
    return explain(topic, ['not allowed'])
  })
  t.strictSame((await Promise.all(blocked)).flat(), [])
})

t.test('topics name their last users, and a used topic is never unused', async (t) => {
  const described = await output('topic describe working')
  assertMatch(t, described, /last writers: working \(127.0.0.1\).*\n.*last readers: working \(127.0.0.1\)/)
  assertMatch(t, await run('topic delete working --dry-run'), { code: 0, stderr: /last writers: working/ })
  assertMatch(t, JSON.parse(await output('clients --topic working --json')).clients, [
    { clientId: 'working', principal: 'User:ANONYMOUS', read: ['working'] },
  ])
  assertMatch(t, await run('topic list --unused 1d'), { code: 6, stdout: '', stderr: /have observed only the last/ })
  await output('topic create idle')
  await output('produce idle', 'x\n')
  await output('group reset abandoned --topic idle --to-earliest --execute')
  const unused = await until('an unused topic', async () => {
    const startedAt = performance.now()
    await output('consume plain --exit-at-end')
    for (const command of ['group describe', 'explain group']) await output(`${command} abandoned`)
    await output('produce small', 'x\n')
    const { stdout } = await run('topic list --unused 5s')
    return performance.now() - startedAt < 5000 && stdout.includes('idle') && stdout
  })
  t.notOk(unused.includes('small'))
  for (const action of ['stop', 'start']) await cluster.chaos(action, '1')
  t.equal((await run('topic list --unused 1h --timeout 2m')).code, 6)
})
