/** Takes backups during transactions, compaction and node kills, and continues the application from each of them. */
import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { keepProcessAlive } from '../../../lib/common/system-deps.ts'
import { forEachLimited } from '../../../lib/io/concurrency.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { applyTransfer, banks, readBalances, runBank } from './bank.ts'
import { startSeaweed, withoutSeaweed } from './seaweed.ts'
import { compacted, fill, json, newLocation, recordsOf, run, start } from './support.ts'

t.teardown(keepProcessAlive())

const random = seeded(chooseSeed())
const backups = rounds(4)
const positionOf = async (admin: Admin, bank: number) =>
  (await admin.listGroupOffsets(`bank-${bank}`))[0]?.nextOffset ?? 0

async function takeBackups(t: Test, location: string, env = {}) {
  const set = { 'log.cleaner.backoff.ms': '200', 'group.initial.rebalance.delay.ms': '0' }
  const cluster = await startCluster({ set })
  t.teardown(() => cluster.end())
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
  for (const bank of banks) await admin.createTopic(`transfers-${bank}`, { partitions: 1, replicationFactor: 3 })
  await admin.createTopic('receipts', { partitions: 3, replicationFactor: 3 })
  await admin.createTopic('balances', {
    partitions: 3,
    replicationFactor: 3,
    configs: { ...compacted, 'segment.ms': '200', 'delete.retention.ms': '2000' },
  })
  const stop = new AbortController()
  const feed = async (bank: number) => {
    const account = () => `${bank}-${random.below(20)}`
    for (let id = 0; !stop.signal.aborted; id++) {
      await producer.send(`transfers-${bank}`, {
        value: JSON.stringify({ id, from: account(), to: account(), amount: 1 + random.below(100) }),
      })
      await until(
        'the bank keeps up',
        async () => stop.signal.aborted || id - (await positionOf(admin, bank)) < 8,
        120_000,
      )
    }
  }
  const running = Promise.all(banks.flatMap((bank) => [feed(bank), runBank(bootstrapServers, bank, stop.signal)]))
  const progress = async (count: number) => {
    const before = await positionOf(admin, 0)
    await until('transfers are committed', async () => (await positionOf(admin, 0)) >= before + count, 120_000)
  }
  const pauses = []
  let hasCompacted = false
  for (let i = 0; i < backups; i++) {
    await progress(20)
    hasCompacted ||= cluster.nodes.some(({ log }) => /"partition":"balances.*log compacted/.test(log))
    const node = cluster.nodes[random.below(3)]
    const restarted =
      i % 2 === 1 &&
      progress(random.below(6))
        .then(() => node.kill())
        .then(() => node.start())
    pauses.push((await json(`backup ${location} -b ${bootstrapServers} --timeout 90`, env)).commitPauseMs)
    await restarted
  }
  stop.abort()
  await running
  await Promise.all([admin.close(), producer.close()])
  await cluster.end()
  t.ok(hasCompacted || backups === 1, 'the balances were compacted')
  t.comment(`pauses of commits in ms: ${pauses.join(', ')}`)
}

async function checkBackup(t: Test, restore: string, env = {}) {
  const target = await start(t)
  await target.json(restore, env)
  const inputs = []
  for (const bank of banks) inputs.push((await target.records(`transfers-${bank}`)).map(({ value }) => value))
  const check = async (when: string) => {
    const positions = await Promise.all(banks.map((bank) => positionOf(target.admin, bank)))
    const consumed = banks.flatMap((bank) => inputs[bank].slice(0, positions[bank]))
    const expected = new Map()
    for (const value of consumed) applyTransfer(expected, value)
    t.ok(consumed.length >= 20)
    t.strictSame(await readBalances(target.client), expected, `the balances ${when}`)
    t.strictSame(
      (await target.records('receipts')).map(({ value }) => value).sort(),
      consumed.sort(),
      `the receipts ${when}`,
    )
  }
  await check('match the offsets')
  const stop = new AbortController()
  const running = Promise.all(banks.map((bank) => runBank(target.cluster.bootstrap, bank, stop.signal)))
  for (const bank of banks)
    await until('the bank has finished', async () => (await positionOf(target.admin, bank)) === inputs[bank].length)
  stop.abort()
  await running
  await check('include each transfer once')
}

async function checkBackups(t: Test, location: string, env = {}) {
  await takeBackups(t, location, env)
  for (let id = 1; id <= backups; id++) {
    await json(`backup prune ${location} --keep ${backups - id + 1}`, env)
    await t.test(`backup ${id} with SEED=${random.seed}`, (t) =>
      checkBackup(t, `restore ${location} --backup ${id}`, env),
    )
  }
}

t.test('in a folder', async (t) => checkBackups(t, await newLocation(t)))

t.test('in S3', { skip: withoutSeaweed }, async (t) => {
  const server = await startSeaweed(t)
  const { env, bucket } = server
  await checkBackups(t, 's3://backups/bank', env)

  const location = 's3://backups/a+b?/ü/'
  const node = await start(t, { topics: { a: { partitions: 1 } } })
  await fill(node.producer, 'a', 120)
  const backup = node.run(`backup ${location} --timeout 120`, env)
  await until('the backup has begun', () => bucket.first('a+b?/ü/locks/'))
  await server.kill()
  await server.start()
  assertMatch(
    t,
    await backup,
    { code: 0, out: containing('Retrying for up to 120 s') },
    'a backup outlasts a killed server',
  )

  // These names sort first, so the backup's own objects are on the second page of a listing.
  const unused = Array.from({ length: 1010 }, (_, i) => `a+b?/ü/data/${String(i).padStart(32, '0')}`)
  await forEachLimited(unused, 8, async (name) => void (await bucket.put(name, 'x')))
  t.equal((await node.json(`backup ${location}`, env)).copiedBytes, 0)
  t.equal((await json(`backup prune ${location} --keep 1`, env)).objects, 1010)
  await node.json(`restore ${location} --rename a=b`, env)
  t.strictSame(await node.records('b'), await node.records('a'))

  t.strictSame((await json(`backup verify ${location}`, env)).intact, [2])
  const { Key: key, Size: size } = await bucket.first('a+b?/ü/data/')
  await bucket.put(key, Buffer.alloc(size))
  assertMatch(t, await node.run(`restore ${location} --rename a=c`, env), {
    code: 1,
    out: containing(`${key.slice(7)} in ${location} is corrupt`),
  })
  await bucket.remove(key)
  assertMatch(t, await run(`backup verify ${location}`, env), { code: 1, out: containing(`${key.slice(7)}  missing`) })
  assertMatch(t, await run(`backup list ${location}`, { ...env, AWS_SECRET_ACCESS_KEY: 'wrong' }), {
    code: 4,
    out: containing('SignatureDoesNotMatch'),
  })
  assertMatch(t, await run('backup list s3://other', env), { code: 5, out: containing('NoSuchBucket') })
})

t.test('a restore writes each record once although its leader is killed', async (t) => {
  const [source, location] = [await start(t, { nodes: 3, topics: { a: { partitions: 1 } } }), await newLocation(t)]
  await fill(source.producer, 'a', 120)
  await source.json(`backup ${location}`)
  const cluster = await startCluster({})
  t.teardown(() => cluster.end())
  const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  const client = openCluster({ bootstrapServers })
  t.teardown(() => client.close())

  const restored = json(`restore ${location} -b ${bootstrapServers}`)
  const stored = (node) => readdirSync(node.dataDir, { recursive: true }).some((name) => name.includes('a-0'))
  await until('the restore has begun', () => cluster.nodes.some(stored))
  await cluster.node((await client.topic('a')).partitions[0].leader).kill()
  t.equal(await Promise.race([restored, Promise.resolve('running')]), 'running')
  await restored
  const digest = (records) => createHash('sha256').update(JSON.stringify(records)).digest('hex')
  t.equal(digest(await recordsOf(client, 'a')), digest(await source.records('a')))
})
