/** Checks that converters read and write the same bytes as Kafka Connect. */
import t from 'tap'
import { makeConverter } from '../../../lib/tools/connect/converters.ts'
import type { Data, Schema } from '../../../lib/tools/connect/types.ts'
import { assertThrows } from '../../support/assertions.ts'

const converter = (name: string, settings: Readonly<Record<string, string>> = {}) =>
  makeConverter('value.converter', new Map(Object.entries({ 'value.converter': name, ...settings })))
const json = converter('org.apache.kafka.connect.json.JsonConverter')
const plain = converter('')

t.test('reads and writes JSON with schemas in the format of JsonConverter', (t) => {
  const logical = (name: string) => ({ name: `org.apache.kafka.connect.data.${name}`, version: 1 })
  const schema: Schema = {
    type: 'struct',
    fields: [
      { type: 'int64', optional: false, field: 'id' },
      { type: 'bytes', optional: false, ...logical('Decimal'), parameters: { scale: '2' }, field: 'price' },
      { type: 'int64', optional: false, ...logical('Timestamp'), field: 'at' },
      { type: 'int32', optional: false, ...logical('Date'), field: 'day' },
      { type: 'bytes', optional: true, field: 'photo' },
      { type: 'string', optional: true, field: 'note' },
    ],
    optional: false,
  }
  const payloads: readonly [Data, object][] = [
    [
      {
        id: 9007199254740993n,
        price: '-12.50',
        at: new Date(1000),
        day: new Date(86_400_000),
        photo: Buffer.from('hi'),
        note: null,
      },
      { id: 'ID', price: '+x4=', at: 1000, day: 1, photo: 'aGk=', note: null },
    ],
    [
      { id: 1, price: '1.28', at: new Date(0), day: new Date(0), photo: null, note: 'a "quoted" 1234567890123456789' },
      { id: 1, price: 'AIA=', at: 0, day: 0, photo: null, note: 'a "quoted" 1234567890123456789' },
    ],
  ]
  for (const [data, payload] of payloads) {
    const bytes = json.encode({ data, schema })
    const expected = JSON.stringify({ schema, payload }).replace('"ID"', '9007199254740993')
    t.equal(String(bytes), expected)
    t.strictSame(json.decode(bytes).data, data)
    t.strictSame(plain.decode(bytes).data, data, 'the default converter reads it too')
  }
  const price = { data: '12.50', schema: { type: 'bytes', ...logical('Decimal'), parameters: { scale: '2' } } } as const
  const numeric = { 'value.converter.schemas.enable': 'false', 'value.converter.decimal.format': 'NUMERIC' }
  for (const data of ['12.50', '-123456789012345678.91'])
    t.equal(String(converter('JsonConverter', numeric).encode({ ...price, data })), data)
  t.equal(String(converter('JsonConverter', numeric).encode({ ...price, data: 'NaN' })), 'null')
  const unordered = { name: 'Key', fields: [{ field: 'id', type: 'int32' }], type: 'struct' } as const
  t.equal(
    String(json.encode({ data: { id: 1 }, schema: unordered })),
    '{"schema":{"type":"struct","fields":[{"type":"int32","optional":false,"field":"id"}],"optional":false,"name":"Key"},"payload":{"id":1}}',
    'the bytes match Kafka Connect, so keys map to the same partitions',
  )
  const row = {
    data: { price: '12.50' },
    schema: { type: 'struct', fields: [{ field: 'price', ...price.schema }] },
  } as const
  t.equal(String(plain.encode(row)), '{"price":"12.50"}', 'the default converter writes decimals as readable strings')
  t.equal(json.encode({ data: null }), null)
  t.strictSame(json.decode(Buffer.from('{"id":1}')).data, { id: 1 }, 'plain JSON is accepted')
  assertThrows(t, () => json.decode(Buffer.from('text')), /is not valid JSON/)
  t.end()
})

t.test('passes text, bytes and schemaless JSON through unchanged', (t) => {
  const cases: readonly [string, Data][] = [
    ['text', 'text'],
    ['42', '42'],
    ['{"a":[1,{"b":null}]}', { a: [1, { b: null }] }],
    ['{no json', '{no json'],
  ]
  for (const [text, data] of cases) {
    t.strictSame(plain.decode(Buffer.from(text)).data, data)
    t.equal(String(plain.encode({ data })), text)
  }
  t.strictSame(plain.decode(Buffer.from([0xff, 0])).data, Buffer.from([0xff, 0]))
  const schemaless = converter('JsonConverter', { 'value.converter.schemas.enable': 'false' })
  t.equal(String(schemaless.encode({ data: 'text' })), '"text"')
  t.equal(String(converter('StringConverter').encode({ data: 7 })), '7')
  t.strictSame(converter('ByteArrayConverter').decode(Buffer.from('x')).data, Buffer.from('x'))
  assertThrows(t, () => converter('io.apicurio.registry.utils.converter.AvroConverter'), /JsonConverter/)
  t.end()
})
