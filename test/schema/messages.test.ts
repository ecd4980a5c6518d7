/** The messages of compatibility checks name the field, the reason and the fix. */
import t from 'tap'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'

function findings(type, old, next, isLenient = false): string[] {
  const parse = (schema) => parseSchema(type, typeof schema === 'string' ? schema : JSON.stringify(schema))
  const earlier = { version: 4, schema: parse(old) }
  return checkCompatibility(parse(next), earlier, { level: 'BACKWARD', isLenient }).map(
    ({ severity, message }) => `${severity}: ${message}`,
  )
}

const nested = (type) => ({
  type: 'record',
  name: 'Order',
  fields: [{ name: 'line', type: { type: 'record', name: 'Line', fields: [{ name: 'price', type }] } }],
})
const message = (fields) => `syntax = "proto3"; message Order { ${fields} }`

t.test('explains an incompatible change in each format', async (t) => {
  t.strictSame(findings('AVRO', nested('long'), nested('int')), [
    'error: Field "line.price" can be long in version 4, which the new schema cannot read as int. Use a union that includes long, or keep the type and add a new field with a default.',
  ])
  t.strictSame(findings('PROTOBUF', message('int32 id = 1;'), message('string id = 1;')), [
    'error: Field "Order.id" (number 1) is int32 in version 4, but string in the new schema. Reserve this number, and add a field with a new number.',
  ])
  t.strictSame(
    findings(
      'JSON',
      { properties: { id: { type: 'string' } } },
      { properties: { id: { type: 'string' } }, required: ['id'] },
    ),
    [
      'error: Property "id" is required by the new schema, but not by version 4. Make it optional, or give it a "default".',
    ],
  )
})

t.test('explains why an open JSON object cannot gain a property, and the suggested policy allows it', async (t) => {
  const pair = [{ type: 'object' }, { type: 'object', properties: { note: { type: 'string' } } }] as const
  t.strictSame(findings('JSON', ...pair), [
    'error: Property "note" is only declared in the new schema. Because version 4 allows additional properties, its records may contain this property with any value. Set "compatibilityPolicy" to LENIENT in the config of the subject, or use "additionalProperties": false starting with the first version of the schema.',
  ])
  t.strictSame(findings('JSON', ...pair, true), [])
})

t.test('warns about harmful changes that the rules allow', async (t) => {
  const decimal = (scale) => nested({ type: 'bytes', logicalType: 'decimal', precision: 9, scale })
  const timestamp = (unit) => nested({ type: 'long', logicalType: `timestamp-${unit}` })
  t.strictSame(
    [
      ...findings('AVRO', decimal(2), decimal(3)),
      ...findings('AVRO', timestamp('millis'), timestamp('micros')),
      ...findings('PROTOBUF', message('reserved 2;'), message('string note = 2;')),
      ...findings('PROTOBUF', message('int32 id = 1;'), message('int32 id = 2;')),
      ...findings('JSON', { type: 'string' }, { type: 'string', format: 'email' }),
    ].map((text) => text.replace(/, so .*|\. .*/, '')),
    [
      'warning: Field "line.price" is a decimal with scale 2 in version 4, but a decimal with scale 3 in the new schema',
      'warning: Field "line.price" is a timestamp in milliseconds in version 4, but a timestamp in microseconds in the new schema',
      'warning: Field "Order.note" (number 2) uses a number that version 4 reserves',
      'warning: Field "Order.id" (number 2) has the number 1 in version 4',
      'warning: The value has "format": "email" in the new schema, but not in version 4',
    ],
  )
})
