/** Tests the SQL sink with SQLite, and with PostgreSQL and MariaDB if they are installed. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { type Database, openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import type { Data, Schema, Sink, SinkRecord } from '../../../lib/tools/connect/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { openSink } from './open-sink.ts'

const folder = await temporaryFolder()
t.teardown(() => removeFolder(folder))

const rejected: string[] = []

function open(url: string, config: Readonly<Record<string, string>>): Promise<Sink> {
  const settings = { 'connection.url': url, 'auto.create': 'true', 'auto.evolve': 'true', ...config }
  return openSink(sqlSink, settings, {
    reject: (record, reason) => {
      rejected.push(`${record.offset}: ${reason.message}`)
      return Promise.resolve()
    },
  })
}

let next = 0
function record(topic: string, key: Data, value: Data, schema?: Schema): SinkRecord {
  return { topic, partition: 0, offset: next++, timestamp: 0, key: { data: key }, value: { data: value, schema } }
}

async function write(sink: Sink, ...records: readonly SinkRecord[]): Promise<void> {
  const [from = 0, to = 0] = [records[0]?.offset, (records.at(-1)?.offset ?? 0) + 1]
  await sink.write(records, [{ topic: records[0]?.topic ?? '', partition: 0, from, to }])
}

/** Returns rows as text, because the drivers return different types. */
async function rowsOf(database: Database, sql: string): Promise<readonly string[]> {
  const { rows } = await database.run(sql)
  return rows.map((row) =>
    Object.values(row)
      .map((value) =>
        value instanceof Date
          ? value.toISOString()
          : typeof value === 'object'
            ? JSON.stringify(value)
            : String(value as string),
      )
      .join('|'),
  )
}

function testSink(t: Test, url: string): void {
  t.test('creates tables and columns from schemaless JSON', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const sink = await open(url, {})
    await write(
      sink,
      record('events', null, { id: 1, note: "it's; drop table events --" }),
      record('events', null, { id: 2, note: null }),
    )
    await write(sink, record('events', null, { id: 3, 'odd "`name': true, amount: 5 }))
    await write(sink, record('events', null, { id: 4, amount: 5.5 }))
    t.strictSame(await rowsOf(database, 'select id, note, cast(amount as float) from events order by id'), [
      "1|it's; drop table events --|null",
      '2|null|null',
      '3|null|5',
      '4|null|5.5',
    ])
    await sink.close?.()
    await database.close()
  })

  t.test('upserts and deletes rows by key, including within one write', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const config = { 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'pk.fields': 'id', 'delete.enabled': 'true' }
    const sink = await open(url, config)
    await write(
      sink,
      record('people', 'a', { name: 'Ada', age: 36 }),
      record('people', 'b', { name: 'Bob', age: 5 }),
      record('people', 'b', null),
      record('people', 'c', { name: 'Cyd', age: 7 }),
      record('people', 'c', null),
      record('people', 'c', { name: 'Cleo' }),
      record('people', 'a', { age: 37 }),
    )
    t.strictSame(await rowsOf(database, 'select id, name, age from people order by id'), ['a|Ada|37', 'c|Cleo|null'])
    await write(sink, record('people', 'a', null), record('people', 'c', { name: null }))
    t.strictSame(await rowsOf(database, 'select id, name, age from people order by id'), ['c|null|null'])
    await sink.close?.()
    await database.close()
  })

  t.test('rejects only the bad records of a batch', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const sink = await open(url, { 'pk.mode': 'record_value', 'pk.fields': 'id' })
    rejected.length = 0
    const records = Array.from({ length: 40 }, (_, index) => record('alone', null, { id: index === 17 ? 3 : index }))
    await write(sink, ...records, record('alone', null, 'text'))
    t.equal(rejected.length, 2, rejected.join('\n'))
    t.ok(rejected.some((reason) => reason.startsWith(`${records[17]?.offset}: `)))
    t.strictSame(await rowsOf(database, 'select count(*) as n from alone'), ['39'])
    await sink.close?.()
    await database.close()
  })

  t.test('fences a task whose partition has been reassigned to another task', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const [old, successor] = [await open(url, {}), await open(url, {})]
    const partitions = [{ topic: 'once', partition: 0 }]
    t.strictSame(await old.progress?.(partitions), [])
    await write(old, record('once', null, { id: 1 }))
    const [stored] = (await successor.progress?.(partitions)) ?? []
    t.equal(stored?.to, next)
    await write(successor, record('once', null, { id: 2 }))
    await assertRejects(t, write(old, record('once', null, { id: 2 })), /Another task is writing once\/0/)
    t.strictSame(await rowsOf(database, 'select id from once order by id'), ['1', '2'])
    for (const resource of [old, successor, database]) await resource.close?.()
  })
}

