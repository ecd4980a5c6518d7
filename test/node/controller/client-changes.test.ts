/** The fencing of retried calls, and the proof that a change without an effect needs. */
import t from 'tap'
import { complete } from '../../../lib/common/steps.ts'
import { recordsOfChange } from '../../../lib/node/controller/client-changes.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { imageOf, replay } from '../../../lib/node/metadata/replay.ts'
import { retryRecord } from '../../../lib/node/metadata/retried-calls.ts'
import { snapshotRecords } from '../../../lib/node/metadata/snapshot.ts'
import { range } from '../../support/range.ts'

const imageAfter = (records) => replay(emptyImage, [{ epoch: 1, records }]).image

function isAccepted(image, id: string, attempt: number): boolean {
  try {
    recordsOfChange(image, { call: { id, attempt } }, [])
    return true
  } catch (error) {
    if (error.error !== 'REQUEST_TIMED_OUT') throw error
    return false
  }
}

t.test('a decided retry fences the earlier attempts of its call, even after a snapshot', async (t) => {
  const replayed = imageAfter(recordsOfChange(emptyImage, { call: { id: 'a', attempt: 2 } }, []))
  for (const image of [replayed, complete(imageOf(snapshotRecords(replayed), 1, 1))]) {
    const accepted = (id: string) => range(4).filter((attempt) => isAccepted(image, id, attempt))
    t.strictSame({ a: accepted('a'), b: accepted('b') }, { a: [2, 3], b: [0, 1, 2, 3] })
    t.equal(image.configs.size, 0)
  }
})

t.test('the last 10,000 retried calls are kept', async (t) => {
  const image = imageAfter(range(10_001).map((at) => retryRecord({ id: String(at), attempt: 1 })))
  t.strictSame(
    ['0', '1', '10000'].filter((id) => !isAccepted(image, id, 0)),
    ['1', '10000'],
  )
})

t.test('a change without an effect needs a commit if the controller can be replaced', async (t) => {
  const recordsWith = (count) => recordsOfChange({ ...emptyImage, voters: { voters: range(count) } }, {}, [])
  t.strictSame({ one: recordsWith(1), three: recordsWith(3) }, { one: [], three: [{ type: 'noOp' }] })
})
