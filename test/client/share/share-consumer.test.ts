/** Tests `ShareConsumer` against real nodes: verdicts, concurrency, locks, shutdown and failover. */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { describeShareOffsets } from '../../../lib/client/admin/share-groups.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Consumer, json, Producer, ShareConsumer } from '../../../lib/client/index.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { lockMs, numbers, startQueues } from './queue-fixture.ts'

t.setTimeout(240_000)
const queues = await startQueues(t)
const { create, consumer, read, bootstrapServers } = queues
const shortLocks = { 'share.record.lock.duration.ms': String(lockMs) }
const sorted = (values: readonly (string | null)[]) => values.toSorted((a, b) => Number(a) - Number(b))

/** A promise that a test resolves when a handler may continue. */
function gate() {
  let open = (): void => undefined
  return { opened: new Promise<void>((resolve) => (open = resolve)), open: () => open() }
}

t.test('several consumers divide one partition, and each record is processed once', async (t) => {
  await create('divided', numbers(300))
  const stop = new AbortController()
  const seen: (string | null)[][] = [[], [], []]
  const allStarted = gate()
  await Promise.all(
    seen.map((own) =>
      consumer('divided', { signal: stop.signal }).forEach(
        async ({ value }) => {
          own.push(value)
          if (seen.every(({ length }) => length > 0)) allStarted.open()
          await allStarted.opened
          if (seen.flat().length === 300) stop.abort()
        },
        { concurrency: 5 },
      ),
    ),
  )
  t.strictSame(sorted(seen.flat()), numbers(300))
  t.strictSame((await queues.admin.describeGroup('divided')).members, [], 'all members have left')
})

t.test('a consumer acquires only as many records as it has free handlers', async (t) => {
  await create('bounded', numbers(10))
  const [blocked, held, others] = [gate(), [] as (string | null)[], [] as string[]]
  const first = consumer('bounded')
  const running = first.forEach(({ value }) => held.push(value) && blocked.opened, { concurrency: 3 })
  await until('three handlers', () => held.length === 3)
  const stop = new AbortController()
  await consumer('bounded', { signal: stop.signal }).forEach(({ value, deliveryCount }) => {
    if (others.push(`${value}:${deliveryCount}`) === 7) stop.abort()
  })
  t.strictSame(others, ['3:1', '4:1', '5:1', '6:1', '7:1', '8:1', '9:1'])
  blocked.open()
  await Promise.all([first.close(), running])
  t.strictSame(held, ['0', '1', '2'])
})

t.test('failed records are retried up to the delivery limit, and the dead letters include the reason', async (t) => {
  await create('verdicts', ['fine', 'flaky', 'poison', 'refused'], { 'share.delivery.count.limit': '3' })
  const [attempts, errors, confirmations] = [[] as string[], [] as string[], [] as boolean[]]
  const worker = consumer('verdicts', { onError: (error, { value }) => errors.push(`${value}: ${String(error)}`) })
  const running = worker.forEach(async (record) => {
    const { value, deliveryCount } = record
    attempts.push(`${value} ${deliveryCount}`)
    if (value === 'poison' || (value === 'flaky' && deliveryCount === 1)) throw new Error(`attempt ${deliveryCount}`)
    if (value === 'refused') confirmations.push(await record.reject('No such customer'), await record.accept())
  })
  const letters = await read('dlq.verdicts', 2)
  await Promise.all([worker.close(), running])
  t.strictSame(attempts, ['fine 1', 'flaky 1', 'flaky 2', 'poison 1', 'poison 2', 'poison 3', 'refused 1'])
  t.equal(errors[0], 'flaky: Error: attempt 1')
  t.strictSame(confirmations, [true, true], 'a second verdict reports the outcome of the first')
  assertMatch(t, letters, [
    { value: 'poison', headers: { '__dlq.errors.message': /attempt 3/, '__dlq.errors.delivery.count': '3' } },
    { value: 'refused', headers: { '__dlq.errors.message': /No such customer/, '__dlq.errors.offset': '3' } },
  ])
})

t.test('a record that cannot be decoded is rejected, and the others are processed', async (t) => {
  await create('typed', ['{"id":1}', 'not JSON', '{"id":3}'])
  const [values, invalid] = [[] as unknown[], [] as string[]]
  const stop = new AbortController()
  const onInvalid = (_: Error, { value }: { value: Buffer | null }) => void invalid.push(String(value))
  await consumer('typed', { value: json(), signal: stop.signal, onInvalid }).forEach(({ value }) => {
    if (values.push(value) === 2) stop.abort()
  })
  t.strictSame({ values, invalid }, { values: [{ id: 1 }, { id: 3 }], invalid: ['not JSON'] })
  assertMatch(t, await read('dlq.typed', 1), [{ value: 'not JSON', headers: { '__dlq.errors.message': /JSON/ } }])
})

t.test('the lock is renewed while a handler runs longer than the lock duration', async (t) => {
  await create('slow', ['slow'], shortLocks)
  const stop = new AbortController()
  const attempts: number[] = []
  let isConfirmed
  await consumer('slow', { signal: stop.signal }).forEach(
    async (record) => {
      attempts.push(record.deliveryCount)
      await delay(2.5 * lockMs)
      isConfirmed = await record.accept()
      stop.abort()
    },
    { concurrency: 2 },
  )
  t.strictSame({ attempts, isConfirmed }, { attempts: [1], isConfirmed: true })
})

