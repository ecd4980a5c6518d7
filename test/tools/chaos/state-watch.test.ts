/** Tests how long a stage of a replay waits for the application's state, in simulated time. */
import t from 'tap'
import { digestOf, StateWatch } from '../../../lib/tools/chaos/application/state-watch.ts'
import { VirtualClock } from '../../support/clock.ts'

/** Returns the whole seconds that an application without commits gets, if its state is `row` all the time. */
async function secondsToSettle(row: string, isFetched = true) {
  const clock = new VirtualClock()
  const consumption = { isFetched: () => isFetched, isConsumed: () => false }
  const deps = { clock, consumption, recorder: { now: () => clock.monotonic() }, results: {}, signal: {} }
  const state = new StateWatch({ option: '--state', read: async () => [row] }, deps)
  await state.settle({ steps: [] }, 30_000, digestOf(['expected']))
  return Math.floor(clock.monotonic() / 1000)
}

t.equal(await secondsToSettle('expected'), 0, 'the expected state ends the stage')
t.equal(await secondsToSettle('different'), 1, 'a different state gets time to change')
t.equal(await secondsToSettle('expected', false), 30, 'unread input could still change the expected state')
