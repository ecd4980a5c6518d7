/** Avro values: random schemas compared with the library avsc, logical types, and corrupt data. */
import avsc from 'avsc'
import t from 'tap'
import { parseSchema } from '../../lib/schema/parse.ts'
import { assertThrows, containing } from '../support/assertions.ts'
import { chooseSeed, rounds, type Seeded, seeded } from '../support/seed.ts'
import { decoded, encoded, randomInteger, randomText } from './values.ts'

const exactLong = avsc.types.LongType.__with({
  fromBuffer: (bytes) => bytes.readBigInt64LE(),
  toBuffer: (value) => Buffer.from(BigInt64Array.of(value).buffer),
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (value) => typeof value === 'bigint',
  compare: (a, b) => Number(a - b),
})

/** A random type. `sample` returns one value twice: as avsc represents it, and as the JSON text that Samsa shows. */
interface Generated {
  readonly schema: unknown
  readonly branch: string
  readonly kind: string
  readonly sample: () => [library: unknown, json: string]
}

function generate(random: Seeded, depth: number, names: { count: number }, mayBeUnion = true): Generated {
  const name = `space${random.below(2)}.T${names.count++}`
  const plain = (branch, kind, sample) => ({ schema: branch, branch, kind, sample })
  const twice = (value): [unknown, string] => [value, typeof value === 'bigint' ? String(value) : JSON.stringify(value)]
  const bytes = (length): [unknown, string] => {
    const value = Buffer.from(Array.from({ length }, () => random.below(256)))
    return [value, `"${value.toString('base64')}"`]
  }
  const inner = (allowsUnion = true) => generate(random, depth - 1, names, allowsUnion)
  const some = <Item>(make: (index: number) => Item) =>
    Array.from({ length: random.below(4) }, (_, index) => make(index))
  const object = (entries): [unknown, string] => [
    Object.fromEntries(entries.map(([key, [value]]) => [key, value])),
    `{${entries.map(([key, [, json]]) => `${JSON.stringify(key)}:${json}`).join()}}`,
  ]
  const makers: (() => Generated)[] = [
    () => plain('null', 'null', () => twice(null)),
    () => plain('boolean', 'boolean', () => twice(random.below(2) === 0)),
    () => plain('int', 'number', () => twice(Number(randomInteger(random, 32)))),
    () => plain('long', 'number', () => twice(randomInteger(random, 64))),
    () => plain('float', 'number', () => twice((random.below(2000) - 1000) / 8)),
    () =>
      plain('double', 'number', () => twice((random.below(2e9) - 1e9) / random.pick([1, 100, 10_000, 100_000, 977]))),
    () => plain('string', 'string', () => twice(randomText(random))),
    () => plain('bytes', 'string', () => bytes(random.below(50))),
    () => ({ schema: { type: 'fixed', name, size: 3 }, branch: name, kind: 'string', sample: () => bytes(3) }),
    () => ({
      schema: { type: 'enum', name, symbols: ['A', 'B'] },
      branch: name,
      kind: 'string',
      sample: () => twice('AB'[random.below(2)]),
    }),
    () => {
      const item = inner()
      const sample = (): [unknown, string] => {
        const items = some(item.sample)
        return [items.map(([value]) => value), `[${items.map(([, json]) => json).join()}]`]
      }
      return { schema: { type: 'array', items: item.schema }, branch: 'array', kind: 'array', sample }
    },
    () => {
      const item = inner()
      const sample = () => object(some((index) => [`k${index}${randomText(random)}`, item.sample()]))
      return { schema: { type: 'map', values: item.schema }, branch: 'map', kind: 'object', sample }
    },
    () => {
      const fields = some(() => inner())
      const schema = {
        type: 'record',
        name,
        fields: fields.map((field, index) => ({ name: `f${index}`, type: field.schema })),
      }
      return {
        schema,
        branch: name,
        kind: 'object',
        sample: () => object(fields.map((field, index) => [`f${index}`, field.sample()])),
      }
    },
    () => {
      const branches = [
        ...new Map([inner(false), ...some(() => inner(false))].map((type) => [type.branch, type])).values(),
      ]
      const isAmbiguous = new Set(branches.map(({ kind }) => kind)).size < branches.length
      const sample = (): [unknown, string] => {
        const chosen = branches[random.below(branches.length)]
        const [value, json] = chosen.sample()
        if (chosen.branch === 'null') return [null, 'null']
        return [{ [chosen.branch]: value }, isAmbiguous ? `{"${chosen.branch}":${json}}` : json]
      }
      return { schema: branches.map(({ schema }) => schema), branch: 'union', kind: 'union', sample }
    },
  ]
  const isNested = depth === 4 || (depth > 0 && random.below(2) === 0)
  return makers[isNested ? 10 + random.below(mayBeUnion ? 4 : 3) : random.below(10)]()
}

