/**
 * DescribePartitionHistory: the history that a node reads from its metadata log, both on the wire and in the client.
 */
import t from 'tap'
import { errorName } from '../../../../lib/common/errors.ts'
import { describePartitionHistory } from '../../../../lib/protocol/schemas/10002-describe-partition-history.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { noChange } from '../../controller/cluster.ts'
import { NodeOfSeveral } from '../several-nodes.ts'

const topicId = 'topicAAAAAAAAAAAAAAAAA'

/** Node 1 was the leader, was fenced, and rejoined the ISR. Node 3 is not registered. */
function failover(): NodeOfSeveral {
  const node = new NodeOfSeveral({ 'min.insync.replicas': '2' })
  node.register([1, 2])
  node.topic('t', topicId, '1 1,2/1,2,3', '2 1,2/1,2,3')
  const change = { ...noChange, topicId, partition: 0 }
  const fencing = { type: 'fenceBroker', brokerId: 1, brokerEpoch: 0, fenced: true, reason: 'sessionTimeout' } as const
  node.replay(fencing, {
    ...change,
    leader: 2,
    isr: [2],
    elr: [1],
    reason: 'brokerFenced',
    because: 1,
    election: 'inSync',
  })
  node.replay({ type: 'config', resourceType: 'topic', resourceName: 't', name: 'min.insync.replicas', value: '1' })
  return node
}

const request = (node: NodeOfSeveral, more: object = {}) =>
  node.request(describePartitionHistory, 0, { topic: 't', ...more })

t.test('the partition history response includes the events, the current partitions and their brokers', async (t) => {
  const response = await request(failover())
  t.equal(response.errorCode, 0)
  assertMatch(t, response.events, [
    {
      kind: 'created',
      offset: 2,
      timestamp: 2000,
      topicId,
      partition: 0,
      leaderEpoch: 4,
      after: { leader: 1, replicas: [1, 2, 3], isr: [1, 2] },
      before: null,
      because: -1,
    },
    { kind: 'created', partition: 1 },
    {
      kind: 'changed',
      offset: 3,
      partition: 0,
      leaderEpoch: 5,
      partitionEpoch: 6,
      before: { leader: 1, isr: [1, 2] },
      after: { leader: 2, isr: [2], elr: [1] },
      reason: 'brokerFenced',
      because: 1,
      fencing: 'sessionTimeout',
      election: 'inSync',
    },
    {
      kind: 'configured',
      offset: 4,
      partition: -1,
      configScope: 'topic',
      configName: 'min.insync.replicas',
      configValue: '1',
    },
  ])
  t.strictSame(response.logStart, { offset: 0, timestamp: 0 })
  assertMatch(t, response.partitions, [
    {
      partition: 0,
      state: { leader: 2, isr: [2], elr: [1] },
      leaderEpoch: 5,
      leaderSince: { offset: 3, timestamp: 3000 },
    },
    { partition: 1, leaderSince: { offset: 2 } },
  ])
  t.equal(response.minInsyncReplicas, 1)
  assertMatch(t, response.brokers, [
    { brokerId: 1, state: 'fenced', reason: 'sessionTimeout', since: { offset: 3 } },
    { brokerId: 2, state: 'alive', reason: null, since: { offset: 1 } },
    { brokerId: 3, state: 'unregistered', since: { offset: -1, timestamp: -1 } },
  ])
})

t.test('positions that precede the history are encoded as negative sentinels', async (t) => {
  const node = failover()
  node.quorum.log.splice(0, 3)
  const unknown = { offset: -1, timestamp: -1 }
  assertMatch(t, await request(node, { partition: 1 }), {
    events: [],
    logStart: { offset: 5, timestamp: -1 },
    partitions: [{ leaderSince: unknown, isrSince: unknown }],
  })
})

t.test('events are paged, and the page size is limited', async (t) => {
  const node = failover()
  const last = await request(node, { maxEvents: 1 })
  assertMatch(t, last, { isCutOff: true, events: [{ offset: 4 }] })
  assertMatch(t, await request(node, { maxEvents: 1, beforeOffset: 4 }), { isCutOff: true, events: [{ offset: 3 }] })
  assertMatch(
    t,
    (await request(node, { sinceMs: 3000 })).events.map(({ offset }) => offset),
    [3, 4],
  )
  for (const maxEvents of [-1, 0])
    t.equal((await request(node, { maxEvents })).events.length, 1, 'at least one event is returned')
})

t.test('unknown topics and partitions are reported as errors', async (t) => {
  const node = failover()
  assertMatch(t, await request(node, { topic: 'no' }), {
    errorCode: 3,
    errorMessage: 'Topic "no" does not exist, and the metadata log has no events for it.',
  })
  assertMatch(t, await request(node, { partition: 2 }), {
    errorCode: 3,
    errorMessage: 'Topic "t" has no partition 2, only 0 to 1.',
  })
  node.replay({ type: 'removeTopic', topicId })
  assertMatch(t, (await request(node)).events.at(-1), { kind: 'deleted' })
  node.topic('again', 'topicBAAAAAAAAAAAAAAAA', '1 1/1')
  node.replay({ type: 'removeTopic', topicId: 'topicBAAAAAAAAAAAAAAAA' })
  assertMatch(t, await request(node, { topic: 'again' }), {
    errorCode: 0,
    partitions: [],
    events: [{ kind: 'created' }, { kind: 'deleted' }],
  })
})

t.test('partition history requests run one at a time, and are rejected if too many are pending', async (t) => {
  const node = failover()
  let release = (): void => undefined
  node.quorum.mayRead = new Promise((resolve) => (release = resolve))
  const waiting = Array.from({ length: 20 }, () => request(node))
  const refused = await Promise.race(waiting)
  t.equal(errorName(refused.errorCode), 'THROTTLING_QUOTA_EXCEEDED')
  release()
  const codes = (await Promise.all(waiting)).map(({ errorCode }) => errorCode)
  t.strictSame([codes.filter((code) => code === 0).length, codes.length], [16, 20])
  t.equal((await request(node)).errorCode, 0)
})
