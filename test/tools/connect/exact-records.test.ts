/** Tests that values keep their digits and types, and that no setting or record is ignored silently. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { checkConfig } from '../../../lib/tools/connect/config.ts'
import { fileSink } from '../../../lib/tools/connect/connectors/files/sink.ts'
import { formatJson, parseJson } from '../../../lib/values/json.ts'
import { newTopic } from '../../../lib/tools/connect/topic-creation.ts'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { openSink, openTask } from './open-sink.ts'

const consumed = (value: string) => ({ key: null, value: Buffer.from(value), headers: [] })

t.test('JSON keeps every digit, and strings stay strings', (t) => {
  for (const number of [
    '0.1',
    '9007199254740993',
    '-1234.123456789012345678',
    '0.10000000000000000001',
    '1e400',
    '1E-400',
  ]) {
    const text = `{"a":[${number}],"b":"\\u00001","c":" ${number}"}`
    t.strictSame([formatJson(parseJson(number)), formatJson(parseJson(text))], [number, text])
  }
  t.end()
})

t.test('the file sink keeps every digit, and reports fields that a CSV file has no column for', async (t) => {
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  const lines = ['{"a":1234.123456789012345678}', '{"a":1,"b":2}']
  const records = await Promise.all(lines.map((line) => openTask({}).decode({}, consumed(line))))
  const warnings: string[] = []
  for (const [format, expected] of Object.entries({ ndjson: lines, csv: ['a', '1234.123456789012345678', '1'] })) {
    const sink = await openSink(
      fileSink,
      { file: join(folder, format), format },
      { warn: (text) => warnings.push(text) },
    )
    await sink.write(records, [])
    await sink.close?.()
    t.strictSame((await readFile(join(folder, format), 'utf8')).trim().split(/\r?\n/), expected)
  }
  t.strictSame(warnings, [
    `field b is not written, because the first line of ${join(folder, 'csv')} has no such column`,
  ])
})

t.test('a header carries the types that the converter drops, and they follow renamed fields', async (t) => {
  const born = { field: 'born', type: 'int64', name: 'io.debezium.time.Timestamp' }
  const value = { data: { id: 1, born: 5 }, schema: { type: 'struct', fields: [{ field: 'id', type: 'int32' }, born] } }
  const encode = (config) => openTask(config).encode({ topic: 'people', key: { data: null }, value })
  const record = await encode({})
  t.equal(String(record.value), '{"id":1,"born":5}')
  t.strictSame(record.headers, [{ key: '__samsa.types', value: Buffer.from('{"value":{"born":"timestamp:ms"}}') }])
  for (const config of [{ 'types.header.enable': 'false' }, { 'value.converter': 'JsonConverter' }])
    t.strictSame((await encode(config)).headers, [])
  const sink = openTask({
    transforms: 'r',
    'transforms.r.type': 'ReplaceField$Value',
    'transforms.r.renames': 'born:birth',
  })
  t.strictSame((await sink.decode({}, record)).value.schema.fields, [{ ...born, field: 'birth' }])
})

t.test('replace.null.with.default decides whether a null stays', async (t) => {
  const record = consumed('{"schema":{"type":"string","optional":true,"default":"EUR"},"payload":null}')
  for (const [setting, expected] of [
    ['true', 'EUR'],
    ['false', null],
  ]) {
    const task = openTask({ 'value.converter': 'JsonConverter', 'value.converter.replace.null.with.default': setting })
    t.equal((await task.decode({}, record)).value.data, expected)
  }
})

t.test('unsupported keys that would change data are accepted, but reported', (t) => {
  const database = { 'database.hostname': 'db', 'database.dbname': 'shop', 'topic.prefix': 'shop' }
  const cases = [
    [
      'postgres-changes',
      database,
      {
        'heartbeat.interval.ms': '1000',
        'include.unknown.datatypes': 'false',
        'snapshot.select.statement.overrides.public.a': 'select',
        'topic.creation.unlisted.retention.ms': '1',
        'producer.override.partitioner.class': 'Custom',
        'offsets.storage.topic': 'own',
      },
    ],
    [
      'sql-sink',
      { topics: 'a', 'connection.url': 'jdbc:sqlite:a.db' },
      { 'hibernate.default_schema': 'a', 'consumer.override.bootstrap.servers': 'other' },
    ],
    ['http-sink', { topics: 'a', 'http.url': 'http://127.0.0.1' }, { 'request.body.format': 'json' }],
    [
      'search-sink',
      { topics: 'a', 'connection.url': 'http://127.0.0.1' },
      { 'data.stream.timestamp.field': 'at', 'schema.ignore': 'false' },
    ],
    [
      'file-sink',
      { topics: 'a', file: 'a', 'value.converter': 'StringConverter' },
      { 'value.converter.encoding': 'UTF-16' },
    ],
  ] as const
  for (const [name, base, unsupported] of cases) {
    const { problems, unknown } = checkConfig({ 'connector.class': name, ...base, ...unsupported }, {})
    t.strictSame({ problems: [...problems], unknown }, { problems: [], unknown: Object.keys(unsupported) }, name)
  }
  t.end()
})

t.test('a topic creation group overrides the default group for its topics', (t) => {
  const settings = {
    groups: 'kept',
    'default.partitions': '2',
    'default.retention.ms': '5',
    'kept.include': 'a.*,b',
    'kept.exclude': 'ax',
    'kept.retention.ms': '-1',
  }
  const texts = new Map(Object.entries(settings).map(([key, value]) => [`topic.creation.${key}`, value]))
  for (const [name, retention] of Object.entries({ ab: '-1', b: '-1', ax: '5', c: '5' }))
    t.strictSame(newTopic(texts, name), {
      name,
      partitions: 2,
      replicationFactor: -1,
      configs: { 'retention.ms': retention },
    })
  t.end()
})

t.test('the outbox router explains bad rows, and keeps payloads that have no schema', async (t) => {
  const task = openTask({
    transforms: 'o',
    'transforms.o.type': 'EventRouter',
    'transforms.o.table.expand.json.payload': 'true',
    'transforms.o.table.op.invalid.behavior': 'fatal',
  })
  const route = (row: object, op = 'c') =>
    task.encode({
      topic: 'outbox',
      key: { data: null },
      value: { data: { op, after: { id: 1, aggregatetype: 'a', aggregateid: 1, ...row } } },
    })
  await assertRejects(t, route({}), /no column "payload". Set "table.field.event.payload"/)
  await assertRejects(t, route({ aggregatetype: 'a b' }), /"outbox.event.a b" is not a valid topic name/)
  await assertRejects(t, route({}, 'u'), /only inserts become events/)
  for (const payload of ['{"a":[1,"b"]}', '{"a":0.12345678901234567891}', '{broken'])
    t.equal(String((await route({ payload })).value), payload)
})