function testColumns(t: Test, url: string): void {
  t.test('derives column types from schemas', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const sink = await open(url, { 'table.name.format': 'typed' })
    const fields = [
      { field: 'id', type: 'int32' },
      { field: 'price', type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } },
      { field: 'at', type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
      { field: 'day', type: 'int32', name: 'io.debezium.time.Date' },
      { field: 'big', type: 'int64' },
      { field: 'raw', type: 'bytes' },
      { field: 'tags', type: 'array', items: { type: 'string' } },
    ] as const
    const value = {
      id: 1,
      price: '12.50',
      at: 1_700_000_000_123_456,
      day: 19_675,
      big: 9_007_199_254_740_993n,
      raw: Buffer.from([0, 255]),
      tags: ['x', 'y'],
    }
    await write(sink, record('any', null, value, { type: 'struct', fields }))
    const { kind } = parseAddress(url)
    const text = kind === 'mysql' ? 'char' : 'text'
    if (kind === 'postgresql')
      t.strictSame(await rowsOf(database, 'select pg_typeof(tags) as type from typed'), ['text[]'])
    const names = ['at', 'day', 'big'].map((name) => `cast(${name} as ${text}) as ${name}`).join(', ')
    t.strictSame(await rowsOf(database, `select ${names} from typed`), [
      '2023-11-14 22:13:20.123456|2023-11-14|9007199254740993',
    ])
    t.strictSame(
      await rowsOf(database, 'select price * 2 = 25 as ok, tags from typed').then((rows) =>
        /^(true|1)\|\W*x\W+y\W*$/.test(rows[0] ?? ''),
      ),
      true,
    )
    await sink.close?.()
    await database.close()
  })

  t.test('converts schemaless JSON and arrays to the types of existing columns', async (t) => {
    const database = await openDatabase(parseAddress(url))
    const { kind } = database
    const [time, list] =
      kind === 'postgresql' ? ['timestamptz', 'text[]'] : [kind === 'mysql' ? 'datetime' : 'text', 'text']
    await database.run(`create table fitting (id int, at ${time}, day date, tags ${list})`)
    const sink = await open(url, {})
    const day = '2026-12-23T00:00:00.000Z'
    await write(
      sink,
      record('fitting', null, { id: 1, at: '2026-12-23T19:00:00.000Z', day, tags: ['a "b"', null] }),
      record('fitting', null, { id: 2, at: '2026-12-23T20:00:00+01:00', day, tags: [] }),
    )
    if (kind !== 'sqlite')
      t.strictSame(
        await rowsOf(database, "select id from fitting where at = '2026-12-23 19:00:00' and day = '2026-12-23'"),
        ['1', '2'],
      )
    if (kind === 'postgresql')
      t.strictSame(await rowsOf(database, 'select tags from fitting order by id'), ['["a \\"b\\"",null]', '[]'])
    rejected.length = 0
    await write(sink, record('fitting', null, { id: 3, at: 'soon' }))
    if (kind !== 'sqlite') assertMatch(t, rejected, [/soon.* column \S*at/])
    await sink.close?.()
    await database.close()
  })
}

const upsert = { 'insert.mode': 'upsert', 'pk.mode': 'record_key', 'pk.fields': 'id', 'auto.evolve': 'false' }

