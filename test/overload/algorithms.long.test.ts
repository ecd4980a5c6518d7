/** Limits the operations of algorithms on large inputs, so that a scan or a copy for each item fails. */
import t from 'tap'
import { aclKey } from '../../lib/common/acls.ts'
import { errorCode } from '../../lib/common/errors.ts'
import { complete } from '../../lib/common/steps.ts'
import { createTopics } from '../../lib/protocol/schemas/19-create-topics.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { FakeCluster } from '../client/fake-cluster.ts'
import { plainFetch } from '../node/broker/plain-requests.ts'
import { plainTopic } from '../node/controller/plain-requests.ts'
import { countOperations, loadCounted } from '../support/counting/operations.ts'
import { range } from '../support/range.ts'

const counted = await loadCounted(
  'lib/client/api/codecs.ts',
  'lib/client/consumer/fetcher.ts',
  'lib/node/authorizer/authorizer.ts',
  'lib/node/metadata/layered-map.ts',
  'lib/node/quorum/retried-requests.ts',
  'lib/tools/streams/program.ts',
  'lib/tools/streams/trial.ts',
  'test/node/broker/fixture.ts',
  'test/node/controller/cluster.ts',
  'test/node/server/node.ts',
)

/** The limits are about three times today's counts. */
async function assertCost(t, { items, maxPerItem }, work): Promise<void> {
  const perItem = Math.ceil((await countOperations(work)) / items)
  t.ok(perItem <= maxPerItem, `${perItem} operations for each of ${items} items; the limit is ${maxPerItem}`)
}

t.test('authorizing requests against 10,000 ACLs', async (t) => {
  const acls = range(10_000).map((i) => ({
    ...{ resourceType: 'topic', host: '*', operation: 'write', permission: 'allow' },
    principal: `User:app${i}`,
    resourceName: i % 3 === 0 ? '*' : `team${i}.`,
    patternType: i % 3 === 1 ? 'prefixed' : 'literal',
  }))
  const byKey = new Map(acls.map((acl) => [aclKey(acl), acl]))
  const authorizer = new counted.StandardAuthorizer({ superUsers: [], allowsWithoutAcls: false }, () => byKey)
  const requester = { principal: 'User:app4', host: '10.0.0.1' }
  const allows = (i) => authorizer.allows(requester, 'write', { type: 'topic', name: `team${i}.orders` })
  t.ok(allows(4), 'the first request builds the index')
  await assertCost(t, { items: 10_000, maxPerItem: 40 }, () => t.strictSame(range(10_000).filter(allows), [4]))
})

t.test('one step in correcting a resent request that has deleted 1,000 ACLs with 1,000 filters', async (t) => {
  const filters = range(1000).map((i) => ({ principal: `User:app${i}` }))
  const acls = filters.map((filter) => ({
    ...filter,
    resourceType: 'topic',
    resourceName: '*',
    patternType: 'literal',
  }))
  const [before, after] = [acls, []].map((list) => ({ security: { acls: new Map(list.entries()) } }))
  const steps = counted.outcomeOfRetry(
    { kind: 'deleteAcls', filters },
    { kind: 'answered', response: { deleted: [] } },
    before,
    after,
  )
  await assertCost(t, { items: acls.length, maxPerItem: 20 }, () => steps.next())
  t.strictSame(complete(steps).response, { deleted: acls.map((acl) => [acl]) })
})

t.test('a fetch that waits for 1,000 idle partitions', async (t) => {
  const { topic, broker, clock } = await counted.heldBroker()
  const first = await topic('many', 1000)
  const position = { fetchOffset: 0, maxBytes: 1_048_576, currentLeaderEpoch: -1, lastFetchedEpoch: -1 }
  const partitions = range(1000).map((partition) => ({ ...position, topicPartition: { ...first, partition } }))
  const request = { ...plainFetch, maxWaitMs: 500, maxBytes: 52_428_800, partitions }
  const { signal } = new AbortController()
  await assertCost(t, { items: 200 * 1000, maxPerItem: 110 }, async () => {
    for (let round = 0; round < 200; round++) {
      const response = broker.fetch(request, signal)
      await counted.turns(1)
      clock.advance(500)
      await response
    }
  })
})

