/** JSON Schema: validation, references and the time limit. */
import t from 'tap'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { assertMatch, assertThrows, containing } from '../support/assertions.ts'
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
    assertThrows(t, () => encoded(parse({ $ref: '#' }), '1'), { name: 'ValueError' })
  },
)

t.test('applies patterns in the syntax of Java and of JavaScript without the Unicode flag', async (t) => {
  for (const [pattern, matching, other] of [
    [String.raw`^[\w-.]+@[\w-.]+$`, 'a-b.c@d', 'a,b@d'],
    ['(?i)^eu[r-s]$', 'EuR', 'EUT'],
    ['^{[a-z]+}$', '{name}', 'name'],
    [String.raw`\A\p{Alpha}++\Q.*\E\z`, 'ab.*', 'abcd'],
    [String.raw`^\p{L}{2}\-[^\_a]$`, 'éé-b', 'éé-_'],
    ['(?s)^a.b$', 'a\nb', 'ab'],
  ]) {
    const schema = parse({ properties: { a: { pattern } }, patternProperties: { [pattern]: { type: 'null' } } })
    const json = JSON.stringify({ a: matching, [other]: 1 })
    t.equal(encoded(schema, json).toString(), json)
    for (const invalid of [{ a: other }, { [matching]: 1 }])
      assertThrows(t, () => encoded(schema, JSON.stringify(invalid)), { message: containing('does not match') })
  }
})

t.test('does not take example data for subschemas', async (t) => {
  const example = { id: 1, $ref: 'elsewhere' }
  t.equal(encoded(parse({ properties: { a: { example }, example: { example } } }), '{}').toString(), '{}')
})

t.test('notices a change behind an unchanged reference', async (t) => {
  const [old, next] = ['number', 'string'].map((type) =>
    parse({ contains: { $ref: '#/$defs/a' }, $defs: { a: { type } } }),
  )
  const findings = checkCompatibility(next, { version: 1, schema: old }, { level: 'BACKWARD', isLenient: false })
  assertMatch(t, findings, [{ severity: 'error', message: containing('"contains"') }])
})

t.test('judges unevaluated members as the validator does', async (t) => {
  const [text, number] = [{ type: 'string' }, { type: 'number' }]
  const $schema = 'https://json-schema.org/draft/2020-12/schema'
  const families = [
    {
      values: ['{"a":"x"}', '{"a":1}', '{"b":"x"}', '{"b":1}'],
      of: (a, rest) => ({ properties: { a }, unevaluatedProperties: rest }),
    },
    {
      values: ['["x"]', '[1]', '["x","x"]', '["x",1]', '[1,"x"]', '[1,1]'],
      of: (first, rest) => ({ prefixItems: first && [first], unevaluatedItems: rest }),
    },
  ]
  const accepts = (schema, value) => {
    try {
      return encoded(schema, value).length > 0
    } catch {
      return false
    }
  }
  for (const { values, of } of families) {
    const all = [undefined, text, number].flatMap((own) => [false, text, number].map((rest) => of(own, rest)))
    const misjudged = all
      .flatMap((old) => all.map((next) => [old, next]))
      .filter((pair) => {
        const [old, next] = pair.map((keywords) => parse({ $schema, ...keywords }))
        const findings = checkCompatibility(next, { version: 1, schema: old }, { level: 'BACKWARD', isLenient: false })
        return findings.length > 0 !== values.some((value) => accepts(old, value) && !accepts(next, value))
      })
    t.strictSame(misjudged, [])
  }
})
