/**
 * Compares compatibility checks with recorded verdicts of Confluent's registry. To add a pair to compatibility.jsonl,
 * register `old` in that registry, and check `new` against it with the levels BACKWARD and FORWARD. The key `confluent`
 * has one letter for each level.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { isError } from '../../lib/schema/findings.ts'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { SchemaError } from '../../lib/schema/errors.ts'

/** The recording is of version 8.3. Later versions let a field leave a oneof, which is the reverse of this change. */
const newerVerdicts = { 'field moved into an existing oneof': 'ny' }

/** Returns "y" for compatible, "n" for incompatible, and "!" for an invalid schema. */
function verdict(pair, level) {
  try {
    const schema = parseSchema(pair.type, pair.new)
    schema.validate()
    const earlier = { version: 1, schema: parseSchema(pair.type, pair.old) }
    return checkCompatibility(schema, earlier, { level, isLenient: false }).some(isError) ? 'n' : 'y'
  } catch (error) {
    if (error instanceof SchemaError) return '!'
    throw error
  }
}

t.test('gives the same backward and forward compatibility results as Confluent Schema Registry', async (t) => {
  const pairs = readFileSync('test/schema/compatibility.jsonl', 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const differences = pairs
    .map((pair) => ({
      change: `${pair.type}: ${pair.change}`,
      expected: newerVerdicts[pair.change] ?? pair.confluent,
      actual: verdict(pair, 'BACKWARD') + verdict(pair, 'FORWARD'),
    }))
    .filter(({ expected, actual }) => expected !== actual)
  t.strictSame(differences, [])
  t.ok(pairs.length >= 150)
})
