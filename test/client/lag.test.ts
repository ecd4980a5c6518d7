/** Tests on an in-process cluster that lag counts only up to the last record that a consumer will receive. */
import t from 'tap'
import { groupLags } from '../../lib/client/admin/lag.ts'
import { lagReasons, reasonOf } from '../../lib/client/admin/lag-reasons.ts'
import { ReadableEnds } from '../../lib/client/admin/readable-ends.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch } from '../support/assertions.ts'
import { until } from '../support/waiting.ts'

const compacted = {
  'cleanup.policy': 'compact',
  'segment.ms': 20,
  'min.cleanable.dirty.ratio': 0,
  'delete.retention.ms': 0,
}
const cluster = await createCluster({
  topics: { topic: {}, other: {}, compacted: { config: compacted }, large: { partitions: 5 } },
  set: { 'log.cleaner.backoff.ms': 200 },
})
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const connection = openCluster({ bootstrapServers })
t.teardown(async () => {
  connection.close()
  await admin.close()
  await cluster.stop()
})

/** Producers that still have an open transaction. */
const left: Producer[] = []

/** Writes one batch per record, in a transaction if `end` is given, and returns the partition's end offset. */
async function write(topic: string, count: number, end?: 'commit' | 'abort' | 'open'): Promise<number> {
  const record = (i: number) => ({ key: `${i % 3}`, value: end === 'abort' ? 'aborted' : null })
  const transactionalId = `${topic} ${Math.random()}`
  const producer = new Producer({ bootstrapServers, ...(end === undefined ? {} : { transactionalId }) })
  const transaction = end === undefined ? undefined : await producer.beginTransaction()
  const sender = transaction ?? producer
  for (let i = 0; i < count; i++) await sender.send(topic, record(i))
  if (end === 'commit') await transaction?.commit()
  if (end === 'abort') await transaction?.abort()
  if (end === 'open') left.push(producer)
  else await producer.close()
  return endOf(topic)
}

async function endOf(topic: string): Promise<number> {
  const [end] = await admin.listOffsets([{ topic, partition: 0 }], 'latest')
  return end?.nextOffset ?? NaN
}

async function lagAt(topic: string, nextOffset: number, ends?: ReadableEnds): Promise<number | null | undefined> {
  await admin.alterGroupOffsets(topic, [{ topic, partition: 0, nextOffset }])
  const [outcome] = await groupLags(connection, [topic], 10_000, ends)
  return outcome?.result?.partitions[0]?.lag
}

t.test('transaction markers and aborted records do not count as lag', async (t) => {
  await write('topic', 10)
  t.equal(await lagAt('topic', 10), 0, 'all plain records are read')
  t.equal(await lagAt('topic', 7), 3)
  const committed = await write('topic', 5, 'commit')
  t.equal(committed, 16, 'a marker has an offset')
  t.equal(await lagAt('topic', 15), 0, 'only the marker is left')
  t.equal(await lagAt('topic', 12), 3)
  const aborted = await write('topic', 40, 'abort')
  t.equal(await lagAt('topic', 15), 0, 'aborted records are left')
  t.equal(await lagAt('topic', 12), 3)
  await write('topic', 1)
  t.equal(await lagAt('topic', aborted), 1)
  t.equal(await lagAt('topic', aborted + 1), 0)
  const open = await write('topic', 2, 'open')
  t.equal(await lagAt('topic', aborted + 1), 2, 'the records of an open transaction may still come')
  await admin.deleteRecords({ topic: 'topic', partition: 0, nextOffset: aborted })
  t.equal(await lagAt('topic', 3), open - aborted, 'removed records do not come any more')
  for (const producer of left) await producer.close()
})

t.test('compacted and deleted records do not count as lag', async (t) => {
  await write('compacted', 30)
  await until('compaction removes all but aborted records', async () => {
    // Roll the log, because compaction skips the active segment.
    await write('compacted', 1, 'abort')
    return (await lagAt('compacted', 2)) === 0
  })
  await write('other', 3)
  await admin.deleteRecords({ topic: 'other', partition: 0, nextOffset: 3 })
  t.equal(await lagAt('other', 1), 0)
})

