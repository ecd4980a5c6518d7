/** Tests that no failure of Kafka's tests passes without an explanation. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { explanations } from './explanations.ts'
import { classify, internals, parseResults } from './results.ts'

const wording = "expected: <R(errorCode=1, errorMessage=null)> but was: <R(errorCode=1, errorMessage='x')>"

t.test('classifies each result by all of its failures and notes', async (t) => {
  for (const [outcome, reasons, notes, expected] of [
    ['pass', '', '', 'passed'],
    ['pass', '', 'metric check skipped', 'masked'],
    ['pass', '', 'node 1 had exited with 1', 'unexplained'],
    ['fail', wording, '', 'different'],
    ['fail', wording.replace('1', '2'), '', 'unexplained'],
    ['fail', `${wording} || a lost record`, '', 'unexplained'],
    ['not applicable', 'broker internals || NotApplicable', '', 'inapplicable'],
    ['not applicable', 'broker internals || a lost record || NotApplicable', '', 'unexplained'],
    ['not applicable', 'adapter: TLS || NotApplicable', '', 'beyond the adapter'],
  ]) {
    const [result] = parseResults([['SomeTest.test', outcome, reasons, notes].join('\t')])
    t.equal(classify(result, explanations).category, expected, `${outcome} ${reasons} ${notes}`)
  }
})

t.test('every explanation cites a documented difference', async (t) => {
  const page = readFileSync('docs/reference/kafka-differences.md', 'utf8')
  t.strictSame(
    explanations.filter(({ row }) => row !== internals && !page.includes(`\n| ${row} |`)),
    [],
  )
})
