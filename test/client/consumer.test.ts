/**
 * Tests the consumer on a fake cluster: it delivers every record once and in order, detects corruption, and bounds its
 * memory.
 */
import t from 'tap'
import { alterConfigs, describeConfigs } from '../../lib/client/admin/configs.ts'
import { describeCluster } from '../../lib/client/admin/topics.ts'
import { Fetcher } from '../../lib/client/consumer/fetcher.ts'
import type { ConsumerOptions } from '../../lib/client/consumer/consumer-options.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { fetch } from '../../lib/protocol/schemas/01-fetch.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { describeConfigs as describeConfigsApi } from '../../lib/protocol/schemas/32-describe-configs.ts'
import { incrementalAlterConfigs } from '../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { describeCluster as describeClusterApi } from '../../lib/protocol/schemas/60-describe-cluster.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { collectGarbage } from '../support/memory.ts'
import { range } from '../support/range.ts'
import { FakeCluster, type FakePartition } from './fake-cluster.ts'

function setup(brokers: number, partitions: number, options: Partial<ConsumerOptions> = {}) {
  const fake = new FakeCluster(brokers)
  const logs = fake.addTopic('t', partitions)
  const cluster = fake.client()
  return { fake, logs, cluster, consumer: new Fetcher(cluster, options) }
}

/** Adds batches of records whose values are their offsets. */
function fill(
  log: FakePartition | undefined,
  batches: number,
  recordsPerBatch: number,
  options: Parameters<typeof buildBatch>[1] = {},
): void {
  if (log === undefined) throw new Error('no such partition')
  for (let batch = 0; batch < batches; batch++) {
    const baseOffset = nextOf(log)
    log.batches.push(
      buildBatch(
        Array.from({ length: recordsPerBatch }, (_, index) => ({
          value: Buffer.from(String(baseOffset + index)),
          timestamp: 1,
        })),
        { baseOffset, ...options },
      ),
    )
  }
}

function nextOf(log: FakePartition): number {
  const last = log.batches.at(-1)
  return last === undefined ? log.startOffset : Number(last.readBigInt64BE(0)) + last.readInt32BE(23) + 1
}

/** Reads chunks until it has `count` records, and returns their values by partition. */
async function take(consumer: Fetcher, count: number): Promise<Map<number, number[]>> {
  const byPartition = new Map<number, number[]>()
  for (let left = count; left > 0;) {
    const chunk = await consumer.next()
    if (chunk === undefined) throw new Error('closed')
    const values = byPartition.get(chunk.partition) ?? []
    for (const { value, offset } of chunk.records) {
      if (Number(value) !== offset) throw new Error(`offset ${offset} holds ${String(value)}`)
      values.push(offset)
      left--
    }
    byPartition.set(chunk.partition, values)
  }
  return byPartition
}

t.test('the consumer reads partitions from several leaders, starting at the given offsets', async (t) => {
  const { logs, consumer } = setup(2, 3)
  for (const log of logs) fill(log, 7, 10)
  consumer.assign([
    { topic: 't', partition: 0, offset: 0 },
    { topic: 't', partition: 1, offset: 33 },
    { topic: 't', partition: 2, offset: 70 },
  ])
  const received = await take(consumer, 70 + 37)
  t.strictSame(received.get(0), range(0, 70))
  t.strictSame(received.get(1), range(33, 70), 'starting in the middle of a batch')
  t.equal(received.get(2), undefined)
  fill(logs[2], 1, 5)
  t.strictSame([...(await take(consumer, 5))], [[2, range(70, 75)]], 'new records')
  consumer.assign([{ topic: 't', partition: 0, offset: 65 }])
  t.strictSame([...(await take(consumer, 5))], [[0, range(65, 70)]], 'seek')
  consumer.close()
  t.equal(await consumer.next(), undefined)
})

