/** Tests time as a fault: every way to keep a cluster × every clock × every kind of state that can expire. */
import { cp, readdir, readFile, utimes, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import { listTransactions } from '../../../../lib/client/admin/transactions.ts'
import { Admin, Producer, ShareConsumer } from '../../../../lib/client/index.ts'
import { describeProducers } from '../../../../lib/protocol/schemas/61-describe-producers.ts'
import { requireState } from '../../../../lib/tools/local-cluster/cluster-state.ts'
import { queryNodes } from '../../../../lib/tools/local-cluster/node-client.ts'
import { stdoutOf } from '../../../support/children.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { removeFolder, samsa, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { runCommand } from '../../../support/commands.ts'

const dayMs = 86_400_000
const clocks = { 'after a week': 8 * dayMs, 'after a year': 365 * dayMs, 'with a clock that is behind': -2 * dayMs }
const home = await temporaryFolder()
t.teardown(() => removeFolder(home))

/** Returns a function that runs a command, and the nodes that it starts, with a shifted clock. */
function commandsAt(shiftMs, dir) {
  const preload = `--require ${JSON.stringify(resolve('test/support/shifted-clock.fixture.cjs'))}`
  const env = { SHIFT_MS: String(shiftMs), NODE_OPTIONS: preload, SAMSA_NODE_OPTIONS: preload }
  return async (command, input = '') => {
    // A reader needs no shifted clock, so it shares a process with other commands.
    const [execute, shift] = command.startsWith('consume ') ? [runCommand, {}] : [samsa, env]
    const target = { SAMSA_BOOTSTRAP: '', SAMSA_DIR: join(home, dir) }
    const result = await execute(command.split(' '), { cwd: home, input, env: { ...shift, ...target } })
    return { stdout: stdoutOf(command, result), stderr: result.stderr }
  }
}

const checksEvery = (ms) =>
  setOptions({
    ...patientDetectors,
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
    'log.message.timestamp.after.max.ms': String(10 * dayMs),
    'log.initial.task.delay.ms': ms,
    'log.retention.check.interval.ms': ms,
    'log.cleaner.backoff.ms': ms,
    'offsets.retention.check.interval.ms': ms,
    'producer.id.expiration.check.interval.ms': ms,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': ms,
    'transaction.remove.expired.transaction.cleanup.interval.ms': ms,
  })
const [often, never] = [checksEvery('50'), checksEvery(String(dayMs))]

async function clientsOf(dir) {
  const state = await requireState(join(home, dir))
  const options = { bootstrapServers: state.bootstrap }
  return { state, options, admin: new Admin(options), producer: new Producer({ ...options, idempotence: false }) }
}

/** Reads a topic, and retries if retention deletes a record that the reader was about to fetch. */
const valuesOf = (run, topic) =>
  run(`consume ${topic} --from beginning --exit-at-end --json`).then(
    ({ stdout }) => stdout.split('\n').flatMap((line) => (line === '' ? [] : String(JSON.parse(line).value))),
    (error) => {
      if (!error.message.includes('OFFSET_OUT_OF_RANGE')) throw error
      return valuesOf(run, topic)
    },
  )

/** Writes one record in each batch, and each batch in a later millisecond. */
async function write(producer, topic, from, entries) {
  for (const [index, [key, value]] of entries.entries())
    await producer.send(topic, { key, value, timestamp: from + 10 * index })
}

async function createOriginal() {
  const run = commandsAt(0, 'original')
  await run(`up --nodes 1 --port 0 ${often}`)
  const { options, admin, producer } = await clientsOf('original')
  const compacted = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' }
  const topics = {
    orders: {},
    empty: {},
    brief: { 'retention.ms': '1' },
    kept: { 'retention.ms': '-1' },
    history: compacted,
    deletions: { ...compacted, 'segment.ms': '1' },
    young: { ...compacted, 'segment.ms': '1', 'min.compaction.lag.ms': String(dayMs) },
  }
  for (const [name, configs] of Object.entries(topics)) await admin.createTopic(name, { configs })
  await run('produce orders', 'coffee\ntea\n')
  await run('produce kept', 'job\n')
  await admin.alterGroupOffsets('shop', [{ topic: 'kept', partition: 0, nextOffset: 1 }])
  await run('config set group recent share.auto.offset.reset=by_duration:PT1H')
  const start = Date.now() - 1000
  for (const topic of ['history', 'young'])
    await write(producer, topic, start, [
      ['k', 'first'],
      ['k', 'second'],
    ])
  await write(producer, 'deletions', start, [
    ['gone', 'value'],
    ['gone', null],
    ['other', 'saved'],
  ])
  await until('the tombstone has a horizon', async () => (await valuesOf(run, 'deletions'))[0] === 'null')
  const idle = new Producer({ ...options, transactionalId: 'idle' })
  await idle.initTransactions()
  await run('backup backups')
  await run('dump --all --to all.dump')
  // Unlike Samsa's producer, kafkajs leaves its transaction open when it disconnects.
  const kafka = new Kafka({ brokers: [options.bootstrapServers], logLevel: logLevel.NOTHING })
  const open = kafka.producer({ transactionalId: 'open', transactionTimeout: 900_000 })
  await open.connect()
  await (await open.transaction()).send({ topic: 'kept', messages: [{ value: 'undecided' }] })
  await Promise.all([admin.close(), producer.close(), idle.close(), open.disconnect()])
  await run('save running')
  await run('down')
}

const preserved = {
  records: ['coffee', 'tea'],
  tombstone: true,
  'segment.ms': ['first', 'second', 'new'],
  'min.compaction.lag.ms': ['first', 'second', 'new'],
  offsets: [1],
  producers: 1,
  'open transaction': 'Ongoing',
  'transactional id': true,
}
const expired = {
  records: [],
  tombstone: false,
  'segment.ms': ['second', 'new'],
  'min.compaction.lag.ms': ['second', 'new'],
  offsets: [],
  producers: 0,
  'open transaction': 'ended',
  'transactional id': false,
}

/** Makes every periodic check find something new to delete, and returns a function that reads the old state. */
async function afterChecks(t, run, dir, shiftMs) {
  const { state, admin, producer } = await clientsOf(dir)
  const now = Date.now() + Math.max(0, shiftMs)
  const transactions = () => queryNodes(state.nodes, 30_000, (cluster) => listTransactions(cluster, 30_000))
  const stateOf = async (id) => (await transactions()).find(({ transactionalId }) => transactionalId === id)?.state
  for (const topic of ['history', 'young']) await write(producer, topic, now, [['k', 'new']])
  await write(producer, 'deletions', now, [
    ['y', 'replaced'],
    ['y', 'last'],
    ['z', 'active'],
  ])
  await producer.send('brief', { value: 'expires', timestamp: Date.now() + shiftMs })
  await until('a new record expires', async () => (await valuesOf(run, 'brief')).length === 0)
  await until('a new value is compacted', async () => !(await valuesOf(run, 'deletions')).includes('replaced'))
  await producer.close()
  const producersOf = async (cluster) => {
    const request = { topics: [{ name: 'orders', partitionIndexes: [0] }] }
    return (await (await cluster.anyBroker()).request(describeProducers, request)).topics[0].partitions[0]
      .activeProducers
  }
  t.teardown(() => admin.close())
  return async () => ({
    records: await valuesOf(run, 'orders'),
    tombstone: (await valuesOf(run, 'deletions')).includes('null'),
    'segment.ms': await valuesOf(run, 'history'),
    'min.compaction.lag.ms': await valuesOf(run, 'young'),
    offsets: (await admin.listGroupOffsets('shop')).map(({ nextOffset }) => nextOffset),
    producers: (await queryNodes(state.nodes, 30_000, producersOf)).length,
    'open transaction': (await stateOf('open')) === 'Ongoing' ? 'Ongoing' : 'ended',
    'transactional id': (await stateOf('idle')) !== undefined,
  })
}

async function firstShared(dir) {
  const { bootstrap } = await requireState(join(home, dir))
  const consumer = new ShareConsumer({ bootstrapServers: bootstrap, groupId: 'recent', topics: ['orders'] })
  const first = new Promise((done, failed) => {
    consumer.forEach(({ value }) => done(String(value))).catch(failed)
  })
  return first.finally(() => consumer.close())
}

/** Defines a test with its own cluster directory. */
let tests = 0
function withClock(name, shiftMs, body) {
  const dir = `cluster-${tests++}`
  t.test(name, async (t) => {
    const run = commandsAt(shiftMs, dir)
    t.teardown(() => run('down --wipe --grace 1'))
    await body(t, run, dir)
  })
}

const warningsOf = ({ stderr }) => stderr.split('\n').filter((line) => /retention will|expired/.test(line))

t.setTimeout(1_200_000)
await createOriginal()
for (const [when, shiftMs] of Object.entries(clocks)) {
  withClock(`a saved cluster is preserved ${when}`, shiftMs, async (t, run, dir) => {
    t.strictSame(warningsOf(await run('up --from running --port 0')), [])
    t.strictSame(await (await afterChecks(t, run, dir, shiftMs))(), preserved)
    t.equal(await firstShared(dir), 'coffee', 'a share group finds the records of the last hour')
  })

  withClock(`a stopped cluster behaves as in Kafka ${when}, and warns first`, shiftMs, async (t, run, dir) => {
    await cp(join(home, 'original'), join(home, dir), { recursive: true })
    const warnings = [
      'Warning: the time for which the cluster was stopped counts, so retention will delete up to 2 records of orders.',
      'Warning: the committed offsets of 1 group have expired, and will be deleted: shop.',
    ]
    t.strictSame(warningsOf(await run(`up --port 0 ${never}`)), shiftMs > 0 ? warnings : [])
    await run('down')
    await run(`up ${often}`)
    const observe = await afterChecks(t, run, dir, shiftMs)
    const expected = shiftMs > 0 ? expired : preserved
    await until('the state expires', async () => JSON.stringify(await observe()) === JSON.stringify(expected)).catch(
      () => undefined,
    )
    t.strictSame(await observe(), expected)
  })

  for (const source of ['backups', 'all.dump'])
    withClock(`a restore of ${source} ${when} names the records that will expire`, shiftMs, async (t, run, dir) => {
      await run(`up --nodes 1 --port 0 ${never}`)
      const { stderr } = await run(`restore ${source}`)
      const warned = stderr.split('\n').filter((line) => /retention/i.test(line) && /"orders"|orders\b/.test(line))
      t.equal(warned.length, shiftMs > 0 ? 1 : 0, stderr)
      t.strictSame(await valuesOf(run, 'orders'), preserved.records)
      await run('down')
      await run(`up ${often}`)
      const { tombstone, offsets } = await (await afterChecks(t, run, dir, shiftMs))()
      t.strictSame({ tombstone, offsets }, { tombstone: true, offsets: [1] })
    })
}

withClock('the advice for a stopped cluster keeps its records and offsets', 8 * dayMs, async (t, run, dir) => {
  await cp(join(home, 'original'), join(home, dir), { recursive: true })
  const { stderr } = await run(`up --port 0 ${never}`)
  for (const [, command] of stderr.matchAll(/To keep them.*"samsa ([^"]*)"/g))
    await run(command.replace('GROUP', 'shop'))
  await run('down')
  await run(`up ${often}`)
  const { records, offsets } = await (await afterChecks(t, run, dir, 8 * dayMs))()
  t.strictSame({ records, offsets }, { records: preserved.records, offsets: [1] })
})

withClock('records that inherit the timestamps of saved records are preserved', 8 * dayMs, async (t, run, dir) => {
  await run('up --from running --port 0')
  const { admin, producer } = await clientsOf(dir)
  await admin.createTopic('new')
  for (const topic of ['empty', 'new']) await producer.send(topic, { value: 'output', timestamp: Date.now() })
  await Promise.all([admin.close(), producer.close()])
  await afterChecks(t, run, dir, 8 * dayMs)
  t.strictSame([await valuesOf(run, 'empty'), await valuesOf(run, 'new')], [['output'], ['output']])
})

withClock(
  'a stopped cluster warns although a copy has reset the times of its files',
  8 * dayMs,
  async (t, run, dir) => {
    await cp(join(home, 'original'), join(home, dir), { recursive: true })
    const [journal, now] = [join(home, dir, 'node-1', 'journal'), new Date(Date.now() + 8 * dayMs)]
    for (const name of await readdir(journal)) await utimes(join(journal, name), now, now)
    t.equal(warningsOf(await run(`up --port 0 ${never}`)).length, 2)
  },
)

withClock('a cluster that was stopped long before it was saved is preserved', 30 * dayMs, async (t, run, dir) => {
  await commandsAt(20 * dayMs, 'original')('save stopped')
  await run('up --from stopped --port 0')
  t.strictSame(await (await afterChecks(t, run, dir, 30 * dayMs))(), preserved)
})

withClock(
  'a cluster that release 0.8.0 has saved is preserved, even when it is saved again',
  60 * dayMs,
  async (t, run, dir) => {
    const saved = join(home, '.samsa', 'saved')
    await cp(join(saved, 'running'), join(saved, 'old'), { recursive: true })
    const { version, nodes, savedAt } = JSON.parse(await readFile(join(saved, 'old', 'saved.json'), 'utf8'))
    await writeFile(join(saved, 'old', 'saved.json'), JSON.stringify({ version, nodes, savedAt }))
    const earlier = commandsAt(30 * dayMs, 'earlier')
    for (const command of ['up --from old --port 0', 'save again', 'down --wipe --grace 1']) await earlier(command)
    await run('up --from again --port 0')
    t.strictSame(await (await afterChecks(t, run, dir, 60 * dayMs))(), preserved)
  },
)

withClock('a copy ages from its start', 20 * dayMs, async (t, run, dir) => {
  await run('up --from running --port 0')
  for (const [days, records] of [
    [26, preserved.records],
    [28, []],
  ]) {
    const later = commandsAt(days * dayMs, dir)
    await run('down')
    await later('up')
    t.strictSame((await (await afterChecks(t, later, dir, days * dayMs))()).records, records, `on day ${days}`)
  }
})

withClock(
  'a node that is added to a copy, or has lost its disk, keeps the saved records',
  9 * dayMs,
  async (t, run, dir) => {
    await run('up --from running --port 0')
    await run('up --nodes 3')
    await writeFile(
      join(home, 'move.json'),
      JSON.stringify({ version: 1, partitions: [{ topic: 'orders', partition: 0, replicas: [2, 1] }] }),
    )
    await run('reassign execute move.json --yes --wait')
    await run('chaos wipe 2 --force')
    const { admin } = await clientsOf(dir)
    t.teardown(() => admin.close())
    await until('node 2 leads', async () => {
      await run('leader elect --topics orders').catch(() => undefined)
      return (await admin.describeTopic('orders')).partitions[0].leader === 2
    })
    await run('topic create sentinel --replica-assignment 2 --config retention.ms=1')
    await run('produce sentinel', 'expires\n')
    await until('node 2 applies retention', async () => (await valuesOf(run, 'sentinel')).length === 0)
    t.strictSame(await valuesOf(run, 'orders'), preserved.records)
  },
)

for (const [when, shiftMs] of Object.entries({
  'eleven years ago': -4000 * dayMs,
  'with a clock that was ahead': 2 * dayMs,
}))
  t.test(`a secure cluster that was created ${when} gets valid certificates`, async (t) => {
    const dir = `secure${shiftMs}`
    const [then, now] = [commandsAt(shiftMs, dir), commandsAt(0, dir)]
    t.teardown(() => now('down --wipe --grace 1'))
    // OpenSSL reads the real clock, so no client could connect to this cluster.
    for (const command of ['up --secure --nodes 1 --port 0 --no-wait', 'down --grace 1']) await then(command)
    await now('up')
    await now('topic create orders')
    t.equal(
      (await now(`topic list --command-config ${join(dir, 'security', 'app.properties')}`)).stdout.includes('orders'),
      true,
    )
  })
