/** One node with the wrong data directory loses no acknowledged record, in any of the cases. */
import t from 'tap'
import { assertRecovers } from './matrix.ts'

await assertRecovers(t, () => true)
