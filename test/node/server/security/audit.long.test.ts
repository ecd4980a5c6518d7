/**
 * Tests the audit log of a real node, and the detection of nodes that ignore ACLs. Clients do not authenticate, and are
 * identified by address.
 */
import t from 'tap'
import { errorCode } from '../../../../lib/common/errors.ts'
import { nodesIgnoringAcls } from '../../../../lib/tools/cli/status/ignored-acls.ts'
import { standardAuthorizer } from '../../../../lib/config/security-configs.ts'
import { metadata } from '../../../../lib/protocol/schemas/03-metadata.ts'
import { deleteTopics } from '../../../../lib/protocol/schemas/20-delete-topics.ts'
import { createAcls } from '../../../../lib/protocol/schemas/30-create-acls.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { alterUserScramCredentials } from '../../../../lib/protocol/schemas/51-alter-user-scram-credentials.ts'
import { assertExcludes, assertMatch, containing } from '../../../support/assertions.ts'
import { startNodeProcess } from '../../../support/node-process.ts'
import { createTopic } from '../../../support/topics.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { createLogger } from '../../../../lib/node/start/process/logger.ts'
import { testNode } from '../node.ts'
import { commandsWith } from '../../../support/commands.ts'

t.test('the audit log records denied requests and changes, but no secrets', async (t) => {
  let node = await startNodeProcess({
    set: { 'authorizer.class.name': standardAuthorizer, 'allow.everyone.if.no.acl.found': true },
  })
  t.teardown(() => node.stop())
  const lines = () =>
    node.child
      .stdout()
      .split('\n')
      .filter((line) => line.includes('"name":"audit"'))
      .map(
        (line) => JSON.parse(line) as { result: string; what: string; api: string; principal: string; remote: string },
      )
  const admin = await Wire.open(node.port)
  t.teardown(() => admin.close())
  const creations = [2, 4].map((resourceType) => ({
    resourceType,
    resourceName: resourceType === 4 ? 'kafka-cluster' : '*',
    resourcePatternType: 3,
    principal: 'User:ANONYMOUS',
    host: '127.0.0.1',
    operation: 2,
    permissionType: 3,
  }))
  await admin.request(createAcls, 3, { creations })
  const { topicId } = await createTopic(admin, 'orders', 1)
  const configs = [{ name: 'retention.ms', configOperation: 0, value: '31415926' }]
  const resources = [{ resourceType: 2, resourceName: 'orders', configs }]
  await admin.request(incrementalAlterConfigs, 1, { resources, validateOnly: false })
  const salt = Buffer.from('salt of this password')
  const upsertions = [{ name: 'app', mechanism: 1, iterations: 4096, salt, saltedPassword: Buffer.alloc(32, 'x') }]
  await admin.request(alterUserScramCredentials, 0, { deletions: [], upsertions })

  const other = await Wire.open(node.port, '127.0.0.1', '127.0.0.2')
  t.teardown(() => other.close())
  await other.request(metadata, 12, { topics: null, allowAutoTopicCreation: false })
  for (let i = 0; i < 8; i++) {
    const { responses } = await other.request(deleteTopics, 5, { topicNames: ['orders'], timeoutMs: 60_000 })
    t.equal(responses[0]?.errorCode, errorCode('TOPIC_AUTHORIZATION_FAILED'))
  }
  await admin.request(deleteTopics, 6, { topics: [{ name: null, topicId }], timeoutMs: 10_000 })
  await until('the last change is logged', () => lines().at(-1)?.result === 'allowed' && lines().length >= 11)
  t.strictSame(
    lines().map(({ result, api, what }) => `${result} ${api} ${what}`),
    [
      'allowed CreateAcls allow User:ANONYMOUS all topic * from 127.0.0.1',
      'allowed CreateAcls allow User:ANONYMOUS all cluster kafka-cluster from 127.0.0.1',
      'allowed CreateTopics orders',
      'allowed IncrementalAlterConfigs topic orders: retention.ms',
      'allowed AlterUserScramCredentials set app',
      ...Array<string>(5).fill('denied DeleteTopics describe topic orders'),
      'allowed DeleteTopics orders',
    ],
    'filtered lists are not denials, similar denials are not repeated, and a topic deleted by id is logged by name',
  )
  assertMatch(t, lines()[5], { principal: 'User:ANONYMOUS', remote: /^127\.0\.0\.2:/ })
  assertExcludes(t, node.child.stdout(), /31415926|c2FsdC|eHh4eHh4|salt of/)

  const { output } = commandsWith(() => ({ env: { SAMSA_BOOTSTRAP: node.address } }))
  const earlier = lines().length
  await output('config set cluster samsa.log.level=error')
  await output('acl deny everyone to delete kept* from 127.0.0.0/8')
  await admin.request(metadata, 6, { topics: [{ name: 'automatic' }], allowAutoTopicCreation: true })
  const missing = Array.from({ length: 150 }, (_, index) => `missing-${index}`)
  await createTopic(admin, 'kept', 1)
  await output('acl deny everyone to delete cluster')
  await admin.request(deleteTopics, 5, { topicNames: ['kept', 'automatic', ...missing], timeoutMs: 60_000 })
  await output('acl remove everyone')
  const expected = [
    'allowed IncrementalAlterConfigs broker : samsa.log.level',
    ...['CreateAcls', 'DeleteAcls'].flatMap((api) => [
      `allowed ${api} deny User:* delete topic kept* from 127.0.0.0/8`,
      `allowed ${api} deny User:* delete cluster kafka-cluster`,
    ]),
    'allowed Metadata create automatic',
    'allowed CreateTopics kept',
    'denied DeleteTopics delete topic kept',
    'allowed DeleteTopics automatic',
    ...missing.map((name) => `allowed DeleteTopics ${name} UNKNOWN_TOPIC_OR_PARTITION`),
  ]
  await until('all events', () => lines().length >= earlier + expected.length)
  t.strictSame(
    lines()
      .slice(earlier)
      .map(({ result, api, what, errors = [] }) => [result, api, what, ...errors].join(' '))
      .sort(),
    expected.sort(),
    'each resource has its own event and outcome, whatever the log level',
  )
  await output('config unset cluster samsa.log.level')

  const place = { id: 1, host: '127.0.0.1', port: node.port }
  t.strictSame(await nodesIgnoringAcls([place], 5000), [])
  await node.stop()
  node = await node.restart({ set: {} })
  await until('the startup is logged', () => node.child.stdout().includes('node is ready'))
  assertMatch(t, node.child.stdout(), containing('authorizer.class.name is not set: ACLs have no effect on this node'))
  t.strictSame(await nodesIgnoringAcls([place], 5000), [1])
})

t.test('all events of a large request precede its response, and denials beyond the limit are counted', async (t) => {
  const eventsOf = async (configs) => {
    const lines = []
    const destination = { write: (line) => lines.push(JSON.parse(line)) }
    const logger = await createLogger({ level: 'error', pretty: false, destination })
    const wire = await (await testNode(t, configs, { logger })).wire()
    const topicNames = Array.from({ length: 3000 }, (_, index) => `t${index}`)
    await wire.request(deleteTopics, 5, { topicNames, timeoutMs: 60_000 })
    return lines.filter(({ name }) => name === 'audit')
  }
  t.equal((await eventsOf({})).length, 3000)
  const denials = await eventsOf({ 'authorizer.class.name': standardAuthorizer })
  t.ok(denials.length > 990 && denials.length <= 1000 && denials[0].omitted >= 2000, JSON.stringify(denials[0]))
})
