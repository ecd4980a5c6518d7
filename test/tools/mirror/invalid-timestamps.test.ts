/** Finding and clearing timestamps in nanoseconds. */
import t from 'tap'
import { computedCrc, maxTimestamp, storedCrc } from '../../../lib/common/record-batch.ts'
import { readRecords } from '../../../lib/protocol/records/batch-reader.ts'
import { clearInvalidTimestamps, firstInvalidTimestamp } from '../../../lib/tools/mirror/invalid-timestamps.ts'
import { assertMatch } from '../../support/assertions.ts'
import { batchWithTimestamps, nanoseconds } from './nanoseconds.ts'

t.test('clears only the invalid timestamp of a batch, and keeps the others exact', async (t) => {
  const times = [1_798_000_000_001, 1_798_000_000_007, 1_798_000_000_003]
  for (const index of times.keys()) {
    const batch = batchWithTimestamps(times.map(BigInt).with(index, nanoseconds), 10)
    assertMatch(t, firstInvalidTimestamp(batch), { offset: 10 + index, timestamp: nanoseconds })
    const [cleared, expected] = [clearInvalidTimestamps(batch), times.with(index, -1)]
    t.strictSame(
      readRecords(cleared).map(({ offset, timestamp, value }) => [offset, timestamp, String(value)]),
      expected.map((timestamp, at) => [10 + at, timestamp, String(at)]),
    )
    t.strictSame([maxTimestamp(cleared), storedCrc(cleared)], [Math.max(...expected), computedCrc(cleared)])
    t.equal(firstInvalidTimestamp(cleared), undefined)
  }
})