t.test('control records and compaction gaps are skipped', async (t) => {
  const { logs, consumer } = setup(1, 1)
  fill(logs[0], 1, 3)
  logs[0]?.batches.push(
    buildBatch([{ key: Buffer.from([0, 0, 0, 1]), value: Buffer.alloc(6) }], {
      baseOffset: 3,
      control: true,
      transactional: true,
      producerId: 5,
      producerEpoch: 0,
    }),
  )
  logs[0]?.batches.push(buildBatch([{ value: Buffer.from('10') }, { value: Buffer.from('11') }], { baseOffset: 10 }))
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  t.strictSame([...(await take(consumer, 5))], [[0, [0, 1, 2, 10, 11]]])
  consumer.close()
})

t.test('readCommitted omits only aborted transactions', async (t) => {
  const { fake, logs, consumer } = setup(1, 1, { isolation: 'readCommitted' })
  const of = (producerId: number) => ({ transactional: true, producerId, producerEpoch: 0, baseSequence: 0 })
  const marker = (producerId: number, kind: number) => {
    const baseOffset = logs[0] === undefined ? 0 : nextOf(logs[0])
    logs[0]?.batches.push(
      buildBatch([{ key: Buffer.from([0, 0, 0, kind]), value: Buffer.alloc(6) }], {
        ...of(producerId),
        control: true,
        baseOffset,
      }),
    )
  }
  fill(logs[0], 1, 2, { ...of(7), baseOffset: 0 })
  fill(logs[0], 1, 2, { ...of(8), baseOffset: 2 })
  fill(logs[0], 1, 1, { baseOffset: 4 })
  marker(7, 0)
  marker(8, 1)
  fill(logs[0], 1, 2, { ...of(7), baseOffset: 7 })
  marker(7, 1)
  let level = -1
  fake.intercept(fetch, ({ isolationLevel, topics }) => {
    level = isolationLevel
    const offset = topics[0]?.partitions[0]?.fetchOffset ?? 0
    const records = (logs[0]?.batches ?? []).filter((batch) => Number(batch.readBigInt64BE(0)) >= offset)
    const partitions = [
      {
        partitionIndex: 0,
        errorCode: 0,
        highWatermark: 10,
        abortedTransactions: [{ producerId: 7, firstOffset: 0 }],
        records: Buffer.concat(records),
      },
    ]
    return { throttleTimeMs: 0, errorCode: 0, responses: [{ topic: 't', partitions }] }
  })
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  t.strictSame([...(await take(consumer, 5))], [[0, [2, 3, 4, 7, 8]]])
  t.equal(level, 1)
  consumer.close()
})

t.test('a batch with a flipped bit is reported as corrupt and is not returned', async (t) => {
  const { logs, consumer } = setup(1, 1)
  fill(logs[0], 3, 4)
  const bad = logs[0]?.batches[2]
  if (bad !== undefined) bad[bad.length - 2] = (bad[bad.length - 2] ?? 0) ^ 1
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  t.strictSame([...(await take(consumer, 8))], [[0, range(0, 8)]])
  await assertRejects(t, consumer.next(), {
    kind: 'corrupt',
    message: 'Partition 0 of "t" holds a batch with a wrong checksum, at or before offset 11.',
  })
})

t.test('an offset-out-of-range error includes the partition and the offset', async (t) => {
  const { logs, consumer } = setup(1, 1)
  fill(logs[0], 1, 4)
  consumer.assign([{ topic: 't', partition: 0, offset: 9 }])
  await assertRejects(t, consumer.next(), { error: 'OFFSET_OUT_OF_RANGE', message: 'Partition 0 of "t" at offset 9.' })
})

t.test('no record is lost or repeated when leaders move and connections break', async (t) => {
  const retries: string[] = []
  const { fake, logs, consumer } = setup(3, 2, { onRetry: ({ message }) => void retries.push(message) })
  for (const log of logs) fill(log, 30, 5)
  let fetches = 0
  fake.intercept(fetch, () => {
    fetches++
    if (fetches % 7 === 3) for (const log of logs) log.leader = 1 + (log.leader % 3)
    return fetches % 5 === 2 ? 'close' : undefined
  })
  consumer.assign([0, 1].map((partition) => ({ topic: 't', partition, offset: 0 })))
  const received = await take(consumer, 300)
  t.strictSame(received.get(0), range(0, 150))
  t.strictSame(received.get(1), range(0, 150))
  t.ok(retries.length > 3, `after ${retries.length} retries`)
  consumer.close()
})

