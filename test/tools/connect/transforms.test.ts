/** Tests single message transforms with typical configs. */
import t from 'tap'
import { transformChain } from '../../../lib/tools/connect/transforms/chain.ts'
import { ConfigError, type ConnectRecord, type Data, type Schema } from '../../../lib/tools/connect/types.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'

const kafka = 'org.apache.kafka.connect.transforms.'

/** Builds a chain with a single transform. */
function chain(type: string, settings: Readonly<Record<string, string>> = {}) {
  const own = Object.entries(settings).map(([key, value]): [string, string] => [`transforms.t.${key}`, value])
  const full = type.includes('.') ? type : kafka + type
  return transformChain(new Map([['transforms', 't'], ['transforms.t.type', full], ...own])).apply
}

const record = (data: Data, more: Partial<ConnectRecord> = {}): ConnectRecord => ({
  topic: 'orders',
  key: { data: null },
  value: { data },
  timestamp: Date.UTC(2026, 11, 24, 18, 30),
  partition: 3,
  ...more,
})

const order = { id: 7, customer: { name: 'Ada', city: 'London' }, price: '12.50' }

t.test('transforms schemaless values', (t) => {
  const cases: readonly [string, Readonly<Record<string, string>>, Data, Data][] = [
    ['Cast$Value', { spec: 'id:string,price:float64' }, order, { ...order, id: '7', price: 12.5 }],
    ['Cast$Value', { spec: 'int8' }, 300, 44],
    ['ExtractField$Value', { field: 'customer' }, order, order.customer],
    ['ExtractField$Value', { field: 'customer.name', 'field.syntax.version': 'V2' }, order, 'Ada'],
    [
      'Flatten$Value',
      { delimiter: '_' },
      order,
      { id: 7, customer_name: 'Ada', customer_city: 'London', price: '12.50' },
    ],
    ['HoistField$Value', { field: 'line' }, 'text', { line: 'text' }],
    [
      'InsertField$Value',
      { 'topic.field': 'topic!', 'static.field': 'shop', 'static.value': 'A' },
      { id: 7 },
      { id: 7, topic: 'orders', shop: 'A' },
    ],
    ['MaskField$Value', { fields: 'id,price' }, order, { ...order, id: 0, price: '' }],
    ['MaskField$Value', { fields: 'price', replacement: '***' }, order, { ...order, price: '***' }],
    ['ReplaceField$Value', { exclude: 'customer', renames: 'id:order_id' }, order, { order_id: 7, price: '12.50' }],
    ['ReplaceField$Value', { whitelist: 'id' }, order, { id: 7 }],
    [
      'TimestampConverter$Value',
      { field: 'at', 'target.type': 'unix', format: 'yyyy-MM-dd HH:mm' },
      { at: '2026-12-24 18:30' },
      { at: Date.UTC(2026, 11, 24, 18, 30) },
    ],
    [
      'TimestampConverter$Value',
      { 'target.type': 'string', format: "yyyy-MM-dd'T'HH:mm:ss.SSSXXX" },
      0,
      '1970-01-01T00:00:00.000Z',
    ],
    [
      'TimestampConverter$Value',
      { 'target.type': 'unix', format: 'dd/MMM/yyyy:HH:mm:ss Z' },
      '10/Oct/2000:13:55:36 -0700',
      Date.UTC(2000, 9, 10, 20, 55, 36),
    ],
    ['TimestampConverter$Value', { 'target.type': 'unix', format: 'yy-MM-dd' }, '26-12-24', Date.UTC(2026, 11, 24)],
    ['TimestampConverter$Value', { 'target.type': 'Time' }, Date.UTC(1969, 11, 31, 18), new Date(18 * 3_600_000)],
  ]
  for (const [type, settings, value, expected] of cases)
    t.strictSame(chain(type, settings)(record(value))?.value.data, expected, `${type} ${JSON.stringify(settings)}`)
  t.equal(chain('ReplaceField$Value', { exclude: 'id' })(record(null))?.value.data, null, 'tombstones pass through')
  assertThrows(t, () => chain('Cast$Value', { spec: 'int8' })(record('300')), /out of range/)
  assertThrows(t, () => chain('Flatten$Value')(record('text')), /Expected an object with fields/)
  assertThrows(t, () => chain('TimestampConverter$Value', { 'target.type': 'unix' })(record(order)), /not a valid time/)
  t.end()
})

t.test('transforms topics, keys and headers', (t) => {
  const { topic } = chain('RegexRouter', { regex: '(o)rders', replacement: '$1-new' })(record(order)) ?? {}
  t.equal(topic, 'o-new')
  t.equal(
    chain('RegexRouter', { regex: 'order', replacement: 'x' })(record(order))?.topic,
    'orders',
    'the pattern must match the whole topic name',
  )
  t.equal(chain('RegexRouter', { regex: 'orders', replacement: '$0-new' })(record(order))?.topic, 'orders-new')
  t.equal(chain('TimestampRouter', { 'timestamp.format': 'yyyy-MM' })(record(order))?.topic, 'orders-2026-12')
  t.equal(
    chain('TimestampRouter', { 'topic.format': '${timestamp}', 'timestamp.format': 'yyyy/yyyyMM' })(record(order))
      ?.topic,
    '2026/202612',
  )
  t.strictSame(chain('ValueToKey', { fields: 'id' })(record(order))?.key.data, { id: 7 })
  t.strictSame(chain('ExtractField$Key', { field: 'id' })(record(order, { key: { data: { id: 7 } } }))?.key.data, 7)
  const headers = [{ key: 'old', data: 'x' }]
  t.strictSame(
    chain('InsertHeader', { header: 'a', 'value.literal': 'b' })(record(order, { headers }))?.headers?.length,
    2,
  )
  t.strictSame(chain('DropHeaders', { headers: 'old' })(record(order, { headers }))?.headers, [])
  const moved = chain('HeaderFrom$Value', { fields: 'id', headers: 'order', operation: 'move' })(
    record({ id: 7, a: 1 }),
  )
  assertMatch(t, moved, { value: { data: { a: 1 } }, headers: [{ key: 'order', data: 7 }] })
  t.end()
})

