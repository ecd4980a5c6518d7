/**
 * Tests producer retries: records are written once and in order, even when leaders hang or lose the producer's state.
 */
import t from 'tap'

import { producerEpoch, producerId } from '../../lib/common/record-batch.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { initProducerId } from '../../lib/protocol/schemas/22-init-producer-id.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { range } from '../support/range.ts'
import { after, numbers, refusal, setup, value } from './producer-setup.ts'

t.test('a lost response does not cause duplicates', async (t) => {
  const { producer, fake } = setup(1, 1, { batchBytes: 300 })
  let lost = 0
  fake.intercept(produce, () => (lost++ < 2 ? 'closeAfter' : undefined))
  const deliveries = await Promise.all(
    Array.from({ length: 30 }, (_, index) => producer.send('t', { value: value(`${index} ${'x'.repeat(50)}`) })),
  )
  t.equal(fake.records('t', 0).length, 30)
  t.strictSame(
    deliveries.map(({ offset }) => offset),
    range(30),
  )
})

t.test('after a lost connection, the producer backs off only if the leader has not changed', async (t) => {
  for (const [leader, backsOff] of [
    [2, false],
    [1, true],
  ]) {
    const { producer, fake, logs, cluster } = setup(3, 1)
    await producer.send('t', { value: value(0) })
    const arrivals = []
    fake.intercept(produce, () => {
      logs[0].leader = leader
      return arrivals.push(fake.clock.monotonic()) === 1 ? 'closeAfter' : undefined
    })
    await producer.send('t', { value: value(1) })
    t.equal(arrivals[1] - arrivals[0] >= cluster.options.retryBackoffMs / 2, backsOff, `leader ${leader}`)
    t.strictSame(numbers(fake, 0), [0, 1])
  }
})

t.test('the producer abandons a hung leader for the new leader without duplicates', async (t) => {
  for (const stored of [true, false]) {
    const { producer, fake, logs } = setup(3, 3, { batchBytes: 300 })
    await Promise.all([0, 1, 2].map((partition) => producer.send('t', { value: value('before'), partition })))
    // Broker 1 stops responding, but still accepts connections.
    const begun = fake.clock.monotonic()
    let hangs = true
    fake.intercept(produce, (_, broker) => (broker === 1 && hangs ? (stored ? 'silenceAfter' : 'silence') : undefined))
    for (const api of [metadata, apiVersions])
      fake.intercept<typeof metadata | typeof apiVersions>(api, (_, broker) =>
        broker === 1 && hangs ? 'silence' : undefined,
      )
    fake.clock.after(3000, () => logs[0] !== undefined && (logs[0].leader = 2))
    const sent = await Promise.all(
      Array.from({ length: 20 }, (_, index) =>
        producer.send('t', { value: value(`${index} ${'x'.repeat(50)}`), partition: 0 }),
      ),
    )
    const took = fake.clock.monotonic() - begun
    t.ok(took < 7000, `it took ${took} ms`)
    t.strictSame(
      sent.map(({ offset }) => offset),
      range(1, 21),
    )
    t.equal(fake.records('t', 0).length, 21, `stored by the hung leader: ${stored}`)
    hangs = false
  }
})

t.test('batches in flight to a hung leader are resent to the new leader before later batches', async (t) => {
  const { producer, fake, logs, cluster } = setup(3, 1, { batchBytes: 300 })
  const send = (from: number, to: number) =>
    Promise.all(
      Array.from({ length: to - from }, (_, index) =>
        producer.send('t', { value: value(`${from + index} ${'x'.repeat(50)}`) }),
      ),
    )
  await send(0, 1)
  fake.stop(1)
  const waiting = send(1, 10)
  await after(fake, 100)
  const [log] = logs
  if (log !== undefined) log.leader = 2
  // The client learns of the new leader long before it abandons the old leader.
  await cluster.metadata(['t'])
  const later = send(10, 30)
  await after(fake, 500)
  t.equal(fake.records('t', 0).length, 1, 'later batches wait')
  const sent = [...(await waiting), ...(await later)]
  fake.resume(1)
  await after(fake, 100)
  t.strictSame(
    sent.map(({ offset }) => offset),
    range(1, 30),
  )
  t.strictSame(numbers(fake, 0), range(30))
  t.strictSame([...new Set(logs[0]?.batches.map(producerEpoch))], [0])
})

t.test('metadata requests are not blocked by a Produce request that waits for replicas', async (t) => {
  const { producer, fake, cluster } = setup(2, 2)
  await Promise.all([0, 1].map((partition) => producer.send('t', { value: value(0), partition })))
  // Simulate a leader with a dead follower, which responds only after the follower has left the ISR.
  fake.intercepts.set(produce.key, (_: never, broker: number) => (answer: (response: unknown) => void) => {
    fake.clock.after(9000, () => answer(refusal('NONE', broker - 1)))
  })
  const sent = [0, 1].map((partition) => producer.send('t', { value: value(1), partition }))
  await after(fake, 1000)
  const asked = fake.clock.monotonic()
  await cluster.metadata(['t'])
  const took = fake.clock.monotonic() - asked
  t.ok(took < 1000, `it took ${took} ms`)
  fake.intercepts.delete(produce.key)
  await Promise.all(sent)
})

