/** Tests TLS, URL parameters and the SQL sink's use of shared resources, with real PostgreSQL and MariaDB servers. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { Clock } from '../../../lib/common/deps.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { sqlSink } from '../../../lib/tools/connect/connectors/sql-sink.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { type Database, openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { maxConnections } from '../../../lib/tools/connect/connectors/sql/task-connection.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { type Data, OrderError, type Sink, type SinkContext } from '../../../lib/tools/connect/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { withoutOpenssl } from '../../support/certificates.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until, within } from '../../support/waiting.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { SourceTask } from './source-tasks.ts'

const folder = await temporaryFolder()
const file = (name: string): string => join(folder, name)
const openssl = (command: string) => execFileSync('openssl', command.split(' '), { cwd: folder, stdio: 'pipe' })
if (!withoutOpenssl) {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
  // The server's certificate is valid for "localhost", but not for 127.0.0.1.
  openssl(`${request} -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout server.key -out server.crt`)
  openssl(`${request} -subj /CN=other -keyout other.key -out other.crt`)
  openssl(`${request} -subj /CN=certified -CA server.crt -CAkey server.key -keyout client.key -out client.crt`)
  openssl('pkcs8 -topk8 -in client.key -outform DER -out client.pk8 -passout pass:secret')
  writeFileSync(file('server.pem'), readFileSync(file('server.key'), 'utf8') + readFileSync(file('server.crt'), 'utf8'))
}
const postgres = withoutOpenssl ? undefined : await startPostgres(undefined, file('server.pem'))
const mariadb = withoutOpenssl ? undefined : await startMariadb(file('server.pem'))
t.teardown(async () => {
  for (const server of [postgres, mariadb]) await server?.stop()
  await removeFolder(folder)
})
const withPostgres = { skip: postgres === undefined && 'PostgreSQL is not installed' }
const withMariadb = { skip: mariadb === undefined && 'MariaDB is not installed' }

const valueOf = async (database: Database, sql: string): Promise<string> =>
  String(Object.values((await database.run(sql)).rows[0] ?? {}).at(-1))

/** Connects, and returns "TLS", "plaintext", or the kind of error. */
async function outcomeOf(url: string): Promise<string> {
  try {
    const database = await openDatabase(parseAddress(url))
    const sql =
      database.kind === 'mysql'
        ? "show session status like 'Ssl_version'"
        : 'select version from pg_stat_ssl where pid = pg_backend_pid()'
    const version = await valueOf(database, sql)
    await database.close()
    return version.startsWith('TLS') ? 'TLS' : 'plaintext'
  } catch (error) {
    const { message } = error as Error
    return /self.signed/.test(message) ? 'unknown CA' : /does not match/.test(message) ? 'wrong name' : message
  }
}

/** Returns the outcomes for the right CA and name, for a wrong name, and for a wrong CA. */
async function outcomesOf(url: string, caParameter: string): Promise<readonly string[]> {
  const byName = url.replace('127.0.0.1', 'localhost')
  const [right, wrong] = ['server.crt', 'other.crt'].map((name) => `&${caParameter}=${file(name)}`)
  return Promise.all([byName + right, url + right, byName + wrong].map(outcomeOf))
}

const plaintext = ['plaintext', 'plaintext', 'plaintext']
const unverified = ['TLS', 'TLS', 'TLS']
const verifiesCa = ['TLS', 'TLS', 'unknown CA']
const verifiesName = ['TLS', 'wrong name', 'unknown CA']

t.test('each PostgreSQL TLS mode performs its documented checks', withPostgres, async (t) => {
  for (const [query, expected] of Object.entries({
    '': unverified,
    'sslmode=disable': plaintext,
    'sslmode=allow': plaintext,
    'sslmode=prefer': unverified,
    'sslmode=require': unverified,
    'sslmode=verify-ca': verifiesCa,
    'sslmode=verify-full': verifiesName,
    'ssl=true': verifiesName,
  }))
    t.strictSame(await outcomesOf(`${postgres?.url}&${query}`, 'sslrootcert'), expected, query)
})

