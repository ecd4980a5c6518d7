/** Checks that the simulator detects every planted bug, with a seed that passes without the bug. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { loadSimulator } from './bundle.ts'
import { findBug, ordinarySeeds, restoreBugs } from './find-bug.ts'
import { mutants } from './mutants.ts'
import { switchable } from './switches.ts'

t.setTimeout(3_600_000)

// All bugs share one bundle and one process, because JIT compilation makes the first histories slow.
const simulate = await loadSimulator('planted bugs', switchable(mutants))

/** Any change of the product changes all histories, so a rare bug is not always found by the ordinary seeds. */
const lastSeed = 10 * ordinarySeeds

/** The seed that last detected each bug. With UPDATE=1, this test rewrites the file. */
const seedsPath = 'test/cluster-simulation/detecting-seeds.json'
const lastSeeds = JSON.parse(readFileSync(seedsPath, 'utf8'))
const seeds = {}

const { hash } = await simulate(1)
for (const { name, about } of mutants) {
  const found = await findBug(simulate, name, lastSeed, lastSeeds[name])
  seeds[name] = found?.seed
  t.not(found, undefined, `${name}: ${about}; found by seed ${found?.seed}`)
  t.notOk(found?.failure.includes('ReferenceError'), 'the edit still fits the source')
  // histories.long.test.ts runs the ordinary seeds without a bug.
  const restores = restoreBugs.includes(name)
  if (found !== undefined && (restores || found.seed > ordinarySeeds))
    t.equal((await simulate(found.seed, { restores })).failure, undefined, `seed ${found.seed} passes without ${name}`)
}
// A bug that broke the shared modules would fail all later histories, whose bugs would then count as detected.
t.equal((await simulate(1)).hash, hash, 'no bug affects later histories')
if (process.env['UPDATE'] === '1') writeFileSync(seedsPath, `${JSON.stringify(seeds, null, 2)}\n`)
