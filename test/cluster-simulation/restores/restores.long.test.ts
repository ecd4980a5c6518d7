/** Runs fixed seeds of the restore scenario. A failing seed prints the command that reproduces it with a trace. */
import t from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { loadSimulator } from '../bundle.ts'
import { countStates, restoreStates } from '../rare-states.ts'

const first = chooseSeed(1)
const count = rounds(60)

t.setTimeout(600_000 + 10_000 * count)

const simulate = await loadSimulator()
const runs = []
for (let seed = first; seed < first + count; seed++) {
  const { failure, messages } = await simulate(seed, { restores: true })
  runs.push(messages)
  t.equal(
    failure,
    undefined,
    `seed ${seed}; repeat with: npm run simulate:cluster -- --restores --seed ${seed} --trace`,
  )
}
// A soak test or the repetition of one seed runs other seeds, which need not reach every state.
if (first === 1 && count > 1)
  for (const { state, runs: reached } of countStates(restoreStates, runs))
    t.not(reached, 0, `${state}: ${reached} runs`)