t.test('the consumer abandons a hung leader once a new leader is elected', async (t) => {
  const { fake, logs, consumer } = setup(3, 1)
  fill(logs[0], 30, 5)
  fake.intercept(fetch, (_, broker) => (broker === 1 ? 'silence' : undefined))
  fake.clock.after(3000, () => logs[0] !== undefined && (logs[0].leader = 3))
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  t.strictSame((await take(consumer, 150)).get(0), range(0, 150))
  t.ok(fake.clock.monotonic() < 7000, `it took ${fake.clock.monotonic()} ms`)
  consumer.close()
})

t.test('a persistent fetch error is thrown after the retry timeout', async (t) => {
  const { fake, consumer } = setup(1, 1, { retryTimeoutMs: 3000 })
  fake.intercept(fetch, () => 'close')
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  await assertRejects(t, consumer.next(), {
    kind: 'closed',
    message: /fake:9001 closed the connection before it responded to Fetch/,
  })
  t.ok(fake.clock.monotonic() < 6000)
})

t.test('the consumer stops fetching while its buffer is full', async (t) => {
  const { fake, logs, consumer } = setup(1, 1, { maxBufferedBytes: 2000 })
  fill(logs[0], 200, 10)
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  await new Promise((resolve) => void fake.clock.after(10_000, () => resolve(undefined)))
  const fetches = fake.requests.filter(({ api }) => api === 'Fetch').length
  t.ok(fetches > 0 && fetches < 10, `${fetches} fetches`)
  t.strictSame((await take(consumer, 2000)).get(0), range(0, 2000))
  consumer.close()
})

t.test('the consumer resumes fetching before its full buffer is empty', async (t) => {
  const { fake, logs, consumer } = setup(1, 1, { maxBufferedBytes: 2000 })
  fill(logs[0], 200, 10)
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  const settledFetches = async () => {
    await new Promise((resolve) => void fake.clock.after(10_000, () => resolve(undefined)))
    return fake.requests.filter(({ api }) => api === 'Fetch').length
  }
  const before = await settledFetches()
  // Ten batches are smaller than the buffer.
  await take(consumer, 100)
  t.ok((await settledFetches()) > before)
  consumer.close()
})

t.test('a concurrent consumer refills a partition before it is empty, while another one is blocked', async (t) => {
  const { fake, logs, consumer } = setup(1, 2, { maxBufferedBytes: 4000 })
  t.teardown(() => consumer.close())
  for (const log of logs) fill(log, 200, 10)
  consumer.assign(range(2).map((partition) => ({ topic: 't', partition, offset: 0 })))
  const choice = { accepts: ({ partition }) => partition === 1, isOver: () => false }
  const offsets = []
  const fetchesAfter = async (batches) => {
    while (offsets.length < batches) offsets.push((await consumer.next(choice)).nextOffset)
    await new Promise((resolve) => void fake.clock.after(10_000, () => resolve(undefined)))
    return fake.requests.filter(({ api }) => api === 'Fetch').length
  }
  const whenFull = await fetchesAfter(1)
  t.equal(await fetchesAfter(1), whenFull, 'both partitions have used their shares of the buffer')
  t.ok((await fetchesAfter(10)) > whenFull)
  await fetchesAfter(200)
  t.strictSame(
    offsets,
    range(200).map((batch) => 10 * (batch + 1)),
  )
})

t.test('a lagging consumer does not retain batches that it has delivered', async (t) => {
  const { fake, logs, consumer } = setup(1, 1)
  fill(logs[0], 10, 1)
  consumer.assign([{ topic: 't', partition: 0, offset: 0 }])
  await new Promise((resolve) => void fake.clock.after(10_000, () => resolve(undefined)))
  const first = new WeakRef((await consumer.nextBatch()) as object)
  for (let more = 0; more < 7; more++) await consumer.nextBatch()
  await new Promise((resolve) => setImmediate(resolve))
  collectGarbage()
  t.equal(first.deref(), undefined)
  consumer.close()
})

