/** Runs a few whole clusters in simulated time. The long tier runs more seeds, and the planted bugs. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

// The bundle contains all planted bugs, disabled, so that the fast tier fails if the text that one of them replaces no
// longer exists.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

t.setTimeout(600_000)

t.test('simulations with the first few seeds violate no invariant', async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const { failure } = await simulate(seed)
    t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
  }
})

t.test('simulations with the same seed produce the same history', async (t) => {
  const [first, other, again] = [await simulate(2), await simulate(3), await simulate(2)]
  t.equal(again.hash, first.hash)
  t.not(other.hash, first.hash)
})
