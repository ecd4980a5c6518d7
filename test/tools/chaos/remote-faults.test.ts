import t from 'tap'
import { remoteFaults } from '../../../lib/tools/chaos/remote-faults.ts'

function observer() {
  const state = { now: 0, silent: [], isr: [1, 2, 3] }
  const partitions = () => [{ replicas: [1, 2, 3], isr: state.isr, fullSize: 3 }]
  const observe = remoteFaults({ controller: 1, partitions, unresponsive: () => state.silent }, () => state.now)
  /** Polls after each of the intervals, and returns the last faults. */
  const after = async (...intervalsMs: number[]) => {
    let faults = []
    for (const ms of intervalsMs) [state.now, faults] = [(state.now += ms), await observe()]
    return faults.map(({ what }) => what)
  }
  return { state, after }
}

t.test('a restart is one fault from its first symptom until its replica is in sync', async (t) => {
  const { state, after } = observer()
  t.strictSame(await after(200), [])
  state.silent = [2]
  t.strictSame(await after(200), ['node 2 is not responding'])
  Object.assign(state, { silent: [], isr: [1] })
  t.strictSame(await after(200), ['node 2 is not responding', 'node 3 is out of sync'])
  state.isr = [1, 2, 3]
  t.strictSame(await after(200), [])
})

t.test('silence is no evidence while the observer itself stalls', async (t) => {
  const { state, after } = observer()
  state.silent = [1]
  for (let stall = 0; stall < 5; stall++) t.strictSame([await after(1500), await after(200, 200)], [[], []])
  t.strictSame(await after(...Array(10).fill(200)), ['node 1 is not responding'])
})
