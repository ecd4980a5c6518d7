/** Properties that hold for random schemas and values of all formats. */
import t from 'tap'
import { parseDecimal, rescale } from '../../lib/values/decimal.ts'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded, type Seeded } from '../support/seed.ts'
import { decoded, encoded, randomInteger } from './values.ts'

function several<Item>(random: Seeded, make: (index: number) => Item): Item[] {
  return Array.from({ length: 1 + random.below(3) }, (_, index) => make(index))
}

function jsonSchema(random: Seeded, description: string, depth = 0): object | boolean {
  const inner = () => jsonSchema(random, description, depth + 1)
  const members = () => Object.fromEntries(several(random, (index) => [['a', 'description', 'type'][index], inner()]))
  const leaves = [
    () => ({ type: random.pick(['string', 'integer', 'object', ['null', 'number']]) }),
    () => ({ required: [random.pick(['a', 'b'])] }),
    () => ({ enum: [1, { description: 'data' }] }),
    () => ({ minimum: random.below(3), multipleOf: 0.1, pattern: '^a', format: 'date' }),
    () => ({ $ref: random.pick(['#', '#/$defs/shared']) }),
  ]
  const branches = [
    () => ({ [random.pick(['allOf', 'anyOf', 'oneOf', 'prefixItems'])]: several(random, inner) }),
    () => ({ [random.pick(['properties', 'patternProperties', 'dependentSchemas'])]: members() }),
    () => ({
      [random.pick(['not', 'items', 'contains', 'if', 'then', 'propertyNames', 'additionalProperties'])]: inner(),
    }),
  ]
  if (depth > 0 && random.below(12) === 0) return random.below(2) === 0
  const parts = several(random, () => random.pick(depth < 3 ? [...leaves, ...branches, ...branches] : leaves)())
  return Object.assign({ description }, ...parts, depth === 0 ? { $defs: { shared: inner() } } : {})
}

function avroType(random: Seeded, doc: string, name = 'R'): unknown {
  const record = () => ({
    type: 'record',
    name,
    doc,
    fields: several(random, (index) => ({ name: `f${index}`, doc, type: avroType(random, doc, name + index) })),
  })
  const leaves = [
    () => random.pick(['int', 'string', 'bytes', ['null', 'float', 'long']]),
    () => ({ type: 'enum', name, doc, symbols: ['A', 'B'] }),
    () => ({ type: 'bytes', logicalType: 'decimal', precision: 9, scale: random.below(3) }),
    () => ['null', { type: 'array', items: 'R' }],
  ]
  if (name === 'R') return record()
  return random.pick(name.length < 4 ? [...leaves, record, () => ['null', record()]] : leaves)()
}

function protoMessage(random: Seeded, comment: string, name = 'M'): string {
  let number = 0
  const field = (type = random.pick(['int32', 'string', 'sint64', 'M'])) =>
    `${type} f${++number} = ${number}; // ${comment}\n`
  const members = [
    () => field(),
    () => `${random.pick(['repeated', 'optional'])} ${field()}`,
    () => field('map<string, M>'),
    () => `oneof o${++number} { ${several(random, () => field()).join('')} }`,
    () => (name.length < 3 ? protoMessage(random, comment, name + ++number) : ''),
  ]
  return `message ${name} { ${several(random, () => several(random, () => random.pick(members)()).join('')).join('')} }`
}

const generators = {
  JSON: (random: Seeded, text: string) => JSON.stringify(jsonSchema(random, text)),
  AVRO: (random: Seeded, text: string) => JSON.stringify(avroType(random, text)),
  PROTOBUF: (random: Seeded, text: string) => `syntax = "proto3"; ${protoMessage(random, text)}`,
}

for (const type of ['JSON', 'AVRO', 'PROTOBUF'] as const)
  t.test(
    `${type}: a schema is compatible with itself, its stored text, and a copy with other descriptions`,
    async (t) => {
      const failures: object[] = []
      for (let seed = chooseSeed(), last = seed + rounds(200); seed < last; seed++) {
        const [text, copy] = ['one', 'another'].map((description) => generators[type](seeded(seed), description))
        const schema = parseSchema(type, text)
        for (const next of [text, copy, schema.print('canonical'), schema.print('normalized')]) {
          const findings = checkCompatibility(
            parseSchema(type, next),
            { version: 1, schema },
            { level: 'FULL', isLenient: false },
          )
          if (findings.length > 0) failures.push({ text, findings, repeat: repeatRoundCommand(seed) })
        }
      }
      t.strictSame(failures.slice(0, 2), [])
    },
  )