t.test('lag is correct when the last batches exceed the fetch size limit', async (t) => {
  const partitions = [0, 1, 2, 3, 4]
  const value = 'x'.repeat(100_000)
  await using producer = new Producer({ bootstrapServers, transactionalId: 'large' })
  for (const end of ['commit', 'abort'] as const) {
    const transaction = await producer.beginTransaction()
    await transaction.send(
      'large',
      partitions.map((partition) => ({ partition, value })),
    )
    await transaction[end]()
  }
  await admin.alterGroupOffsets(
    'large',
    partitions.map((partition) => ({ topic: 'large', partition, nextOffset: partition % 2 })),
  )
  const [outcome] = await groupLags(connection, ['large'], 10_000)
  t.strictSame(
    outcome?.result?.partitions.map(({ lag }) => lag),
    [1, 0, 1, 0, 1],
  )
})

t.test('the reason is reported when the lag is unknown', async (t) => {
  await using producer = new Producer({ bootstrapServers, transactionalId: 'bills' })
  await using transaction = await producer.beginTransaction()
  const group = { groupId: 'held', memberId: '', groupInstanceId: null, generationId: -1 }
  await transaction.sendOffsets({ topic: 'other', partition: 0, nextOffset: 1 }, group)
  await using reader = new Consumer({
    bootstrapServers,
    topics: ['other', 'topic'],
    groupId: 'held',
    autoCommit: false,
  })
  const reading = reader[Symbol.asyncIterator]().next()
  const reasons = await until('the member has its partitions', async () => {
    const lags = (await groupLags(connection, ['held'], 10_000)).flatMap(({ result }) => result ?? [])
    return (lags[0]?.partitions.length ?? 0) > 1 && (await lagReasons(connection, lags)).get('held')
  })
  assertMatch(t, reasons, [
    {
      partitions: [{ topic: 'other' }],
      text: /^transaction "bills" .* has pending offset commits/,
      advice: /samsa transaction abort bills/,
    },
    { partitions: [{ topic: 'topic' }], text: 'nothing is committed yet' },
  ])
  assertMatch(t, reasonOf(reasons, { topic: 'other', partition: 0 }), /^transaction "bills"/)
  await transaction.abort()
  await reader.close()
  await reading
})

t.test('the lag of many groups is computed in one call', async (t) => {
  const end = await write('other', 2)
  const groupIds = Array.from({ length: 60 }, (_, index) => `many-${index}`)
  for (const [index, groupId] of groupIds.entries())
    await admin.alterGroupOffsets(groupId, [{ topic: 'other', partition: 0, nextOffset: end - (index % 3) }])
  const outcomes = await groupLags(connection, [...groupIds, 'missing'], 10_000)
  t.strictSame(
    outcomes.slice(0, -1).map(({ name, result }) => [name, result?.partitions[0]?.lag]),
    groupIds.map((groupId, index) => [groupId, index % 3]),
  )
  t.equal(outcomes.at(-1)?.error?.error, 'GROUP_ID_NOT_FOUND')
})

t.test("the end of the consumable records is cached until the partition's log end offset advances", async (t) => {
  const ends = new ReadableEnds(connection)
  const from = await endOf('other')
  const end = await write('other', 5, 'abort')
  const range = { topic: 'other', partition: 0, from, end }
  const both = await Promise.all([0, 1].map(() => ends.find([range], 10_000)))
  t.strictSame(
    both.flatMap((result) => [...result.values()]),
    [from, from],
  )
  await cluster.stop()
  t.strictSame([...(await ends.find([range], 100)).values()], [from], 'the cached result needs no broker')
  t.strictSame(
    [...(await ends.find([{ ...range, end: end + 1 }], 100)).values()],
    [end + 1],
    'the end offset is used if the broker is down',
  )
})
