/** Tests on each database that a batch has the effect of its records applied singly, in order and without rounding. */
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { parseJson } from '../../../lib/values/json.ts'
import { OrderError, RetryError, type SinkRecord } from '../../../lib/tools/connect/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { openSink } from './open-sink.ts'

const [folder, postgres, mariadb] = await Promise.all([temporaryFolder(), startPostgres(), startMariadb()])
t.teardown(() => Promise.all([removeFolder(folder), postgres?.stop(), mariadb?.stop()]))

type Change = readonly [id: number, json: string]

async function scene(t: Test, url: string) {
  const database = await openDatabase(parseAddress(url))
  t.teardown(() => database.close())
  const { kind } = database
  return {
    kind,
    run: (sql: string) => database.run(sql),
    async read(table: string, columns: string, order = 'id'): Promise<readonly string[]> {
      const texts = columns
        .split(' ')
        .map((name) => `cast(${name} as ${kind === 'mysql' ? 'char' : 'text'}) as ${name}_text`)
      const { rows } = await database.run(`select ${texts.join()} from ${table} order by ${order}`)
      return rows.map((row) =>
        Object.values(row)
          .map((text) => String(text).replace(/\.0+$|(\.\d+?)0+$/, '$1'))
          .join(' '),
      )
    },
    /** Writes one batch as a task with `errors.tolerance=all` does. */
    async write(topic: string, config: object, changes: readonly Change[]) {
      const records = new Set(
        changes.map(
          ([id, json], offset) =>
            ({ topic, offset, key: { data: { id } }, value: { data: parseJson(json) } }) as SinkRecord,
        ),
      )
      const [rejected, warnings]: [number[], string[]] = [[], []]
      const reject = (record: SinkRecord) => void (records.delete(record), rejected.push(record.offset))
      const settings = {
        'connection.url': url,
        'insert.mode': 'upsert',
        'pk.mode': 'record_key',
        'offsets.table': '',
        ...config,
      }
      const sink = await openSink(sqlSink, settings, { reject, warn: (text) => warnings.push(text) })
      try {
        await sink.write([...records], [])
      } catch (error) {
        if (!(error instanceof OrderError)) throw error
        for (const record of error.reasons.keys()) reject(record)
        await sink.write([...records], [])
      } finally {
        await sink.close?.()
      }
      return { rejected, warnings }
    },
  }
}

/** Compares a random batch with plain SQL statements. With a trigger, the sequence of all writes must be equal too. */
async function testRandomBatches(t: Test, url: string): Promise<void> {
  const { kind, run, read, write } = await scene(t, url)
  const serial = { postgresql: 'serial', mysql: 'int auto_increment', sqlite: 'integer' }[kind]
  for (const table of ['batch_plain', 'single_plain', 'batch_audited', 'single_audited']) {
    await run(`create table ${table} (id int primary key, a bigint, b int check (b <> 0), c int default 7)`)
    await run(`create table ${table}_log (place ${serial} primary key, id int, b int)`)
    const body = `begin insert into ${table}_log (id, b) values (new.id, new.b); ${kind === 'postgresql' ? 'return new;' : ''} end`
    if (kind === 'postgresql') await run(`create function log_${table}() returns trigger language plpgsql as '${body}'`)
    for (const event of table.endsWith('audited') ? ['insert', 'update'] : [])
      await run(
        `create trigger ${table}_${event} after ${event} on ${table} for each row ${kind === 'postgresql' ? `execute function log_${table}()` : body}`,
      )
  }
  for (let seed = chooseSeed(); seed < chooseSeed() + rounds(2); seed++)
    for (const mode of ['insert', 'upsert', 'update'])
      for (const variant of ['plain', 'audited']) {
        const random = seeded(seed)
        const [batch, single] = [`batch_${variant}`, `single_${variant}`]
        for (const table of [batch, single])
          for (const sql of [
            `delete from ${table}`,
            `insert into ${table} (id) values (0), (1), (2), (3), (4), (5)`,
            `delete from ${table}_log`,
          ])
            await run(sql)
        const changes: Change[] = []
        for (let index = 1; index <= 50; index++) {
          const id = random.below(8)
          const values = {
            a: 2n ** 62n + BigInt(index),
            b: seed % 2 === 0 && random.below(5) === 0 ? 0 : index,
            c: random.pick([null, index]),
          }
          const names = random.below(12) === 0 ? [] : random.pick(['a', 'b', 'ab', 'bc', 'abc']).split('')
          changes.push([
            id,
            names.length === 0 ? 'null' : `{${names.map((name) => `"${name}":${values[name]}`).join()}}`,
          ])
          const exists = (await run(`select id from ${single} where id = ${id}`)).rows.length > 0
          const update = `update ${single} set ${names.map((name) => `${name} = ${values[name]}`).join()} where id = ${id}`
          const insert = `insert into ${single} (id, ${names.join()}) values (${id}, ${names.map((name) => String(values[name])).join()})`
          const sql = mode === 'update' || (mode === 'upsert' && exists) ? update : insert
          await run(names.length === 0 ? `delete from ${single} where id = ${id}` : sql).catch((error: Error) => {
            if (!/constraint|duplicate/i.test(error.message)) throw error
          })
        }
        await write(batch, { 'insert.mode': mode, 'delete.enabled': 'true' }, changes)
        const state = async (table: string) => ({
          rows: await read(table, 'id a b c'),
          log: await read(`${table}_log`, 'id b', 'place'),
        })
        t.strictSame(await state(batch), await state(single), `${mode}, ${variant}: ${repeatRoundCommand(seed)}`)
      }
}

