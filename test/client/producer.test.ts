/** The producer on a fake cluster: partitions, batches, memory, acknowledgements. */
import t from 'tap'
import { producerEpoch } from '../../lib/common/record-batch.ts'
import { partitionForKey } from '../../lib/protocol/murmur2.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { initProducerId } from '../../lib/protocol/schemas/22-init-producer-id.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { range } from '../support/range.ts'
import { after, numbers, refusal, setup, value } from './producer-setup.ts'

t.test("send resolves with the record's partition and offset", async (t) => {
  const { producer, fake } = setup(2, 2)
  const deliveries = await Promise.all(
    [0, 1, 2].map((index) =>
      producer.send('t', {
        value: value(index),
        partition: 1,
        timestamp: 5 + index,
        headers: [{ key: 'h', value: value('x') }],
      }),
    ),
  )
  t.strictSame(
    deliveries,
    [0, 1, 2].map((offset) => ({ topic: 't', partition: 1, offset, timestamp: 5 + offset })),
  )
  assertMatch(t, fake.records('t', 1)[2], {
    offset: 2,
    timestamp: 7,
    key: null,
    value: value(2),
    headers: [{ key: 'h', value: value('x') }],
  })
  t.equal(fake.requests.filter(({ api }) => api === 'Produce').length, 1, 'in one request')
  await assertRejects(t, producer.send('nope', { value: null }), { error: 'UNKNOWN_TOPIC_OR_PARTITION', message: /./ })
  await assertRejects(t, producer.send('t', { value: null, partition: 2 }), {
    message: 'Topic "t" has no partition 2.',
  })
})

t.test("records keep their order while the producer waits for a new topic's metadata", async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const { producer, fake } = setup(1, 1, {}, seed)
    const offsets: Promise<number | undefined>[] = []
    for (let index = 0; index < 40; index++) {
      if (index === 20) fake.addTopic('new', 1)
      const record = { value: value(index), timestamp: index }
      const sent = index % 3 === 0 ? producer.sendAll('new', [record]) : Promise.all([producer.send('new', record)])
      offsets.push(sent.then(([delivery]) => delivery?.offset))
      if (index % 4 === 0) await after(fake, 30)
    }
    t.strictSame(await Promise.all(offsets), [...offsets.keys()], `seed ${seed}`)
  }
})

t.test('a record that cannot be encoded is rejected without affecting others', async (t) => {
  const { producer, fake } = setup(1, 1)
  const invalid = [
    { value: value('x'), timestamp: 1.5 },
    { value: undefined },
    { value: null, headers: [{ key: 'h', value: undefined }] },
  ]
  const refuse = (): Promise<unknown> =>
    Promise.all(invalid.map((record) => assertRejects(t, producer.send('t', record as never), TypeError)))
  await refuse()
  await producer.flush()
  const sent = producer.send('t', { value: value(1) })
  await refuse()
  assertMatch(t, await sent, { offset: 0 })
  t.strictSame(numbers(fake, 0), [1])
})

t.test(
  'keyed records are partitioned by hash, and records without a key change partition with each batch',
  async (t) => {
    const { producer, fake } = setup(1, 4, { batchBytes: 1000 })
    for (let index = 0; index < 40; index++)
      await producer.append('t', { key: value(`key-${index % 7}`), value: value(index) })
    await producer.flush()
    for (let partition = 0; partition < 4; partition++) {
      for (const { key } of fake.records('t', partition)) t.equal(partitionForKey(key ?? value(''), 4), partition)
    }
    for (let index = 0; index < 4000; index++) await producer.append('t', { value: value('v'.repeat(50)) })
    await producer.flush()
    const share = [0, 1, 2, 3].map((partition) => fake.records('t', partition).filter(({ key }) => key === null).length)
    t.equal(
      share.reduce((sum, count) => sum + count),
      4000,
    )
    t.ok(Math.min(...share) > 500, `all partitions are used: ${share.join()}`)
    for (let index = 0; index < 40; index++) await producer.send('t', { value: value('slow') })
    const slow = [0, 1, 2, 3].map(
      (partition) => fake.records('t', partition).filter((record) => record.value?.toString() === 'slow').length,
    )
    t.ok(Math.min(...slow) > 3, `also with batches that are not full: ${slow.join()}`)
  },
)

