/** Tests backups and restores that are interrupted, run concurrently, or find corrupt objects. */
import { readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import FakeTimers from '@sinonjs/fake-timers'
import t from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Producer } from '../../../lib/client/index.ts'
import { errorName } from '../../../lib/common/errors.ts'
import { Backups } from '../../../lib/node/broker/backup/backups.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { backupCut, cutSteps } from '../../../lib/protocol/schemas/10040-backup-cut.ts'
import { restoreRecords } from '../../../lib/protocol/schemas/10043-restore-records.ts'
import { Cutter } from '../../../lib/tools/backup/cut.ts'
import { checkpointName, extentsOf } from '../../../lib/tools/backup/manifest.ts'
import { assertMatch, assertRejects, assertThrows, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { backUp, compacted, fill, frequentCleanup, json, newLocation, rangesOf, run, start } from './support.ts'

const topics = { a: { partitions: 1 } }
const unadvertised = { unadvertised: true }

t.test('a backup and a restore both resume, and a corrupt object is never restored', async (t) => {
  const [node, location] = await Promise.all([start(t, { topics }), newLocation(t)])
  await fill(node.producer, 'a', 20)
  let objects = 0
  const failSecond = (name) => name.startsWith('data/') && ++objects === 2 && Promise.reject(new Error('disk full'))
  await assertRejects(t, backUp(node.client, location, failSecond, 0), { message: 'disk full' })
  t.strictSame(await json(`backup list ${location}`), [])
  const { manifest, copiedBytes } = await backUp(node.client, location)
  const [first, second] = extentsOf(manifest)
  t.strictSame([copiedBytes, first.records, second.records], [second.bytes, 18, 2])

  const path = join(location, second.object)
  const intact = await readFile(path)
  // The checksum of a batch does not cover its offset.
  const changed = Buffer.from(intact).fill(99, 7, 8)
  for (const [fault, bytes] of Object.entries({
    missing: undefined,
    truncated: intact.subarray(1),
    corrupt: changed,
  })) {
    await (bytes === undefined ? rm(path) : writeFile(path, bytes))
    const verified = await run(`backup verify ${location} --json`)
    t.strictSame(
      [verified.code, verified.json().faults],
      [1, [{ object: second.object, fault, partition: 'a/0', backups: [1] }]],
    )
    assertMatch(t, await node.run(`restore ${location} --rename a=b`), {
      code: 1,
      out: containing(`${second.object} in ${location} is ${fault}`),
    })
  }
  await assertRejects(t, node.producer.send('b', { value: 'x' }), { code: 'POLICY_VIOLATION' })
  t.strictSame((await backUp(node.client, await newLocation(t))).warnings, [
    'topic "b" is left out, because its restore has not finished.',
  ])
  await writeFile(path, intact)
  await node.json(`restore ${location} --rename a=b`)
  t.strictSame(await node.records('b'), await node.records('a'))

  await rm(path)
  assertMatch(t, await run(`backup prune ${location} --keep 1`), { code: 1, out: containing('Nothing was deleted.') })
  t.strictSame((await backUp(node.client, location)).warnings, [`${second.object} is missing, so a/0 is copied again.`])
  t.strictSame((await run(`backup verify ${location} --json`)).json().intact, [2])
})

t.test('a backup takes new offsets if records or leaders disappear while it copies', async (t) => {
  const node = await start(t, { nodes: 3, topics })
  await fill(node.producer, 'a', 10)
  const changes = {
    deleted: () => node.admin.deleteRecords({ topic: 'a', partition: 0, nextOffset: 5 }),
    killed: () => node.cluster.chaos('kill', 'leader:a/0'),
  }
  for (const [name, change] of Object.entries(changes)) {
    const location = await newLocation(t)
    let changing
    const { warnings } = await backUp(
      node.client,
      location,
      (object) => object === checkpointName && (changing ??= change()),
      0,
    )
    assertMatch(t, warnings, [/continues with newer offsets/])
    await node.json(`restore ${location} --topic a --rename a=${name}`)
    t.strictSame(await node.records(name), await node.records('a'))
    await node.admin.deleteTopic(name)
  }
})

t.test('pruning keeps what the remaining backups need, and excludes a running backup', async (t) => {
  const [{ client, producer, admin }, location] = await Promise.all([start(t, { topics }), newLocation(t)])
  for (const nextOffset of [0, 0, 1]) {
    await fill(producer, 'a', 1)
    await admin.deleteRecords({ topic: 'a', partition: 0, nextOffset })
    await backUp(client, location)
  }
  await writeFile(join(location, 'data/notes.txt'), 'This file does not belong to a backup.')
  t.equal((await run(`backup prune ${location}`)).code, 2)
  assertMatch(t, await json(`backup prune ${location} --keep-within 1d`), { kept: [1, 2, 3], objects: 0 })
  assertMatch(t, await json(`backup prune ${location} --keep 1 --dry-run`), { deleted: [1, 2], objects: 1 })
  assertMatch(t, await json(`backup prune ${location} --keep 2`), { deleted: [1], objects: 0 })
  assertMatch(t, await json(`backup prune ${location} --keep 1`), { deleted: [2], objects: 1 })
  t.equal((await readdir(join(location, 'data'))).length, 3)

  await fill(producer, 'a', 1)
  const suspended = backUp(client, location, async (name) => {
    if (!name.startsWith('data/')) return
    assertMatch(t, await run(`backup prune ${location} --keep 1`), {
      code: 6,
      out: containing(`is locked by process ${process.pid}`),
    })
    for (const lock of await readdir(join(location, 'locks'))) await utimes(join(location, 'locks', lock), 0, 0)
    await json(`backup prune ${location} --keep 1`)
  })
  await assertRejects(t, suspended, { message: /has lost its lock/ })
  t.strictSame((await json(`backup verify ${location}`)).intact, [3])

  await writeFile(join(location, 'backups/000003.json.gz'), '{')
  for (const command of ['list', 'verify', 'prune --keep 1'])
    assertMatch(t, await run(`backup ${command} ${location}`), { code: 1, out: /000003\.json\.gz.* corrupt/ })
})

t.test('retention and compaction wait for a backup, but not for a dead one', async (t) => {
  const { client, admin, producer, address, values } = await start(t, { set: frequentCleanup })
  const create = async (name) => {
    await admin.createTopic(`${name}-log`, { partitions: 1 })
    await admin.createTopic(`${name}-table`, { partitions: 1, configs: compacted })
  }
  const cleaned = async (name) => {
    await producer.send(`${name}-log`, { value: 'x', timestamp: 1 })
    await producer.send(`${name}-table`, { key: 'k', value: 'x' })
    return [(await rangesOf(client, `${name}-log`))[0].from > 0, (await values(`${name}-table`))[0] !== '0=x']
  }
  await create('old')
  const other = openCluster(address)
  await new Cutter(other).take(30_000)
  await create('new')
  await until(
    'topics outside the cut are cleaned',
    async () => (await cleaned('old'), (await cleaned('new')).every(Boolean)),
  )
  t.strictSame(await cleaned('old'), [false, false])
  other.close()
  await until('cleanup resumes', async () => (await cleaned('old')).every(Boolean), 30_000)
})

t.test('a cut ends when its client is silent for a minute, or when the disk is full', async (t) => {
  const time = FakeTimers.createClock()
  const after = (ms, callback) => {
    const timer = time.setTimeout(callback, ms)
    return { cancel: () => time.clearTimeout(timer) }
  }
  const [logs, partition, { signal }] = [{ state: 'open' }, { config: {} }, new AbortController()]
  const backups = new Backups({ logs, clock: { after }, replicas: { all: () => [] } })
  backups.begin(signal).unread.set(partition, {})
  time.tick(59_999)
  backups.cutOf(signal)
  time.tick(59_999)
  t.equal(backups.suspendsCleanup(partition), true)
  time.tick(1)
  t.equal(backups.suspendsCleanup(partition), false)
  backups.begin(signal).unread.set(partition, {})
  logs.state = 'full'
  t.equal(backups.suspendsCleanup(partition), false)
  assertThrows(t, () => backups.cutOf(signal), { error: 'FETCH_SESSION_ID_NOT_FOUND' })
})

t.test('a pause delays commits until its time limit, and then invalidates the cut', async (t) => {
  const { client, address } = await start(t, { topics })
  await using producer = new Producer({ ...address, transactionalId: 'x' })
  const transaction = await producer.beginTransaction()
  await transaction.send('a', { value: 'x' })
  const connection = await client.anyBroker()
  const step = async (name) =>
    errorName(
      (await connection.request(backupCut, { step: cutSteps.indexOf(name), pauseLimitMs: 500 }, unadvertised))
        .errorCode,
    )
  await until('the coordinator is loaded', async () => (await step('begin')) === 'NONE')
  t.equal(await step('pause'), 'NONE')
  await transaction.commit()
  t.equal(await step('finish'), 'REQUEST_TIMED_OUT')
})

t.test('RestoreRecords accepts only valid batches for a reserved topic, and may be repeated', async (t) => {
  const { client, values } = await start(t, {
    topics: { ...topics, b: { partitions: 1, config: { 'samsa.restoring': 'r' } } },
  })
  const batch = (options = {}) => buildBatch([{ value: Buffer.from('x'), timestamp: 1 }], options)
  const valid = { topic: 'b', partition: 0, restoreId: 'r', timeoutMs: 30_000, previousEndOffset: 0, batches: batch() }
  for (const [change, expected] of [
    [{ topic: 'a' }, 'LEADER_NOT_AVAILABLE'],
    [{ topic: 'a', restoreId: '' }, 'LEADER_NOT_AVAILABLE'],
    [{ restoreId: 'other' }, 'LEADER_NOT_AVAILABLE'],
    [{ partition: 1 }, 'UNKNOWN_TOPIC_OR_PARTITION'],
    [{ previousEndOffset: 1 }, 'OFFSET_OUT_OF_RANGE'],
    [{ batches: batch().subarray(0, 65) }, 'INVALID_RECORD'],
    [{ batches: batch().fill(7, 65) }, 'INVALID_RECORD'],
    [{ batches: [batch(), batch()] }, 'INVALID_RECORD'],
    [{ batches: batch({ producerId: 1, producerEpoch: 0, baseSequence: 0 }) }, 'INVALID_RECORD'],
    [{ endOffset: 2 ** 52 }, 'INVALID_RECORD'],
    [{}, 'NONE'],
    [{}, 'NONE'],
    [{ batches: buildBatch([{ value: null }, { value: null }]) }, 'OFFSET_OUT_OF_RANGE'],
    [{ startOffset: 2 }, 'OFFSET_OUT_OF_RANGE'],
  ] as const) {
    const response = await (await client.anyBroker()).request(restoreRecords, { ...valid, ...change }, unadvertised)
    t.equal(errorName(response.errorCode), expected, Object.keys(change).join())
  }
  t.strictSame(await values('b'), ['0=x'])
})
