/** A consumer that has lost a partition cannot commit its work in a transaction, even after it has rejoined. */
import t from 'tap'
import { Admin, type Committable, Consumer, type GroupMetadata, Producer, text } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertRejects } from '../support/assertions.ts'
import { until } from '../support/waiting.ts'

const cluster = await createCluster({
  set: { 'group.consumer.min.heartbeat.interval.ms': 100, 'group.consumer.heartbeat.interval.ms': 100 },
})
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const writer = new Producer({ bootstrapServers })
t.teardown(async () => {
  await Promise.all([admin.close(), writer.close()])
  await cluster.stop()
})

const mustAbort = { remedy: 'abort', retriable: true }
let scenes = 0

/** Creates a topic with one record, a transactional producer, and a group member that counts its assignments. */
async function setUp(groupProtocol: 'classic' | 'consumer', onRevoked = async (): Promise<void> => undefined) {
  const name = `scene-${++scenes}`
  await admin.createTopic(name, { partitions: 1 })
  await writer.send(name, { value: 'order' })
  const options = {
    bootstrapServers,
    groupId: name,
    groupProtocol,
    topics: [name],
    autoOffsetReset: 'earliest',
    autoCommit: false,
    heartbeatIntervalMs: 100,
    value: text,
    onRetry: () => undefined,
  } as const
  let assignments = 0
  const consumer = new Consumer({ ...options, onAssigned: () => void assignments++, onRevoked })
  const producer = new Producer({ bootstrapServers, transactionalId: name })
  return {
    consumer,
    producer,
    /** Makes the coordinator reject the next heartbeat, and waits until the member owns the partition again. */
    async evict(): Promise<void> {
      const before = assignments
      if (groupProtocol === 'classic') cluster.fail({ api: 'Heartbeat', error: 'ILLEGAL_GENERATION', times: 1 })
      else cluster.fail({ api: 'ConsumerGroupHeartbeat', error: 'FENCED_MEMBER_EPOCH', times: 1 })
      await until('the member has rejoined', () => assignments > before)
    },
    commit: (upTo: Committable | readonly Committable[], group?: GroupMetadata): Promise<void> =>
      producer.transaction((transaction) => transaction.sendOffsets(upTo, group ?? consumer.groupMetadata)),
    committed: async (): Promise<number[]> => (await admin.listGroupOffsets(name)).map(({ nextOffset }) => nextOffset),
    [Symbol.asyncDispose]: async (): Promise<void> => {
      await consumer.close()
      await producer.close()
    },
  }
}

async function next<T>(iterable: AsyncIterable<T>): Promise<T> {
  return (await iterable[Symbol.asyncIterator]().next()).value as T
}

for (const protocol of ['classic', 'consumer'] as const) {
  t.test(`${protocol} protocol: a batch, record or position from before an eviction is rejected`, async (t) => {
    await using scene = await setUp(protocol)
    const batch = await next(scene.consumer.batches())
    await scene.evict()
    const { topic, partition, nextOffset, records } = batch
    for (const upTo of [batch, records, { topic, partition, nextOffset }])
      await assertRejects(t, scene.commit(upTo), {
        ...mustAbort,
        message: /has revoked the partition from this consumer/,
      })
    const again = await next(scene.consumer.batches())
    await assertRejects(t, scene.commit(batch), mustAbort, 'the old batch stays invalid after it was delivered again')
    t.strictSame(await scene.committed(), [])
    await scene.commit(again)
    t.strictSame(await scene.committed(), [1])
  })

  t.test(`${protocol} protocol: a forEach handler cannot commit after an eviction`, async (t) => {
    await using scene = await setUp(protocol)
    const handling = scene.consumer.forEach(
      async (record) => {
        await scene.evict()
        await scene.commit(record)
        await scene.consumer.close()
      },
      { concurrency: 2 },
    )
    await assertRejects(t, handling, mustAbort)
    t.strictSame(await scene.committed(), [])
  })

  t.test(`${protocol} protocol: a transaction that spans an eviction cannot be committed`, async (t) => {
    await using scene = await setUp(protocol)
    await next(scene.consumer)
    await using transaction = await scene.producer.beginTransaction()
    await scene.evict()
    const again = await next(scene.consumer)
    await assertRejects(t, transaction.sendOffsets(again, scene.consumer.groupMetadata), mustAbort)
    await assertRejects(t, transaction.commit(), mustAbort, 'even if the application ignores the error')
  })

  t.test(`${protocol} protocol: a transaction may span an eviction if all earlier records are committed`, async (t) => {
    await using scene = await setUp(protocol)
    const first = await next(scene.consumer)
    await scene.commit(first)
    const transaction = await scene.producer.beginTransaction()
    await scene.evict()
    await writer.send(first.topic, { value: 'second order' })
    await transaction.sendOffsets(await next(scene.consumer), scene.consumer.groupMetadata)
    await transaction.commit()
    t.strictSame(await scene.committed(), [2])
  })

  t.test(`${protocol} protocol: onRevoked can still commit a transaction`, async (t) => {
    const pending: Committable[] = []
    await using scene: Awaited<ReturnType<typeof setUp>> = await setUp(protocol, () => scene.commit(pending))
    pending.push(await next(scene.consumer))
    await scene.consumer.close()
    t.strictSame(await scene.committed(), [1])
    await assertRejects(t, scene.commit(pending), mustAbort, 'but nothing can after it has returned')
  })
}

t.test('a member that is evicted while it fetches its offsets continues', async (t) => {
  cluster.fail({ api: 'OffsetFetch', error: 'UNKNOWN_MEMBER_ID', times: 1 })
  await using scene = await setUp('consumer')
  t.equal((await next(scene.consumer)).value, 'order')
})

t.test('a copy of the group metadata keeps the old generation until the application consumes again', async (t) => {
  await using scene = await setUp('classic')
  const record = await next(scene.consumer)
  const before = { ...scene.consumer.groupMetadata }
  await scene.evict()
  t.strictSame({ ...scene.consumer.groupMetadata }, before)
  await assertRejects(t, scene.commit(record, { ...scene.consumer.groupMetadata }), mustAbort)
  await scene.commit(await next(scene.consumer), { ...scene.consumer.groupMetadata })
  t.strictSame(await scene.committed(), [1])
})

t.test('a transaction that has ended cannot affect the next transaction of its producer', async (t) => {
  await using scene = await setUp('consumer')
  const record = await next(scene.consumer)
  const old = await scene.producer.beginTransaction()
  await old.abort()
  const current = await scene.producer.beginTransaction()
  const ended = { message: 'The transaction has ended.' }
  await assertRejects(t, old.send(record.topic, { value: 'late' }), ended)
  await assertRejects(t, old.enqueue(record.topic, { value: 'late' }), ended)
  await assertRejects(t, old.sendOffsets(record, scene.consumer.groupMetadata), ended)
  await assertRejects(t, old.commit(), ended)
  await old.abort()
  await current.sendOffsets(record, scene.consumer.groupMetadata)
  await current.commit()
  t.strictSame(await scene.committed(), [1])
})
