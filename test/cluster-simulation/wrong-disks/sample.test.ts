/** Runs one case for each kind of wrong data directory. All nodes are stopped, and the affected node starts first. */
import t from 'tap'
import { assertRecovers } from './matrix.ts'

await assertRecovers(t, ({ name }) => name.endsWith('/node-1/stopped/123/default'))
// After a kill, the followers' saved high watermarks lag, so they must rely on the leader's word that it is unverified.
await assertRecovers(t, ({ name }) => name === 'snapshot/node-1/killed/123/default')
