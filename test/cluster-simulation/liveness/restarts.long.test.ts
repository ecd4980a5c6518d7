/** A restarted broker finds the active controller. */
import t from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { loadSimulated } from '../bundle.ts'
import type * as restarts from './restarts.ts'

const scenes = await loadSimulated<typeof restarts>('liveness/restarts.ts', 'restarts', [])

t.test('a broker whose snapshot is up to date starts without a further change of the metadata', async (t) => {
  t.equal(await scenes.restartFromSnapshot(chooseSeed()), true)
})
