/** Runs the fixed seeds of the cluster simulator. A failing seed prints the command that reproduces it with a trace. */
import t from 'tap'
import { chooseSeed, rounds } from '../support/seed.ts'
import { loadSimulator } from './bundle.ts'
import { countPairs, ingredientsOf } from './combinations.ts'
import { ordinarySeeds } from './find-bug.ts'
import { countMarks } from './marks.ts'

const first = chooseSeed(1)
const count = rounds(ordinarySeeds)

t.setTimeout(600_000 + 10_000 * count)

const simulate = await loadSimulator()
const runs = []
const hashes = []
const ingredients = []
for (let seed = first; seed < first + count; seed++) {
  const outcome = await simulate(seed)
  const { failure, steps, hash } = outcome
  ingredients.push(ingredientsOf(outcome))
  runs.push(steps)
  hashes.push(hash)
  t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
}
t.equal((await simulate(first)).hash, hashes[0], 'the same seed gives the same history')
t.equal(new Set(hashes).size, count, 'different seeds give different histories')
// A soak test or the repetition of one seed runs other seeds, which need not reach every mark and pair.
if (first === 1 && count > 1) {
  for (const { pair, runs: together } of countPairs(ingredients)) t.not(together, 0, `${pair}: ${together} runs`)
  // Only a compacted log is copied as a whole, and the corruption scenario damages such logs on purpose.
  for (let seed = 1; seed <= 12; seed++) runs.push((await simulate(seed, { corruption: true })).steps)
  for (const { mark, runs: reached } of countMarks(runs)) t.not(reached, 0, `${mark}: ${reached} runs`)
}
