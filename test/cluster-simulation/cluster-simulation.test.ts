/**
 * Whole clusters and their clients in simulated time, and planted bugs that must show. CLUSTER_SEEDS and CLUSTER_FROM
 * select the seeds. A failing seed prints the command that repeats it with a trace.
 */
import t from 'tap'
import { startCpuTime } from '../support/cpu-time.ts'
import { loadSimulator } from './bundle.ts'
import { findBug } from './mutant-seeds.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

/** What three minutes of CPU are enough for on a slow machine. */
const count = Number(process.env['CLUSTER_SEEDS'] ?? 150)
const from = Number(process.env['CLUSTER_FROM'] ?? 1)
/** Beside other tests it has half a core. */
const timeout = 600_000 + 3000 * count

t.setTimeout(timeout)

// One bundle and one process for all, since the first histories pay for compiling.
const simulate = await loadSimulator('planted bugs', switchable(mutants))
const good = new Set<number>()

t.test(`${count} seeds`, { timeout }, async (t) => {
  const cpuMs = startCpuTime()
  for (let seed = from; seed < from + count; seed++) {
    const { failure } = await simulate(seed)
    if (failure === undefined) good.add(seed)
    t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
  }
  t.comment(`${Math.round(cpuMs() / 1000)} s of CPU`)
})

t.test('one seed is one history', { timeout }, async (t) => {
  for (const seed of [2, 3]) t.equal((await simulate(seed)).hash, (await simulate(seed)).hash, `seed ${seed}`)
})

t.test('planted bugs', { timeout }, async (t) => {
  for (const { name, about } of mutants) {
    const found = await findBug(simulate, name, 'at the known seed', 300, good)
    t.ok(found, `${name}: ${about}; noticed by seed ${found?.seed}`)
  }
})
