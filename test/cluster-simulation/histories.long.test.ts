/** Runs the fixed seeds of the cluster simulator. A failing seed prints the command that reproduces it with a trace. */
import t from 'tap'
import { chooseSeed, rounds } from '../support/seed.ts'
import { loadSimulator } from './bundle.ts'
import { ordinarySeeds } from './find-bug.ts'
import { countMarks } from './marks.ts'

const first = chooseSeed(1)
const count = rounds(ordinarySeeds)

t.setTimeout(600_000 + 10_000 * count)

const simulate = await loadSimulator()
const runs = []
const hashes = []
for (let seed = first; seed < first + count; seed++) {
  const { failure, steps, hash } = await simulate(seed)
  runs.push(steps)
  hashes.push(hash)
  t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
}
t.equal((await simulate(first)).hash, hashes[0], 'the same seed gives the same history')
t.equal(new Set(hashes).size, count, 'different seeds give different histories')
// A soak test or the repetition of one seed runs other seeds, which need not reach every mark.
if (first === 1 && count > 1)
  for (const { mark, runs: reached } of countMarks(runs)) t.not(reached, 0, `${mark}: ${reached} runs`)
