/**
 * Whole clusters and their clients in simulated time, and planted bugs that must show. CLUSTER_SEEDS and CLUSTER_FROM
 * select the seeds. A failing seed prints the command that repeats it with a trace.
 */
import { test } from 'tap'
import { loadSimulator } from './bundle.ts'
import { findBug } from './mutant-seeds.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

const count = Number(process.env['CLUSTER_SEEDS'] ?? 500)
const from = Number(process.env['CLUSTER_FROM'] ?? 1)

/** These found bugs of Samsa. */
const kept = {
  // A topic was created with one replica in sync, whose disk was lost: it never had a leader again.
  noEligibleReplica: 73,
}

// One bundle and one process for all, since the first histories pay for compiling.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

void test(`${count} seeds, and those that found bugs`, { timeout: 600_000 }, async (t) => {
  const next = Array.from({ length: count }, (_, at) => from + at)
  for (const seed of [...next, ...Object.values(kept)]) {
    const { failure } = await simulate(seed)
    t.equal(failure, undefined, `seed ${seed}; repeat with: npm run simulate:cluster -- --seed ${seed} --trace`)
  }
})

void test('one seed is one history', { timeout: 600_000 }, async (t) => {
  const hashOf = async (seed: number): Promise<string> => (await simulate(seed)).hash
  for (const seed of [3, 6]) t.equal(await hashOf(seed), await hashOf(seed), `seed ${seed}`)
})

void test('planted bugs', { timeout: 600_000 }, async (t) => {
  for (const { name, about } of mutants) {
    const found = await findBug(simulate, name, 'at the known seed', 60)
    t.ok(found, `${name}: ${about}; noticed by seed ${found?.seed}`)
  }
})
