/** Kills workers and tasks at arbitrary points, and checks that exactly-once connectors lose and duplicate nothing. */
import { appendFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { runSink } from '../../../lib/tools/connect/sink-task.ts'
import { runSource, sourceTransactions } from '../../../lib/tools/connect/source-task.ts'
import { ConnectState, stateSettings } from '../../../lib/tools/connect/state.ts'
import { defineSink, defineSource, type Progress, RetryError } from '../../../lib/tools/connect/types.ts'
import { Worker, workerSettings } from '../../../lib/tools/connect/worker.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { until, within } from '../../support/waiting.ts'
import { startWorker, valuesOf, type WorkerProcess } from './workers.ts'

const cluster = await createCluster({
  topics: { numbers: {}, events: {}, large: {}, refused: {}, ahead: {}, expired: {}, overtaken: {} },
})
const { bootstrap } = cluster
const folder = await temporaryFolder()
const nothing = (): void => undefined
const connect = () => openCluster({ bootstrapServers: bootstrap })
const shared = connect()
const names = settingValues(stateSettings, new Map())
const task = {
  name: 'database',
  task: 0,
  logger: silentLogger,
  clock: systemClock,
  state: new ConnectState(shared, names, { changed: nothing, restart: nothing }, silentLogger),
  workerGroup: 'w',
  connect,
  warn: () => undefined,
  report: nothing,
  started: nothing,
}
await task.state.start()
/** Defines a sink without settings, which `open` creates. */
const sinkOf = (open) => defineSink({ name: 'test', classes: [], settings: {}, open: async (context) => open(context) })
const configOf = (topics: string, more = {}) => new Map(Object.entries({ 'connector.class': 'test', topics, ...more }))
t.teardown(() => {
  task.state.close()
  shared.close()
  return Promise.all([cluster.stop(), removeFolder(folder)])
})

t.test('a file source writes each line once when its worker hangs and the replacement is killed', async (t) => {
  const file = join(folder, 'numbers')
  const config = join(folder, 'numbers.properties')
  const own = join(folder, 'worker.properties')
  await writeFile(config, `connector.class=FileStreamSource\nfile=${file}\ntopic=numbers\n`)
  await writeFile(own, 'session.timeout.ms=6000\n')
  await writeFile(file, '')
  const workers = [await startWorker(bootstrap, own, config), await startWorker(bootstrap, own)]
  const ownerBeside = (other?: WorkerProcess): Promise<WorkerProcess> =>
    until('a worker reads the file', async () => {
      const asked = workers.find((candidate) => candidate !== other)
      const { json } = (await asked?.ask('GET', '/connectors/numbers/status')) ?? {}
      const [task] = (json as { tasks?: { state: string; worker_id: string }[] }).tasks ?? []
      const owner = workers.find(({ url }) => url.endsWith(task?.worker_id ?? '?'))
      return task?.state === 'RUNNING' && owner !== other && owner
    })
  let written = 0
  const write = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++)
      await appendFile(file, Array.from({ length: 1000 }, () => `${written++}\n`).join(''))
  }
  const first = await ownerBeside()
  await write(10)
  first.child.process.kill('SIGSTOP')
  await write(10)
  const second = await ownerBeside(first)
  first.child.process.kill('SIGCONT')
  await write(10)
  await valuesOf(bootstrap, 'numbers', written)
  second.child.process.kill('SIGKILL')
  await write(10)
  const values = await valuesOf(bootstrap, 'numbers', written)
  t.strictSame(values, range(written).map(String))
  for (const { child } of workers) child.process.kill('SIGTERM')
  await Promise.all(workers.map(({ child }) => child.ended))
})

