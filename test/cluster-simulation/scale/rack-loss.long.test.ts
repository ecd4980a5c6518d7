/** A small instance of the scenario. rack-loss.bench.ts runs the large ones, which take minutes. */
import t from 'tap'
import { chooseSeed } from '../../support/seed.ts'
import { loadRackLoss } from './load.ts'

t.test('a cluster loses and regains a rack without fencing a healthy broker, and its leaders return', async (t) => {
  const loseRack = await loadRackLoss()
  const { fencedHealthy, recovery } = await loseRack(chooseSeed(), 6, 60)
  t.strictSame(fencedHealthy, [])
  t.ok(recovery.durationMs < 60_000, `the leaders have returned after ${recovery.durationMs} simulated ms`)
})
