/** Tests that translated offsets are exact or too low, never too high. */
import t from 'tap'
import type { CopiedRun } from '../../../lib/client/producer/copy-records.ts'
import { OffsetMap } from '../../../lib/tools/mirror/offset-map.ts'

void t.test('offset translation never skips records, even with thousands of offset gaps in both logs', (t) => {
  let map = OffsetMap.from(100, 7)
  const truth = new Map<number, number>()
  let [source, target] = [100, 7]
  for (let step = 0; step < 5000; step++) {
    const run: CopiedRun = { source: (source += step % 3), target: (target += 1 + (step % 2)), length: 1 + (step % 5) }
    for (let index = 0; index < run.length; index++) truth.set(source++, target++)
    map = map.with([run])
  }
  const stored = map.toString()
  t.ok(stored.length < 2000, `${stored.length} characters`)
  const read = OffsetMap.parse(stored) as OffsetMap
  for (const [offset, copy] of truth) {
    if (map.translate(offset) > copy || read.translate(offset) > copy) t.fail(`offset ${offset} would be skipped`)
    if (offset > source - 1000 && map.translate(offset) !== copy) t.fail(`offset ${offset} is recent, and not exact`)
    if (offset > source - 50 && read.translate(offset) !== copy) t.fail(`offset ${offset} is not exact when read`)
  }
  t.equal(map.translate(source), target)
  t.equal(map.translate(0), 7)
  t.equal(OffsetMap.parse('unrelated metadata'), undefined)
  t.end()
})
