/** Runs all cases of the matrix: starting one node with the wrong data directory never loses an acknowledged record. */
import t from 'tap'
import { loadSimulator } from '../bundle.ts'
import { wrongDiskCases } from './cases.ts'

t.setTimeout(3_600_000)

const simulate = await loadSimulator()
for (const [index, wrongDisk] of wrongDiskCases.entries()) {
  const { failure } = await simulate(index + 1, { wrongDisk })
  t.equal(failure, undefined, `npm run simulate:cluster -- --wrong-disk ${wrongDisk.name} --trace`)
}
