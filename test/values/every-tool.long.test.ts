/**
 * Sends extreme values from every writer to every reader, in two time zones. PostgreSQL judges each value that arrives.
 */
import { join } from 'node:path'
import t from 'tap'
import { json } from '../../lib/client/api/codecs.ts'
import { schemaCodec } from '../../lib/client/api/schema-codec.ts'
import { program } from '../../lib/tools/streams/index.ts'
import { postgresVersion, startPostgres } from '../tools/connect/databases.ts'
import { captureConfig, openWorkbench, settled, sinkConfig } from '../tools/sql/workbench.ts'
import { ask } from '../tools/connect/workers.ts'

/** Each column has its types in PostgreSQL, Avro, Protobuf and JSON Schema, and its values. */
const columns = {
  id: ['integer', 'int', 'int32', 'integer', ['0', '1', '2', '3']],
  big: ['bigint', 'long', 'int64', 'integer', ['9223372036854775807', '-9223372036854775808', '9007199254740993', '7']],
  amount: [
    'numeric(38,18)',
    { type: 'bytes', logicalType: 'decimal', precision: 38, scale: 18 },
    'confluent.type.Decimal',
    'number',
    ['1.000000000000000001', '-99999999999999999999.999999999999999999', '999.3', '-0.000000000000000128'],
  ],
  ratio: [
    'double precision',
    'double',
    'double',
    'number',
    ['5', '1.7976931348623157e+308', '5e-324', '0.30000000000000004'],
  ],
  placed: [
    'timestamp',
    { type: 'long', logicalType: 'timestamp-micros' },
    'google.protobuf.Timestamp',
    'string',
    [
      '2026-03-08T02:30:00.000001Z',
      '1969-12-31T23:59:59.999999Z',
      '9999-12-31T23:59:59.999999Z',
      '1970-01-01T00:00:01Z',
    ],
  ],
  due: [
    'date',
    { type: 'int', logicalType: 'date' },
    'string',
    'string',
    ['2024-02-29', '0001-01-01', '9999-12-31', '1969-12-31'],
  ],
  data: ['bytea', 'bytes', 'bytes', 'string', ['AP8=', 'aGVsbG8=', '////', '1234']],
  note: ['text', 'string', 'string', 'string', ['01067', 'é"\\🙂', '12345678901234567890', 'null']],
}
const names = Object.keys(columns)
const fields = (format) => Object.values(columns).map((column, index) => format(names[index], column, index))
const schemas = {
  AVRO: JSON.stringify({ type: 'record', name: 'Row', fields: fields((name, [, type]) => ({ name, type })) }),
  PROTOBUF: `syntax = "proto3"; import "confluent/type/decimal.proto"; import "google/protobuf/timestamp.proto";
    message Row { ${fields((name, column, index) => `${column[2]} ${name} = ${index + 1};`).join(' ')} }`,
  JSON: JSON.stringify({
    type: 'object',
    properties: Object.fromEntries(
      fields((name, column) => [name, { type: column[3], ...(name === 'data' && { contentEncoding: 'base64' }) }]),
    ),
  }),
}
const ids = [0, 1, 2, 3]
const lines = ids.map(
  (id) =>
    `{${fields((name, [, , , type, all]) => `"${name}":${type === 'string' ? JSON.stringify(all[id]) : all[id]}`).join()}}`,
)
const csv = [names, ...ids.map((id) => fields((_, column) => `"${column[4][id].replaceAll('"', '""')}"`))].join('\n')
const converters = {
  plain: {},
  AVRO: { 'value.converter': 'AvroConverter' },
  PROTOBUF: { 'value.converter': 'ProtobufConverter' },
  JSON: { 'value.converter': 'JsonSchemaConverter' },
  base64: { 'value.converter': 'JsonConverter', 'value.converter.schemas.enable': 'false' },
  envelope: { 'value.converter': 'JsonConverter' },
}
const definition = fields((name, [type]) => `${name} ${type}`).join()

/** Parses JSON with every number as its text, without the parser under test. */
const parsed = (text: string) =>
  JSON.parse(text.replace(/"(?:[^"\\]|\\.)*"|(-?\d[\d.eE+-]*)/g, (all, number) => (number ? `"${number}"` : all)))
const parsedLines = (text: string) => text.trim().split('\n').map(parsed)

