/** Tests `Consumer.forEach`: partitions are processed concurrently and in order, and no offset is committed early. */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Admin, Consumer, type ConsumerRecord, json, Producer, text } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertRejects } from '../support/assertions.ts'
import { chooseSeed, seeded } from '../support/seed.ts'
import { take, until } from '../support/waiting.ts'

const partitions = 6
const cluster = await createCluster({ topics: { orders: { partitions }, typed: { partitions: 1 } } })
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers })
t.teardown(async () => {
  await Promise.all([admin.close(), producer.close()])
  await cluster.stop()
})

const options = {
  bootstrapServers,
  groupId: 'g',
  topics: ['orders'],
  autoOffsetReset: 'earliest',
  value: text,
} as const

type Record = ConsumerRecord<Buffer, string, string>

async function fill(perPartition: number): Promise<void> {
  await cluster.reset()
  const records = Array.from({ length: partitions * perPartition }, (_, index) => ({
    partition: index % partitions,
    value: String(Math.floor(index / partitions)),
  }))
  await producer.send('orders', records)
}

const committed = async (): Promise<number> =>
  (await admin.listGroupOffsets('g')).reduce((sum, { nextOffset }) => sum + nextOffset, 0)

/** Tracks processed records, and reports records of one partition that overlap or are out of order. */
class Journal {
  readonly ends = new Map<number, number>()
  readonly #inFlight = new Set<number>()
  maxConcurrency = 0
  count = 0
  readonly faults: string[] = []

