/** Tests that repeated log messages are rate-limited and that suppressed ones are counted. */
import { test } from 'tap'
import { LogLimit } from '../../lib/common/log-limit.ts'

void test('each message is admitted a few times per period', (t) => {
  const limit = new LogLimit(2, 1000)
  const admitted = (epoch: number, nowMs: number): object | undefined => limit.admit({ epoch }, 'new leader', nowMs)
  t.strictSame(
    [1, 2, 3, 4].map((epoch) => admitted(epoch, 0)),
    [{ epoch: 1 }, { epoch: 2 }, undefined, undefined],
  )
  t.strictSame(limit.admit({}, 'disk full', 0), {}, 'other messages have their own limit')
  t.strictSame(admitted(5, 1000), { epoch: 5, suppressed: 2 })
  t.strictSame(admitted(6, 2000), { epoch: 6 })
  t.end()
})
