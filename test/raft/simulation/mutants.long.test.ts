/** Checks that the simulator detects every mutant of the core, with its known seed or one of the first few thousand. */
import { test } from 'tap'
import { loadSimulator } from './mutate.ts'
import { mutants } from './mutants.ts'

const events = 6000
const mostSeeds = 3000

for (const mutant of mutants) {
  void test(mutant.name, { timeout: 120_000 }, async (t) => {
    const simulate = await loadSimulator(mutant)
    if (simulate(mutant.killedBy, events).failure !== undefined) return t.pass(`seed ${mutant.killedBy}`)
    t.comment(`seed ${mutant.killedBy} no longer notices it: update it with npm run simulate:mutants`)
    for (let seed = 1; seed <= mostSeeds; seed++)
      if (simulate(seed, events).failure !== undefined) return t.pass(`seed ${seed}`)
    return t.fail(`${mutant.about}: not noticed by ${mostSeeds} seeds`)
  })
}
