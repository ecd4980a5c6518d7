/** Tests the descriptions of JSON syntax errors. */
import fc from 'fast-check'
import t from 'tap'
import { describeJsonError } from '../../lib/common/json-syntax.ts'
import { chooseSeed } from '../support/seed.ts'

t.test('a syntax error includes the line, the column and a suggested fix', async (t) => {
  const descriptions = {
    '{\r\n  "a": 1,\r\n}': 'line 2, column 9: remove the comma before "}"',
    '[1,\n]': 'line 1, column 3: remove the comma before "]"',
    '{\n  "a": 1\n  "b": 2\n}': 'line 3, column 3: expected "," or "}"',
    '{\n  "password": hunter2\n}': 'line 2, column 15: expected a value; a string needs double quotes',
    '{ a: 1 }': 'line 1, column 3: expected a name in double quotes',
    "{ 'a': 1 }": 'line 1, column 3: use straight double quotes',
    '{ "a" = 1 }': 'line 1, column 7: expected ":"',
    '{\n// note\n}': 'line 2, column 1: JSON does not allow comments',
    '{ "a": "public\\.orders" }': 'line 1, column 15: write a backslash as \\\\',
    '{ "a": "b\n}': 'line 1, column 8: the string has no closing quote',
    '{ "a": [{}]': 'line 1, column 12: the closing "}" is missing',
    '{}\n{}': 'line 2, column 1: expected the end of the text',
    ' ': 'line 1, column 2: the text is empty',
  }
  for (const [text, description] of Object.entries(descriptions)) t.equal(describeJsonError(text), description)
})

t.test('finds no error inside valid JSON', async (t) => {
  const skipsValidText = fc.property(
    fc.json({ stringUnit: 'binary' }),
    (text) => describeJsonError(`${text}\nx`) === 'line 2, column 1: expected the end of the text',
  )
  t.equal(fc.check(skipsValidText, { seed: chooseSeed(), numRuns: 300 }).counterexample, null)
})
