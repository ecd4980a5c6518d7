/**
 * Compares the bytes of records with those that Debezium 3.7.1 wrote for the same configs and changes.
 * debezium/record.bench.ts records them, and docs/develop/change-data-capture.md lists the differences that are applied
 * here.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { checkConfig } from '../../../lib/tools/connect/config.ts'
import { formatJson, parseJson } from '../../../lib/values/json.ts'
import { startPostgres } from './databases.ts'
import { changes, common, configs, setup } from './debezium/configs.ts'
import { openTask } from './open-sink.ts'
import { SourceTask, taskTexts } from './source-tasks.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())
const recorded = readFileSync('test/tools/connect/debezium/records.ndjson', 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))

/** Applies the documented differences to a value from Debezium. */
function documented({ config, value }): string | null {
  if (value === null || config.startsWith('outbox')) return value
  if (value === 'null' || value.endsWith('"payload":null}')) return null
  if (value.startsWith('{"before"')) {
    const { transaction: _, ts_us: _us, ts_ns: _ns, ...event } = parseJson(value)
    for (const field of ['version', 'sequence', 'ts_us', 'ts_ns', 'xmin', 'origin', 'origin_lsn'])
      delete event.source[field]
    event.source.snapshot = String(event.source.snapshot !== 'false')
    value = formatJson(event)
  }
  return value
    .replace('"optional":false,"name":"shop.', '"optional":true,"name":"shop.')
    .replace('"gA=="', '"/4A="')
    .replace('"default":"EUR",', '')
    .replace('"optional":false,"field":"name"', '"optional":true,"field":"name"')
}

/** Removes the times and positions that differ between two runs, and each product's own headers. */
function comparable({ topic, partition = null, timestamp = null, key, value, headers }, config) {
  if (value?.startsWith('{"before"')) {
    value = parseJson(value)
    value = { ...value, ts_ms: 0, source: { ...value.source, ts_ms: 0, txId: 0, lsn: 0 } }
  }
  const time = 'transforms.outbox.table.field.event.timestamp' in config ? timestamp : timestamp !== null
  return {
    topic,
    partition,
    time,
    key,
    value,
    headers: Object.entries(headers).filter(([name]) => !/^__(debezium|samsa)\./.test(name)),
  }
}

t.test(
  "records equal Debezium's, except for the documented differences",
  { skip: server === undefined && 'PostgreSQL is not installed' },
  async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    t.teardown(() => database.close())
    await database.run([...setup, 'create table marker (id int primary key)'].join(';'))
    const runs = Object.entries(configs).map(([name, own]) => {
      const config = Object.fromEntries(
        taskTexts(server, {
          ...common,
          ...own,
          'slot.name': name,
          'publication.name': name,
          'status.update.interval.ms': '10000',
        }),
      )
      if (config['table.include.list'] !== '') config['table.include.list'] += ',public.marker'
      return { name, config, source: new SourceTask(server) }
    })
    t.teardown(() => Promise.all(runs.map(({ source }) => source.stop())))
    for (const { source, config } of runs) await source.start(config).then(() => source.snapshotsEnded())
    for (const sql of [...changes, 'insert into marker values (1)']) await database.run(sql)
    for (const { name, config, source } of runs) {
      await source.until('the marker', () => source.records.at(-1)?.topic === 'shop.public.marker')
      const task = openTask(config)
      const actual = []
      for (const record of source.records.slice(0, -1)) {
        const encoded = await task.encode(record)
        if (encoded === undefined) continue
        const headers = Object.fromEntries(encoded.headers.map(({ key, value }) => [key, String(value)]))
        actual.push(
          comparable(
            {
              ...encoded,
              key: encoded.key && String(encoded.key),
              value: encoded.value && String(encoded.value),
              headers,
            },
            config,
          ),
        )
      }
      const expected = recorded
        .filter((line) => line.config === name)
        .map((line) => comparable({ ...line, value: documented(line) }, config))
      t.strictSame(
        { records: actual, isEmpty: actual.length === 0, unknown: checkConfig(config, {}).unknown },
        { records: expected, isEmpty: false, unknown: [] },
        name,
      )
    }
  },
)
