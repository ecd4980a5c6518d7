/** Tests that the mutation runner plants the bugs that it reports, and counts only repeated failures. */
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { findMutants, instrument } from './mutants.ts'
import { judge, score } from './verdicts.ts'
import type { Run } from './workspace.ts'

const program = `
async function main(steps, logger) {
  await later(steps)
  logger.info(1 + 1)
  steps.push(steps.slice(1).length < 0)
  return steps.join()
}`

t.test('each switch plants one bug, and logging is not mutated', async (t) => {
  const mutants = (await findMutants('a.ts', program)).map((mutant, index) => ({ ...mutant, id: String(index) }))
  const later = (steps: string[]) => Promise.resolve().then(() => steps.push('later'))
  const run = (active?: string): Promise<string> =>
    runInNewContext(`${instrument(program, mutants)}main([], { info() {} })`, {
      later,
      isMutant: (id: string) => id === active,
    })
  t.equal(await run(), 'later,false')
  t.strictSame(
    await Promise.all(mutants.map(async ({ id, line, replacement }) => [line, replacement, await run(id)])),
    [
      [2, '{}', undefined],
      [3, 'undefined', 'false'],
      [3, 'later(steps)', 'false'],
      [5, 'undefined', 'later'],
      [5, 'true', 'later,true'],
      [5, 'false', 'later,false'],
      [5, 'steps.slice(1).length <= 0', 'later,true'],
      [5, 'steps.slice(1).length >= 0', 'later,true'],
      [5, 'steps', 'later,false'],
    ],
  )
})

t.test('a failure or a timeout counts only if it repeats', async (t) => {
  const coverage: Run = { test: 'raft/core', outcome: 'passed', durationMs: 1, reached: ['a'] }
  const histories = [
    ['failed'],
    ['failed', 'failed'],
    ['failed', 'passed'],
    ['timeout', 'timeout'],
    ['timeout', 'passed'],
  ] as const
  const verdicts = histories.map((outcomes) =>
    judge({ id: 'a', file: 'raft/log.ts' }, [
      coverage,
      ...outcomes.map((outcome) => ({ ...coverage, mutant: 'a', outcome, reached: [] })),
    ]),
  )
  t.strictSame(
    verdicts.map(({ kind }) => kind),
    ['undecided', 'detected', 'survived', 'timeout', 'survived'],
  )
  t.equal(score(verdicts).score, '40.0% to 60.0%')
  t.equal(judge({ id: 'b', file: 'raft/log.ts' }, [coverage]).kind, 'unreached')
})
