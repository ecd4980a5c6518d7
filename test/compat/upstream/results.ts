/** Parses and classifies the results that the adapter writes. */

/** The reason for an assertion that fails. Both patterns must match, so that it cannot hide another failure. */
export interface Explanation {
  /** The first cell of a row in the manual's lists of differences, or `internals`. */
  readonly row: string
  readonly test: RegExp
  readonly failure: Pick<RegExp, 'test'>
}

/** Stands for a test that inspects the objects, metrics or files of a Kafka broker. */
export const internals = 'broker internals'

interface Result {
  readonly test: string
  readonly outcome: string
  readonly failures: readonly string[]
  /** The ways in which the adapter has changed the test, and the unexpected events of its nodes. */
  readonly notes: string
}

export const categories = [
  'passed',
  'different',
  'inapplicable',
  'masked',
  'beyond the adapter',
  'skipped',
  'unexplained',
] as const

/** Keeps the last result of each test, because a resumed run repeats the variants of an unfinished method. */
export function parseResults(lines: readonly string[]): readonly Result[] {
  const results = lines.map((line) => {
    const [test, outcome, reasons, notes] = line.split('\t')
    return { test, outcome, failures: reasons.split(' || ').filter(Boolean), notes }
  })
  return [...new Map(results.map((result) => [result.test, result])).values()]
}

export function classify({ test, outcome, failures, notes }: Result, explanations: readonly Explanation[]) {
  const as = (category: (typeof categories)[number], problems: readonly string[] = []) => ({ test, category, problems })
  if (/had exited|did not stop/.test(notes)) return as('unexplained', [notes, ...failures])
  if (outcome === 'skipped') return as('skipped')
  // Some fixtures give every test two log directories, although only a few tests use the second one.
  const isMasked =
    /skipped|rejected|could not set|wanted/.test(notes) || (notes.includes('only one') && test.includes('Dir'))
  if (outcome === 'pass') return as(isMasked ? 'masked' : 'passed')
  // The first entry is the reason why the adapter has ended the test. Assertions may have failed before that.
  const isEnded = outcome === 'not applicable'
  const endedAt = failures.findIndex((failure) => failure.includes('NotApplicable'))
  const checked = isEnded ? failures.slice(1, endedAt) : failures
  const rows = checked.map(
    (text) => explanations.find((entry) => entry.test.test(test) && entry.failure.test(text))?.row,
  )
  if (rows.includes(undefined))
    return as(
      'unexplained',
      checked.filter((_, index) => rows[index] === undefined),
    )
  if (isEnded) return as(failures[0].startsWith('adapter') ? 'beyond the adapter' : 'inapplicable')
  return as(rows.includes(internals) ? 'inapplicable' : 'different')
}
