/** Runs a few whole clusters in simulated time. The long tier runs many more, and the planted bugs. */
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'
import { wrongDiskCases } from './wrong-disks/cases.ts'

// The bundle contains all planted bugs, disabled, so that the quick tier fails if the text that one of them replaces no
// longer exists.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

t.test('a history violates no invariant', async (t) => {
  const { failure } = await simulate(0)
  t.equal(failure, undefined, 'repeat with: npm run simulate:cluster -- --seed 0 --trace')
})

const [wrongDisk] = wrongDiskCases
const scenarios = {
  '--seed 1 --restores': { restores: true },
  '--seed 1 --outages': { outages: true },
  [`--wrong-disk ${wrongDisk.name}`]: { wrongDisk },
}
for (const [flags, options] of Object.entries(scenarios))
  t.test(`the scenario ${flags} violates no invariant`, async (t) => {
    const { failure } = await simulate(1, options)
    t.equal(failure, undefined, `repeat with: npm run simulate:cluster -- ${flags} --trace`)
  })
