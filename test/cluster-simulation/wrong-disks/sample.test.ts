/** Runs one case for each kind of wrong data directory. All nodes are stopped, and the affected node starts first. */
import t from 'tap'
import { assertRecovers } from './matrix.ts'

await assertRecovers(t, ({ name }) => name.endsWith('/node-1/stopped/123/default'))