async function testDigits(t: Test, url: string): Promise<void> {
  const { kind, run, read, write } = await scene(t, url)
  const evolve = { 'auto.create': 'true', 'auto.evolve': 'true' }
  await run('create table posts (id int primary key, author bigint not null default 5)')
  await write('posts', evolve, [[1, '{"author":1234567890123456789}']])
  const { rejected } = await write('posts', evolve, [
    [2, '{"author":1.5}'],
    [3, '{}'],
    [4, '{"author":null}'],
  ])
  t.strictSame(
    { rows: await read('posts', 'author'), rejected },
    { rows: ['1234567890123456789', '1.5', '5'], rejected: [2] },
  )
  const amount: Change = [1, '{"amount":1234.123456789012345678}']
  t.strictSame(await write('wallets', evolve, [amount]), { rejected: [], warnings: [] })
  t.strictSame(await read('wallets', 'amount'), ['1234.123456789012345678'])
  for (const [index, type] of ['numeric(10,2)', 'double precision', 'real'].entries()) {
    await run(`create table narrow${index} (id int primary key, amount ${type})`)
    assertMatch(t, (await write(`narrow${index}`, {}, [amount, [2, '{"amount":0.10}']])).warnings, [
      /^column amount .* rounds values/,
    ])
  }
  if (kind !== 'mysql') return
  await run('create table masks (id int primary key, mask bit(64))')
  await write('masks', {}, [[1, `{"mask":"1${'0'.repeat(62)}1"}`]])
  t.strictSame((await run('select hex(mask) as mask from masks')).rows[0]?.['mask'], '8000000000000001')
}

async function testReferences(t: Test, url: string): Promise<void> {
  const { kind, run, read, write } = await scene(t, url)
  await run('create table parcels (id int primary key)')
  await run('insert into parcels values (1)')
  const reference = `parcel int, foreign key (parcel) references parcels (id) ${kind === 'mysql' ? '' : 'deferrable initially deferred'}`
  await run(`create table labels (id int primary key, note int, ${reference})`)
  await run(`create table scans (note int, ${reference})`)
  const changes: Change[] = [
    [1, '{"parcel":9}'],
    [1, '{"note":1}'],
    [2, '{"parcel":1,"note":2}'],
  ]
  for (const [table, config] of Object.entries({ labels: {}, scans: { 'insert.mode': 'insert', 'pk.mode': 'none' } })) {
    const { rejected } = await write(table, config, changes)
    t.strictSame(
      { rejected, rows: await read(table, 'note parcel', 'note') },
      { rejected: [0], rows: ['1 null', '2 1'] },
      table,
    )
  }
}

async function testUnits(t: Test, url: string): Promise<void> {
  const { kind, run, read, write } = await scene(t, url)
  await run(`create table people (id int primary key, born ${kind === 'mysql' ? 'datetime' : 'timestamp'}, lap time)`)
  const changes: Change[] = [
    [1, '{"born":1641600000,"lap":70000000}'],
    [2, '{"born":486432000000}'],
  ]
  await assertRejects(t, write('people', {}, changes), { name: 'ConfigError', message: /Set time.units=lap:UNIT/ })
  assertMatch(t, (await write('people', {}, changes.slice(1))).warnings, [/time.units=born:milliseconds$/])
  t.strictSame(await write('people', { 'time.units': 'milliseconds,people.lap:microseconds' }, changes), {
    rejected: [],
    warnings: [],
  })
  t.strictSame(await read('people', 'born lap'), ['1970-01-20 00:00:00 00:01:10', '1985-06-01 00:00:00 null'])
}