t.test('each MySQL and MariaDB TLS mode performs its documented checks', withMariadb, async (t) => {
  const mysql = mariadb?.url.replace('mariadb', 'mysql')
  for (const [url, expected] of Object.entries({
    [`${mysql}`]: unverified,
    [`${mysql}&sslMode=DISABLED`]: plaintext,
    [`${mysql}&sslMode=VERIFY_CA`]: verifiesCa,
    [`${mysql}&sslMode=VERIFY_IDENTITY`]: verifiesName,
    [`${mariadb?.url}`]: plaintext,
    [`${mariadb?.url}&sslMode=trust`]: unverified,
    [`${mariadb?.url}&sslMode=verify-full`]: verifiesName,
  }))
    t.strictSame(await outcomesOf(url, 'serverSslCert'), expected, url)
})

t.test('follows the rules of pg_hba.conf, and presents client certificates', withPostgres, async (t) => {
  if (postgres === undefined) return
  const database = await postgres.connect()
  for (const role of ['secure', 'plain', 'certified']) await database.run(`create role ${role} login superuser`)
  const rules = ['hostssl all secure all trust', 'hostnossl all plain all trust', 'hostssl all certified all cert']
  writeFileSync(await valueOf(database, 'show hba_file'), [...rules, 'host all postgres,modest all trust'].join('\n'))
  await database.run('select pg_reload_conf()')
  const as = (user: string, query: string) => outcomeOf(`${postgres.url}&user=${user}&${query}`)
  await until('the rules are loaded', async () => (await as('secure', 'sslmode=disable')) !== 'plaintext')
  t.strictSame([await as('secure', 'sslmode=allow'), await as('plain', 'sslmode=prefer')], ['TLS', 'plaintext'])
  t.equal(await as('certified', ''), 'connection requires a valid client certificate')
  t.equal(await as('certified', `sslcert=${file('client.crt')}&sslkey=${file('client.key')}`), 'TLS')

  await database.run('create table encrypted (id int primary key); insert into encrypted values (1)')
  const config = {
    'database.user': 'certified',
    'database.sslmode': 'verify-full',
    'database.sslrootcert': file('server.crt'),
    'database.sslcert': file('client.crt'),
    'database.sslkey': file('client.pk8'),
    'database.sslpassword': 'secret',
  }
  const [wrongName, task] = [new SourceTask(postgres), new SourceTask(postgres)]
  await wrongName.start(config)
  await assertRejects(t, wrongName.has(1), /does not match certificate/)
  await task.start({ ...config, 'database.sslmode': 'verify-ca' })
  await task.has(1)
  await task.stop()
  t.strictSame(task.records[0]?.key.data, { id: 1 }, "Debezium's TLS settings are used")
  await database.close()
})

function openSink(
  url: string,
  config = {},
  context: Partial<Pick<SinkContext, 'clock' | 'reject'>> = {},
): Promise<Sink> {
  const texts = new Map<string, string>(Object.entries({ 'connection.url': url, ...config }))
  return sqlSink.open({
    ...{ name: 'test', task: 0, texts, logger: silentLogger, clock: systemClock },
    config: settingValues(sqlSink.settings, texts),
    warn() {},
    report: () => undefined,
    done: () => undefined,
    reject: (_, reason) => Promise.reject(reason),
    ...context,
  })
}

function write(sink: Sink, topic: string, values: readonly Data[]): Promise<void> {
  const origin = { topic, partition: 0, timestamp: 0, key: { data: null } }
  return sink.write(
    values.map((data, offset) => ({ ...origin, offset, value: { data } })),
    [],
  )
}

t.test('currentSchema selects the schema of the tables', withPostgres, async (t) => {
  if (postgres === undefined) return
  const database = await postgres.connect()
  await database.run(
    'create schema "Load zone"; create table orders (id int); create table "Load zone".orders (id int)',
  )
  for (const sink of [
    await openSink(`${postgres.url}&currentSchema=%22Load+zone%22,public`),
    await openSink(`${postgres.url}&options=-c%20search_path=%22Load%5C%20zone%22`),
    await openSink(postgres.url, { 'connection.currentSchema': '"Load zone"' }),
  ]) {
    await write(sink, 'orders', [{ id: 1 }])
    await sink.close?.()
  }
  t.equal(await valueOf(database, 'select count(*) from "Load zone".orders'), '3')
  t.equal(await valueOf(database, 'select count(*) from public.orders'), '0')
  await database.close()
})

