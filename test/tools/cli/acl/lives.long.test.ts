/** Runs each tool from its start to its removal under the ACLs of `samsa acl allow … run`. Any denial fails a test. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { commandsWith } from '../../../support/commands.ts'
import { patientDetectors, setOptions } from '../../../support/failure-detectors.ts'
import { program, removeFolder, temporaryFolder } from '../../../support/node-process.ts'
import { until } from '../../../support/waiting.ts'
import { postgresVersion, startPostgres } from '../../connect/databases.ts'

// The stream programs wait half a minute for their first cleanup.
t.jobs = 5
const cwd = await temporaryFolder()
const { output, run } = commandsWith(() => ({ cwd }))
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text)
const read = (name: string): string => readFileSync(join(cwd, name), 'utf8')
const addresses = {}
for (const dir of ['.samsa', 'target'])
  addresses[dir] = JSON.parse(
    await output(`up --secure --nodes 1 --port 0 --timeout 90 --json --dir ${dir} ${setOptions(patientDetectors)}`),
  ).bootstrap
t.teardown(async () => {
  for (const dir of Object.keys(addresses)) await output(`down --wipe --grace 1 --dir ${dir}`)
  await removeFolder(cwd)
})

/** Creates a user, and returns the flags that act as that user. */
async function createUser(name: string, dir = '.samsa'): Promise<string> {
  await output(`user create ${name} --dir ${dir}`, 'pw')
  const settings = read(`${dir}/security/app.properties`).replace(
    /username="app" password="[^"]+"/,
    `username="${name}" password="pw"`,
  )
  write(`${name}.properties`, settings)
  return `-b ${addresses[dir]} --command-config ${name}.properties`
}

const denialsOf = (user: string, dir = '.samsa') =>
  read(`${dir}/node-1.log`)
    .split('\n')
    .filter((line) => line.includes(`"User:${user}"`) && line.includes('"denied"'))

async function start(t, command: string) {
  const child = await startChild(process.execPath, [program, ...command.split(' ')], { cwd })
  t.teardown(() => child.process.kill('SIGKILL'))
  return { ...child, stop: async () => (child.process.kill('SIGTERM'), (await child.ended).code) }
}

async function prepareQuery(name: string): Promise<string> {
  await output(`topic create ${name}_orders`)
  await output(`produce ${name}_orders`, '{"shop":1,"amount":3}')
  write(`${name}.sql`, `create table ${name} as select shop, sum(amount) as total from ${name}_orders group by shop;`)
  return createUser(name)
}

t.test('a stream program runs, trims its repartition topic, and is reset', { buffered: true }, async (t) => {
  const as = await prepareQuery('revenue')
  const granted = await output('acl allow revenue to run stream revenue.sql')
  assertExcludes(t, granted, /topic \S*\*|delete topic revenue(_orders)?$/m)
  const [repartition] = /\S+-repartition/.exec(granted)
  const running = await start(t, `stream run revenue.sql ${as}`)
  const records = async (topic: string) => (await run(`consume ${topic} --from beginning --exit-at-end`)).stdout
  await until('the result', async () => (await records('revenue')).includes('"total":3'))
  await output(`stream status revenue ${as}`)
  await until(
    'the cleanup',
    async () => !(await records(repartition)).includes('3') && /DeleteRecords/.test(read('.samsa/node-1.log')),
    120_000,
  )
  t.equal(await running.stop(), 0)
  for (const to of ['earliest', 'latest'])
    await output(`stream reset revenue.sql --execute --to ${to} --timeout 60 ${as}`)
  t.strictSame(denialsOf('revenue'), [])
  await output('acl allow revenue to read,write revenue-*')
  await output('acl remove revenue to run stream revenue.sql')
  t.equal(await output('acl list revenue'), '', 'the removal includes the prefix of earlier releases')
})