/** Each trigger rejects the row with the id 2. The messages resemble those of other errors. */
async function testErrors(t: Test, url: string): Promise<void> {
  const { kind, run, read, write } = await scene(t, url)
  const raise = (code: string) => `raise exception using errcode = '${code}', message = 'MESSAGE'`
  const signal = (code: number) => `signal sqlstate '45000' set mysql_errno = ${code}, message_text = 'MESSAGE'`
  const errors = {
    postgresql: {
      skipped: [raise('P0001'), raise('22012')],
      retried: [raise('57014'), raise('55P03')],
      failed: [raise('XX000'), raise('2200H')],
    },
    mysql: { skipped: [signal(1644)], retried: [signal(1969), signal(1317), signal(3024)], failed: [signal(1105)] },
    sqlite: { skipped: ["select raise(abort, 'MESSAGE')"], failed: ['select abs(-9223372036854775807 - 1)'] },
  }[kind]
  const messages = ['account is locked', 'connection lost', 'no such table', 'ON CONFLICT clause does not match']
  let count = 0
  for (const [expected, statements] of Object.entries(errors))
    for (const statement of statements.flatMap((text) => messages.map((message) => text.replace('MESSAGE', message)))) {
      const table = `guarded${count++}`
      await run(`create table ${table} (id int primary key)`)
      const [trigger, body] = [
        `create trigger ${table} before insert on ${table} for each row`,
        `if new.id = 2 then ${statement}; end if;`,
      ]
      if (kind === 'postgresql')
        await run(`create function ${table}() returns trigger as $$ begin ${body} return new; end $$ language plpgsql`)
      const action = {
        postgresql: `execute function ${table}()`,
        mysql: `begin ${body} end`,
        sqlite: `when new.id = 2 begin ${statement}; end`,
      }
      await run(`${trigger} ${action[kind]}`)
      const outcome = await write(
        table,
        {},
        [1, 2, 3].map((id) => [id, '{}']),
      ).then(
        ({ rejected }) => (rejected.join() === '1' ? 'skipped' : rejected),
        (error) => (error instanceof RetryError ? 'retried' : 'failed'),
      )
      t.strictSame([outcome, await read(table, 'id')], [expected, expected === 'skipped' ? ['1', '3'] : []], statement)
    }
  const types = { postgresql: ['tsvector)', 'jsonpath)', 'tsquery)'], mysql: [], sqlite: ['integer) strict'] }[kind]
  for (const [index, type] of types.entries()) {
    await run(`create table typed${index} (id integer primary key, n ${type}`)
    t.strictSame((await write(`typed${index}`, {}, [[1, `{"n":"'x"}`]])).rejected, [0], type)
  }
}

async function testKeySpellings(t: Test, url: string): Promise<void> {
  const { run, read } = await scene(t, url)
  const long = (day: number) => `2026-12-0${day}T00:00:00.000Z`
  const short = (day: number) => `2026-12-0${day}`
  const record = (day: number, n: number | null) => ({
    key: { data: long(day) },
    namedKey: { data: { day: short(day) } },
    value: { data: n === null ? null : { day: short(day), n } },
  })
  const scenes = {
    old: [[long(1), long(2)], [`${long(1)} 5`, `${long(3)} 6`], 0],
    recent: [[short(1), short(2)], [`${short(1)} 5`, `${short(3)} 6`], 0],
    mixed: [[long(1), short(2)], [`${long(1)} 5`, `${short(3)} 6`], 0],
    fresh: [[], [`${short(1)} 5`, `${short(3)} 6`], 0],
    doubled: [[long(1), short(1)], [`${short(1)} 5`, `${long(1)} 0`, `${short(3)} 6`], 1],
  }
  for (const [topic, [stored, rows, warned]] of Object.entries(scenes)) {
    await run(`create table ${topic} (day varchar(30) primary key, n int)`)
    for (const key of stored) await run(`insert into ${topic} values ('${key}', 0)`)
    const warnings = []
    const config = {
      'connection.url': url,
      'insert.mode': 'upsert',
      'pk.mode': 'record_key',
      'pk.fields': 'day',
      'delete.enabled': 'true',
    }
    const sink = await openSink(sqlSink, config, { warn: (text) => warnings.push(text) })
    const records = [record(1, 5), record(2, null), record(3, 6)].map((own) => ({ ...own, topic }))
    await sink.write(records, []).finally(() => sink.close())
    t.strictSame([await read(topic, 'day n', 'day'), warnings.length], [rows, warned], topic)
  }
}

async function testWideKey(t: Test, url: string): Promise<void> {
  const { read } = await scene(t, url)
  const config = { 'connection.url': url, 'insert.mode': 'upsert', 'pk.mode': 'record_value', 'auto.create': 'true' }
  const sink = await openSink(sqlSink, config, {})
  const value = { data: { a: 'a', b: 'b', c: 'c', d: 'd', id: 1 } }
  await sink.write([{ topic: 'wide', key: { data: null }, value }], []).finally(() => sink.close())
  t.strictSame(await read('wide', 'a d'), ['a d'])
}

const urls = {
  SQLite: `jdbc:sqlite:${join(folder, 'test.db')}?foreign_keys=true&synchronous=off`,
  PostgreSQL: postgres?.url,
  MariaDB: mariadb?.url,
}
for (const [name, url] of Object.entries(urls))
  t.test(name, { skip: url === undefined && `${name} is not installed` }, async (t) => {
    await t.test('a batch equals single statements in each insert mode', (t) => testRandomBatches(t, url))
    await t.test('keeps every digit, or warns that a column rounds', (t) => testDigits(t, url))
    await t.test('rejects only the record that violates a foreign key', (t) => testReferences(t, url))
    await t.test('skips a record only for the code of a data error', (t) => testErrors(t, url))
    await t.test('keeps the spelling that a text key already has', (t) => testKeySpellings(t, url))
    await t.test('creates a table with four text keys', (t) => testWideKey(t, url))
    await t.test('takes the unit of a number from the config, or names that setting', (t) => testUnits(t, url))
  })
