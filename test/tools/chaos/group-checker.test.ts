/** Tests the checks of consumer groups, and which fault a verdict blames. */
import t from 'tap'
import { check } from './history.ts'

const subject = { t: 1, group: 'billing', partition: 0 }
const commit = (offset: number, isAcknowledged = true) => ({ e: 'commit', ...subject, offset, isAcknowledged })
const committed = (offset: number) => ({ e: 'committed', ...subject, offset })
const consumed = (offset: number, next: number) => ({ e: 'consumed', ...subject, offset, next })

t.test('reports lost offsets and skipped records, but allows what a failed commit explains', async (t) => {
  for (const [name, events, expected] of [
    ['kept', [committed(-1), commit(5), committed(5)], []],
    ['forgotten', [commit(5), committed(-1), committed(-1)], ['offset']],
    ['rolled back', [commit(5), commit(9), committed(5)], ['offset']],
    ['never committed', [commit(5), committed(6)], ['offset']],
    ['failed, and applied late', [commit(5, false), committed(-1), commit(9), committed(5)], []],
    ['of another group', [commit(5), { ...committed(-1), group: 'audit' }], []],
    ['read again', [consumed(0, 9), consumed(3, 5), consumed(9, 12)], []],
    ['skipped', [consumed(0, 9), consumed(10, 12)], ['gap']],
  ])
    t.strictSame(
      check(events).anomalies.map(({ kind }) => kind),
      expected,
      name,
    )
})

t.test('names the fault that preceded the worst anomaly', async (t) => {
  const fault = (id: number) => [
    { e: 'fault', t: 1, id, kind: 'kill', nodes: [1], what: 'kill' },
    { e: 'healed', t: 1, id },
  ]
  const { worst } = check([...fault(1), committed(3), ...fault(2), consumed(4, 5), ...fault(3)])
  t.strictSame({ kind: worst.anomaly.kind, fault: worst.fault.id }, { kind: 'gap', fault: 2 })
})