/** Tests with tables that the user has created. */
function testExistingTables(t: Test, url: string): void {
  const { kind } = parseAddress(url)

  t.test('skips an invalid record and names the column in the error', async (t) => {
    const database = await openDatabase(parseAddress(url))
    await database.run(`create table plain (id varchar(20) primary key, n int, name varchar(3), kind char(1) not null)`)
    const sink = await open(url, upsert)
    rejected.length = 0
    await write(
      sink,
      record('plain', 'a', { n: 1, kind: 'x' }),
      record('plain', 'b', { n: 1.5, kind: 'x' }),
      record('plain', 'c', { n: 2, kind: 'x', note: 'x' }),
      record('plain', 'd', { n: 2, kind: 'x', name: 'long' }),
      record('plain', 'e', { n: 2 }),
      record('plain', 'f', { n: 3, kind: 'x', note: null }),
    )
    assertMatch(t, rejected.join('\n'), /Column n .*: "1.5" is not an integer/)
    assertMatch(t, rejected.join('\n'), /has no column note: add it/)
    assertMatch(t, rejected.join('\n'), /Column name .*: longer than 3 characters/)
    t.equal(rejected.length, 4)
    t.strictSame(await rowsOf(database, 'select id, n from plain order by id'), ['a|1', 'f|3'])
    await database.run('alter table plain add note varchar(9)')
    await write(sink, record('plain', 'g', { n: 4, kind: 'x', note: 'new' }))
    t.strictSame(
      await rowsOf(database, "select note from plain where id = 'g'"),
      ['new'],
      'a column added later is used',
    )
    await sink.close?.()
    await database.close()
  })

  t.test('accepts a child row that arrives before the parent row that its foreign key references', async (t) => {
    const database = await openDatabase(parseAddress(url))
    await database.run('create table parents (id varchar(9) primary key)')
    await database.run(
      'create table children (id varchar(9) primary key, parent varchar(9), foreign key (parent) references parents (id))',
    )
    const sink = await open(url, upsert)
    const [child, orphan] = [record('children', 'a', { parent: 'p' }), record('children', 'b', { parent: 'q' })]
    await assertRejects(t, write(sink, orphan), {
      name: 'Error',
      message: /1 records cannot be written yet: .*foreign key/,
    })
    await write(sink, child, record('parents', 'p', { id: 'p' }))
    t.strictSame(await rowsOf(database, 'select * from children'), ['a|p'])
    await sink.close?.()
    await database.close()
  })

  t.test('uses the configured unit for all schemaless numbers that are written to a timestamp column', async (t) => {
    const database = await openDatabase(parseAddress(url))
    await database.run(`create table moments (id int, at ${kind === 'mysql' ? 'datetime' : 'timestamp'})`)
    const sink = await open(url, { 'auto.evolve': 'false', 'time.units': 'milliseconds' })
    const moments = ['1970-01-01 01:00:00', '2999-12-31 00:00:00', '2026-12-24 19:00:00', '9999-12-31 23:59:59']
    const rows = moments.map((text, id) => record('moments', null, { id, at: Date.parse(`${text}Z`) }))
    await write(sink, ...rows)
    const text = kind === 'mysql' ? 'char' : 'text'
    t.strictSame(await rowsOf(database, `select cast(at as ${text}) as at from moments order by id`), moments)
    await sink.close?.()
    await database.close()
  })
}

