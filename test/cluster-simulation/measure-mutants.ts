/**
 * Finds the first seed that notices each planted bug, for mutant-seeds.ts. Arguments select bugs by name. MOST_SEEDS
 * limits the search.
 */
import { loadSimulator } from './bundle.ts'
import { findBug } from './mutant-seeds.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

const mostSeeds = Number(process.env['MOST_SEEDS'] ?? 60)
const wanted = process.argv.slice(2)

const simulate = await loadSimulator('planted bugs', switchable(mutants))

console.log('| mutant | seed | seeds run | what shows it |\n|---|---|---|---|')
for (const { name } of mutants.filter((each) => wanted.length === 0 || wanted.includes(each.name))) {
  const found = await findBug(simulate, name, 'at the first seed', mostSeeds)
  if (found === undefined) process.exitCode = 1
  console.log(
    `| ${name} | ${found?.seed ?? 'none'} | ${found?.tried ?? mostSeeds} | ${found?.failure.split('\n')[0] ?? ''} |`,
  )
}
