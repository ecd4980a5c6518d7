/**
 * Checks that the simulator detects every mutant of the core, with its known seed or one of the first few thousand.
 * MEASURE=1 searches for the seeds again, and prints them with the invariants that the mutants violate.
 */
import { test } from 'tap'
import { loadSimulator } from './mutate.ts'
import { mutants } from './mutants.ts'

const steps = 1500
const mostSeeds = 4000
const measure = process.env['MEASURE'] === '1'

for (const mutant of mutants) {
  void test(mutant.name, { timeout: 120_000 }, async (t) => {
    const simulate = await loadSimulator(mutant)
    if (!measure) {
      if (simulate(mutant.killedBy, steps).failure !== undefined) return t.pass(`seed ${mutant.killedBy}`)
      t.comment(`seed ${mutant.killedBy} no longer notices it: update it with MEASURE=1`)
    }
    for (let seed = 1; seed <= mostSeeds; seed++) {
      const { failure, rule } = simulate(seed, steps)
      if (failure !== undefined) return t.pass(`| ${mutant.name} | ${mutant.about} | ${seed} | ${rule} |`)
    }
    return t.fail(`${mutant.about}: not noticed by ${mostSeeds} seeds`)
  })
}
