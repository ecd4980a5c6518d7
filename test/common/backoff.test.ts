import t from 'tap'
import { backoffMs } from '../../lib/common/backoff.ts'

t.test('the backoff doubles up to its maximum', (t) => {
  t.strictSame(
    [0, 1, 2, 3, 4, 5, 5000].map((failures) => backoffMs(failures, 20, 250)),
    [0, 20, 40, 80, 160, 250, 250],
  )
  t.equal(backoffMs(1, 1000, 500), 500, 'the maximum limits the first wait too')
  t.end()
})
