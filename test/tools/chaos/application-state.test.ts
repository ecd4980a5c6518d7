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
      'expected:  k|20',
      'actual:  k|30',
      'Crash point: after-DB.2:kill (after-DB.2:kill).',
    ],
  )
})

t.test('a state that was wrong only for a while passes, and its fault is a suspect', async (t) => {
  const { verdict, suspects } = run(['other|50', 'k|20'], [true, false, true])
  t.strictSame([verdict.passed, suspects], [true, ['after-DB.2:kill']])
})

t.test('rows are paired by their first column before they are limited', async (t) => {
  const keys = ['b', 'c', 'd', 'e', 'f', 'g']
  const { missing, unexpected } = diffRows(
    keys.map((key) => `${key}|1`),
    ['a|1', ...keys.slice(1).map((key) => `${key}|2`)],
  )
  t.strictSame(
    [missing, unexpected],
    [
      ['b|1', 'c|1', 'd|1', 'e|1', 'f|1'],
      ['c|2', 'd|2', 'e|2', 'f|2'],
    ],
  )
})

t.test(
  'the causes depend on the direction of the difference, and on the records that were fetched again',
  async (t) => {
    const causesOf = (row: string, isFetchedAgain: boolean) => {
      const history = new History({ out: [], hasCommand: false, stateOption: '--state' })
        .send(0)
        .fetch(0)
        .at('after-DB.1:kill')
      ;(isFetchedAgain ? history.fetch(0) : history).end()
      history.seen.add(compareState([row], [], 60_000, { rows: ['k|20'], matches: [] }))
      return judge(history.seen).state?.possibleCauses
    }
    t.strictSame(causesOf('k|30', true), ['applied-twice'])
    t.strictSame(causesOf('k|10', true), ['marked-before-stored'])
    t.strictSame(causesOf('k|10', false), ['committed-before-stored'])
    t.strictSame(causesOf('k|30', false), [])
  },
)

t.test('the end of the output of --check is kept', async (t) => {
  const lines = Array.from({ length: 12 }, (_, index) => `line ${index}`)
  t.strictSame(compareState(lines, [], 0, { rows: undefined, matches: [] }).unexpected, lines.slice(2))
})
