/** A few histories for the quick tier, and the test of the shrinker. */
import t from 'tap'
import { range } from '../../support/range.ts'
import { compareHistories } from './compare.ts'
import { shrink } from './operations.ts'

compareHistories(1, 2)

t.test('a failing history shrinks to the operations that cause the failure', async (t) => {
  const history = range(50)
  t.strictSame(await shrink(history, async (part) => part.includes(7) && part.includes(41)), [7, 41])
})
