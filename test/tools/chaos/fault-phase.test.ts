/** The input that an application gets during and after a fault. */
import t from 'tap'
import { FaultPhase } from '../../../lib/tools/chaos/application/fault-phase.ts'
import { dueAfter } from '../../../lib/tools/chaos/application/feeder.ts'
import { InputPace } from '../../../lib/tools/chaos/application/input-pace.ts'

/** Injects one fault, and returns the pace of the input before and after the application has joined its group again. */
async function pacesDuring(point: string) {
  const paces = []
  let isRunning = true
  const fetch = { breakpoint: 'after-fetch', partitions: [], release() {} }
  const requests = { joinedAt: 0, arm: async (_, onRequest) => onRequest(fetch), disarm: async () => {} }
  const rejoin = async () => {
    paces.push(phase.pace)
    requests.joinedAt = 20
    isRunning = false
    paces.push(phase.pace)
  }
  const phase = new FaultPhase(
    { points: [point], kinds: [], durationMs: 60_000, profile: { latencyMs: 1 } },
    {
      requests,
      processes: { count: 1, removeAllMembers: rejoin, endAll: rejoin, startAll: async () => (isRunning = true) },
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
  t.ok(isRunning, `${point}: a process that has exited during the fault runs again at its end`)
  return paces
}

t.strictSame(await pacesDuring('after-fetch:rebalance'), [1, 0], 'input flows until a rebalance takes effect')
t.strictSame(await pacesDuring('after-fetch:kill'), [0, 0], 'no later record can overwrite the effect of a kill')

function paceAfterRestart({ isFirst = false, deliveredAt = 0 }) {
  const recorder = { now: () => 10, seen: { destinations: ['invoices'], processes: [{ t: 5 }] } }
  const idle = { injector: { inForce: [] }, results: { newestInputAt: 0 }, proof: new AbortController() }
  const pace = new InputPace({ profile: { latencyMs: 1 } }, { ...idle, recorder, requests: { deliveredAt } })
  pace.arm({ pace: 1, isFirst })
  return pace.current
}

t.ok(paceAfterRestart({}) < 1, 'the input slows down while the application restarts')
t.equal(paceAfterRestart({ deliveredAt: 6 }), 1, 'the full rate returns once the application receives records')
t.equal(paceAfterRestart({ isFirst: true }), 1, 'the first point keeps the full rate, for a consumer to skip')

t.equal(dueAfter(3, 10, { heldMs: 500 }, 100), 50, 'a burst has the records of its duration, even after a short pause')
t.equal(dueAfter(50, 9000, { heldMs: 500 }, 100), 50, 'a long pause does not enlarge the burst')
