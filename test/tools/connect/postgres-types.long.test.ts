/**
 * Compares the events for every PostgreSQL type with those of Debezium 3.3.1 on Kafka Connect 4.1 with JsonConverter.
 * debezium-values.ndjson contains Debezium's schemas, and its values in event order.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { formatJson } from '../../../lib/values/json.ts'
import { schemaJson, toJson } from '../../../lib/tools/connect/schema-json.ts'
import { fieldSchemas } from '../../../lib/tools/connect/transforms/definition.ts'
import type { Data, SourceRecord } from '../../../lib/tools/connect/types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { postgresVersion, startPostgres } from './databases.ts'
import { creation, operations, setup, tableOf, types } from './postgres-types.ts'
import { payload, SourceTask } from './source-tasks.ts'

/** The types that differ from Debezium on purpose. docs/develop/change-data-capture.md gives the reasons. */
const others: Readonly<Record<string, string>> = {
  'sent as text, which is exact': 'numeric numeric[] interval varbit(10) varbit hstore point',
  'omitted by Debezium':
    'line lseg box path polygon circle int4multirange tsquery pg_lsn pair interval[] money[] whole[] pair[]',
  'Debezium sends other values': 'numeric(5,-2) name date timetz integer[] date[] time[] bit(3)[] mood[]',
}

const server = await startPostgres()
t.teardown(() => server?.stop())

/** Formats records like a line of debezium-values.ndjson, without the leading type name. */
function lineOf(records: readonly SourceRecord[]): string {
  const events = records.filter((record) => payload(record)?.['after'])
  const schema = fieldSchemas(fieldSchemas(events[0]?.value.schema)['after'])['v']
  const values = events.map((record) => {
    const after = payload(record)?.['after'] as Readonly<Record<string, Data>>
    return formatJson(toJson(after['v'], schema))
  })
  return `"schema":${formatJson(schema && schemaJson(schema))},"values":[${values.join()}]}`
}

t.test(
  'maps types as Debezium does, except for the documented differences',
  { skip: postgresVersion < 15 && 'PostgreSQL 15 is not installed' },
  async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    for (const sql of [...setup, ...types.flatMap(creation)]) await database.run(sql)
    const task = new SourceTask(server)
    await task.start({ 'table.include.list': 'public.type_.*' })
    await task.has(2 * types.length)
    for (const sql of types.flatMap(operations)) await database.run(sql)
    await database.run(`delete from ${tableOf(types.length - 1)} where id = 5`)
    const recorded = readFileSync('test/tools/connect/debezium-values.ndjson', 'utf8').trim().split('\n')
    const isLast = ({ topic, key }: SourceRecord) =>
      topic.endsWith(tableOf(types.length - 1)) && formatJson(key.data) === '{"id":5}'
    while (task.records.filter(isLast).length < 3) await task.has(task.records.length + 1)
    await task.stop()
    const differing = types.flatMap(([type], index) => {
      const records = task.records.filter(({ topic }) => topic === `shop.public.${tableOf(index)}`)
      return recorded[index] === `{"type":${JSON.stringify(type)},${lineOf(records)}` ? [] : type
    })
    t.strictSame(differing.sort(), Object.values(others).join(' ').split(' ').sort())
    assertMatch(t, task.reports.join(), /type_07 has NaN in column v, which JsonConverter writes as null/)
    await database.close()
  },
)