  async work({ partition, offset }: Record, doing: () => Promise<unknown>): Promise<void> {
    if (this.#inFlight.has(partition)) this.faults.push(`two of partition ${partition} at once`)
    const end = this.ends.get(partition) ?? 0
    if (offset > end) this.faults.push(`partition ${partition} continued at ${offset} after ${end}`)
    this.#inFlight.add(partition)
    this.maxConcurrency = Math.max(this.maxConcurrency, this.#inFlight.size)
    try {
      await doing()
      this.ends.set(partition, Math.max(end, offset + 1))
      this.count++
    } finally {
      this.#inFlight.delete(partition)
    }
  }
}

t.test('forEach processes up to `concurrency` partitions at a time', async (t) => {
  for (const concurrency of [1, 4, 6, 100]) {
    await fill(20)
    const consumer = new Consumer(options)
    const journal = new Journal()
    const running = consumer.forEach((record) => journal.work(record, () => delay(2)), { concurrency })
    await until('the records are consumed', () => journal.count === 20 * partitions)
    await consumer.close()
    await running
    t.strictSame(journal.faults, [])
    t.equal(journal.maxConcurrency, Math.min(concurrency, partitions))
    t.equal(await committed(), 20 * partitions)
  }
})

t.test('a handler error stops forEach cleanly, and the failed record is redelivered', async (t) => {
  await fill(10)
  const consumer = new Consumer(options)
  const journal = new Journal()
  let isBroken = true
  const work = (record: Record): Promise<void> =>
    journal.work(record, async () => {
      await delay(1)
      if (isBroken && record.partition === 2 && record.offset === 5) throw new Error('no stock')
    })
  await assertRejects(t, consumer.forEach(work, { concurrency: 6 }), { message: 'no stock' })
  t.equal(journal.ends.get(2), 5)
  await consumer.commit()
  t.equal(await committed(), journal.count, 'only what is processed is committed')
  isBroken = false
  const running = consumer.forEach(work, { concurrency: 3 })
  await assertRejects(t, consumer.forEach(work), { message: /Use a separate consumer for each loop/ })
  await until('the records are consumed', () => journal.count === 10 * partitions)
  await consumer.close()
  await running
  t.strictSame(journal.faults, [])
  t.equal(await committed(), 10 * partitions)
})

t.test('forEach and a for-await loop each resume at the record where the other stopped', async (t) => {
  await fill(10)
  const consumer = new Consumer({ ...options, groupId: undefined })
  const seen = new Set<string>()
  const note = ({ partition, offset }: Record): void => void seen.add(`${partition}/${offset}`)
  let count = 0
  for await (const record of consumer) {
    note(record)
    if (++count === 7) break
  }
  const stop = new Error('enough')
  const some = consumer.forEach((record) => {
    count++
    note(record)
    if (seen.size > 30) throw stop
  })
  await assertRejects(t, some, stop)
  for await (const record of consumer) {
    count++
    note(record)
    if (seen.size === 10 * partitions) break
  }
  t.equal(count, 10 * partitions + 2, 'only the last record before each switch is redelivered')
  await consumer.close()
})

t.test('an aborted signal stops forEach after the in-flight records finish', async (t) => {
  await fill(10)
  const stop = new AbortController()
  const consumer = new Consumer({ ...options, signal: stop.signal })
  const journal = new Journal()
  await consumer.forEach(
    (record) =>
      journal.work(record, async () => {
        if (journal.count === 9) stop.abort()
        await delay(20)
      }),
    { concurrency: 6 },
  )
  t.ok(journal.count > 9 && journal.count < 20, `${journal.count}`)
  t.equal(await committed(), journal.count)
  t.equal((await admin.describeGroup('g')).members.length, 0, 'the consumer has left the group')
})

t.test('close stops delivering records, and keeps the partitions until in-flight handlers finish', async (t) => {
  await fill(10)
  const events: string[] = []
  const consumer = new Consumer({ ...options, onRevoked: () => void events.push('revoked') })
  let closing: Promise<void> | undefined
  await consumer.forEach(async ({ offset }) => {
    if (offset === 1) {
      closing = consumer.close()
      await delay(100)
    }
    events.push(`done ${offset}`)
  })
  t.strictSame(events, ['done 0', 'done 1', 'revoked'])
  t.equal(await committed(), 2)
  await closing
})

t.test('a handler can await close without a deadlock', async (t) => {
  await fill(10)
  const consumer = new Consumer(options)
  await consumer.forEach(({ offset }) => offset === 3 && consumer.close())
  t.equal(await committed(), 3)
})

t.test('pause and seek take effect from the next record', async (t) => {
  await fill(10)
  const consumer = new Consumer({ ...options, groupId: undefined })
  const seen: string[] = []
  const running = consumer.forEach(
    (record) => {
      const { topic, partition, offset } = record
      seen.push(`${partition}/${offset}`)
      if (partition === 1 && offset === 3) consumer.pause([record])
      if (partition === 2 && offset === 3) consumer.seek({ topic, partition, nextOffset: 8 })
    },
    { concurrency: 6 },
  )
  await until('the records are consumed', () => seen.length === 4 * 10 + 4 + 6)
  t.strictSame(
    seen.filter((place) => place.startsWith('2/')),
    ['2/0', '2/1', '2/2', '2/3', '2/8', '2/9'],
  )
  t.equal(seen.filter((place) => place.startsWith('1/')).length, 4)
  consumer.resume([{ topic: 'orders', partition: 1 }])
  await until('the records are consumed', () => seen.length === 5 * 10 + 6)
  t.equal(new Set(seen).size, seen.length, 'no record is delivered twice')
  await consumer.close()
  await running
})

t.test('each partition is processed in order while members join and leave the group', async (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  await fill(200)
  const journal = new Journal()
  const members: { consumer: Consumer<Buffer, string>; running: Promise<void> }[] = []
  const join = (): void => {
    const consumer = new Consumer({ ...options, autoCommitIntervalMs: 20 })
    const work = (record: Record): Promise<void> => journal.work(record, () => delay(random.below(4)))
    members.push({ consumer, running: consumer.forEach(work, { concurrency: 1 + random.below(6) }) })
  }
  join()
  for (let changes = 0; changes < 12; changes++) {
    await delay(random.below(200))
    if (members.length < 3 && random.below(2) === 0) join()
    else if (members.length > 1) {
      const [member] = members.splice(random.below(members.length), 1)
      await member?.consumer.close()
      await member?.running
    }
  }
  await until(
    'all records are processed',
    () => [...journal.ends.values()].reduce((sum, end) => sum + end, 0) === 200 * partitions,
  )
  for (const { consumer, running } of members) {
    await consumer.close()
    await running
  }
  t.strictSame(journal.faults, [])
  t.equal(await committed(), 200 * partitions)
})

t.test('a member whose handler exceeds maxPollIntervalMs loses its partitions until the handler ends', async (t) => {
  await fill(10)
  const lost: number[] = []
  let release = (): void => undefined
  let isReleased = false
  let count = 0
  const slow = new Consumer({
    ...options,
    maxPollIntervalMs: 1000,
    onLost: (partitions) => void lost.push(partitions.length),
    onRetry: () => undefined,
  })
  const running = slow.forEach(
    async ({ partition, offset }) => {
      if (partition === 3 && offset === 5 && !isReleased) await new Promise<void>((resolve) => (release = resolve))
      count++
    },
    { concurrency: 6 },
  )
  await until('the other partitions are consumed', () => count === 5 * 10 + 5)
  t.strictSame(lost, [], 'meanwhile nothing is lost')
  await until('the partitions are lost', () => lost.length === 1)
  t.equal(slow.assignment.length, 0)
  const other = new Consumer(options)
  t.equal((await take(other, 1))[0]?.offset, 5, 'the next member gets the record')
  await other.close()
  isReleased = true
  release()
  await until('the consumer has rejoined', () => slow.assignment.length === partitions)
  await until('the remaining records are consumed', () => count >= 6 * 10)
  await slow.close()
  await running
  t.equal(await committed(), 6 * 10)
})

t.test('records that a codec cannot decode are passed to onInvalid', async (t) => {
  const place = { topic: 'typed', partition: 0 }
  await producer.send('typed', [{ value: '1' }, { value: 'no' }, { value: 'JSON' }, { value: '4' }, { value: 'x' }])
  const invalid: string[] = []
  const read = async (how: 'records' | 'batches' | 'forEach'): Promise<unknown> => {
    invalid.splice(0)
    const values: unknown[] = []
    const consumer = new Consumer({
      ...options,
      groupId: undefined,
      topics: ['typed'],
      value: json<number>(),
      onInvalid: async (error, { value }) => {
        await delay(1)
        invalid.push(`${error.offset}: ${value?.toString()}`)
      },
    })
    const reading = (async () => {
      if (how === 'forEach') await consumer.forEach(({ value }) => void values.push(value))
      else if (how === 'records') for await (const { value } of consumer) values.push(value)
      else
        for await (const batch of consumer.batches()) {
          values.push(...batch.records.map(({ value }) => value))
          t.ok(batch.nextOffset > (batch.records.at(-1)?.offset ?? 0))
        }
    })()
    await until('the records are consumed', () => invalid.length === 3)
    await consumer.close()
    await reading
    return values
  }
  for (const how of ['records', 'batches', 'forEach'] as const) {
    t.strictSame(await read(how), [1, 4], how)
    t.strictSame(invalid, ['1: no', '2: JSON', '4: x'], how)
  }
  const strict = new Consumer({ ...options, groupId: undefined, topics: ['typed'], value: json<number>() })
  await assertRejects(
    t,
    strict.forEach(() => undefined),
    { code: 'INVALID_RECORD', offset: 1, ...place },
  )
  await strict.close()
})
