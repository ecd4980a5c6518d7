/** Tests how the verdict on an application reports its settings, and faults without an effect. */
import t from 'tap'
import { judge } from '../../../lib/tools/chaos/core/application/verdict.ts'
import { History } from './application-history.ts'

const point = 'before-produce:failover'

function verdictOf(...events) {
  const { seen } = new History({ points: [point] })
  for (const event of events) seen.add({ t: 1, ...event })
  return judge(seen)
}

t.test('a crash point counts only if one of its attempts had an effect', async (t) => {
  const [missed, reached] = [
    { e: 'effect', point, effect: 'none' },
    { e: 'point', point, isReached: true },
  ]
  t.strictSame(verdictOf(missed, reached).crashPoints.tried, [])
  t.strictSame(verdictOf(missed, reached, reached).crashPoints.tried, [point])
})

t.test('warns about weak acks and weak topics', async (t) => {
  const warningsOf = (acks: number, minInsyncReplicas: number) =>
    verdictOf(
      { e: 'step', step: 'produce', acks },
      {
        e: 'settings',
        brokers: 3,
        skipped: [],
        topics: [{ name: 'invoices', replicationFactor: 3, minInsyncReplicas }],
      },
    ).tested.warnings
  t.strictSame(warningsOf(-1, 2), [])
  t.strictSame(warningsOf(1, 1), [
    'The application sends with acks=1, so a failover can lose its output. Set acks=all.',
    'Topic "invoices" can lose acknowledged records: 3 replicas, min.insync.replicas=1.',
  ])
})
