/** Tests that `samsa connect snapshot --replace` makes every kind of copy equal to its table again. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { postgresVersion, startPostgres } from '../connect/databases.ts'
import { captureConfig, openWorkbench, settled, sinkConfig } from './workbench.ts'

const avro = 'io.confluent.connect.avro.AvroConverter'
const renaming = {
  transforms: 'unwrap,route',
  'transforms.route.type': 'org.apache.kafka.connect.transforms.RegexRouter',
  'transforms.route.regex': '.*\\.(.*)',
  'transforms.route.replacement': '$1',
}

/** Each table has a change after which its copies differ from it. */
const tables = {
  truncated: { change: 'truncate truncated; insert into truncated values (3, 30), (100, 1)' },
  emptied: { change: 'truncate emptied' },
  widened: {
    change:
      'alter table widened alter id type bigint; delete from widened where id = 1; update widened set n = 0 where id > 35',
    converter: avro,
  },
  // The second connector also sends truncate events.
  announced: { change: 'truncate announced; insert into announced values (1, 1)', converter: avro },
  renamed: { change: 'alter table renamed rename id to number', hasSink: false },
  spread: { change: 'update spread set n = n + 1 where id < 20', partitions: 5 },
  extended: { change: 'alter table extended drop constraint extended_pkey, add primary key (id, n)' },
  shifted: { change: 'update shifted set id = id + 1', key: 'deferrable' },
}

t.test(
  'a replacement repairs queries and sinks',
  { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
  async (t) => {
    const [server, bench] = await Promise.all([startPostgres(), openWorkbench()])
    const database = await server.connect()
    t.teardown(() => Promise.all([bench.close(), database.close().finally(() => server.stop())]))
    const names = Object.keys(tables)
    for (const [name, { key = '' }] of Object.entries(tables)) {
      await database.run(
        `create table ${name} (id int primary key ${key}, n int); insert into ${name} select i, i from generate_series(1, 40) i`,
      )
      if (key !== '') await database.run(`alter table ${name} replica identity full`)
      // A changed key moves its row to another partition, in which case the result depends on the lag of the sink.
      await bench.admin.createTopic(name, {
        partitions: /widened|extended/.test(name) ? 1 : 2,
        configs: { 'cleanup.policy': 'compact' },
      })
    }
    await database.run('create table keyless (n int); create schema copies')
    let worker = await bench.worker()
    const connectorOf = (name: string) => (tables[name]?.converter === undefined ? 'shop' : 'avro')
    const converters = { shop: {}, avro: { 'key.converter': avro, 'value.converter': avro } }
    for (const [connector, own] of Object.entries(converters)) {
      const selected = [...names, 'keyless'].filter((name) => connectorOf(name) === connector)
      const capture = captureConfig(server.port, connector, selected.map((name) => `public.${name}`).join())
      const options = { 'status.update.interval.ms': '200', 'skipped.operations': connector === 'avro' ? 'none' : 't' }
      await worker.add(connector, { ...capture, ...renaming, ...options, ...own })
      const copied = selected.filter((name) => name in tables && tables[name].hasSink !== false)
      await worker.add(`${connector}-copies`, {
        ...sinkConfig(server.port, [...copied, ...(connector === 'avro' ? [] : ['large'])]),
        'pk.fields': 'id',
        'table.name.format': 'copies.${topic}',
        ...own,
      })
    }
    await bench.write(
      'shop.sql',
      names
        .map((name) => `create table ${name}_sum as select count(*) as n, sum(n) as total from table ${name};`)
        .join('\n') + 'create table large as select id, n from table widened where n > 30',
    )
    await bench.admin.createTopic('large', { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    const start = () => bench.start('stream', 'run', 'shop.sql')
    const rowsOf = async (query: string) =>
      JSON.stringify((await database.run(query).catch(() => ({ rows: 'none' }))).rows)
    const differing = async () => {
      await worker.check()
      const found = []
      for (const name of names) {
        const expected = await rowsOf(`select count(*)::int as n, sum(n)::int as total from ${name}`)
        if (`[${(await bench.rows('table', `${name}_sum`).catch(() => [])).join()}]` !== expected)
          found.push(`${name}_sum`)
        const [own, copy] = [
          await rowsOf(`select * from ${name} order by 1`),
          await rowsOf(`select * from copies.${name} order by 1`),
        ]
        if (tables[name].hasSink !== false && own.replaceAll('"', '') !== copy.replaceAll('"', '')) found.push(name)
      }
      const [own, copy] = [
        await rowsOf('select id::int from widened where n > 30 order by 1'),
        await rowsOf('select id::int from copies.large order by 1'),
      ]
      return own === copy ? found : [...found, 'large']
    }
    const warnedTopics = async () => {
      const statuses = await Promise.all(names.map((name) => bench.samsa('stream', 'status', `${name}_sum`, '--json')))
      const warnings = statuses.flatMap(({ stdout }) => JSON.parse(stdout).warnings)
      return [
        ...new Set(
          warnings.flatMap(({ topic, message }) =>
            message.includes(`snapshot ${connectorOf(topic)} public.${topic} --replace`) ? topic : [],
          ),
        ),
      ]
    }
    let running = await start()
    t.strictSame(await settled(differing, []), [])
    assertMatch(
      t,
      JSON.stringify((await worker.ask('GET', '/connectors/shop/status')).json),
      /key of .*shifted.* is deferrable/,
    )
    await bench.stop(running)
    await bench.admin.createPartitions('spread', tables.spread.partitions)
    for (const { change } of Object.values(tables)) await database.run(change)
    t.strictSame(await settled(warnedTopics, names), names, 'the status of each query names the command')
    await bench.samsa('stream', 'reset', 'shop.sql', '--only', 'spread_sum', '--execute')
    running = await start()
    await bench.printed(running, /Warning about "truncated": .* was truncated.*--replace/)
    t.ok((await differing()).length > 0, 'the copies differ before the replacement')

    const replace = (connector: string, ...selected: string[]) =>
      bench.attempt(
        'connect',
        'snapshot',
        connector,
        ...selected.map((name) => `public.${name}`),
        '--replace',
        '--url',
        worker.url,
      )
    assertMatch(t, (await replace('shop', 'keyless')).stderr, /cannot replace public.keyless, because it has no key/)
    for (const connector of Object.keys(converters))
      t.equal((await replace(connector, ...names.filter((name) => connectorOf(name) === connector))).code, 0)
    await settled(
      async () =>
        /replacing/.test(JSON.stringify((await worker.ask('GET', '/connectors/shop/status')).json)) ||
        (await warnedTopics()).length === 0,
      true,
    )
    await bench.stop(worker.child, 'SIGKILL')
    await database.run('insert into truncated values (7, 7); delete from spread where id = 40')
    worker = await bench.worker()
    t.strictSame(await settled(differing, []), [])
    t.strictSame(await settled(warnedTopics, []), [])
  },
)
