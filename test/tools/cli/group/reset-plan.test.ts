/** Tests how `samsa group reset` builds its plan from flags or files, and the rates that `samsa group lag` shows. */
import t from 'tap'
import { Failure } from '../../../../lib/tools/common/failure.ts'
import { LagHistory, type LagRow, lagTable } from '../../../../lib/tools/cli/group/lag-table.ts'
import { ranges } from '../../../../lib/common/quantities.ts'
import { topicPartitions } from '../../../../lib/tools/cli/shared/parsers.ts'
import { makeProgram } from '../../../../lib/tools/cli/program.ts'
import { type PartitionOffsets, planOffset } from '../../../../lib/client/admin/offset-reset.ts'
import { parseOffsets, resetTarget } from '../../../../lib/tools/cli/group/reset-plan.ts'
import { assertMatch, assertRejects, assertThrows } from '../../../support/assertions.ts'

t.test('parses topics with optional partition lists', async (t) => {
  t.strictSame(topicPartitions('orders'), [{ topic: 'orders', partitions: undefined }])
  t.strictSame(topicPartitions('orders:0,3,0'), [{ topic: 'orders', partitions: [0, 3] }])
  for (const wrong of ['', ':1', 'orders:', 'orders:x', 'orders:1,', 'a:b:1'])
    assertThrows(t, () => topicPartitions(wrong), /Expected TOPIC/, wrong)
})

t.test('requires exactly one reset target', async (t) => {
  t.strictSame(resetTarget({ byDuration: 1000 }, 5000), { kind: 'time', timestamp: 4000 })
  t.strictSame(resetTarget({ toOffset: 0 }, 5000), { kind: 'offset', value: 0 })
  assertThrows(t, () => resetTarget({}, 0), /no target position was specified/)
  assertThrows(t, () => resetTarget({ toLatest: true, shiftBy: -1 }, 0), /more than one/)
})

t.test('clamps an out-of-range offset to the log start or end offset, and adds a note', async (t) => {
  const current: PartitionOffsets = { topic: 'a', partition: 0, start: 10, end: 20, committed: 15, atTime: null }
  const after = (to: Parameters<typeof planOffset>[0], more: Partial<PartitionOffsets> = {}): unknown => {
    const plan = planOffset(to, { ...current, ...more })
    return typeof plan === 'string' ? plan : [plan.before, plan.after, plan.note !== null]
  }
  t.strictSame(after({ kind: 'earliest' }), [15, 10, false])
  t.strictSame(after({ kind: 'latest' }), [15, 20, false])
  t.strictSame(after({ kind: 'offset', value: 3 }), [15, 10, true])
  t.strictSame(after({ kind: 'offset', value: 99 }), [15, 20, true])
  t.strictSame(after({ kind: 'shift', value: -2 }), [15, 13, false])
  t.strictSame(after({ kind: 'shift', value: -9 }), [15, 10, true])
  assertMatch(t, after({ kind: 'shift', value: 1 }, { committed: null }), /no committed offset/)
  t.strictSame(after({ kind: 'time', timestamp: 1 }, { atTime: 12 }), [15, 12, false])
  t.strictSame(after({ kind: 'time', timestamp: 1 }), [15, 20, false], 'all records are older')
  assertMatch(t, after({ kind: 'latest' }, { end: null }), /no leader/)
})

t.test('reads offsets from CSV and JSON files', async (t) => {
  const two = [
    { topic: 'a', partition: 0, offset: 5 },
    { topic: 'b', partition: 12, offset: 0 },
  ]
  t.strictSame(parseOffsets('a,0,5\n# what is this\n\n"b",12,0\r\n', 'f'), two)
  t.strictSame(
    parseOffsets(
      JSON.stringify({ group: 'g', executed: false, offsets: [{ ...two[0], after: 5, offset: undefined }, two[1]] }),
      'f',
    ),
    two,
    'the output of reset',
  )
  t.strictSame(
    parseOffsets(
      JSON.stringify({
        groups: [
          {
            partitions: [
              { topic: 'a', partition: 0, committed: 5 },
              { topic: 'a', partition: 1, committed: null },
            ],
          },
        ],
      }),
      'f',
    ),
    [two[0]],
    'the output of lag',
  )
  const wrong: readonly (readonly [string, RegExp])[] = [
    ['', /contains no offsets/],
    ['a,0', /line 1/],
    ['a,0,5\na,x,1', /line 2/],
    ['a,0,-1', /line 1/],
    ['a,0,5\na,0,6', /twice/],
    ['{', /invalid JSON/],
    ['{}', /has no "offsets" list/],
    ['{"offsets":[{"topic":"a"}]}', /entry 1/],
    ['{"offsets":[null]}', /entry 1/],
    ['{"groups":[{"partitions":[]},{"partitions":[]}]}', /more than one group/],
  ]
  for (const [text, said] of wrong) assertThrows(t, () => parseOffsets(text, 'f'), said, text)
})

t.test('the lag table shows rates and catch-up time for shrinking, constant and growing lag', async (t) => {
  const row = (committed: number, end: number): LagRow => ({
    group: 'g',
    state: 'Stable',
    members: 1,
    topic: 'a',
    partitions: 1,
    read: 1,
    committed,
    end,
    reason: null,
    lag: end - committed,
    worst: end - committed,
    consumedPerSecond: null,
    producedPerSecond: null,
  })
  const history = new LagHistory()
  t.equal(history.add([row(0, 100)], 1000)[0]?.consumedPerSecond, null, 'no rate at first')
  const [second] = history.add([row(20, 110)], 3000)
  assertMatch(t, second, { consumedPerSecond: 10, producedPerSecond: 5 })
  assertMatch(
    t,
    lagTable([second as LagRow]),
    /LAG +MAX LAG +PRODUCED\/S +CONSUMED\/S +CAUGHT UP IN\n.* 90 +90 +5 +10 +18.0 s$/,
  )
  assertMatch(t, lagTable(history.add([row(20, 110)], 4000)), /never$/)
  assertMatch(t, lagTable(history.add([row(21, 130)], 5000)), /never, \+19\/s$/)
  assertMatch(t, lagTable(history.add([row(0, 130)], 6000)), /never$/, 'a reset gives no negative rate')
  t.equal(ranges([5, 0, 1, 2]), '0-2,5')
})

t.test('rejects --interval without --watch', async (t) => {
  const refused = makeProgram().parseAsync(['lag', 'g', '--interval', '5'], { from: 'user' })
  await assertRejects(t, refused, {
    exitCode: 2,
    message: '--interval 5 has no effect without --watch.',
    advice: /--watch/,
  })
  await refused.catch((error: unknown) => t.ok(error instanceof Failure))
})
