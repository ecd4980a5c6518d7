/** Tests the size of the fetches that retry records. */
import t from 'tap'
import { planAcquisition } from '../../../../lib/node/coordinator/share/delivery/acquisition.ts'
import { DeliveryRanges } from '../../../../lib/node/coordinator/share/delivery/ranges.ts'
import { range } from '../../../support/range.ts'

/** Returns the offsets that a fetch of 8 records acquires, if every fourth record has failed this often. */
function retried(failures: number): readonly number[] {
  const ranges = new DeliveryRanges(0)
  for (const offset of range(40)) {
    const deliveryCount = offset % 4 === 0 ? failures : 1
    ranges.update({ firstOffset: offset, lastOffset: offset }, (known) => ({ ...known, deliveryCount }))
  }
  const request = { maxRecords: 8, from: 0, batches: [{ firstOffset: 0, lastOffset: 99, isHidden: false }] }
  const { acquired } = planAcquisition(ranges, request, { deliveryLimit: 6, maxLocks: 100 })
  return acquired.flatMap(({ firstOffset, lastOffset }) => range(lastOffset + 1).slice(firstOffset))
}

t.test('scattered failures are retried together, in halving portions, and alone at their last attempt', async (t) => {
  t.strictSame([3, 4, 5].map(retried), [[0, 4, 8, 12], [0, 4], [0]])
})
