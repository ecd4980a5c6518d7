/** The producer stores every record that fits its topic on its own, whatever the sizes of its batches are. */
import t from 'tap'
import { type CopiedRun, copyBatch, copyRecords } from '../../lib/client/producer/copy-records.ts'
import type { ProducerRecord } from '../../lib/client/producer/producer.ts'
import { fetchedBatches } from '../../lib/client/consumer/fetched-batches.ts'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import { codecOf } from '../../lib/common/record-batch.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { codecNumber } from '../../lib/protocol/records/codecs.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertRejects } from '../support/assertions.ts'
import { range } from '../support/range.ts'
import { chooseSeed, isSample, rounds, type Seeded, seeded } from '../support/seed.ts'
import { after, numbers, setup } from './producer-setup.ts'

/** Returns an incompressible value that starts with its number. */
const numbered = (random: Seeded, id: number, bytes: number): Buffer =>
  Buffer.concat([Buffer.from(`${id} `), random.bytes(bytes)])

/** Sends records of random sizes to a topic with a random limit. Throws if an outcome or the log is wrong. */
async function sendRandomSizes(seed: number) {
  const random = seeded(seed)
  const idempotent = random.below(4) > 0
  const hasFaults = idempotent && random.below(2) === 0
  const codec = random.pick(['none', 'none', 'gzip'] as const)
  const batchBytes = random.pick([0, 500, 5000, 256 * 1024])
  const options = { idempotent, codec, batchBytes, lingerMs: random.below(10), maxBufferedBytes: 50_000 }
  const { fake, logs, producer, outcomes } = setup(2, 2, options, seed)
  const limit = (fake.maxBatchBytes = 200 + random.below(6000))
  let rejections = 0
  fake.intercept(produce, ({ topicData }) => {
    const batches = topicData.flatMap(({ partitionData }) => partitionData.map(({ records }) => records?.length ?? 0))
    rejections += batches.filter((bytes) => bytes > limit).length
    return hasFaults && random.below(12) === 0 ? random.pick(['close', 'closeAfter'] as const) : undefined
  })
  const fits = (record: ProducerRecord): boolean => buildBatch([record], { codec }).length <= limit
  // After a lost response, a rejected record makes the outcome of the records behind it unknown.
  const records = range(200)
    .map((id) => {
      const bytes = random.pick([random.below(30), random.below(30), random.below(limit), limit - random.below(120)])
      const headers = [{ key: 'id', value: Buffer.from(String(id)) }]
      return { id, value: numbered(random, id, bytes), partition: random.below(2), timestamp: 1000 + id, headers }
    })
    .filter((record) => !hasFaults || fits(record))
  const offsets = new Map<number, number>()
  const sending: Promise<unknown>[] = []
  for (const record of records) {
    const sent = producer.send('t', record).then(({ offset }) => offsets.set(record.id, offset))
    sending.push(sent.catch(() => undefined))
    if (random.below(40) === 0) await after(fake, random.below(20))
  }
  await Promise.all(sending)
  await producer.flush()
  for (const partition of [0, 1]) {
    const expected = records
      .filter((record) => record.partition === partition && fits(record))
      .map(({ id, timestamp, value }) => `${offsets.get(id)} ${timestamp} ${id} ${value.toString('hex')}`)
    const stored = fake
      .records('t', partition)
      .map(
        ({ offset, timestamp, headers, value }) =>
          `${offset} ${timestamp} ${String(headers[0]?.value)} ${value?.toString('hex')}`,
      )
    if (stored.join() !== expected.join())
      throw new Error(`seed ${seed}: partition ${partition} has ${numbers(fake, partition).join()}`)
  }
  const tooLarge = records.filter((record) => !fits(record))
  if (tooLarge.some(({ id }) => offsets.has(id))) throw new Error(`seed ${seed}: a rejected record was acknowledged`)
  if (outcomes.reduce((sum, outcome) => sum + outcome.records, 0) !== records.length)
    throw new Error(`seed ${seed}: the outcomes do not count each record once`)
  if (outcomes.some((outcome) => outcome.records > 1 && outcome.bytes > batchBytes))
    throw new Error(`seed ${seed}: a batch of several records exceeds the batch size`)
  return { stored: logs.flatMap(({ batches }) => batches).length, tooLarge: tooLarge.length, rejections }
}

t.test('with random sizes and limits, every record that fits on its own is stored once and in order', async (t) => {
  const [first, seeds] = [chooseSeed(), rounds(60)]
  let [tooLarge, splits] = [0, 0]
  for (let seed = first; seed < first + seeds; seed++) {
    const counts = await sendRandomSizes(seed)
    tooLarge += counts.tooLarge
    splits += counts.rejections - counts.tooLarge
  }
  t.ok(
    seeds === 1 || isSample() || (tooLarge > 0 && splits > 0),
    `${tooLarge} records were too large; ${splits} batches were split`,
  )
})

