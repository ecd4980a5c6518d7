/** Runs fixed seeds of the corruption scenario. A failing seed prints the command that reproduces it with a trace. */
import t from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { loadSimulator } from '../bundle.ts'

const first = chooseSeed(1)
const count = rounds(60)

t.setTimeout(600_000 + 10_000 * count)

const simulate = await loadSimulator()
for (let seed = first; seed < first + count; seed++) {
  const { failure } = await simulate(seed, { corruption: true })
  t.equal(
    failure,
    undefined,
    `seed ${seed}; repeat with: npm run simulate:cluster -- --corruption --seed ${seed} --trace`,
  )
}
