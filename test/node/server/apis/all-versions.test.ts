/** Tests every advertised version of every API against an in-memory node, over a socket. */
import t from 'tap'
import { errorCode } from '../../../../lib/common/errors.ts'
import { apis } from '../../../../lib/protocol/apis.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { describeGroups } from '../../../../lib/protocol/schemas/15-describe-groups.ts'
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
