/** Runs all cases of the matrix: starting one node with the wrong data directory never loses an acknowledged record. */
import t from 'tap'
import { assertRecovers } from './matrix.ts'

await assertRecovers(t, () => true)
