/** Tests every advertised version of every API against an in-memory node, over a socket. */
import t from 'tap'
import { errorCode } from '../../../../lib/common/errors.ts'
import { apis } from '../../../../lib/protocol/apis.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { describeGroups } from '../../../../lib/protocol/schemas/15-describe-groups.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { until } from '../../../support/waiting.ts'
import { connectedNode, createTopic, testNode } from '../node.ts'
import { samples } from '../samples.ts'

t.test('there is a sample request for every API', async (t) => {
  t.strictSame(
    samples.map(({ api }) => api.key),
    apis.map(({ key }) => key),
  )
})

t.test('the node responds to every version of every API', async (t) => {
  const node = await testNode(t, { 'offsets.topic.num.partitions': '3', 'group.initial.rebalance.delay.ms': '0' })
  const wire = await node.wire()
  await wire.request(findCoordinator, 0, { key: 'g' })
  await until('groups are loaded', async () =>
    (await wire.request(describeGroups, 0, { groups: ['a', 'b', 'c'] })).groups.every((group) => group.errorCode === 0),
  )
  for (const { api, send, expect } of samples) {
    for (let version = api.versions.min; version <= api.versions.max; version++) {
      const topic = await createTopic(wire, `${api.name}.${version}`)
      assertMatch(t, await send(wire, version, topic), expect(version), `${api.name} ${version}`)
    }
  }
  t.strictSame(node.failures, [])
})

t.test('a huge request with duplicates does not block the node', async (t) => {
  const { wire } = await connectedNode(t)
  const names = Array.from({ length: 100_000 }, (_, i) => `topic-${i % 50_000}`)
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }))
  const before = process.cpuUsage()
  const response = await wire.request(createTopics, 7, { topics })
  t.equal(response.topics.length, 50_000, 'there is one response entry for each name')
  t.ok(response.topics.every((topic) => topic.errorCode === errorCode('INVALID_REQUEST')))
  t.ok(process.cpuUsage(before).user < 5_000_000, 'duplicates are not found by comparing all pairs')
})