t.test('sessionVariables are set on each connection', withMariadb, async (t) => {
  const variables = "sessionVariables=foreign_key_checks=0;@note='a;b'"
  const database = await openDatabase(parseAddress(`${mariadb?.url}&${variables}`))
  t.equal(await valueOf(database, 'select concat(@@foreign_key_checks + 0, @note)'), '0a;b')
  await database.close()
})

t.test('records with many different sets of fields need only a few prepared statements', withMariadb, async (t) => {
  if (mariadb === undefined) return
  const database = await mariadb.connect()
  const bits = [0, 1, 2, 3, 4, 5, 6, 7]
  await database.run(`create table events (id int, ${bits.map((bit) => `f${bit} int`).join()})`)
  await database.run('set global max_prepared_stmt_count = 50')
  const fieldsOf = (id: number) =>
    Object.fromEntries(bits.filter((bit) => (id >> bit) & 1).map((bit) => [`f${bit}`, 1]))
  const sink = await openSink(mariadb.url)
  await write(
    sink,
    'events',
    Array.from({ length: 256 }, (_, id) => ({ id, ...fieldsOf(id) })),
  )
  t.equal(await valueOf(database, 'select count(*) from events'), '256')
  await database.run('set global max_prepared_stmt_count = 0')
  await assertRejects(t, write(sink, 'events', [{ id: 1 }]), { name: 'RetryError', message: /max_prepared_stmt_count/ })
  await database.run('set global max_prepared_stmt_count = default')
  await sink.close?.()
  await database.close()
})

t.test(
  'retrying a batch to find many invalid records does not fill the lock table of the database',
  withPostgres,
  async (t) => {
    if (postgres === undefined) return
    const database = await postgres.connect()
    await database.run('create table checked (id int check (id % 2 = 0))')
    let most = 0
    const reject = async (): Promise<void> => {
      most = Math.max(
        most,
        Number(await valueOf(database, "select count(*) from pg_locks where locktype = 'transactionid'")),
      )
    }
    const sink = await openSink(postgres.url, {}, { reject })
    await write(
      sink,
      'checked',
      Array.from({ length: 64 }, (_, id) => ({ id })),
    )
    t.equal(await valueOf(database, 'select count(*) from checked'), '32')
    t.ok(most > 0 && most < 8, `${most} locks`)
    await sink.close?.()
    await database.close()
  },
)

t.test(
  'tasks share connections if there are more tasks than the server allows connections',
  withPostgres,
  async (t) => {
    if (postgres === undefined) return
    const database = await postgres.connect()
    // The limit leaves room for connections that are still closing.
    await database.run(`create role modest login connection limit ${2 * maxConnections}`)
    await database.run('create table turns (id int); grant insert on turns to modest')
    const opening = () => openSink(`${postgres.url}&user=modest`, { 'offsets.table': '' })
    const sinks = await Promise.all(Array.from({ length: 2 * maxConnections + 2 }, opening))
    await Promise.all(sinks.map((sink, id) => write(sink, 'turns', [{ id }])))
    t.equal(await valueOf(database, 'select count(distinct id) from turns'), String(sinks.length))
    for (const sink of sinks) await sink.close?.()
    await database.close()
  },
)

t.test(
  'an upsert into a table without a usable key fails with an error that names the table and the fix',
  withPostgres,
  async (t) => {
    if (postgres === undefined) return
    const database = await postgres.connect()
    await database.run('create table keyless (id int); create table deferred (id int primary key deferrable)')
    const sink = await openSink(postgres.url, { 'insert.mode': 'upsert', 'pk.mode': 'record_value', 'pk.fields': 'id' })
    for (const table of ['keyless', 'deferred'])
      await assertRejects(t, write(sink, table, [{ id: 1 }]), new RegExp(`^Table "${table}" needs a primary key or`))
    await sink.close?.()
    await database.close()
  },
)

