import t from 'tap'
import { extractFailures, summarize } from './tap-output.ts'

const passing = 'ok 1 - a\n1..1\n# { total: 1, pass: 1 }\n'

t.test('skipped tests are listed with their reasons and do not count as passed', (t) => {
  const output = [
    '    ok 1 - inner # SKIP',
    'ok 1 - outer # time=1ms',
    'ok 2 - MariaDB # SKIP MariaDB is not installed',
    '1..2',
    '# { total: 2, pass: 0, skip: 2 }',
  ].join('\n')
  t.strictSame(summarize(output, 0), {
    cases: 0,
    passed: 0,
    failed: 0,
    skips: [
      { title: 'inner', reason: 'no reason given' },
      { title: 'MariaDB', reason: 'MariaDB is not installed' },
    ],
  })
  t.end()
})

t.test('a test file fails if its process fails, its output is truncated, or it has no assertions', (t) => {
  t.strictSame(summarize(passing, 0), { cases: 1, passed: 1, failed: 0, skips: [] })
  t.equal(summarize(passing, 1).failed, 1)
  t.equal(summarize(passing, null).failed, 1)
  t.equal(summarize('ok 1 - a\n', 0).failed, 1)
  t.equal(summarize('1..0\n# { total: 0, pass: 0 }\n', 0).failed, 1)
  t.equal(summarize('1..3\n# { total: 3, pass: 1, fail: 2 }\n', 1).failed, 2)
  t.end()
})

t.test('a test counts as a case unless it has subtests', async (t) => {
  t.equal(summarize('# Subtest: a\n# Subtest: b\n    # Subtest: b1\n    # Subtest: b2\n# Subtest: c\n', 0).cases, 4)
})

t.test('the summary names the first failure', (t) => {
  const output = '    not ok 1 - timed out\nnot ok 1 - outer # time=1ms\n1..1\n# { total: 1, pass: 0, fail: 1 }\n'
  t.equal(summarize(output, 1).firstFailure, 'timed out')
  t.end()
})

t.test('failures are extracted with their diagnostics', (t) => {
  const failure = 'not ok 2 - b\n  ---\n  diff: x\n  ...\n'
  t.equal(extractFailures(`ok 1 - a\n${failure}ok 3 - c\n`), failure)
  t.equal(extractFailures('SyntaxError\n'), 'SyntaxError\n')
  t.end()
})