t.test('a sink that stores offsets writes each record once, regardless of when it fails', async (t) => {
  const producer = new Producer({ bootstrapServers: bootstrap })
  const count = 3000
  for (let start = 0; start < count; start += 100)
    await producer.send(
      'events',
      Array.from({ length: 100 }, (_, index) => ({ value: String(start + index), partition: 0 })),
    )
  await producer.close()

  // These variables model a database: its rows, and the offsets of the transaction that wrote them.
  const rows: string[] = []
  let stored: Progress | undefined
  let writes = 0
  const definition = sinkOf(() => ({
    progress: () => Promise.resolve(stored === undefined ? [] : [stored]),
    write(records, [progress]) {
      const fault = ++writes % 4
      if (fault === 1) throw new RetryError('busy', { afterMs: 1 })
      if (fault === 2) throw new Error('the connection was lost before the commit')
      rows.push(...records.map(({ value }) => value.data as string))
      stored = progress
      if (fault === 3) throw new Error('the connection was lost after the commit')
      return Promise.resolve()
    },
    close: () => undefined,
  }))
  const stop = new AbortController()
  const texts = configOf('events', { 'consumer.override.max.poll.records': '100' })
  const done = until('all rows are written', () => rows.length >= count).finally(() => stop.abort())
  while (!stop.signal.aborted) await runSink(definition, { ...task, texts }, stop.signal).catch(nothing)
  await done
  t.strictSame(rows, range(count).map(String))
})

t.test('splits large records across several writes', async (t) => {
  const producer = new Producer({ bootstrapServers: bootstrap })
  const value = Buffer.alloc(900_000)
  await producer.send(
    'large',
    Array.from({ length: 36 }, () => ({ value, partition: 0 })),
  )
  await producer.close()
  const writes: number[] = []
  const stop = new AbortController()
  const definition = sinkOf(() => ({
    async write(records) {
      // Delay the first write, so that more records are fetched in the meantime.
      if (writes.length === 0) await new Promise((resolve) => setTimeout(resolve, 500))
      writes.push(records.length)
      if (writes.reduce((sum, size) => sum + size) === 36) stop.abort()
    },
    close: nothing,
  }))
  const texts = configOf('large')
  await runSink(definition, { ...task, name: 'slow', texts }, stop.signal)
  t.ok(Math.max(...writes) < 20, String(writes))
})

t.test('prefetches the next records while a sink is writing', async (t) => {
  const producer = new Producer({ bootstrapServers: bootstrap })
  await producer.send('ahead', { value: '{}', partition: 0 })
  const rejected: object[] = []
  const written: unknown[] = []
  const stop = new AbortController()
  const definition = sinkOf(() => ({
    async write(records) {
      written.push(...records.map(({ value }) => value.data))
      if (written.length > 1) return stop.abort()
      await producer.send('ahead', { value: 'no JSON', partition: 0 })
      await producer.send('ahead', { value: '[]', partition: 0 })
      await until('the second record is rejected', () => rejected.length === 1)
    },
    close: nothing,
  }))
  const texts = configOf('ahead', { 'value.converter': 'JsonConverter', 'errors.tolerance': 'all' })
  const logger = { ...silentLogger, warn: (fields: object) => void rejected.push(fields) }
  await runSink(definition, { ...task, name: 'ahead', texts, logger }, stop.signal)
  t.strictSame(written, [{}, []])
  await producer.close()
})

t.test('a sink that is paused during its assignment does not repeat the writes of other tasks', async (t) => {
  const place = { topic: 'overtaken', partition: 0 }
  await using other = new Producer({ bootstrapServers: bootstrap, transactionalId: 'overtaking' })
  const group = { groupId: 'connect-overtaken', memberId: '', groupInstanceId: null, generationId: -1 }
  await other.transaction(async (transaction) => {
    for (const value of ['0', '1', '2', '3']) await transaction.send(place.topic, { value, partition: 0 })
    await transaction.sendOffsets({ ...place, nextOffset: 1 }, group)
  })
  const written: unknown[] = []
  const stop = new AbortController()
  const definition = sinkOf(() => ({
    // While this task is paused, another task writes the records 1 and 2 one at a time, and commits.
    async progress() {
      await other.transaction((transaction) => transaction.sendOffsets({ ...place, nextOffset: 3 }, group))
      return [{ ...place, from: 2, to: 3 }]
    },
    async write(records) {
      written.push(...records.map(({ value }) => value.data))
      stop.abort()
    },
    close: nothing,
  }))
  const texts = configOf(place.topic, { 'value.converter': 'StringConverter' })
  await runSink(definition, { ...task, name: 'overtaken', texts }, stop.signal)
  t.strictSame(written, ['3'])
})

