/** Tests that the mutation runner plants the bugs that it reports, and counts only repeated failures. */
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../support/seed.ts'
import { chooseGroup } from './groups.ts'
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
  const coverage: Run = { test: 'raft/core', mutants: [], outcome: 'passed', durationMs: 1, reached: ['a'] }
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
      ...outcomes.map((outcome) => ({ ...coverage, mutants: ['a'], outcome, reached: [] })),
    ]),
  )
  t.strictSame(
    verdicts.map(({ kind }) => kind),
    ['undecided', 'detected', 'survived', 'timeout', 'survived'],
  )
  t.equal(score(verdicts).score, '40.0% to 60.0%')
  t.equal(judge({ id: 'b', file: 'raft/log.ts' }, [coverage]).kind, 'unreached')
})

t.test('groups give each mutant the verdict that it would get alone, with far fewer runs', async (t) => {
  for (let seed = chooseSeed(); seed < chooseSeed() + rounds(5); seed++) {
    const random = seeded(seed)
    const mutants = Array.from({ length: 40 }, (_, index) => ({ id: `m${index}`, file: 'raft/log.ts' }))
    const tests = Array.from({ length: 12 }, (_, index) => {
      const reached = mutants.map(({ id }) => id).filter(() => random.below(5) > 0)
      const detected = reached.filter(() => random.below(25) === 0)
      // These two mutants fail the test only together, which must not count for either of them.
      return { test: `test${index}`, reached, detected, pair: [random.pick(reached), random.pick(reached)] }
    })
    const decide = (companions: typeof mutants) => {
      const runs: Run[] = tests.map(({ test, reached }) => ({
        test,
        reached,
        mutants: [],
        outcome: 'passed',
        durationMs: 1,
      }))
      const kinds = mutants.map((mutant) => {
        for (let verdict = judge(mutant, runs); ; verdict = judge(mutant, runs)) {
          if (verdict.kind !== 'undecided') return verdict.kind
          const { test, detected, pair } = tests.find(({ test }) => test === verdict.test)
          const group = chooseGroup(mutant.id, test, companions, runs)
          const fails =
            group.some((id) => detected.includes(id)) || group.filter((id) => pair.includes(id)).length === 2
          runs.push({ test, mutants: group, outcome: fails ? 'failed' : 'passed', durationMs: 1, reached: [] })
        }
      })
      return { kinds, count: runs.length - tests.length }
    }
    const [alone, grouped] = [decide([]), decide(mutants)]
    const expected = mutants.map(({ id }) =>
      tests.some(({ detected }) => detected.includes(id)) ? 'detected' : 'survived',
    )
    t.strictSame([alone.kinds, grouped.kinds], [expected, expected], repeatRoundCommand(seed))
    t.ok(grouped.count < 0.6 * alone.count, `${grouped.count} runs instead of ${alone.count}`)
  }
})
