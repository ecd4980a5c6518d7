/** Tests the alignment of periodic work. */
import t from 'tap'
import { untilSharedWakeup } from '../../lib/common/shared-wakeups.ts'

t.test('work that begins at any time is next due at the same multiple of its interval', async (t) => {
  t.strictSame(
    [1000, 1001, 1250, 1495].map((now) => now + untilSharedWakeup(now, 500)),
    [1500, 1500, 1500, 1500],
  )
})

t.test('a timer that has fired slightly early is not due again immediately', async (t) => {
  t.equal(1499 + untilSharedWakeup(1499, 500), 2000)
})

t.test('short intervals and a clock before 1970 have positive delays', async (t) => {
  t.strictSame([untilSharedWakeup(7, 1), untilSharedWakeup(8, 4), untilSharedWakeup(-100, 500)], [1, 4, 100])
})
