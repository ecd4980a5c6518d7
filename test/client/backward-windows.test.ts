/** Tests that a backward search reads little more than it needs, however large a gap in the offsets is. */
import t from 'tap'
import { BackwardWindows } from '../../lib/client/admin/backward-windows.ts'
import { emptyBatch, setBaseOffset } from '../../lib/common/record-batch.ts'

/** Searches a log with one batch at each offset below `dense`, and none from there to `end`. */
function search(dense: number, end: number, wanted: number) {
  const windows = new BackwardWindows(0, end, wanted)
  const batch = emptyBatch(0, 0)
  let [searchedFrom, scans, reads] = [end, 0, 0]
  for (; searchedFrom > Math.max(0, dense - wanted); windows.next(searchedFrom)) {
    scans++
    let isComplete = true
    for (let offset = windows.from; isComplete && offset < Math.min(windows.to, dense); offset++, reads++) {
      setBaseOffset(batch, offset)
      isComplete = windows.admit(batch)
    }
    if (isComplete) searchedFrom = windows.from
  }
  return { scans, reads }
}

t.test('the cost grows with the logarithm of the gap, and not with the records before it', async (t) => {
  for (const dense of [10, 1e5, 1e9])
    for (const gap of [0, 1, 1e3, 1e9, 1e12])
      for (const wanted of [1, 3, 1000]) {
        const { scans, reads } = search(dense, dense + gap, wanted)
        const maxScans = 4 + 2 * Math.log2(1 + gap)
        t.ok(
          scans <= maxScans && reads <= (wanted + 1) * (8 + maxScans),
          `${wanted} of ${dense} before ${gap}: ${scans} scans, ${reads} reads`,
        )
      }
})
