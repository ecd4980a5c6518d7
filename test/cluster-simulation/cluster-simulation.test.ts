/** Runs one whole cluster in simulated time. The long tier runs the seeds from 1, and the planted bugs. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

// The bundle contains all planted bugs, disabled, so that the quick tier fails if the text that one of them replaces no
// longer exists.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

t.test('a history violates no invariant', async (t) => {
  const { failure } = await simulate(0)
  t.equal(failure, undefined, 'repeat with: npm run simulate:cluster -- --seed 0 --trace')
})
