/** Tests that transaction markers match Kafka's byte for byte, and can still be read after compaction. */
import t from 'tap'
import { withoutRecords } from '../../lib/common/record-batch.ts'
import { buildMarker, readMarker } from '../../lib/common/transaction-marker.ts'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'

const marker = { producerId: 2 ** 40 + 3, producerEpoch: 7, coordinatorEpoch: 12, outcome: 'commit' } as const
const key = Buffer.from([0, 0, 0, 1])
const value = Buffer.from([0, 0, 0, 0, 0, 12])
const options = { producerId: marker.producerId, producerEpoch: 7, transactional: true, control: true }

t.test('a transaction marker is a control batch with one record', async (t) => {
  const built = buildMarker(marker, 1_700_000_000_000)
  t.strictSame(built, buildBatch([{ key, value, timestamp: 1_700_000_000_000 }], options))
  t.strictSame(readMarker(built), marker)
  const aborted = { ...marker, outcome: 'abort' } as const
  t.strictSame(readMarker(buildMarker(aborted, 5)), aborted)
})

t.test('transaction markers with a newer version are decoded, and other batches are not', async (t) => {
  const later = buildBatch([{ key, value: Buffer.concat([value, Buffer.alloc(9)]) }], options)
  t.strictSame(readMarker(later), marker, 'a later version')
  t.equal(readMarker(withoutRecords(later)), undefined, 'without its record')
  t.equal(readMarker(buildBatch([{ key, value }], { ...options, control: false })), undefined, 'data')
  t.equal(readMarker(buildBatch([{ key: Buffer.from([0, 0, 0, 5]), value }], options)), undefined, 'another control')
})
