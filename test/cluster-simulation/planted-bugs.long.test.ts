/** Checks that the fixed seeds detect every planted bug. histories.long.test.ts shows that they pass without a bug. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { findBug, ordinarySeeds } from './find-bug.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

t.setTimeout(3_600_000)

// All bugs share one bundle and one process, because JIT compilation makes the first histories slow.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

for (const { name, about } of mutants) {
  const found = await findBug(simulate, name, ordinarySeeds)
  t.not(found, undefined, `${name}: ${about}; found by seed ${found?.seed}`)
}