t.test(
  'the lock of a hung handler expires after maxProcessingMs, and its late acknowledgement is not confirmed',
  async (t) => {
    await create('hung', ['hung'], shortLocks)
    const [stop, redelivered] = [new AbortController(), gate()]
    const [results, reports] = [[] as string[], [] as string[]]
    const onRetry = ({ message }: Error) => reports.push(message)
    await consumer('hung', { signal: stop.signal, maxProcessingMs: 100, onRetry }).forEach(
      async (record) => {
        if (record.deliveryCount === 1) await redelivered.opened
        results.push(`attempt ${record.deliveryCount}: ${await record.accept()}`)
        redelivered.open()
        stop.abort()
      },
      { concurrency: 2 },
    )
    t.strictSame(results, ['attempt 2: true', 'attempt 1: false'])
    t.ok(
      reports.includes(
        'The handler of record 0 of partition 0 of "hung" has exceeded maxProcessingMs, so its lock will expire.',
      ),
    )
  },
)

t.test('an expired lock does not fail the acknowledgements that are sent with it', async (t) => {
  await create('mixed', ['expires', 'frees its handler'], { ...shortLocks, 'share.renew.acknowledge.enable': 'false' })
  const [stop, expired, finish] = [new AbortController(), gate(), gate()]
  const results: Record<string, boolean> = {}
  let started = 0
  const running = consumer('mixed', { signal: stop.signal, onRetry: () => undefined }).forEach(
    async (record) => {
      if (++started === 3) finish.open()
      if (started === 2) return record.accept().then(() => expired.opened)
      await finish.opened
      results[String(record.value)] = await record.accept()
      stop.abort()
    },
    { concurrency: 2 },
  )
  await until('both handlers', () => started === 2)
  const otherStop = new AbortController()
  const other = consumer('mixed', { signal: otherStop.signal }).forEach(async (record) => {
    otherStop.abort()
    // Keep holding the redelivered record until the first consumer has sent its late acknowledgement.
    await queues.producer.send('mixed', { value: 'fresh' })
    expired.open()
    await running
    results[`${record.value} again`] = await record.accept()
  })
  await other
  assertMatch(t, results, { expires: false, fresh: true })
})

t.test(
  'a graceful shutdown waits for handlers, and close releases the records of those that do not finish',
  async (t) => {
    await create('shutdown', ['finishes', 'hangs'])
    const stop = new AbortController()
    let isFinished = false
    await consumer('shutdown', { signal: stop.signal }).forEach(async () => {
      stop.abort()
      await delay(1200)
      isFinished = true
    })
    t.equal(isFinished, true)
    const attempts: string[] = []
    for (const hangs of [true, false]) {
      const worker = consumer('shutdown')
      await worker.forEach(async ({ value, deliveryCount }) => {
        attempts.push(`${value} ${deliveryCount}`)
        const closing = worker.close()
        if (hangs) await closing
      })
    }
    t.strictSame(attempts, ['hangs 1', 'hangs 2'])
  },
)

t.test('transaction markers and aborted records do not block the group', async (t) => {
  await create('committed', [], { 'share.isolation.level': 'read_committed' })
  const producer = new Producer({ bootstrapServers, transactionalId: 'committed', compression: 'lz4' })
  for (const value of ['a', 'aborted', 'b']) {
    const transaction = await producer.beginTransaction()
    await transaction.send('committed', { value })
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  await producer.close()
  const values: (string | null)[] = []
  const worker = consumer('committed')
  const running = worker.forEach(({ value }) => values.push(value))
  const cluster = openCluster({ bootstrapServers })
  await until('no lag', async () => (await describeShareOffsets(cluster, 'committed', 10_000))[0]?.startOffset === 6)
  cluster.close()
  await Promise.all([worker.close(), running])
  t.strictSame(values, ['a', 'b'])
})

t.test('usage and configuration errors are reported with their cause', async (t) => {
  const options = { bootstrapServers, groupId: 'g', topics: ['t'] }
  const construct = (changes: object) => () => new ShareConsumer({ ...options, ...changes })
  assertThrows(t, construct({ autoOffsetReset: 'earliest' }), /Set the group config share.auto.offset.reset/)
  assertThrows(t, construct({ topics: /t.*/ }), /do not support regular expressions/)
  assertThrows(t, construct({ groupId: undefined }), /groupId is missing/)
  const idle = new ShareConsumer(options)
  await assertRejects(
    t,
    idle.forEach(() => undefined, { concurrency: 0 }),
    /concurrency must be an integer/,
  )
  await idle.close()
  await create('taken', ['x'])
  const other = new Consumer({ bootstrapServers, groupId: 'taken', topics: ['taken'], autoOffsetReset: 'earliest' })
  await other[Symbol.asyncIterator]().next()
  await assertRejects(
    t,
    consumer('taken').forEach(() => undefined),
    /not a share group/,
  )
  await other.close()
})

t.test(
  'with three nodes, a consumer with one handler reads from all leaders and survives the failure of each node',
  async (t) => {
    const three = await startQueues(t, 3)
    await three.create('spread', numbers(90), {}, 3)
    const [confirmed, repeated] = [new Set<string | null>(), [] as (string | null)[]]
    const accepted = new Set<string | null>()
    const stop = new AbortController()
    let node = 0
    await three.consumer('spread', { signal: stop.signal, onRetry: () => undefined }).forEach(async (record) => {
      if (confirmed.has(record.value)) repeated.push(record.value)
      if (await record.accept()) confirmed.add(record.value)
      const isNew = !accepted.has(record.value)
      accepted.add(record.value)
      if (isNew && accepted.size % 25 === 0) {
        await three.cluster.chaos('kill', String(++node))
        await three.cluster.chaos('start', String(node))
      }
      if (accepted.size === 90) stop.abort()
    })
    t.strictSame({ repeated, node }, { repeated: [], node: 3 })
  },
)
