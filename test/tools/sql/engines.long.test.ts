/** Tests `--duckdb`, the memory limit, live joins and `.sql` files through the command line. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { Admin } from '../../../lib/client/api/admin.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { schemaCodec } from '../../../lib/client/api/schema-codec.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { runChild, startChild } from '../../support/children.ts'
import { runCommand } from '../../support/commands.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

const cluster = await createCluster({
  topics: { 'shop.items-1m': {}, numbers: {}, ledger: {}, accounts: {}, orders: {}, payments: {} },
})
const folder = await temporaryFolder()
const client = { bootstrapServers: cluster.bootstrap }
const [producer, admin] = [new Producer(client), new Admin(client)]
t.teardown(async () => {
  await Promise.all([producer.close(), admin.close()])
  await Promise.all([cluster.stop(), removeFolder(folder)])
})
const env = { SAMSA_BOOTSTRAP: cluster.bootstrap }
async function samsa(...args: readonly string[]) {
  // `stream run` disconnects from its parent, so it cannot share a process with other commands.
  const { code, stdout, stderr } = await (args[1] === 'run'
    ? runChild(process.execPath, [program, ...args], { cwd: folder, env: { ...process.env, ...env } })
    : runCommand(args, { cwd: folder, env }))
  return { code, stdout, stderr }
}
const begin = (...args: readonly string[]) =>
  startChild(process.execPath, [program, ...args], { cwd: folder, env: { ...process.env, ...env } })

t.test('DuckDB reads all values with their types, or warns', async (t) => {
  const values = [
    '{"n":1,"code":9,"big":9007199254740993,"at":"2026-01-01T01:00:00+01:00","mixed":1,"id":1}',
    '\uFEFF{"n":1.4,"code":"10","big":123456789012345678901,"at":"2026-01-01 00:00:00.000001","mixed":"x","ID":2}',
    '{"n":5}',
    null,
  ]
  const old = Date.now() - 7_200_000
  await producer.send(
    'shop.items-1m',
    values.map((value, index) => ({
      key: Buffer.from([200 + Math.min(index, 2)]),
      value,
      ...(index === 1 && { timestamp: old }),
    })),
  )
  const duck = (query: string, ...flags: readonly string[]) => samsa('sql', '--duckdb', query, ...flags)
  t.strictSame(
    await duck(
      `with t as (from table shop.items-1m) select sum(n) n, max(code) c, sum(big) b, max("at") a, count(distinct _key) k, 'from table x[0] 1m' s from t`,
    ),
    {
      code: 0,
      stdout:
        '{"n":2.4,"c":10,"b":"123465796211600419894","a":"2026-01-01T00:00:00.000001Z","k":2,"s":"from table x[0] 1m"}\n',
      stderr: '',
    },
  )
  assertMatch(t, await duck('select max(mixed) m, max(id) a, max(ID_1) b from shop.items-1m'), {
    stdout: '{"m":"x","a":1,"b":2}\n',
    stderr: /"mixed" .* read as text[^]*"ID" .* named "ID_1"/,
  })
  assertMatch(t, await duck('select sum(n) n from shop.items-1m', '--since', '1h'), { stdout: '{"n":6}\n' })
  const [secret, copy] = [join(folder, 'secret.csv'), join(folder, 'copy.csv')]
  await writeFile(secret, 'a\n1\n')
  for (const [query, code, stderr] of [
    [`select * from read_text('${secret}')`, 2, /disabled/],
    [`copy (select 1) to '${copy}'`, 2, /one "select"/],
    ['select 1; select 2', 2, /one "select"/],
    ['select items[0] from orders', 2, /first element/],
    ['select 10m', 2, /interval/],
    ['select * from odrers', 5, /Did you mean "orders"/],
    ["select 'x'::int", 1, /Conversion Error/],
  ] as const)
    assertMatch(t, await duck(query), { code, stdout: '', stderr }, query)
  t.notOk(existsSync(copy))
  assertMatch(t, await samsa('sql', 'select * from (select 1)'), { code: 2, stderr: /not supported[^]*--duckdb/ })
})

t.test('the built-in engine stops at its memory limit with advice', async (t) => {
  await producer.send(
    'numbers',
    Array.from({ length: 3000 }, (_, n) => ({ key: 'k', value: `{"n":${n}}` })),
  )
  const query = 'select count(*) from numbers a join numbers b on a._key = b._key group by a.n, b.n'
  for (const ending of ['', ' emit changes'])
    assertMatch(
      t,
      await runChild(process.execPath, [
        '--max-old-space-size=80',
        program,
        'sql',
        query + ending,
        '--bootstrap',
        cluster.bootstrap,
      ]),
      { code: 1, stdout: '', stderr: /memory limit of 64 MiB[^]*--duckdb/ },
    )
})

t.test('--follow joins records that arrive after its start', async (t) => {
  await producer.send('orders', [{ value: '{"id":1}' }, { value: '{"id":2}' }])
  await producer.send('payments', { value: '{"order_id":1}' })
  const child = await begin(
    'sql',
    'select id from orders join payments p on id = p.order_id within 1h emit changes limit 2',
  )
  await until('the stored pair is printed', () => child.stdout() !== '' || child.ending())
  await producer.send('payments', { value: '{"order_id":2}' })
  t.strictSame([(await child.ended).code, child.stdout(), child.stderr()], [0, '{"id":1}\n{"id":2}\n', ''])
})

t.test('a mistake in a file is reported before anything is created', async (t) => {
  const before = await admin.listTopics()
  for (const [select, code, stderr] of [
    ['select now() from orders', 2, /bad\.sql, line 3, column 8: /],
    ['select * from odrers', 5, /bad\.sql, line 3, column 15: topic "odrers"/],
  ] as const) {
    await writeFile(
      join(folder, 'bad.sql'),
      `\uFEFFcreate table a as select count(*) from orders;\r\ncreate stream b as\r\n${select}`,
      'utf16le',
    )
    assertMatch(t, await samsa('stream', 'run', 'bad.sql'), { code, stderr })
  }
  t.strictSame(await admin.listTopics(), before)
})

t.test('all engines join Avro with Protobuf exactly', async (t) => {
  const amount = { type: 'bytes', logicalType: 'decimal', precision: 24, scale: 2 }
  const fields = Object.entries({
    account: 'long',
    amount,
    booked: { type: 'long', logicalType: 'timestamp-micros' },
  }).map(([name, type]) => ({ name, type }))
  const entry = await schemaCodec({
    ...client,
    subject: 'ledger-value',
    schema: { type: 'record', name: 'Entry', fields },
  })
  const key = await schemaCodec({ ...client, subject: 'accounts-key', schema: '"long"' })
  const row = await schemaCodec({
    ...client,
    subject: 'accounts-value',
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message A { int64 owner = 1; }',
  })
  await producer.send('accounts', { key: key.encode(7), value: row.encode({ owner: '9007199254740993' }) })
  for (const micros of [1, 2])
    await producer.send('ledger', {
      value: entry.encode({ account: 7, amount: '9000000000000000.11', booked: `2026-01-01T00:00:00.00000${micros}Z` }),
    })
  const select =
    'select a.owner, sum(amount) as total, max(booked) as newest from ledger join table accounts a on account = a._key group by 1'
  const stdout = '{"owner":"9007199254740993","total":"18000000000000000.22","newest":"2026-01-01T00:00:00.000002Z"}\n'
  for (const flags of [[], ['--duckdb']])
    t.strictSame(await samsa('sql', select, ...flags), { code: 0, stdout, stderr: '' })
  await writeFile(
    join(folder, 'bank.sql'),
    `create table balances as ${select}; create stream copy as select * from ledger`,
  )
  const child = await begin('stream', 'run', 'bank.sql', '--only', 'balances')
  t.teardown(() => void child.process.kill('SIGKILL'))
  await until('the query runs', () => child.stderr() !== '')
  await samsa('sql', 'select * from balances limit 2 emit changes')
  child.process.kill('SIGTERM')
  t.equal((await child.ended).code, 0, child.stderr())
  assertMatch(t, await samsa('sql', 'select * from table balances where _key = 9007199254740993'), { stdout })
  assertMatch(t, await samsa('topic', 'describe', 'balances'), { stdout: /compact/ })
  t.notOk((await admin.listTopics()).includes('copy'))
  for (const command of ['describe', 'reset'])
    assertMatch(t, await samsa('stream', command, 'bank.sql', '--json'), {
      code: 0,
      stdout: /"program": ?"balances"[^]*"program": ?"copy"/,
    })
})