t.test(
  'keeps the dead-letter record of a sink that is killed after its commit, and logs deleted records',
  async (t) => {
    const admin = new Admin({ bootstrapServers: bootstrap })
    await admin.alterGroupOffsets('connect-killed', [{ topic: 'events', partition: 0, nextOffset: 0 }])
    await admin.deleteRecords({ topic: 'events', partition: 0, nextOffset: 100 })
    await admin.close()
    const warnings: object[] = []
    const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) }
    const own = connect()
    const stop = new AbortController()
    const definition = sinkOf(({ reject }) => ({
      async write([first]) {
        if (first !== undefined) await reject(first, new Error('refused'))
        own.close()
        stop.abort()
      },
      close: nothing,
    }))
    const texts = configOf('events', { 'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'refused' })
    const killed = { ...task, name: 'killed', texts, logger, connect: () => own }
    await runSink(definition, killed, stop.signal).catch(nothing)
    t.strictSame(await within('the dead-letter record arrives', valuesOf(bootstrap, 'refused', 1)), ['100'])
    assertMatch(t, warnings[0], { reason: /continues at offset 100 instead of 0/ })
  },
)

t.test(
  'does not redeliver rejected or written records after a RetryError, and reports the error in the status',
  async (t) => {
    const writes: (readonly unknown[])[] = []
    const details: string[] = []
    const stop = new AbortController()
    const definition = sinkOf(({ reject, done }) => ({
      async write(records) {
        writes.push(records.map(({ value }) => value.data))
        if (writes.length > 1) return stop.abort()
        const [first, second] = records
        if (first !== undefined) await reject(first, new Error('refused'))
        if (second !== undefined) done(second)
        throw new RetryError('the database is busy', { afterMs: 1 })
      },
    }))
    const texts = configOf('events', { 'errors.tolerance': 'all' })
    const report = (detail: string): void => void details.push(detail)
    await runSink(definition, { ...task, name: 'busy', texts, report }, stop.signal)
    t.ok((writes[0]?.length ?? 0) > 2)
    t.strictSame(writes[1], writes[0]?.slice(2))
    t.strictSame(details, ['the database is busy', ''])
  },
)

t.test('reports in the task status that records were deleted before the sink consumed them', async (t) => {
  const producer = new Producer({ bootstrapServers: bootstrap })
  const send = (...values: readonly string[]) =>
    producer.send(
      'expired',
      values.map((value) => ({ value, partition: 0 })),
    )
  const run = async (last: string) => {
    const details: string[] = []
    const stop = new AbortController()
    const definition = sinkOf(() => ({
      write: (records) => {
        if (records.at(-1)?.value.data === last) stop.abort()
        return Promise.resolve()
      },
    }))
    const texts = configOf('expired')
    const report = (detail: string): void => void details.push(detail)
    await runSink(definition, { ...task, name: 'slow', texts, report }, stop.signal)
    return details.at(-1)
  }
  await send('1')
  t.equal(await run('1'), '')
  await send('2', '3')
  const admin = new Admin({ bootstrapServers: bootstrap })
  await admin.deleteRecords({ topic: 'expired', partition: 0, nextOffset: 3 })
  await send('4')
  assertMatch(
    t,
    await run('4'),
    /^records were deleted before they were written: .*"expired" continues at offset 3 instead of 1/,
  )
  await Promise.all([producer.close(), admin.close()])
})