t.test('a batch is sent after lingerMs, or when it is full', async (t) => {
  const { producer, fake, cluster } = setup(1, 1, { lingerMs: 50, batchBytes: 1000 })
  await producer.send('t', { value: value('first') })
  const lingered = fake.clock.monotonic()
  t.ok(lingered >= 50 && lingered < 70, `stored after ${lingered} ms`)
  for (let index = 0; index < 20; index++) await producer.append('t', { value: value('x'.repeat(100)) })
  await new Promise((resolve) => void fake.clock.after(10, () => resolve(undefined)))
  t.ok(fake.records('t', 0).length > 9, 'full batches were sent immediately')
  await producer.flush()
  t.equal(fake.records('t', 0).length, 21)
  cluster.close()
})

t.test('append applies backpressure by returning a promise while the buffer is full', async (t) => {
  const { producer, fake, outcomes } = setup(1, 1, { batchBytes: 1000, maxBufferedBytes: 5000, lingerMs: 1 })
  let waits = 0
  let buffered = 0
  for (let index = 0; index < 300; index++) {
    const room = producer.append('t', { value: value('x'.repeat(100)) })
    if (room === undefined) buffered++
    else {
      waits++
      await room
      buffered = 0
    }
    t.ok(buffered < 60)
  }
  await producer.flush()
  t.ok(waits > 5, `${waits} waits`)
  t.equal(
    outcomes.reduce((sum, outcome) => sum + outcome.records, 0),
    300,
  )
  t.equal(fake.records('t', 0).length, 300)
})

t.test('a rejected batch does not block later batches', async (t) => {
  const { producer, fake, logs, outcomes } = setup(1, 1, { batchBytes: 300 })
  let produces = 0
  fake.intercept(produce, () => (produces++ === 1 ? refusal('INVALID_RECORD', 0, 'not for me') : undefined))
  for (let index = 0; index < 30; index++) await producer.append('t', { value: value(`${index} ${'x'.repeat(50)}`) })
  await producer.flush()
  const failed = outcomes.filter(({ error }) => error !== undefined)
  t.equal(failed.length, 1)
  assertMatch(t, failed[0]?.error, { error: 'INVALID_RECORD', detail: 'not for me', broker: 'fake:9001' })
  const numbers = fake.records('t', 0).map((record) => Number.parseInt(record.value?.toString() ?? '', 10))
  t.equal(numbers.length, 30 - (failed[0]?.records ?? 0))
  t.strictSame(
    numbers,
    [...numbers].sort((a, b) => a - b),
    'in order',
  )
  t.equal(new Set(logs[0]?.batches.map(producerEpoch)).size, 2, 'in a new epoch')
})

t.test('records fail after the delivery timeout, with the last error', async (t) => {
  const { producer, fake, outcomes } = setup(1, 1, { deliveryTimeoutMs: 3000, requestTimeoutMs: 500 })
  fake.intercept(produce, () => refusal('NOT_ENOUGH_REPLICAS'))
  await assertRejects(t, producer.send('t', { value: value(1) }), { error: 'NOT_ENOUGH_REPLICAS', message: /./ })
  t.ok(fake.clock.monotonic() < 5000)
  fake.network.servers.delete('fake:9001')
  fake.intercept(produce, () => 'close')
  await assertRejects(t, producer.send('t', { value: value(2) }), {
    error: 'REQUEST_TIMED_OUT',
    message: 'Partition 0 of "t" has not acknowledged the records within 3000 ms.',
  })
  t.ok(fake.clock.monotonic() < 8000)
  t.equal(outcomes.length, 2)
  await producer.flush()
})

t.test(
  'with the waitsForProgress option, throttled records do not time out while earlier batches are being acknowledged',
  async (t) => {
    const pauses: number[] = []
    const { producer, fake, outcomes } = setup(1, 1, {
      batchBytes: 300,
      deliveryTimeoutMs: 3000,
      requestTimeoutMs: 3000,
      responseGraceMs: 1000,
      waitsForProgress: true,
      onThrottle: (ms) => pauses.push(ms),
    })
    fake.throttleMs = 20_000
    for (let index = 0; index < 40; index++) await producer.append('t', { value: value(`${index} ${'x'.repeat(50)}`) })
    await producer.flush()
    t.strictSame(numbers(fake, 0), range(40))
    t.notOk(outcomes.some(({ error }) => error !== undefined))
    t.ok(pauses.length > 3 && pauses.every((ms) => ms === 20_000))
    fake.throttleMs = 0
    fake.intercept(produce, () => refusal('NOT_ENOUGH_REPLICAS'))
    const stoppedAt = fake.clock.monotonic()
    await assertRejects(t, producer.send('t', { value: value(1) }), { error: 'NOT_ENOUGH_REPLICAS', message: /./ })
    t.ok(fake.clock.monotonic() - stoppedAt < 25_000)
  },
)

