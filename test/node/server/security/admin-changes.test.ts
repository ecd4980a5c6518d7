/** Tests which requests the audit log records as administrative changes. */
import t from 'tap'
import { adminChanges } from '../../../../lib/node/server/security/admin-changes.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import * as schemas from '../../../../lib/protocol/schemas/index.ts'
import { createTopic, testNode } from '../node.ts'

const readOnly =
  /Describe|Fetch$|^(List|Read)|^(ApiVersions|OffsetForLeaderEpoch|DumpLog|VerifyLog|BackupCut|BackupRead)$/
const applicationTraffic =
  /Heartbeat$|Txn$|DescriptionUpdate$|^Sasl|^(Join|Sync|Leave)Group$|^(Produce|Metadata|FindCoordinator|InitProducerId|TxnOffsetCommit|ShareAcknowledge)$/

t.test('every API is audited, read-only or application traffic, with known exceptions', async (t) => {
  const others = Object.values(schemas)
    .filter(({ key, name }) => !adminChanges.has(key) && !readOnly.test(name) && !applicationTraffic.test(name))
    .map(({ name }) => name)
  // AlterReplicaLogDirs never moves a replica, and the other two requests are sent continuously.
  t.strictSame(others.sort(), ['AlterReplicaLogDirs', 'InterceptRequests', 'RestoreRecords'])
})

t.test('audits elections, faults and registry settings, but not queries that use the same APIs', async (t) => {
  const lines: string[] = []
  const audit = { ...silentLogger, info: (_fields, message) => void lines.push(message) }
  const logger = { ...silentLogger, child: ({ name }) => (name === 'audit' ? audit : logger) }
  const wire = await (await testNode(t, { 'chaos.enabled': 'true' }, { logger })).wire()
  await createTopic(wire, 'orders')
  await wire.request(schemas.electLeaders, 2, { electionType: 0, topicPartitions: null })
  await wire.request(schemas.electLeaders, 2, {
    electionType: 1,
    topicPartitions: [{ topic: 'orders', partitions: [0] }],
  })
  for (const heal of [false, true]) await wire.request(schemas.injectFaults, 0, { heal, healPeers: null, faults: [] })
  const body = Buffer.from('{"compatibility":"NONE"}')
  for (const [method, path] of [
    ['GET', '/config'],
    ['PUT', '/config'],
    ['DELETE', '/subjects/unknown'],
  ])
    await wire.request(schemas.schemaRegistry, 0, { method, path, body })
  t.strictSame(lines, [
    'CreateTopics: orders',
    'ElectLeaders: preferred all partitions',
    'ElectLeaders: unclean orders/0',
    'InjectFaults: heal all',
    'SchemaRegistry: PUT /config',
  ])
})