/** Tests of behaviour that is specific to one database. */
function testDialectDetails(t: Test, url: string): void {
  const { kind } = parseAddress(url)

  if (kind === 'postgresql')
    t.test('writes infinite, BC and far-future timestamps to PostgreSQL', async (t) => {
      const database = await openDatabase(parseAddress(url))
      await database.run('create table ages (id text primary key, at timestamp, zoned timestamptz, day date)')
      const sink = await open(url, upsert)
      const fields = [
        { field: 'at', type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
        { field: 'zoned', type: 'string', name: 'io.debezium.time.ZonedTimestamp' },
        { field: 'day', type: 'int32', name: 'io.debezium.time.Date' },
      ] as const
      const rows = {
        a: { at: 9_223_372_036_825_200_000n, zoned: '+292278994-08-16T23:00:00Z', day: 2_147_483_647 },
        b: { at: -9_223_372_036_832_400_000n, zoned: '-292275055-05-16T00:00:00Z', day: -2_147_483_648 },
        c: { at: 316_537_897_599_123_456n, zoned: '+12000-12-31T23:59:59Z', day: 3_664_000 },
        d: { at: -63_549_403_200_000_000n, zoned: '-0043-03-15T12:00:00Z', day: -735_525 },
      }
      await write(
        sink,
        ...Object.entries(rows).map(([id, data]) => record('ages', id, data, { type: 'struct', fields })),
      )
      t.strictSame(await rowsOf(database, 'select at::text, zoned::text, day::text from ages order by id'), [
        'infinity|infinity|infinity',
        '-infinity|-infinity|-infinity',
        '12000-09-08 01:46:39.123456|12000-12-31 23:59:59+00|12001-09-10',
        '0045-03-14 12:00:00 BC|0044-03-15 12:00:00+00 BC|0045-03-15 BC',
      ])
      await sink.close?.()
      await database.close()
    })

  if (kind === 'postgresql')
    t.test('uses lowercase names when identifiers are not quoted', async (t) => {
      const database = await openDatabase(parseAddress(url))
      await database.run('create table small (id text primary key, fullname text)')
      const sink = await open(url, { ...upsert, 'auto.evolve': 'true', 'quote.sql.identifiers': 'never' })
      await write(sink, record('small', 'a', { fullName: 'Ada' }))
      t.strictSame(await rowsOf(database, 'select * from small'), ['a|Ada'])
      await sink.close?.()
      await database.close()
    })

  if (kind === 'mysql')
    t.test("rejects characters that the column's character set cannot represent", async (t) => {
      const database = await openDatabase(parseAddress(url))
      await database.run('create table western (id varchar(20) primary key, note text) character set latin1')
      const sink = await open(url, { ...upsert, 'delete.enabled': 'true' })
      rejected.length = 0
      await write(sink, record('western', 'a', { note: 'é' }), record('western', 'b', { note: '🚀' }))
      assertMatch(t, rejected, [/column \S*note.*: alter table `western` convert to character set utf8mb4$/])
      await write(sink, record('western', '🚀', null), record('western', 'ключ', null))
      t.equal(rejected.length, 1, 'deleting a key that cannot exist is not an error')
      t.strictSame(await rowsOf(database, 'select * from western'), ['a|é'])
      await sink.close?.()
      await database.close()
    })

  if (kind === 'mysql')
    t.test('never overwrites or deletes a row whose key is equal only under the collation', async (t) => {
      const database = await openDatabase(parseAddress(url))
      await database.run(
        'create table loose (id varchar(20) collate utf8mb4_general_ci primary key, said text) charset utf8mb4',
      )
      const sink = await open(url, { ...upsert, 'delete.enabled': 'true' })
      await write(sink, record('loose', 'ab', { said: 'small' }))
      await assertRejects(
        t,
        write(sink, record('loose', 'AB', { said: 'large' })),
        /a key that the collation treats as equal/,
      )
      await write(sink, record('loose', 'AB', null))
      t.strictSame(await rowsOf(database, 'select * from loose'), ['ab|small'])
      await sink.close?.()
      await database.close()
    })

  if (kind === 'mysql')
    t.test('keeps statements within max_allowed_packet', async (t) => {
      const database = await openDatabase(parseAddress(url))
      await database.run('set global max_allowed_packet = 1048576')
      const sink = await open(url, {})
      rejected.length = 0
      const records = Array.from({ length: 300 }, (_, id) => record('wide', null, { id, text: 'ü'.repeat(5000) }))
      await write(sink, ...records, record('wide', null, { id: 300, text: 'x'.repeat(1_100_000) }))
      assertMatch(t, rejected, [/exceeds the server's limit of \d+ bytes/])
      t.strictSame(await rowsOf(database, 'select count(*) as n from wide'), ['300'])
      await sink.close?.()
      await database.run('set global max_allowed_packet = 16777216')
      await database.close()
    })
}

/** Scenarios reported for other JDBC sinks. */
function testSituations(t: Test, url: string): void {
  const { kind } = parseAddress(url)

  if (kind === 'postgresql')
    t.test('reconnects when a failover leaves it connected to a read-only server', async (t) => {
      const database = await openDatabase(parseAddress(url))
      const sink = await open(url, {})
      await write(sink, record('failover', null, { id: 1 }))
      await database.run('alter role postgres set default_transaction_read_only = off')
      await database.run('alter system set default_transaction_read_only = on')
      await database.run('select pg_reload_conf()')
      await until('the server is read-only', async () => {
        const { rows } = await database.run('show transaction_read_only')
        return rows[0]?.['transaction_read_only'] === 'on'
      })
      const late = record('failover', null, { id: 2 })
      await assertRejects(t, write(sink, late), { name: 'RetryError', message: /read-only transaction/ })
      await write(sink, late)
      await database.close()
      const next = await openDatabase(parseAddress(url))
      t.strictSame(await rowsOf(next, 'select id from failover order by id'), ['1', '2'])
      await next.run('alter system reset default_transaction_read_only')
      await next.run('select pg_reload_conf()')
      await sink.close?.()
      await next.close()
    })

  if (kind === 'postgresql')
    t.test('sends no startup options that a connection pooler would reject', async (t) => {
      const pooler = createServer().listen(0, '127.0.0.1')
      await once(pooler, 'listening')
      const { port } = pooler.address() as AddressInfo
      const connecting = openDatabase(parseAddress(`postgresql://shop@127.0.0.1:${port}/shop?sslmode=disable`)).catch(
        String,
      )
      const [socket] = (await once(pooler, 'connection')) as [Socket]
      const [startup] = (await once(socket, 'data')) as [Buffer]
      const names = startup
        .toString('latin1', 8)
        .split('\0')
        .filter((_, index) => index % 2 === 0)
      t.strictSame(names.filter(Boolean).sort(), ['application_name', 'client_encoding', 'database', 'user'])
      socket.destroy()
      await connecting
      pooler.close()
    })

  t.test('connects to a server without TLS only if the mode allows that', async (t) => {
    const [prefer, require] = kind === 'postgresql' ? ['prefer', 'require'] : ['PREFERRED', 'REQUIRED']
    const database = await openDatabase(parseAddress(`${url}&sslMode=${prefer}`))
    t.strictSame(await rowsOf(database, 'select 1 as one'), ['1'])
    await database.close()
    await assertRejects(t, openDatabase(parseAddress(`${url}&sslMode=${require}`)), /[Ss]erver does not support/)
  })

  t.test("handles identifiers that exceed the database's length limit", async (t) => {
    const database = await openDatabase(parseAddress(url))
    const sink = await open(url, { 'errors.tolerance': 'all' })
    rejected.length = 0
    const long = 'customer.address.'.repeat(4)
    await write(sink, record('long', null, { id: 1 }), record('long', null, { id: 2, [`${long}city`]: 'Paris' }))
    await write(sink, record('long', null, { id: 3, [`${long}city`]: 'Rome' }))
    await write(sink, record('long', null, { id: 4, [`${long}city`]: 'Rome', [`${long}zip`]: '00118' }))
    const isCut = kind === 'postgresql'
    assertMatch(t, rejected, isCut ? [/Several fields map to column/] : Array(3).fill(/is too long for MySQL/))
    const cities = isCut ? `"${long.slice(0, 63)}"` : 'null'
    t.strictSame(
      await rowsOf(
        database,
        `select id, ${cities} as city from \`long\` order by id`.replaceAll('`', isCut ? '"' : '`'),
      ),
      isCut ? ['1|null', '2|Paris', '3|Rome'] : ['1|null'],
    )
    await sink.close?.()
    await database.close()
  })
}

const servers = { PostgreSQL: await startPostgres(), MariaDB: await startMariadb() }
t.teardown(async () => {
  for (const server of Object.values(servers)) await server?.stop()
})

t.test('writes to SQLite', (t) => {
  const url = `jdbc:sqlite:${join(folder, 'test.db')}`
  testSink(t, url)
  testColumns(t, url)
  t.end()
})

const withoutPostgres = servers.PostgreSQL === undefined && 'PostgreSQL is not installed'

t.test('tasks that start concurrently all store their offsets', { skip: withoutPostgres }, async (t) => {
  for (let round = 0; round < 5; round++) {
    const config = { 'offsets.table': `offsets_${round}` }
    const sinks = await Promise.all(Array.from({ length: 8 }, () => open(servers.PostgreSQL?.url ?? '', config)))
    t.ok(sinks.every(({ progress }) => progress !== undefined))
    for (const sink of sinks) await sink.close?.()
  }
})

for (const [name, server] of Object.entries(servers))
  t.test(`writes to ${name}`, { skip: server === undefined && `${name} is not installed` }, (t) => {
    testSink(t, server?.url ?? '')
    testColumns(t, server?.url ?? '')
    testExistingTables(t, server?.url ?? '')
    testDialectDetails(t, server?.url ?? '')
    testSituations(t, server?.url ?? '')
    t.test('enables TCP keepalive to detect a dead server quickly', async (t) => {
      const database = await server?.connect()
      const port = server?.port.toString(16).toUpperCase().padStart(4, '0')
      const sockets = await readFile('/proc/net/tcp', 'utf8').catch(() => '')
      const timers = [...sockets.matchAll(new RegExp(`:${port} 01 \\S+ 02:(\\S+)`, 'g'))].map(([, ticks]) => ticks)
      for (const ticks of timers) t.ok(parseInt(ticks ?? '', 16) <= 1000, 'keepalive probes start within ten seconds')
      await database?.close()
    })
    t.end()
  })
