/** The ordinary seeds find every planted bug. histories.long.test.ts shows that the same seeds pass without one. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { findBug, ordinarySeeds } from './find-bug.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

t.setTimeout(3_600_000)

// One bundle and one process for all bugs, since the first histories pay for compiling.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

for (const { name, about } of mutants) {
  const found = await findBug(simulate, name, ordinarySeeds)
  t.not(found, undefined, `${name}: ${about}; found by seed ${found?.seed}`)
}
