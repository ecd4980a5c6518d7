/** Runs every cell of the fault matrix on the default cluster, and histories without a fault. */
import t from 'tap'
import { chooseSeed, rounds } from '../../support/seed.ts'
import { loadSimulator } from '../bundle.ts'
import { cellCount } from './cases.ts'

t.setTimeout(3_600_000)
const simulate = await loadSimulator()
const first = chooseSeed(1)
for (const [partial, count] of [
  ['faults', rounds(cellCount)],
  ['noise', rounds(6)],
] as const)
  for (let seed = first; seed < first + count; seed++) {
    const { failure } = await simulate(seed, { partial })
    t.equal(failure, undefined, `npm run simulate:cluster -- --partial ${partial} --seed ${seed} --trace`)
  }