t.test('a backlog of oversized batches causes only a few rejected requests', async (t) => {
  const { fake, producer } = setup(1, 1)
  fake.maxBatchBytes = 3000
  let rejections = 0
  fake.intercept(produce, ({ topicData }) => {
    if ((topicData[0]?.partitionData[0]?.records?.length ?? 0) > fake.maxBatchBytes) rejections++
    return undefined
  })
  const ids = range(5000)
  const deliveries = await producer.sendAll(
    't',
    ids.map((id) => ({ value: Buffer.from(String(id).padEnd(200)) })),
  )
  t.strictSame(
    deliveries.map(({ offset }) => offset),
    ids,
  )
  t.strictSame(numbers(fake, 0), ids)
  t.equal(rejections, 7, 'the size is halved from 256 KiB to 2 KiB')
})

t.test(
  'a batch that is already stored is not split and stored again when its retry is rejected as too large',
  async (t) => {
    const { fake, producer, outcomes } = setup(1, 1)
    fake.intercept(produce, () => {
      if (fake.records('t', 0).length === 0) return 'closeAfter'
      fake.maxBatchBytes = 500
      return undefined
    })
    for (const id of range(10)) await producer.append('t', { value: Buffer.from(String(id).padEnd(100)) })
    await producer.flush()
    t.strictSame(numbers(fake, 0), range(10))
    t.strictSame([...new Set(outcomes.map(({ mayBeStored }) => mayBeStored))], [true])
  },
)

t.test('with acks=0, batches do not exceed the default batch size of Kafka', async (t) => {
  const { fake, producer } = setup(1, 1, { acks: 0 })
  fake.maxBatchBytes = 16_384
  for (const id of range(100)) await producer.append('t', { value: Buffer.from(String(id).padEnd(1000)) })
  await producer.flush()
  await after(fake, 100)
  t.strictSame(numbers(fake, 0), range(100))
})

t.test('copied batches are split too, and keep their compression and their offset mapping', async (t) => {
  const { fake, logs, producer } = setup(1, 1)
  fake.maxBatchBytes = 1500
  const random = seeded(1)
  const to = { topic: 't', partition: 0 }
  const targets = new Map<number, number>()
  const copied = ({ source, target, length }: CopiedRun): void => {
    for (const index of range(length)) targets.set(source + index, target + index)
  }
  const valueOf = (id: number): Buffer => numbered(random, id, 300)
  const records = buildBatch(
    range(20).map((id) => ({ value: valueOf(id) })),
    { codec: 'gzip', baseOffset: 100 },
  )
  const place = { ...to, topicId: zeroUuid, from: 100, highWatermark: 120, aborted: [] }
  for (const batch of fetchedBatches({ ...place, records })) await copyBatch(producer, to, batch, undefined, copied)
  await producer.flush()
  t.strictSame([...new Set(logs[0]?.batches.map(codecOf))], [codecNumber('gzip')])
  const sources = range(20).map((index) => 120 + index + (index < 7 ? 0 : 5))
  const decoded = sources.map((offset, index) => ({
    offset,
    timestamp: 0,
    key: null,
    value: valueOf(20 + index),
    headers: [],
  }))
  await copyRecords(producer, to, decoded, copied)
  await producer.flush()
  t.strictSame(numbers(fake, 0), range(40))
  t.strictSame(
    [...targets],
    [...range(20).map((index) => 100 + index), ...sources].map((source, target) => [source, target]),
  )
})

t.test('a codec that throws fails the send, but does not crash the process', async (t) => {
  const { producer } = setup(1, 1, { codec: 'gzip', codecLevel: 99 })
  for (const _ of [1, 2])
    await assertRejects(t, producer.send('t', { value: Buffer.from('a') }), {
      code: 'UNSUPPORTED_COMPRESSION_TYPE',
      message: /^The records cannot be compressed with gzip: .*Choose a valid compression level\.$/,
    })
})

t.test('a real node stores split batches inside a transaction', async (t) => {
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  const bootstrapServers = cluster.bootstrap
  await using admin = new Admin({ bootstrapServers })
  await admin.createTopic('small', { partitions: 1, configs: { 'max.message.bytes': '10000' } })
  await using producer = new Producer({ bootstrapServers, transactionalId: 'splitting' })
  const values = range(1000).map((id) => String(id).padEnd(id % 100 === 99 ? 9000 : 500))
  await producer.transaction((transaction) =>
    transaction.send(
      'small',
      values.map((value) => ({ value })),
    ),
  )
  const reading = { topics: ['small'], autoOffsetReset: 'earliest', isolation: 'read-committed' } as const
  await using consumer = new Consumer({ bootstrapServers, ...reading })
  const stored: string[] = []
  for await (const { value } of consumer) if (stored.push(String(value)) === values.length) break
  t.strictSame(stored, values)
})
