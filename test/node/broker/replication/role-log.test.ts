/** Tests the log messages about the role of a replica. */
import t from 'tap'
import type { ReplicaDriver } from '../../../../lib/node/broker/replication/replica-driver.ts'
import { logIsr, logRole } from '../../../../lib/node/broker/replication/role-log.ts'
import { keepingLogger } from '../../../storage/stores.ts'

function linesFor(role: object): readonly object[] {
  const logger = keepingLogger()
  const replica = { role, highWatermark: 0, log: { logStartOffset: 0, logEndOffset: 0 } }
  logRole(logger, 'orders-0', replica as ReplicaDriver, undefined)
  return logger.lines
}

t.test('a replica logs that it became leader or follower, but logs nothing if there is no leader', async (t) => {
  t.strictSame(linesFor({ kind: 'leader', leaderEpoch: 1 }), [{ level: 'info', message: 'became leader' }])
  t.strictSame(linesFor({ kind: 'follower', leader: 2, leaderEpoch: 2 }), [
    { level: 'info', message: 'became follower' },
  ])
  t.strictSame(linesFor({ kind: 'idle', leaderEpoch: 3 }), [])
})

t.test('only a follower logs a leader, and a reordered ISR is not a change', async (t) => {
  const lines = []
  const logger = { info: (fields) => lines.push(fields) }
  const replica = (role) => ({ role, log: {} })
  for (const role of [{ kind: 'leader' }, { kind: 'follower', leader: 2 }]) logRole(logger, 'orders-0', replica(role))
  logIsr(logger, 'orders-0', replica(), { isr: [1, 2] }, { isr: [2, 1] })
  t.strictSame(
    lines.map((fields) => 'leader' in fields),
    [false, true],
  )
})
