/** Tests the verdict of `samsa chaos run` as a classifier, with generated scenarios and an independent truth. */
import t from 'tap'
import { withoutSignals } from '../../../../support/children.ts'
import { range } from '../../../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds } from '../../../../support/seed.ts'
import { drawScenario } from './scenarios.ts'
import { resultOf, runTrial } from './truth.ts'

const firstSeed = 11
/** The soak tier runs the full size, as far as its time limit allows, which grows with its factor. */
const count = rounds(1) > 1 ? Math.min(200, 50 * rounds(1)) : rounds(5)
const seeds = range(count).map((round) => chooseSeed(firstSeed) + round)
t.setTimeout(seeds.length * 300_000)

t.test('every scenario gets the verdict that its truth deserves', { skip: withoutSignals, timeout: 0 }, async (t) => {
  const deserved = new Set<string>()
  for (const seed of seeds) {
    const { truth, result, isRight, details } = await runTrial(drawScenario(seed))
    deserved.add(resultOf[truth])
    t.equal(isRight, true, `${result}, and ${truth}: ${repeatRoundCommand(seed)}`, { details })
  }
  if (seeds.length >= 30 || (seeds.length > 1 && seeds[0] === firstSeed))
    t.strictSame([...deserved].sort(), ['failed', 'inconclusive', 'passed'], 'all three results have occurred')
})
