/** Tests the comparison of an application's final state, and its report. */
import t from 'tap'
import {
  type Checkpoint,
  compareState,
  diffRows,
  suspectPoints,
} from '../../../lib/tools/chaos/core/application/state.ts'
import { findingLines } from '../../../lib/tools/chaos/core/application/text.ts'
import { faultToRepeat, judge } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { History } from './application-history.ts'

const points = ['after-fetch:kill', 'after-DB.2:kill', 'before-DB.1:drop'] as const

function run(rows: readonly string[], matches: readonly boolean[]) {
  const history = new History({ out: [], hasCommand: false, stateOption: '--state' })
  const checkpoints = points.map((point): Checkpoint => {
    const { seen } = history
      .wait(2000)
      .send(...(point === 'before-DB.1:drop' ? [] : [0]))
      .at(point)
    return { t: seen.points.at(-1)?.t ?? 0, point, records: seen.inputs.size, digest: '' }
  })
  history.end()
  const reference = { rows: ['k|20', 'other|50'], matches }
  history.seen.add(compareState(rows, checkpoints, 60_000, reference))
  return { verdict: judge(history.seen), suspects: suspectPoints(checkpoints, reference) }
}

t.test('the order of rows does not count, and their number does', async (t) => {
  t.strictSame(diffRows(['a', 'b', 'c'], ['b', 'a', 'a']), { missing: ['c'], unexpected: ['a'], differences: 2 })
})

t.test('a wrong state names its rows, and the fault after the last correct state', async (t) => {
  const { verdict } = run(['other|50', 'k|30'], [true, false, false])
  t.strictSame([verdict.passed, faultToRepeat(verdict)], [false, 'after-DB.2:kill'])
  t.strictSame(
    findingLines(verdict, undefined).map((line) => line.trim()),
    [
      'RED  The final state differs from the state that the same input gives without faults.',
      'without faults:  k|20      (faults near its records: after-DB.2:kill)',
      'with faults:     k|30      (faults near its records: after-DB.2:kill)',
      'The state was first seen to be wrong after:',
      '5.0 s  after-DB.2:kill (after-DB.2:kill)',
    ],
  )
})

t.test('a state that was wrong only for a while passes, and its fault is a suspect', async (t) => {
  const { verdict, suspects } = run(['other|50', 'k|20'], [true, false, true])
  t.strictSame([verdict.passed, suspects], [true, ['after-DB.2:kill']])
})