t.test('a stream program shows the denial of its cleanup', { buffered: true }, async (t) => {
  const as = await prepareQuery('sales')
  await output('acl allow sales to run stream sales on sales,sales_orders')
  const running = await start(t, `stream run sales.sql ${as}`)
  await until('the warning', () => /Background work was denied.*delete topic "sales-/.test(running.stderr()), 120_000)
  t.equal(await running.stop(), 0)
  await output('acl remove sales to delete group sales')
  assertMatch(t, await run(`stream reset sales.sql --execute --timeout 60 ${as}`), {
    code: 4,
    stderr: /to delete group sales/,
  })
})

t.test('connectors run, and one keeps running after the removal of another', { buffered: true }, async (t) => {
  const as = await createUser('worker')
  const router =
    'transforms=r\ntransforms.r.type=org.apache.kafka.connect.transforms.RegexRouter\ntransforms.r.regex=(.*)\ntransforms.r.replacement=routed-$1'
  write('in.txt', 'first\n')
  write('out.txt', '')
  write('source.properties', `name=source\nconnector.class=FileStreamSource\nfile=in.txt\ntopic=lines\n${router}`)
  write('sink.properties', 'name=sink\nconnector.class=FileStreamSink\nfile=out.txt\ntopics=routed-lines')
  for (const name of ['source', 'sink']) await output(`acl allow worker to run connect ${name}.properties`)
  const port = await freePort()
  const running = await start(t, `connect run source.properties sink.properties --port ${port} ${as}`)
  const connect = (command: string) => output(`connect ${command} --url http://127.0.0.1:${port} --timeout 60`)
  await until('the first line', () => read('out.txt').includes('first'))
  for (const command of ['pause', 'resume', 'restart', 'delete']) await connect(`${command} sink`)
  await until('the sink has stopped', async () => /empty/i.test(await output('group describe connect-sink --json')))
  assertMatch(t, await run('acl remove worker to run connect sink.properties'), {
    stdout: /^Removed: allow worker to read group connect-sink$/m,
    stderr: /These ACLs remain[^]*read topic routed-lines/,
  })
  await connect('restart source')
  appendFileSync(join(cwd, 'in.txt'), 'second\n')
  await until('the second line', async () => (await output('consume routed-lines --exit-at-end')).includes('second'))
  t.equal(await running.stop(), 0)
  t.strictSame(denialsOf('worker'), [])
})

t.test('a mirror copies, is reset and cuts over without write access to its source', { buffered: true }, async (t) => {
  await Promise.all([createUser('reader'), createUser('writer', 'target'), output('topic create exact renumbered')])
  for (const topic of ['exact', 'renumbered']) {
    await output(`produce ${topic}`, 'a\nb')
    await output(`consume ${topic} --group of-${topic} --from beginning -n 1`)
  }
  assertExcludes(
    t,
    await output('acl allow reader to run mirror-source samsa-mirror on exact,renumbered'),
    /write|alter|create/,
  )
  await output('acl allow writer to run mirror-target samsa-mirror on exact,renumbered --dir target')
  const route = `--from ${addresses['.samsa']} --from-config reader.properties --to ${addresses['target']} --to-config writer.properties`
  const mirror = (command: string) => output(`mirror ${command} ${route} --timeout 60`)
  await mirror('run --topics renumbered --exit-at-end')
  await output('acl allow writer to alter cluster --dir target')
  await mirror('run --topics exact --exit-at-end --keep-offsets')
  await mirror('reset --topics exact --yes')
  await mirror('run --topics exact --exit-at-end --keep-offsets')
  await mirror('status --topics exact')
  await mirror('cutover --topics exact --yes --quiet-period 0.1')
  for (const topic of ['exact', 'renumbered'])
    t.equal(await output(`consume ${topic} --group of-${topic} -n 1 --dir target`), 'b\n')
  t.strictSame([...denialsOf('reader'), ...denialsOf('writer', 'target')], [])
})

const skip = postgresVersion === 0 && 'PostgreSQL is not installed'
t.test(
  'database connectors copy a table with registered schemas, and are deleted',
  { buffered: true, skip },
  async (t) => {
    const [as, server] = await Promise.all([createUser('copier', 'target'), startPostgres()])
    const database = await server.connect()
    t.teardown(() => database.close().finally(() => server.stop()))
    await database.run('create table items (id int primary key, name text)')
    await database.run("insert into items values (1, 'tea')")
    const avro = Object.fromEntries(
      ['key', 'value'].map((part) => [`${part}.converter`, 'io.confluent.connect.avro.AvroConverter']),
    )
    const configs = {
      capture: {
        'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
        'database.hostname': '127.0.0.1',
        'database.port': String(server.port),
        'database.dbname': 'postgres',
        'database.user': 'postgres',
        'topic.prefix': 'shop',
        'table.include.list': 'public.items',
        transforms: 'unwrap',
        'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
      },
      copy: {
        'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
        topics: 'shop.public.items',
        'connection.url': server.url,
        'table.name.format': 'copies',
        'insert.mode': 'upsert',
        'pk.mode': 'record_key',
        'auto.create': 'true',
      },
    }
    // The other cluster has its own workers, which would share these connectors.
    for (const [name, config] of Object.entries(configs)) {
      write(`${name}.json`, JSON.stringify({ name, config: { ...config, ...avro } }))
      await output(`acl allow copier to run connect ${name}.json --dir target`)
    }
    const port = await freePort()
    const running = await start(t, `connect run capture.json copy.json --port ${port} ${as}`)
    const awaitRows = (count) =>
      until(
        `${count} rows are copied`,
        async () =>
          denialsOf('copier', 'target').length > 0 ||
          (await database.run('select * from copies').catch(() => undefined))?.rows.length === count,
      )
    await awaitRows(1)
    await database.run("insert into items values (2, 'coffee')")
    await awaitRows(2)
    for (const name of Object.keys(configs))
      for (const command of ['pause', 'resume', 'restart', 'delete'])
        await output(`connect ${command} ${name} --url http://127.0.0.1:${port} --timeout 60`)
    t.equal(await running.stop(), 0)
    t.strictSame(denialsOf('copier', 'target'), [])
  },
)