function randomScalar(random: Seeded): string {
  const digits = String(randomInteger(random, random.pick([8, 26, 55, 66])))
  const letters = () => random.pick(['a', 'ok', 'QQ', 'AAAA', '=', '/', 'é', '\\ud800', ' '])
  return random.pick([
    () => digits,
    () => `${digits}.${random.below(1000)}`,
    () => `${digits}e${random.below(90) - 50}`,
    () => `"${digits}"`,
    () => `"${several(random, letters).join('')}"`,
    () =>
      `"2026-02-${27 + random.below(4)}T12:00:00.${String(random.below(1e9))
        .padStart(9, '1')
        .slice(random.pick([0, 3, 6]))}Z"`,
  ])()
}

/** Whether two JSON scalars have the same value. Quotes, trailing zeros and base64 padding are only notation. */
function isSameValue(given: string, shown: string): boolean {
  const [a, b] = [given, shown].map((text) => (text.startsWith('"') ? JSON.parse(text) : text))
  const [x, y] = [parseDecimal(a), parseDecimal(b)]
  const bare = (text: string) => text.replace(/=+$/, '').replace(/0*Z$/, '').replaceAll('-', '+')
  return (x !== undefined && y !== undefined && rescale(x, y.scale) === y.unscaled) || bare(a) === bare(b)
}

const decimal = { type: 'bytes', logicalType: 'decimal', precision: 20, scale: 2 }
const scalarSchemas = [
  ...[
    'int',
    'long',
    'float',
    'double',
    'bytes',
    'string',
    decimal,
    ['float', 'double', 'long'],
    ['bytes', 'string'],
  ].map((type) => parseSchema('AVRO', JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'v', type }] }))),
  ...'int32 uint64 sint64 float double bytes string google.protobuf.FloatValue google.protobuf.Value google.protobuf.Timestamp confluent.type.Decimal'
    .split(' ')
    .map((type) => {
      const imports = [
        'google/protobuf/wrappers',
        'google/protobuf/struct',
        'google/protobuf/timestamp',
        'confluent/type/decimal',
      ]
      return parseSchema(
        'PROTOBUF',
        `syntax = "proto3"; ${imports.map((path) => `import "${path}.proto";`).join('')} message M { ${type} v = 1; }`,
      )
    }),
  parseSchema('JSON', '{}'),
]

t.test('a value survives encoding and decoding, or is rejected', async (t) => {
  const changed: object[] = []
  const accepted = new Set<unknown>()
  for (let seed = chooseSeed(), last = seed + rounds(500); seed < last; seed++) {
    const given = randomScalar(seeded(seed))
    for (const schema of scalarSchemas) {
      let bytes: Buffer
      try {
        bytes = encoded(schema, `{"v":${given}}`)
      } catch (error) {
        if (error.name !== 'ValueError') throw error
        continue
      }
      accepted.add(schema)
      const json = decoded(schema, bytes)
      const shown = json.replace(/^\{"v":(?:\{"\w+":)?|\}+$/g, '')
      // A float is shown with the fewest digits that identify it, which may be fewer than were given.
      const isSameFloat = /^-?\d/.test(shown) && isPrefixOfFloat(given.replaceAll('"', ''), shown)
      if (!isSameValue(given, shown) && !isSameFloat)
        changed.push({ schema: schema.print('canonical'), given, json, repeat: repeatRoundCommand(seed) })
    }
  }
  t.strictSame(changed.slice(0, 3), [])
  if (rounds(500) >= 500) t.equal(accepted.size, scalarSchemas.length, 'every type has accepted values')
})

/** Whether the float or the double that `shown` identifies starts with exactly the digits of `given`. */
function isPrefixOfFloat(given: string, shown: string): boolean {
  const digits = given.replace(/e.*|[-.]/g, '').replace(/^0+|0+$/g, '').length || 1
  return [Number(shown), Math.fround(Number(shown))].some((stored) => isSameValue(given, stored.toPrecision(digits)))
}
