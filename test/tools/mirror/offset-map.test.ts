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

t.test('a lagging group repeats only a small part of its lag', async (t) => {
  let map = OffsetMap.from(0, 0)
  for (let step = 0; step < 6000; step++) map = map.with([{ source: step * 10, target: step * 11, length: 10 }])
  for (const lagSteps of [1000, 3000, 5500]) {
    const step = 6000 - lagSteps
    t.ok(step - map.translate(step * 10) / 11 < lagSteps / 20, `at a lag of ${lagSteps} steps`)
  }
})

t.test('a truncation of the source keeps the translation of earlier offsets', async (t) => {
  const map = OffsetMap.from(0, 0).with([
    { source: 0, target: 0, length: 10 },
    { source: 10, target: 11, length: 5 },
    { source: 8, target: 17, length: 5 },
  ])
  t.strictSame(
    [3, 8, 12].map((offset) => map.translate(offset)),
    [3, 17, 21],
  )
})