t.test("finds a source offset that was committed after another source's open transaction", async (t) => {
  const state = new ConnectState(shared, names, { changed: nothing, restart: nothing }, silentLogger)
  await state.start()
  const transactions = ['open', 'late'].map((name) => sourceTransactions(shared, 'w', name))
  const place = { filename: 'x' }
  for (const transaction of transactions) {
    const { topic, ...record } = state.offsetRecord('late', place, { position: transactions.indexOf(transaction) })
    const producer = await transaction.begin()
    await producer.append(topic, { ...record, partition: 0 })
    await producer.flush()
  }
  const [open, late] = transactions
  await late?.commit()
  let storedOffset: unknown
  const definition = defineSource({
    name: 'late',
    classes: [],
    settings: {},
    open(context) {
      storedOffset = context.offset(place)
      return Promise.resolve({
        async *read() {
          yield await Promise.resolve([])
        },
      })
    },
  })
  const texts = new Map([['connector.class', 'late']])
  const reading = runSource(definition, { ...task, name: 'late', texts, state }, new AbortController().signal)
  await Promise.race([reading, new Promise((resolve) => setTimeout(resolve, 300))])
  await open?.abort()
  await reading
  t.strictSame(storedOffset, { position: 1 })
  state.close()
})

t.test('stores no status for a task that is stopped while it is starting', async (t) => {
  const own = ['config', 'offset', 'status'].map((kind): [string, string] => [`${kind}.storage.topic`, `own-${kind}`])
  const settings = settingValues(workerSettings, new Map([...own, ['group.id', 'own']]))
  let connections = 0
  let closing: Promise<void> | undefined
  const worker: Worker = new Worker(
    { settings, defaults: {}, workerId: 'own', environment: {} },
    {
      connect() {
        if (++connections === 2) closing = worker.close()
        return connect()
      },
      logger: silentLogger,
      clock: systemClock,
    },
  )
  await worker.start()
  await worker.put('brief', { 'connector.class': 'file-sink', file: join(folder, 'brief'), topics: 'events' })
  await until('the worker closes', () => closing !== undefined)
  await closing
  const state = new ConnectState(shared, settings, { changed: nothing, restart: nothing }, silentLogger)
  await state.start()
  t.equal(state.connectors.size, 1)
  t.equal(state.status('brief', 0), undefined)
  state.close()
})

t.test('stops reading from a source before closing it when its task fails', async (t) => {
  const events: string[] = []
  const position = { partition: {}, offset: {} }
  const definition = defineSource({
    name: 'endless',
    classes: [],
    settings: {},
    open: () =>
      Promise.resolve({
        async *read(signal) {
          yield [{ topic: 'events', key: { data: null }, value: { data: 'no object' }, position }]
          await new Promise((resolve) => signal.addEventListener('abort', resolve))
          events.push('ended')
        },
        close: () => void events.push('closed'),
      }),
  })
  const texts = new Map([
    ['connector.class', 'endless'],
    ['transforms', 't'],
    ['transforms.t.type', 'Flatten$Value'],
  ])
  await assertRejects(t, runSource(definition, { ...task, texts }, new AbortController().signal), /Bad record/)
  t.strictSame(events, ['ended', 'closed'])
})

t.test('does not start a paused connector while deleting it', async (t) => {
  const targets: (string | undefined)[] = []
  const changed = (): void => void targets.push(state.connectors.get('paused')?.target)
  const state = new ConnectState(shared, names, { changed, restart: nothing }, silentLogger)
  await state.start()
  await state.putTarget('paused', 'PAUSED')
  await state.putConnector('paused', {})
  await state.deleteConnector('paused')
  await state.refresh()
  t.strictSame(targets, [undefined, 'PAUSED', undefined, undefined])
  state.close()
})
