import t from 'tap'
import { mayBeDeleted, withDeletions } from '../../../lib/node/liveness/deletions.ts'

const deletion = (endOffset) => ({ topicId: `topic-${endOffset}`, endOffset })
const upTo = (count) => Array.from({ length: count }, (_, index) => deletion(index + 1))

t.test('a deletion concerns only its topic, and only until it is applied', async (t) => {
  const deletions = withDeletions([deletion(5)], [deletion(7), deletion(5)])
  t.strictSame(deletions, [deletion(5), deletion(7)])
  t.equal(mayBeDeleted(deletions, 'topic-7', 6), true)
  t.equal(mayBeDeleted(deletions, 'topic-7', 7), false)
  t.equal(mayBeDeleted(deletions, 'other', 0), false)
})

t.test('the list is bounded, and a deletion that no longer fits concerns every topic', async (t) => {
  const deletions = upTo(250).reduce((known, added) => withDeletions(known, [added]), [])
  t.strictSame(deletions, [{ topicId: undefined, endOffset: 150 }, ...upTo(250).slice(150)])
  t.strictSame(withDeletions([], upTo(250)), deletions)
  t.equal(mayBeDeleted(deletions, 'other', 149), true)
  t.equal(mayBeDeleted(deletions, 'other', 150), false)
})