/** Writes the rows to one topic for each writer and format. */
async function writeAll({ bench, worker, url, port, codecs }) {
  const topics = []
  await bench.write('rows.json', lines.join('\n'))
  await bench.write('rows.csv', csv)
  for (const [format, converter] of Object.entries(converters)) {
    const subject = format in schemas ? ['--subject', format] : []
    const routing = {
      transforms: 'unwrap,route',
      'transforms.route.type': 'RegexRouter',
      'transforms.route.regex': '(\\w+).*',
      'transforms.route.replacement': '$1',
    }
    const writers = {
      capture: (topic) =>
        worker.add(topic, { ...captureConfig(port, topic, 'public.expected'), ...routing, ...converter }),
      produce: (topic) => bench.samsa('produce', topic, 'rows.json', ...subject),
      csv: (topic) => bench.samsa('produce', topic, 'rows.csv', '--input', 'csv', ...subject),
      codec: (topic) =>
        bench.producer.send(
          topic,
          lines.map((line) => ({ value: codecs[format].encode(codecs.plain.decode(Buffer.from(line))) })),
        ),
      async http(topic) {
        for (const value of lines) {
          const { status, json: body } = await ask(url, 'POST', `/api/topics/${topic}/records`, {
            value,
            subject: subject[1],
          })
          if (status !== 201) throw new Error(JSON.stringify(body))
        }
      },
    }
    for (const [writer, write] of Object.entries(writers).slice(0, format in codecs ? undefined : 1)) {
      const topic = `${writer}_${format}`.toLowerCase()
      await bench.topics(1, topic)
      await write(topic)
      topics.push({ topic, format })
    }
  }
  // Most readers accept mixed formats, so one copy of all records saves a process for each topic.
  await bench.topics(1, 'mixed', 'by_sql', 'by_program')
  for (const { topic } of topics) {
    await settled(async () => (await worker.check(), (await bench.records(topic)).length), ids.length)
    const copies = (await bench.records(topic)).map(({ value, headers }, id) => ({
      key: `${topic} ${id}`,
      value,
      headers: headers.map((header) => [header.key, String(header.value)]),
    }))
    await bench.producer.send('mixed', copies)
  }
  return topics
}

/** Returns the readers. Each of them returns the rows of all topics in order, and any warnings. */
function readersOf({ bench, worker, url, port, codecs, database }, topics) {
  const total = topics.length * ids.length
  const shown = ({ value, decodedValue }) => parsed(decodedValue?.text ?? value)
  const select = (casts) =>
    `select ${names.map((name) => `coalesce(payload.${name}, ${name})${casts[name] ?? ''} as ${name}`).join()} from mixed`
  const printed = async (...args) => parsedLines((await bench.samsa(...args)).stdout)
  const copied = async (table, count, order = 'id') => {
    const query = `select ${names.map((name) => `${name === 'data' ? "encode(data, 'base64')" : `${name}::text`} as ${name}`).join()} from ${table} order by ${order}`
    const read = async () => (await worker.check(), (await database.run(query).catch(() => ({ rows: [] }))).rows)
    await settled(async () => (await read()).length, count)
    return read()
  }
  const inTurn = async (read) => {
    const rows = []
    for (const entry of topics) rows.push(...(await read(entry)))
    return rows
  }
  return {
    consume: async () => (await printed('consume', 'mixed', '-e', '--decode', '--json')).map(shown),
    http: () =>
      inTurn(({ topic }) =>
        Promise.all(
          ids.map(async (id) =>
            shown(
              (
                await ask(
                  url,
                  'GET',
                  `/api/topics/${topic}/partitions/0/records/${(await bench.records(topic))[id].offset}?decode=true`,
                )
              ).json,
            ),
          ),
        ),
      ),
    codec: () =>
      inTurn(async ({ topic, format }) =>
        Promise.all(
          (await bench.records(topic)).map(async ({ value }) =>
            format in schemas ? codecs.any.decodeAsync(value) : codecs.plain.decode(value),
          ),
        ),
      ),
    sql: () => printed('sql', select({ big: ' + 0', amount: ' + 0', placed: '::time', due: '::date' })),
    async duckdb() {
      const parts = topics.map(
        ({ topic, format }) =>
          `select ${names.map((name) => `${format === 'envelope' ? 'payload.' : ''}${name}${name === 'placed' ? '::timestamp' : ''}::text as ${name}`).join()} from ${topic}`,
      )
      const { stdout, stderr } = await bench.samsa(
        'sql',
        '--duckdb',
        `${parts.map((part, index) => part.replace('select', `select ${index} as part,`)).join(' union all ')} order by part, id`,
      )
      return Object.assign(parsedLines(stdout), { warnings: stderr })
    },
    async program() {
      const [relay, ended] = [program('relay'), new AbortController()]
      for (const { topic, format } of topics)
        relay
          .stream(topic, format in schemas ? codecs.any : codecs.plain)
          .map((row) => ({ ...row, topic }))
          .to('by_program', codecs.plain)
      const running = relay.run({ ...bench.client, stateDir: join(bench.folder, 'state'), signal: ended.signal })
      await Promise.race([running, settled(async () => (await bench.records('by_program')).length, total)])
      ended.abort()
      await running
      const rows = (await bench.records('by_program')).map(({ value }) => parsed(String(value)))
      return inTurn(({ topic }) => rows.filter((row) => row.topic === topic))
    },
    async sink() {
      // The sink creates the tables for captured rows. JSON from other writers does not have all types.
      for (const { topic } of topics)
        if (!topic.startsWith('capture')) await database.run(`create table ${topic} (${definition}, primary key (id))`)
      for (const [format, converter] of Object.entries(converters)) {
        const own = topics.filter((entry) => entry.format === format).map(({ topic }) => topic)
        await worker.add(`sink-${format}`, {
          ...sinkConfig(port, own),
          ...converter,
          'pk.mode': 'record_value',
          'pk.fields': 'id',
          'delete.enabled': 'false',
        })
      }
      return inTurn(({ topic }) => copied(topic, ids.length))
    },
    async 'persistent SQL and sink'() {
      await bench.write(
        'relay.sql',
        `create stream by_sql as ${select({}).replace('select', 'select _offset as position,')} partition by position`,
      )
      await bench.start('stream', 'run', 'relay.sql')
      await database.run(`create table by_sql (${definition}, position int primary key)`)
      await worker.add('sink-sql', sinkConfig(port, ['by_sql']))
      return copied('by_sql', total, 'position')
    },
  }
}