t.test('encodes and decodes random values of random schemas exactly as avsc does', async (t) => {
  const random = seeded(chooseSeed())
  const failures: object[] = []
  let unions = 0
  for (let round = 0; round < rounds(400); round++) {
    const { schema, sample } = generate(random, 4, { count: 0 })
    const own = parseSchema('AVRO', JSON.stringify(schema))
    // avsc reads the canonical text, which checks that printing preserves the meaning.
    const library = avsc.Type.forSchema(JSON.parse(own.print('canonical')), {
      wrapUnions: true,
      registry: { long: exactLong },
    })
    if (/"(?:type|items|values)":\[/.test(own.print('canonical'))) unions++
    for (const [value, json] of [sample(), sample(), sample()]) {
      const bytes = library.toBuffer(value)
      if (decoded(own, bytes) !== json || !encoded(own, json).equals(bytes))
        failures.push({ schema: own.print('canonical'), json })
    }
  }
  t.strictSame(failures.slice(0, 3), [])
  t.ok(unions > 20, `${unions} schemas have unions`)
})

t.test('shows decimals, dates and timestamps exactly, and encodes them again', async (t) => {
  const decimal = { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }
  const time = (type, logicalType) => ({ type, logicalType })
  const cases = [
    [decimal, Buffer.from('04ce', 'hex'), '"12.30"'],
    [decimal, Buffer.from('ff', 'hex'), '"-0.01"'],
    [decimal, Buffer.from('0080', 'hex'), '"1.28"'],
    [decimal, Buffer.from('010000000000000001', 'hex'), '"184467440737095516.17"'],
    [{ ...decimal, type: 'fixed', name: 'D', size: 4, precision: 9 }, Buffer.from('ffffff80', 'hex'), '"-1.28"'],
    [time('int', 'date'), 20_484, '"2026-01-31"'],
    [time('int', 'date'), -1, '"1969-12-31"'],
    [time('int', 'time-millis'), 45_296_007, '"12:34:56.007"'],
    [time('long', 'time-micros'), 86_399_999_999n, '"23:59:59.999999"'],
    [time('long', 'timestamp-millis'), -1n, '"1969-12-31T23:59:59.999Z"'],
    [time('long', 'timestamp-millis'), 2n ** 63n - 1n, '9223372036854775807'],
    [time('long', 'timestamp-micros'), 1_769_860_800_000_001n, '"2026-01-31T12:00:00.000001Z"'],
    [time('long', 'timestamp-nanos'), 1_769_860_800_123_456_789n, '"2026-01-31T12:00:00.123456789Z"'],
    [time('long', 'local-timestamp-millis'), 1_769_860_800_000n, '"2026-01-31T12:00:00.000"'],
  ] as const
  for (const [type, value, json] of cases) {
    const schema = parseSchema('AVRO', JSON.stringify({ type: 'array', items: type }))
    const items = type.type === 'long' ? exactLong : type
    const bytes = avsc.Type.forSchema({ type: 'array', items }).toBuffer([value])
    t.strictSame([decoded(schema, bytes), encoded(schema, `[${json}]`)], [`[${json}]`, bytes], json)
  }
})

const order = parseSchema(
  'AVRO',
  JSON.stringify({
    type: 'record',
    name: 'Order',
    fields: [
      { name: 'id', type: 'long' },
      { name: 'note', type: ['null', 'string'] },
      { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' }, default: 0 },
      {
        name: 'prices',
        type: { type: 'array', items: { type: 'bytes', logicalType: 'decimal', precision: 4, scale: 2 } },
        default: [],
      },
    ],
  }),
)

t.test('accepts defaults, named union branches, quoted longs and time zones', async (t) => {
  const normalized = (json) => decoded(order, encoded(order, json))
  t.equal(
    normalized('{"id":"9007199254740993"}'),
    '{"id":9007199254740993,"note":null,"at":"1970-01-01T00:00:00.000Z","prices":[]}',
  )
  t.equal(
    normalized('{"id":1,"note":{"string":"x"},"at":"2026-01-31T13:00:00+01:00","prices":[1.5]}'),
    '{"id":1,"note":"x","at":"2026-01-31T12:00:00.000Z","prices":["1.50"]}',
  )
})

t.test('rejects a value that would lose information, and names the field', async (t) => {
  for (const [json, message] of [
    ['{}', 'Field "id" is missing, and has no default.'],
    ['{"id":1,"nite":"x"}', 'Field "nite" is not a field of record "Order".'],
    ['{"id":9223372036854775808}', 'Field "id" must be a 64-bit integer, but is 9223372036854775808.'],
    ['{"id":1,"note":5}', 'Field "note" must be null or string, but is 5.'],
    [
      '{"id":1,"prices":[1,1.005]}',
      'Field "prices[1]" must be a decimal with at most 2 digits before the point and 2 after it, but is 1.005.',
    ],
    ['{"id":1,"at":"2026-02-30T00:00:00Z"}', containing('Field "at" must be a timestamp')],
    ['{"id":1,"at":"2026-01-31T00:00:00.0001Z"}', containing('with at most 3 decimal places')],
  ] as const)
    assertThrows(t, () => encoded(order, json), { name: 'ValueError', message }, json)
})

t.test('limits the work spent on corrupt data and on infinitely recursive schemas', async (t) => {
  const fails = (schema, hex, message) =>
    assertThrows(t, () => decoded(parseSchema('AVRO', schema), Buffer.from(hex, 'hex')), {
      name: 'ValueError',
      message: containing(message),
    })
  fails('"string"', 'feffffff0f61', 'ends in the middle')
  fails('"long"', 'ffffffffffffffffff7f', 'more than 64 bits')
  fails('"int"', '0202', 'followed by 1 more bytes')
  fails('{"type":"array","items":"null"}', 'feffffffff0f00', 'too many items')
  const endless = '{"type":"record","name":"R","fields":[{"name":"r","type":"R","default":{}}]}'
  fails(endless, '', 'nested more than 200 levels')
  assertThrows(t, () => parseSchema('AVRO', endless).validate(), {
    name: 'SchemaError',
    message: containing('nested too deeply'),
  })
})
