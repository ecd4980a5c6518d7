/** Tests on each database that a batch has the effect of its records applied singly, in order and without rounding. */
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { parseJson } from '../../../lib/values/json.ts'
import { OrderError, type SinkRecord } from '../../../lib/tools/connect/types.ts'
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
    await t.test('takes the unit of a number from the config, or names that setting', (t) => testUnits(t, url))
  })
