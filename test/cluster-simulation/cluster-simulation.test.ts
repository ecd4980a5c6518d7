/** Runs a few whole clusters in simulated time. The long tier runs more seeds, and the planted bugs. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

// The bundle contains all planted bugs, disabled, so that the fast tier fails if the text that one of them replaces no
// longer exists.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

t.setTimeout(600_000)

const hashes = new Map<number, string>()

t.test('simulations with the first few seeds violate no invariant', async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const { failure, hash } = await simulate(seed)
    hashes.set(seed, hash)
    t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
  }
})

t.test('simulations with the same seed produce the same history', async (t) => {
  t.equal((await simulate(4)).hash, hashes.get(4))
  t.equal(new Set(hashes.values()).size, hashes.size)
})
