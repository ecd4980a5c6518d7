/** Tests `ShareConsumer` against real nodes: verdicts, concurrency, locks, shutdown and failover. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { describeShareOffsets } from '../../../lib/client/admin/share-groups.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Consumer, json, Producer, ShareConsumer } from '../../../lib/client/index.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { lockMs, numbers, startQueues } from './queue-fixture.ts'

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

t.test('a handler may throw a value that cannot be converted to a string', async (t) => {
  await create('odd', ['job'], { 'share.delivery.count.limit': '2' })
  const stop = new AbortController()
  await consumer('odd', { signal: stop.signal, onError: () => undefined }).forEach(({ deliveryCount }) => {
    if (deliveryCount === 2) stop.abort()
    throw Object.assign(Object.create(null), { code: 5 }) as Error
  })
  assertMatch(t, await read('dlq.odd', 1), [{ headers: { '__dlq.errors.message': /code: 5/ } }])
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

t.test('a handler that exceeds maxProcessingMs is aborted and replaced, and cannot accept its record', async (t) => {
  await create('hung', ['hung'])
  const [stop, redelivered] = [new AbortController(), gate()]
  const [results, reports] = [[] as string[], [] as string[]]
  const onRetry = ({ message }: Error) => reports.push(message)
  await consumer('hung', { signal: stop.signal, maxProcessingMs: 500, onRetry }).forEach(async (record) => {
    if (record.deliveryCount === 1) await redelivered.opened
    const { aborted } = record.signal
    results.push(`attempt ${record.deliveryCount}: aborted ${aborted}, accepted ${await record.accept()}`)
    redelivered.open()
    stop.abort()
  })
  await until('both attempts', () => results.length === 2)
  t.strictSame(results, ['attempt 2: aborted false, accepted true', 'attempt 1: aborted true, accepted false'])
  t.equal(
    reports.find((message) => message.includes('handler')),
    'The handler of record 0 of partition 0 of "hung" has exceeded maxProcessingMs (500 ms), so the record was released.',
  )
})

t.test('every lost lock is a warning, and the record is never confirmed, even once it is a dead letter', async (t) => {
  await create('late', ['late'], {
    ...shortLocks,
    'share.renew.acknowledge.enable': 'false',
    'share.delivery.count.limit': '2',
  })
  const [stop, results, warnings] = [new AbortController(), [] as boolean[], [] as string[]]
  const emitWarning = t.capture(process, 'emitWarning', (message: string) => void warnings.push(message))
  await consumer('late', { signal: stop.signal }).forEach(async (record) => {
    if (!record.signal.aborted) await once(record.signal, 'abort')
    if (record.deliveryCount === 2) await read('dlq.late', 1)
    if (results.push(await record.accept()) === 2) stop.abort()
  })
  emitWarning.restore()
  t.strictSame(results, [false, false])
  assertMatch(t, warnings, [/^Lost the lock of record 0 of partition 0 of "late".* It expired/, /^Lost the lock/])
})

t.test('a record that is deleted while it is in progress is not confirmed', async (t) => {
  await create('deleted', ['deleted'])
  const [stop, reports] = [new AbortController(), [] as string[]]
  let isConfirmed
  await consumer('deleted', { signal: stop.signal, onRetry: ({ message }) => reports.push(message) }).forEach(
    async (record) => {
      await queues.admin.deleteRecords({ topic: 'deleted', partition: 0, nextOffset: 1 })
      isConfirmed = await record.accept()
      stop.abort()
    },
  )
  t.equal(isConfirmed, false)
  assertMatch(t, reports.at(-1), /^Lost the lock of record 0/)
})

t.test('records that were in progress in two crashes run alone, and keep all their attempts', async (t) => {
  await create('suspects', numbers(4), { 'share.delivery.count.limit': '2' }, 2)
  for (let crashes = 0; crashes < 2; crashes++) {
    const worker = consumer('suspects', { onRetry: () => undefined })
    let started = 0
    await worker.forEach(() => new Promise(() => ++started === 4 && void worker.close()), { concurrency: 10 })
  }
  const [stop, attempts] = [new AbortController(), [] as string[]]
  let [running, mostRunning] = [0, 0]
  await consumer('suspects', { signal: stop.signal }).forEach(
    async (record) => {
      mostRunning = Math.max(mostRunning, ++running)
      await delay(20)
      running--
      await (record.deliveryCount === 3 ? record.release() : record.accept())
      if (attempts.push(`${record.value}x${record.deliveryCount}`) === 8) stop.abort()
    },
    { concurrency: 10 },
  )
  t.strictSame(attempts.sort(), ['0x3', '0x4', '1x3', '1x4', '2x3', '2x4', '3x3', '3x4'])
  t.equal(mostRunning, 1)
})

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
      const worker = consumer('shutdown', { onRetry: () => undefined })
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

t.test('a busy consumer fixes the start offsets of a new group on all leaders', async (t) => {
  const three = await startQueues(t, 3)
  await three.admin.createTopic('fresh', { partitions: 3 })
  await three.admin.alterConfigs({ type: 'group', name: 'fresh' }, { 'share.auto.offset.reset': 'earliest' })
  await three.producer.send(
    'fresh',
    [0, 1, 2].map((partition) => ({ partition, value: 'long job' })),
  )
  const [worker, finish] = [three.consumer('fresh'), gate()]
  const running = worker.forEach(() => finish.opened)
  const cluster = openCluster({ bootstrapServers: three.bootstrapServers })
  const starts = async () =>
    (await describeShareOffsets(cluster, 'fresh', 60_000)).map(({ startOffset }) => startOffset)
  await until('three start offsets', async () => (await starts()).join() === '0,0,0')
  t.pass('no partition is waiting for its first fetch')
  cluster.close()
  finish.open()
  await Promise.all([worker.close(), running])
})