t.test('the delivery timeout applies whether a record waits for a response, a connection or a broker', async (t) => {
  const timedOut = { code: 'REQUEST_TIMED_OUT' }
  const options = { deliveryTimeoutMs: 3000 }
  const hung = setup(1, 1, options)
  await hung.producer.send('t', { value: value(1) })
  hung.fake.intercept(produce, () => 'silence')
  const startedAt = hung.fake.clock.monotonic()
  await assertRejects(t, hung.producer.send('t', { value: value(2) }), timedOut, 'a broker that hangs with the request')
  t.equal(hung.outcomes.at(-1)?.mayBeStored, true)
  t.ok(hung.fake.clock.monotonic() - startedAt <= 3000)
  await assertRejects(t, hung.producer.send('t', { value: value(3) }), timedOut, 'and the next record')
  await new Promise<void>((resolve) => void hung.fake.clock.after(40_000, resolve))
  hung.fake.intercepts.delete(produce.key)
  await hung.producer.send('t', { value: value(4) })
  t.strictSame(numbers(hung.fake, 0), [1, 4], 'both were not stored, and the next one is')

  const silent = setup(1, 1, options)
  silent.fake.network.servers.set('fake:9001', 'silent')
  await assertRejects(
    t,
    silent.producer.send('t', { value: value(1) }),
    timedOut,
    'a broker that accepts no connection',
  )
  t.ok(silent.fake.clock.monotonic() <= 3000)
  const none = setup(1, 1, options)
  none.fake.network.servers.clear()
  await assertRejects(t, none.producer.send('t', { value: value(1) }), { code: 'NETWORK_EXCEPTION' }, 'no broker')
  t.ok(none.fake.clock.monotonic() <= 3000)
})

t.test('acks=0 does not wait for responses; acks=1 preserves ordering without idempotence', async (t) => {
  const none = setup(1, 1, { acks: 0, batchBytes: 300 })
  assertMatch(t, await none.producer.send('t', { value: value(1) }), { offset: -1 })
  for (let index = 0; index < 20; index++) await none.producer.append('t', { value: value('x'.repeat(50)) })
  await none.producer.flush()
  await new Promise((resolve) => void none.fake.clock.after(5, () => resolve(undefined)))
  t.equal(none.fake.records('t', 0).length, 21)
  t.notOk(none.fake.requests.some(({ api }) => api === initProducerId.name))
  const hung = setup(2, 1, { acks: 0, requestTimeoutMs: 10_000 })
  await hung.producer.send('t', { value: value(0) })
  hung.fake.network.full.add('fake:9001')
  for (const log of hung.logs) hung.fake.clock.after(3000, () => (log.leader = 2))
  await hung.producer.send('t', { value: value(1) })
  t.ok(hung.fake.clock.monotonic() < 6000, 'a leader that accepts no data is abandoned once there is a new one')
  hung.fake.network.full.add('fake:9002')
  await hung.producer.append('t', { value: value(2) })
  hung.fake.clock.after(30_000, () => hung.fake.network.full.clear())
  await hung.producer.flush()
  t.strictSame(numbers(hung.fake, 0), [0, 1, 2])
  const one = setup(1, 1, { acks: 1, batchBytes: 300 })
  let produces = 0
  one.fake.intercept(produce, () => (produces++ % 3 === 1 ? refusal('NOT_LEADER_OR_FOLLOWER') : undefined))
  for (let index = 0; index < 40; index++)
    await one.producer.append('t', { value: value(`${index} ${'x'.repeat(50)}`) })
  await one.producer.flush()
  t.strictSame(
    one.fake.records('t', 0).map((record) => Number.parseInt(record.value?.toString() ?? '', 10)),
    range(40),
  )
})

t.test('deleted topics are forgotten, and a topic that was only hidden loses no record as a duplicate', async (t) => {
  const { producer, fake, cluster, logs } = setup(1, 1)
  const useNewTopic = (name: string) => {
    fake.addTopic(name, 1)
    return producer.send(name, { value: null })
  }
  await producer.send('t', { value: value(0) })
  for (const index of range(20)) await useNewTopic(`other-${index}`)
  fake.topics.delete('t')
  await after(fake, 3_600_000)
  for (const name of ['late', 'later']) await useNewTopic(name)
  t.strictSame(
    ['t', 'other-0'].map((name) => cluster.knownTopic(name)?.name),
    [undefined, 'other-0'],
  )
  fake.topics.set('t', logs)
  await producer.send('t', { value: value(1) })
  t.strictSame(
    [numbers(fake, 0), logs[0].batches.map(producerEpoch)],
    [
      [0, 1],
      [0, 1],
    ],
  )
})