t.test('updates the schema when fields change', (t) => {
  const schema: Schema = {
    type: 'struct',
    fields: [
      { field: 'id', type: 'int64' },
      { field: 'customer', type: 'struct', fields: [{ field: 'name', type: 'string' }] },
    ],
  }
  const value = { id: 7, customer: { name: 'Ada' } }
  const fieldsAfter = (type: string, settings: Readonly<Record<string, string>>) =>
    chain(
      type,
      settings,
    )(record(null, { value: { data: value, schema } }))?.value.schema?.fields?.map(
      ({ field, type }) => `${field}:${type}`,
    )
  t.strictSame(fieldsAfter('Flatten$Value', {}), ['id:int64', 'customer.name:string'])
  t.strictSame(fieldsAfter('Cast$Value', { spec: 'id:string' }), ['id:string', 'customer:struct'])
  t.strictSame(fieldsAfter('ReplaceField$Value', { include: 'id', renames: 'id:key' }), ['key:int64'])
  t.strictSame(fieldsAfter('InsertField$Value', { 'partition.field': 'p' }), ['id:int64', 'customer:struct', 'p:int32'])
  const apply = chain('ReplaceField$Value', { exclude: 'customer' })
  const [first, second] = [1, 2].map(
    (id) => apply(record(null, { value: { data: { ...value, id }, schema } }))?.value.schema,
  )
  t.equal(first, second, 'the new schema is cached')
  t.end()
})

t.test("unwraps Debezium's change events", (t) => {
  const unwrap = 'io.debezium.transforms.ExtractNewRecordState'
  const source = { table: 'orders', ts_ms: 5, lsn: 9 }
  const update = { before: { id: 1, a: 'x' }, after: { id: 1, a: 'y' }, source, op: 'u', ts_ms: 6 }
  const deletion = { before: { id: 1, a: 'y' }, after: null, source, op: 'd', ts_ms: 7 }
  const values = (settings: Readonly<Record<string, string>>): (Data | undefined)[] =>
    [update, deletion, null]
      .map((value) => record(value))
      .map(chain(unwrap, settings))
      .map((changed) => changed?.value.data)
  t.strictSame(values({}), [{ id: 1, a: 'y' }, null, undefined], 'a delete becomes one tombstone')
  t.equal(chain(unwrap, {})(record(null))?.value.data, null, 'a tombstone without its delete is kept')
  t.strictSame(values({ 'drop.tombstones': 'false', 'delete.handling.mode': 'none' }), [{ id: 1, a: 'y' }, null, null])
  t.strictSame(
    values({ 'delete.tombstone.handling.mode': 'rewrite', 'add.fields': 'op,table,source.ts_ms,lsn:place' }),
    [
      { id: 1, a: 'y', __op: 'u', __table: 'orders', __source_ts_ms: 5, __place: 9, __deleted: 'false' },
      { id: 1, a: 'y', __op: 'd', __table: 'orders', __source_ts_ms: 5, __place: 9, __deleted: 'true' },
      undefined,
    ],
  )
  t.strictSame(chain(unwrap)(record({ ts_ms: 1 }))?.value.data, { ts_ms: 1 }, 'heartbeats pass through')
  t.end()
})

t.test('applies predicates, and reports invalid configs', (t) => {
  const config = {
    transforms: 'drop',
    'transforms.drop.type': `${kafka}Filter`,
    'transforms.drop.predicate': 'mine',
    'transforms.drop.negate': 'true',
    predicates: 'mine',
    'predicates.mine.type': `${kafka}predicates.TopicNameMatches`,
    'predicates.mine.pattern': 'ord.*',
  }
  const { apply, names } = transformChain(new Map(Object.entries(config)))
  t.ok(apply(record(order)))
  t.equal(apply(record(order, { topic: 'other' })), undefined)
  t.ok(Object.keys(config).every((key) => names.includes(key) || ['transforms', 'predicates'].includes(key)))
  const problems: readonly [string, Readonly<Record<string, string>>, RegExp][] = [
    ['Cast$Value', {}, /"transforms\.t\.spec"/],
    ['constructor', {}, /unknown transform "constructor"/],
    ['Cast$Value', { spec: 'id:number' }, /not one of int8/],
    ['SetSchemaMetadata$Value', {}, /unknown transform "SetSchemaMetadata"/],
    ['TimestampRouter', { 'timestamp.format': 'EEE' }, /"E"/],
  ]
  for (const [type, settings, message] of problems) {
    assertThrows(t, () => chain(type, settings), { name: 'ConfigError' }, type)
    assertThrows(t, () => chain(type, settings), message)
  }
  assertThrows(t, () => transformChain(new Map([['transforms', 'x']])), ConfigError)
  t.end()
})
