/** Tests that each writer converts values by their field's type, and keeps or replaces what describes them. */
import { join } from 'node:path'
import t from 'tap'
import { bytes, json } from '../../lib/client/api/codecs.ts'
import { Producer } from '../../lib/client/api/producer.ts'
import { schemaCodec } from '../../lib/client/api/schema-codec.ts'
import { program } from '../../lib/tools/streams/index.ts'
import { ask } from '../tools/connect/workers.ts'
import { openWorkbench, settled } from '../tools/sql/workbench.ts'
import { assertMatch } from '../support/assertions.ts'

const bench = await openWorkbench()
t.teardown(() => bench.close())
const url = await bench.printed(await bench.start('http', '--port', '0'), /http:\/\/[\w.]+:\d+/)
const open = (subject: string, schema, schemaType = 'AVRO') =>
  schemaCodec({ ...bench.client, subject, schema, schemaType })
const record = (fields) => ({
  type: 'record',
  name: 'R',
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
})

t.test('re-encoding removes the schema header, and copying keeps it', async (t) => {
  const topics = ['by-producer', 'by-http', 'by-command', 'by-filter', 'by-json', 'by-join', 'copied', 'failed']
  await bench.topics(1, 'in', 'raw', 'broken', 'rows', ...topics)
  const codec = await open('ids', record({ id: 'long' }))
  const { guid } = (await ask(url, 'GET', '/subjects/ids/versions/1')).json
  const [name, prefix] = ['__value_schema_id', Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex')]
  await using raw = new Producer({ ...bench.client, headers: bytes })
  await using encoding = new Producer({ ...bench.client, headers: bytes, value: codec })
  for (const topic of ['rows', 'in', 'raw', 'broken'])
    await raw.send(topic, { key: 'k', value: Buffer.from([14]), headers: [[name, prefix]] })
  await encoding.send('by-producer', { value: { id: 7 }, headers: [[name, prefix]] })
  const line = { value: '{"id":7}', headers: [{ key: name, value: { base64: prefix.toString('base64') } }] }
  await ask(url, 'POST', '/api/topics/by-http/records', { ...line, subject: 'ids' })
  await bench.write('line.json', JSON.stringify(line))
  await bench.samsa('produce', 'by-command', 'line.json', '--input', 'json', '--subject', 'ids')
  const [relay, ended] = [program('relay', { errors: { topic: 'failed' } }), new AbortController()]
  const input = relay.stream('in', codec)
  input.to('by-filter', codec)
  input.to('by-json', json())
  input.join(relay.table('rows', codec), (_, row) => row).to('by-join', codec)
  relay.stream('raw', bytes).to('copied', bytes)
  relay
    .stream('broken', codec)
    .map(({ missing }) => missing.field)
    .to('by-json', json())
  const running = relay.run({
    ...bench.client,
    stateDir: join(bench.folder, 'state'),
    signal: ended.signal,
    onMessage: () => undefined,
  })
  for (const topic of topics) {
    const expected = [
      topic.startsWith('by')
        ? [(topic === 'by-json' ? json() : codec).encode({ id: 7 }).toString('hex'), false]
        : ['0e', true],
    ]
    const read = async () =>
      (await bench.records(topic)).map(({ value, headers }) => [
        value.toString('hex'),
        headers.some(({ key }) => key === name),
      ])
    t.strictSame(await settled(read, expected), expected, topic)
  }
  ended.abort()
  await running
})

t.test('readers name the Protobuf message, and writers keep it or warn', async (t) => {
  await bench.topics(1, 'events', 'guessed')
  const codec = await open(
    'events-value',
    'syntax = "proto3"; message Deposit { float sum = 1; } message Withdrawal { float sum = 1; }',
    'PROTOBUF',
  )
  await bench.write('sum.json', '{"sum":0.123456789}')
  assertMatch(
    t,
    (await bench.samsa('produce', 'events', 'sum.json', '--message', 'Withdrawal')).stderr,
    /"sum" was rounded/,
  )
  const [{ value }] = await bench.records('events')
  t.equal(codec.messageOf(codec.decode(value)), 'Withdrawal')
  t.strictSame(codec.encode(codec.decode(value)), value)
  for (const args of [
    ['consume', 'events', '-e', '--decode', '--json'],
    ['sql', 'select _message from events'],
    ['sql', '--duckdb', 'select _message from events'],
  ])
    assertMatch(t, (await bench.samsa(...args)).stdout, /message":"Withdrawal"/)
  const [guess, warnings] = [/encoded as "Deposit", but also fits "Withdrawal"/, t.capture(process, 'emitWarning')]
  codec.encode({ sum: 1 })
  assertMatch(t, warnings.args(), [[guess, 'SamsaWarning']])
  assertMatch(t, (await bench.samsa('produce', 'guessed', 'sum.json', '--subject', 'events-value')).stderr, guess)
  assertMatch(
    t,
    (await ask(url, 'POST', '/api/topics/guessed/records', { value: '{}', subject: 'events-value' })).json.warnings,
    [guess],
  )
})

t.test("a field's type converts a JavaScript value", async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  const cases = [
    [['string', 'bytes'], Buffer.from('hi'), { bytes: 'aGk=' }, 0],
    [
      ['string', { type: 'long', logicalType: 'timestamp-millis' }],
      new Date(0),
      { long: '1970-01-01T00:00:00.000Z' },
      0,
    ],
    ['string', new URL('http://localhost/'), 'http://localhost/', 0],
    [record({ id: 'int' }), { id: 1, secret: 'x', toJSON: () => ({ id: 1 }) }, { id: 1 }, 0],
    ['float', 1 / 3, 0.33333334, 1],
    [['float', 'double'], 1 / 3, { double: 1 / 3 }, 0],
    [
      record({ a: 'float', b: ['float', 'double'] }),
      { a: 1 / 3, b: 1 / 3 },
      { a: 0.33333334, b: { double: 1 / 3 } },
      1,
    ],
  ]
  for (const [index, [type, value, expected, count]] of cases.entries()) {
    const codec = await open(`type-${index}`, JSON.stringify(type))
    codec.encode(value)
    t.strictSame([codec.decode(codec.encode(value)), warnings().length], [expected, count])
  }
})

t.test("a field's type converts a CSV cell, and an invalid row sends nothing", async (t) => {
  await bench.topics(1, 'people')
  const codec = await open(
    'people-value',
    record({ zip: 'string', age: 'int', member: 'boolean', born: ['null', { type: 'int', logicalType: 'date' }] }),
  )
  const produce = async (rows: string) => {
    await bench.write('people.csv', `zip,age,member,born\n${rows}`)
    return bench.attempt('produce', 'people', 'people.csv', '--input', 'csv', '--encode')
  }
  assertMatch(t, await produce('1,1,1,\n1,x,1,'), { code: 2, stderr: /line 3 does not match/ })
  await produce('10115,07,yes,1990-01-31\n,8,0,')
  t.strictSame(
    (await bench.records('people')).map(({ value }) => codec.decode(value)),
    [
      { zip: '10115', age: 7, member: true, born: '1990-01-31' },
      { zip: '', age: 8, member: false, born: null },
    ],
  )
  assertMatch(t, await produce('1,1,1,46024'), { code: 0, stderr: /46024 is read as days since 1970/ })
})
