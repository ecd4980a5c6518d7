/**
 * Compares compatibility checks with recorded verdicts of Confluent's registry. The recording is read from
 * SAMSA_SCHEMA_VERDICTS or ../shared/schemas/compatibility.jsonl, if it exists.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { isError } from '../../lib/schema/findings.ts'
import { checkCompatibility } from '../../lib/schema/levels.ts'
import { parseSchema } from '../../lib/schema/parse.ts'
import { SchemaError } from '../../lib/schema/errors.ts'

const file = process.env['SAMSA_SCHEMA_VERDICTS'] ?? join('..', 'shared', 'schemas', 'compatibility.jsonl')
const skip = existsSync(file) ? false : 'The recorded compatibility verdicts are missing: set SAMSA_SCHEMA_VERDICTS'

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

t.test(
  'gives the same backward and forward compatibility results as Confluent Schema Registry',
  { skip },
  async (t) => {
    const pairs = readFileSync(file, 'utf8')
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
  },
)
