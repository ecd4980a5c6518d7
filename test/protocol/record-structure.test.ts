/** Compares the fast check of records with the cursor, on valid records and on records with a changed byte. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { batchHeaderBytes } from '../../lib/common/record-batch.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { checkStructure, checkWithCursor } from '../../lib/protocol/records/structure.ts'
import { chooseSeed, rounds, seeded } from '../support/seed.ts'

const random = seeded(chooseSeed())
const field = () => (random.below(4) === 0 ? null : Buffer.alloc(random.pick([0, 0, 1, 2, 63, 64, 64, 8180, 8192])))
const faults = new Set()
for (let round = 0; round < rounds(20_000); round++) {
  const records = Array.from({ length: 1 + random.below(3) }, () => ({
    ...{ key: field(), value: field(), timestamp: 1e12 + random.pick([0, 0, 1, -1, 64, -65, 8191, 8192, -8193]) },
    headers: random.below(10) === 0 ? [{ key: 'h', value: field() }] : [],
  }))
  const batch = buildBatch(records)
  const section = batch.subarray(batchHeaderBytes, batch.length - random.pick([0, 0, 0, 0, 1, 5]))
  // The change may also hit the last byte of the record count.
  if (round % 3 > 0) batch[batchHeaderBytes - 1 + random.below(16)] ^= 1 << random.below(8)
  const expected = checkWithCursor(batch, section)
  deepStrictEqual(checkStructure(batch, section), expected, `round ${round} of SEED=${random.seed}`)
  faults.add(expected.fault)
}
for (const fault of ['none', 'malformed', 'count', 'offsets'])
  t.ok(faults.has(fault), `both checks agree on "${fault}"`)
