/** JSON Schema: validation, references and the time limit. */
import t from 'tap'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { assertThrows, containing } from '../support/assertions.ts'
import { decoded, encoded } from './values.ts'

const parse = (schema, imports = []) => parseSchema('JSON', JSON.stringify(schema), imports)

t.test('validates a value through references, and keeps its numbers exact', async (t) => {
  const common = parse({
    $id: 'https://shop.example/common',
    definitions: { sku: { type: 'string', pattern: '^[a-z\\_]+$' } },
  })
  const schema = parse({ properties: { line: { properties: { sku: { $ref: 'common.json#/definitions/sku' } } } } }, [
    { name: 'common.json', schema: common },
  ])
  const json = '{"id":9007199254740993,"price":0.10,"line":{"sku":"a_b"}}'
  t.equal(encoded(schema, json).toString(), json)
  t.equal(decoded(schema, Buffer.from(json.replaceAll(',', ',\n '))), json)
  assertThrows(t, () => encoded(schema, '{"line":{"sku":"A"}}'), {
    name: 'ValueError',
    message: containing('Property "line.sku" does not match'),
  })
})

t.test('rejects keywords whose value has the wrong type', async (t) => {
  assertThrows(t, () => parse({ properties: { a: { type: 'text' } } }), {
    name: 'SchemaError',
    message: containing('"#/properties/a/type" must be'),
  })
  assertThrows(t, () => parse({ pattern: '(' }), { name: 'SchemaError', message: containing('a regular expression') })
})

t.test(
  'aborts validation for a regular expression that backtracks excessively, and for an infinitely recursive reference',
  async (t) => {
    const [pattern, text] = ['^(a+)+$', `${'a'.repeat(60)}!`]
    assertThrows(t, () => encoded(parse({ pattern }), `"${text}"`), {
      name: 'ValueError',
      message: containing('longer than 500 ms'),
    })
    const earlier = [{ version: 1, parse: () => parse({ patternProperties: { [pattern]: {} } }) }]
    assertThrows(
      t,
      () => checkCompatibility(parse({ properties: { [text]: {} } }), earlier, { level: 'BACKWARD', isLenient: false }),
      { name: 'SchemaError', message: containing('longer than 500 ms') },
    )
    assertThrows(t, () => encoded(parse({ $ref: '#' }), '1'), { name: 'ValueError' })
  },
)