for (const method of ['next', 'nextStream', 'nextBatch', 'nextBatches'])
  t.test(`consuming a batch from each of 2,000 partitions with ${method}`, async (t) => {
    const fake = new FakeCluster(1)
    for (const log of fake.addTopic('t', 2000)) log.batches.push(buildBatch([{ value: null, timestamp: 1 }]))
    const consumer = new counted.Fetcher(fake.client())
    t.teardown(() => consumer.close())
    const partitions = []
    await assertCost(t, { items: 2000, maxPerItem: 300 }, async () => {
      consumer.assign(range(2000).map((partition) => ({ topic: 't', partition, offset: 0 })))
      while (partitions.length < 2000) partitions.push([await consumer[method]()].flat()[0].partition)
    })
    t.strictSame(partitions, range(2000))
  })

for (const active of [1, 2000])
  t.test(`consuming 2,000 batches concurrently from ${active} of 2,000 partitions`, async (t) => {
    const fake = new FakeCluster(1)
    const logs = fake.addTopic('t', 2000)
    logs[0].batchesPerFetch = Infinity
    const expected = range(2000).map((i) => [i % active, Math.floor(i / active)])
    for (const [partition, baseOffset] of expected)
      logs[partition].batches.push(buildBatch([{ value: null, timestamp: 1 }], { baseOffset }))
    const consumer = new counted.Fetcher(fake.client())
    t.teardown(() => consumer.close())
    const consumed = []
    let busy
    const choice = { accepts: ({ partition }) => partition !== busy, isOver: () => false }
    await assertCost(t, { items: 2000, maxPerItem: 600 }, async () => {
      consumer.assign(range(2000).map((partition) => ({ topic: 't', partition, offset: 0 })))
      while (consumed.length < 2000) {
        // The application asks for the next chunk before it has finished the previous one.
        const next = consumer.next(choice)
        busy = undefined
        consumer.chooseAgain()
        const { partition, nextOffset } = await next
        consumed.push([partition, nextOffset - 1])
        busy = partition
      }
    })
    t.strictSame(consumed, expected)
  })

t.test('creating 1,000 topics in separate requests, and fencing a broker of their 10,000 partitions', async (t) => {
  const cluster = new counted.Cluster(
    ['a', 'b', 'c'].map((rack, i) => ({ id: i + 1, rack })),
    { 'min.insync.replicas': '2' },
  )
  await assertCost(t, { items: 10_000, maxPerItem: 450 }, () => {
    for (const i of range(1000)) {
      const topics = [{ ...plainTopic, name: `topic.${i}`, partitions: 10, replicationFactor: 3 }]
      cluster.replayUnchecked(cluster.decide({ kind: 'createTopics', validateOnly: false, topics }).records)
    }
  })
  await assertCost(t, { items: 10_000, maxPerItem: 320 }, () => cluster.fence(1))
  const partitions = [...cluster.image.topicsById.values()].flatMap((topic) => topic.partitions)
  t.equal(partitions.filter(({ leader, isr }) => leader !== 1 && !isr.includes(1)).length, 10_000)
})

t.test('inserting 10,000 entries into an immutable map, one at a time', async (t) => {
  let map = new Map()
  await assertCost(t, { items: 10_000, maxPerItem: 350 }, () => {
    for (const key of range(10_000)) {
      const draft = new counted.MapDraft(map)
      draft.set(key, {})
      map = draft.finish()
    }
  })
  t.equal(map.size, 10_000)
})

t.test('running a small stream program in memory', async (t) => {
  await assertCost(t, { items: 100, maxPerItem: 6500 }, () => {
    const outputs = range(100).map(() => {
      const streams = counted.program('test')
      streams
        .stream('in', counted.text)
        .keyBy('word', (word) => word)
        .count()
        .to('out', counted.json())
      const run = counted.trial(streams)
      for (const word of ['a', 'b', 'a']) run.send('in', word)
      run.crash()
      return run.read('out').length
    })
    t.strictSame(outputs, Array(100).fill(3))
  })
})

t.test('finding the duplicates among 100,000 topics of a request', async (t) => {
  const { wire } = await counted.connectedNode(t)
  const topic = { numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  const topics = range(100_000).map((i) => ({ ...topic, name: `topic-${i % 50_000}` }))
  await assertCost(t, { items: 100_000, maxPerItem: 400 }, async () => {
    const response = await wire.request(createTopics, 7, { topics })
    t.equal(response.topics.length, 50_000, 'there is one response entry for each name')
    t.ok(response.topics.every((result) => result.errorCode === errorCode('INVALID_REQUEST')))
  })
})