t.test('only one batch is in flight until the leader has state for the producer id', async (t) => {
  const { producer, fake } = setup(1, 1, { batchBytes: 300 })
  let produces = 0
  fake.intercept(produce, () => (produces++ === 0 ? refusal('NOT_ENOUGH_REPLICAS') : undefined))
  for (let index = 0; index < 30; index++) await producer.append('t', { value: value(`${index} ${'x'.repeat(50)}`) })
  await producer.flush()
  t.strictSame(numbers(fake, 0), range(30))
})

t.test('a rejected record does not change the sequence numbers in other partitions', async (t) => {
  const { producer, fake } = setup(2, 2)
  await Promise.all([0, 1].map((partition) => producer.send('t', { value: value(0), partition })))
  let answers = 0
  fake.intercept(produce, (_, broker) =>
    answers++ > 1 ? undefined : broker === 1 ? 'closeAfter' : refusal('MESSAGE_TOO_LARGE', 1),
  )
  const [stored, refused] = [
    producer.send('t', { value: value(1), partition: 0 }),
    producer.send('t', { value: value(1), partition: 1 }),
  ]
  await assertRejects(t, refused, { error: 'MESSAGE_TOO_LARGE', message: /./ })
  t.equal((await stored).offset, 1)
  await Promise.all([0, 1].map((partition) => producer.send('t', { value: value(2), partition })))
  t.strictSame(
    [numbers(fake, 0), numbers(fake, 1)],
    [
      [0, 1, 2],
      [0, 2],
    ],
  )
})

t.test('records that time out are reported as possibly stored, and not sent with new sequence numbers', async (t) => {
  const { producer, fake, logs, outcomes } = setup(1, 1, {
    batchBytes: 100,
    deliveryTimeoutMs: 2000,
    requestTimeoutMs: 1000,
    responseGraceMs: 0,
  })
  await producer.send('t', { value: value(0) })
  fake.stop(1)
  for (let index = 1; index < 4; index++) await producer.append('t', { value: value(`${index} ${'x'.repeat(100)}`) })
  await producer.flush()
  assertMatch(
    t,
    outcomes.slice(1),
    [1, 2, 3].map(() => ({ error: { kind: 'timeout' }, mayBeStored: true })),
  )
  fake.resume(1)
  t.equal((await producer.send('t', { value: value(4) })).offset, 4, 'all were stored after all')
  t.strictSame(numbers(fake, 0), [0, 1, 2, 3, 4])
  t.strictSame(logs[0]?.batches.map(producerEpoch), [0, 0, 0, 0, 1])
  // Every attempt was rejected, so the records were certainly not written.
  fake.intercept(produce, () => refusal('NOT_ENOUGH_REPLICAS'))
  await producer.append('t', { value: value(5) })
  await producer.flush()
  assertMatch(t, outcomes.at(-1), { mayBeStored: false })
})

t.test(
  'if a partition loses the producer state, the producer bumps its epoch, or gets a new id if epochs are exhausted',
  async (t) => {
    const { producer, fake, logs } = setup(1, 1, { batchBytes: 100 })
    fake.intercept(initProducerId, () => ({ throttleTimeMs: 0, errorCode: 0, producerId: 7, producerEpoch: 0x7ffe }))
    await producer.send('t', { value: value(0) })
    fake.intercepts.delete(initProducerId.key)
    for (const error of ['UNKNOWN_PRODUCER_ID', 'OUT_OF_ORDER_SEQUENCE_NUMBER'] as const) {
      let isFirst = true
      fake.intercept(produce, () => {
        if (!isFirst) return undefined
        isFirst = false
        return refusal(error)
      })
      await Promise.all([1, 2, 3].map((index) => producer.send('t', { value: value(`${index} ${'x'.repeat(100)}`) })))
    }
    t.strictSame(numbers(fake, 0), [0, 1, 2, 3, 1, 2, 3])
    t.strictSame(
      logs[0]?.batches.map((batch) => [producerId(batch), producerEpoch(batch)]),
      [[7, 0x7ffe], ...[1, 2, 3].map(() => [7, 0x7fff]), ...[1, 2, 3].map(() => [1000, 0])],
    )
  },
)

t.test(
  'after a log has lost acknowledged records, a batch that may have been written fails and later batches succeed',
  async (t) => {
    const { producer, fake, logs, outcomes } = setup(1, 1)
    await producer.send('t', { value: value(0) })
    const [log] = logs
    const before = new Map(
      [...(log?.producers ?? [])].map(([id, { epoch, next, recent }]) => [id, { epoch, next, recent: [...recent] }]),
    )
    await producer.send('t', { value: value(1) })
    log?.batches.pop()
    for (const [id, state] of before) log?.producers.set(id, state)
    let produces = 0
    fake.intercept(produce, () => (produces++ === 0 ? 'close' : undefined))
    await assertRejects(t, producer.send('t', { value: value(2) }), {
      error: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
      message: /./,
    })
    assertMatch(t, outcomes.at(-1), { mayBeStored: true })
    assertMatch(t, await producer.send('t', { value: value(3) }), { offset: 1 })
    t.strictSame(numbers(fake, 0), [0, 3])
  },
)
