/** The input that an application gets during a fault, if only its state is checked. */
import t from 'tap'
import { FaultPhase } from '../../../lib/tools/chaos/application/fault-phase.ts'

/** Injects one fault, and returns the pace of the input before and after the application has joined its group again. */
async function pacesDuring(point: string) {
  const paces = []
  const fetch = { breakpoint: 'after-fetch', partitions: [], release() {} }
  const requests = { joinedAt: 0, arm: async (_, onRequest) => onRequest(fetch), disarm: async () => {} }
  const rejoin = async () => {
    paces.push(phase.pace)
    requests.joinedAt = 20
    paces.push(phase.pace)
  }
  const phase = new FaultPhase(
    { points: [point], kinds: [], durationMs: 60_000, profile: { latencyMs: 1 } },
    {
      requests,
      processes: { count: 1, removeAllMembers: rejoin, endAll: rejoin, startAll: async () => {} },
      recorder: { now: () => 10, add() {}, seen: { destinations: [] } },
      injector: { inForce: [point], run: async () => {}, during: (_point, _description, work) => work() },
      signal: new AbortController().signal,
      proof: { signal: new AbortController().signal, checkOutput() {} },
      until: async () => {},
      startMs: 0,
      patienceMs: 30_000,
    },
  )
  await phase.run()
  return paces
}

t.strictSame(await pacesDuring('after-fetch:rebalance'), [1, 0], 'input flows until a rebalance takes effect')
t.strictSame(await pacesDuring('after-fetch:kill'), [0, 0], 'no later record can overwrite the effect of a kill')