t.test('no records are delivered from a partition after it is unassigned', async (t) => {
  const { logs, consumer } = setup(1, 2)
  for (const log of logs) fill(log, 10, 5)
  consumer.assign([0, 1].map((partition) => ({ topic: 't', partition, offset: 0 })))
  await take(consumer, 5)
  consumer.unassign('t', 0)
  const rest = await take(consumer, 45)
  t.notOk(rest.has(0))
  consumer.close()
})

t.test(
  "a broker's configs are requested from that broker; describing the cluster works with older brokers",
  async (t) => {
    const fake = new FakeCluster(3)
    const cluster = fake.client()
    const asked: number[] = []
    fake.intercept(describeConfigsApi, (_, broker) => {
      asked.push(broker)
      const config = {
        name: 'b',
        value: '1',
        readOnly: false,
        configSource: 4,
        isSensitive: false,
        documentation: null,
      }
      return {
        throttleTimeMs: 0,
        results: [
          {
            errorCode: 0,
            errorMessage: null,
            resourceType: 4,
            resourceName: '3',
            configs: [config, { ...config, name: 'a', configSource: 5 }],
          },
        ],
      }
    })
    const configs = await describeConfigs(cluster, { type: 'broker', name: '3' }, 1000)
    t.strictSame(
      configs.map(({ name, source }) => [name, source]),
      [
        ['a', 'default'],
        ['b', 'static'],
      ],
    )
    t.strictSame(asked, [3])
    await assertRejects(t, describeConfigs(cluster, { type: 'broker', name: '9' }, 1000), {
      error: 'BROKER_ID_NOT_REGISTERED',
      message: 'Broker 9 is not registered.',
    })
    let change: unknown
    fake.intercept(incrementalAlterConfigs, (request) => {
      change = request.resources[0]
      return {
        throttleTimeMs: 0,
        responses: [{ errorCode: 0, errorMessage: null, resourceType: 2, resourceName: 't' }],
      }
    })
    await alterConfigs(
      cluster,
      { type: 'topic', name: 't' },
      [
        { name: 'x', value: '1' },
        { name: 'y', value: null },
      ],
      1000,
    )
    assertMatch(t, change, {
      resourceType: 2,
      configs: [
        { name: 'x', configOperation: 0, value: '1' },
        { name: 'y', configOperation: 1, value: null },
      ],
    })
    fake.intercept(describeClusterApi, () => ({
      throttleTimeMs: 0,
      errorCode: 0,
      clusterId: 'c',
      controllerId: 2,
      brokers: [{ brokerId: 2, host: 'h', port: 1, isFenced: true }],
    }))
    assertMatch(t, await describeCluster(cluster, 1000), {
      clusterId: 'c',
      controllerId: 2,
      brokers: [{ id: 2, fenced: true }],
    })
  },
)

t.test(
  'stale metadata is refreshed from another broker, and an older leader epoch does not replace a newer one',
  async (t) => {
    const { fake, cluster } = setup(2, 1)
    const partition = (leaderId: number, leaderEpoch: number) => ({
      errorCode: 0,
      partitionIndex: 0,
      leaderId,
      leaderEpoch,
      replicaNodes: [1, 2],
      isrNodes: [1, 2],
      offlineReplicas: [],
    })
    // Broker 1 is partitioned from the others and still considers itself the leader.
    fake.intercept(metadata, (_, broker) => ({
      brokers: [1, 2].map((nodeId) => ({ nodeId, host: 'fake', port: 9000 + nodeId, rack: null })),
      controllerId: 2,
      topics: [{ errorCode: 0, name: 't', partitions: [broker === 1 ? partition(1, 3) : partition(2, 4)] }],
    }))
    t.equal(await cluster.leaderOf('t', 0), 1)
    cluster.markStale('t')
    t.equal(await cluster.leaderOf('t', 0), 2)
    cluster.markStale('t')
    t.equal(await cluster.leaderOf('t', 0), 2, 'although the response came from broker 1')
    t.strictSame(
      fake.requests.filter(({ api }) => api === 'Metadata').map(({ broker }) => broker),
      [1, 2, 1],
    )
  },
)
