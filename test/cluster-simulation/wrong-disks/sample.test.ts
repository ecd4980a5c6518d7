/** One case of the matrix for each kind of wrong data directory. The node starts first after all were stopped. */
import t from 'tap'
import { assertRecovers } from './matrix.ts'

await assertRecovers(t, ({ name }) => name.endsWith('/node-1/stopped/123/default'))