/** Whether a value equals the expected one. Readers that show what was written may also have Debezium's forms. */
async function isExact(database, id: number, name: string, text: string, mayBeRaw: boolean) {
  let test = `${name} = $1::text::${columns[name][0].replace(/\(.*/, '')}`
  if (name === 'data') test = "data = decode($1, 'base64')"
  if (mayBeRaw && /^-?\d+$/.test(text))
    test = { placed: 'extract(epoch from placed) * 1000000 = $1', due: "due - '1970-01-01' = $1" }[name] ?? test
  if (mayBeRaw && name === 'amount' && Number.isNaN(Number(text))) {
    const bytes = Buffer.from(text, 'base64')
    return isExact(
      database,
      id,
      name,
      `${BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`))}e-18`,
      false,
    )
  }
  return database.run(`select 1 from expected where id = ${id} and ${test}`, [text]).then(
    ({ rows }) => rows.length === 1,
    () => false,
  )
}

for (const zone of ['America/New_York', 'Pacific/Kiritimati'])
  t.test(
    `each value arrives exactly, or with a warning, in ${zone}`,
    { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
    async (t) => {
      process.env['TZ'] = zone
      const [bench, server] = await Promise.all([openWorkbench(), startPostgres()])
      const database = await server.connect()
      t.teardown(() => Promise.all([bench.close(), database.close()]).then(() => server.stop()))
      await database.run(`create table expected (${definition}, primary key (id))`)
      for (const id of ids)
        await database.run(
          "insert into expected values ($1, $2, $3, $4, $5, $6, decode($7, 'base64'), $8)",
          fields((_, column) => column[4][id]),
        )
      const codecs = { plain: json({ exact: true }), any: await schemaCodec({ ...bench.client, exact: true }) }
      for (const [schemaType, schema] of Object.entries(schemas))
        codecs[schemaType] = await schemaCodec({ ...bench.client, subject: schemaType, schemaType, schema })
      const url = await bench.printed(await bench.start('http', '--port', '0'), /http:\/\/[\w.]+:\d+/)
      const scene = { bench, worker: await bench.worker(), url, port: server.port, codecs, database }
      const topics = await writeAll(scene)
      for (const [reader, read] of Object.entries(readersOf(scene, topics))) {
        const [rows, wrong] = [await read(), []]
        for (const [index, { topic }] of topics.entries())
          for (const [id, name] of ids.flatMap((own) => names.map((column) => [own, column]))) {
            const row = rows[index * ids.length + id]
            const text = String((row?.payload ?? row)?.[name])
            const mayBeRaw = topic.startsWith('capture') && /consume|http|codec|program/.test(reader)
            if (
              !(await isExact(database, id, name, text, mayBeRaw)) &&
              !rows.warnings?.includes(`"${name}" of "${topic}"`)
            )
              wrong.push(`${topic}: ${name} of row ${id} is ${text}`)
          }
        t.strictSame(wrong, [], `${reader} reads ${topics.length} writers`)
      }
      const { rows } = await database.run(`select table_name, string_agg(data_type, ', ' order by column_name) as types
      from information_schema.columns where (table_name like 'capture%' or table_name = 'expected') and column_name <> 'id' group by 1 order by 1 desc`)
      t.strictSame(
        rows.filter(({ types }) => types !== rows[0].types),
        [],
        'the sink has created matching columns',
      )
    },
  )