for (const [name, server, options] of [
  ['PostgreSQL', postgres, withPostgres],
  ['MariaDB', mariadb, withMariadb],
] as const) {
  t.test(`idle tasks hold no connection to ${name}`, options, async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    await database.run('create table quiet (at timestamp null)')
    const sessions =
      database.kind === 'mysql'
        ? "information_schema.processlist where command <> 'Daemon'"
        : "pg_stat_activity where backend_type = 'client backend'"
    const isAlone = async (): Promise<boolean> => (await valueOf(database, `select count(*) from ${sessions}`)) === '1'
    const timers = new Set<() => void>()
    const after: Clock['after'] = (_, callback) => (timers.add(callback), { cancel: () => timers.delete(callback) })
    const expire = (): void => timers.forEach((callback) => callback())
    const clock: Clock = { ...systemClock, after }
    const sinks = await Promise.all(
      Array.from({ length: 3 }, () => openSink(server.url, { 'time.units': 'milliseconds' }, { clock })),
    )
    expire()
    await until('tasks without records have closed their connections', isAlone)
    // The second timestamp is ambiguous, so the configured unit must also apply to the new connection.
    for (const at of [1_800_000_000_000, 1_000_000_000]) {
      await write(sinks[0] as Sink, 'quiet', [{ at }])
      t.equal(await isAlone(), false)
      expire()
      await until('the idle task has closed its connection', isAlone)
    }
    t.equal(await valueOf(database, "select count(*) from quiet where at < '1971-01-01'"), '1')
    await database.close()
  })

  t.test(`neither a new column nor a slow statement blocks ${name} indefinitely`, options, async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    for (const sql of ['create table busy (id int)', 'begin', 'select * from busy']) await database.run(sql)
    const sink = await openSink(server.url, { 'auto.evolve': 'true' })
    const evolve = () => within('the write ends', write(sink, 'busy', [{ id: 1, note: 'new' }]))
    await assertRejects(t, evolve(), { name: 'RetryError', message: /[Ll]ock (wait )?timeout/ })
    await database.run('commit')
    await evolve()
    t.equal(await valueOf(database, 'select note from busy'), 'new')
    await sink.close?.()
    await database.close()
    const [timeout, sleep] = database.kind === 'mysql' ? [1000, 'sleep'] : [1, 'pg_sleep']
    let impatient: Database | undefined
    // On a loaded machine, the timeout can also expire while the connection is set up.
    await until('a connection', async () => {
      impatient = await openDatabase(parseAddress(`${server.url}&socketTimeout=${timeout}`)).catch(() => undefined)
      return impatient !== undefined
    })
    await assertRejects(t, (impatient as Database).run(`select ${sleep}(3600)`), /socket timeout expired after 1000 ms/)
    await within(
      'the connection closes',
      (impatient as Database).close().catch(() => undefined),
    )
  })
}

/** Opens a sink whose writes fail if a record is rejected. */
async function strictSink(config: Readonly<Record<string, string>>): Promise<Sink> {
  const texts = new Map(Object.entries(config))
  return sqlSink.open({
    ...{ name: 'strict', task: 0, texts, logger: silentLogger, clock: systemClock },
    config: settingValues(sqlSink.settings, texts),
    ...{ warn() {}, report: () => undefined, done: () => undefined, reject: (_, error) => Promise.reject(error) },
  })
}

t.test('a sink does not start without its offsets table while the database is locked', async (t) => {
  const url = `jdbc:sqlite:${file('locked.db')}`
  const database = await openDatabase(parseAddress(url))
  t.teardown(() => database.close())
  await database.run('begin immediate')
  await assertRejects(t, strictSink({ 'connection.url': url }), { message: /locked/ })
})

t.test('an upsert does not overwrite a row that shares a unique part of its key', withMariadb, async (t) => {
  const url = mariadb?.url ?? ''
  const database = await openDatabase(parseAddress(url))
  t.teardown(() => database.close())
  await database.run('create table pairs (a int unique, b varbinary(4), note text, primary key (a, b))')
  const sink = await strictSink({
    'connection.url': url,
    'insert.mode': 'upsert',
    'pk.mode': 'record_value',
    'pk.fields': 'a,b',
  })
  t.teardown(() => sink.close?.())
  const record = { topic: 'pairs', partition: 0, offset: 0, timestamp: 0, key: { data: null } }
  const write = (byte: number, note: string) =>
    sink.write([{ ...record, value: { data: { a: 1, b: Buffer.of(byte), note } } }], [])
  await write(0xff, 'inserted')
  await write(0xff, 'updated')
  t.type(await write(0xfe, 'other').catch((error: unknown) => error), OrderError)
  t.equal(await valueOf(database, 'select note from pairs'), 'updated')
})
