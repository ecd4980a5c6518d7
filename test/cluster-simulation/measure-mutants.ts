/** Prints the first seed that finds each planted bug. Arguments select bugs by name. LAST_SEED limits the search. */
import { loadSimulator } from './bundle.ts'
import { findBug, ordinarySeeds } from './find-bug.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

const lastSeed = Number(process.env['LAST_SEED'] ?? ordinarySeeds)
const wanted = process.argv.slice(2)

const simulate = await loadSimulator('planted bugs', switchable(mutants))

console.log('| mutant | seed | seeds run | what shows it |\n|---|---|---|---|')
for (const { name } of mutants.filter((mutant) => wanted.length === 0 || wanted.includes(mutant.name))) {
  const found = await findBug(simulate, name, lastSeed)
  if (found === undefined) process.exitCode = 1
  console.log(`| ${name} | ${found?.seed ?? 'none'} | ${found?.tried ?? ''} | ${found?.failure.split('\n')[0] ?? ''} |`)
}
