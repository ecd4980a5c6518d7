/** Runs the fixed seeds of the cluster simulator. A failing seed prints the command that reproduces it with a trace. */
import t from 'tap'
import { startCpuTime } from '../support/cpu-time.ts'
import { chooseSeed, rounds } from '../support/seed.ts'
import { loadSimulator } from './bundle.ts'
import { ordinarySeeds } from './find-bug.ts'

const first = chooseSeed(1)
const count = rounds(ordinarySeeds)

t.setTimeout(600_000 + 10_000 * count)

const simulate = await loadSimulator()
const cpuMs = startCpuTime()
for (let seed = first; seed < first + count; seed++) {
  const { failure } = await simulate(seed)
  t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
}
t.comment(`${Math.round(cpuMs() / 1000)} s of CPU`)
