/** Batches of JSON events of about 190 bytes each. */
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { type CodecName, loadCodecs } from '../../lib/protocol/records/codecs.ts'
import { seeded } from '../support/seed.ts'

/** Returns a batch that is the same in every run, and the uncompressed size of its values. */
export async function eventBatch(count: number, codec: CodecName) {
  await loadCodecs()
  const random = seeded(1)
  const records = Array.from({ length: count }, () => {
    const event = {
      trace: random.bytes(8).toString('hex'),
      device: random.below(1e6),
      state: random.pick(['idle', 'heating', 'cooling']),
      site: `plants/north/halls/${random.below(1e4)}`,
      millikelvin: 250_000 + random.below(1e5),
      firmware: 'thermostat 4.2.1 (stable channel)',
      transport: 'mqtt',
    }
    return { value: Buffer.from(JSON.stringify(event)), timestamp: Date.now() }
  })
  return {
    batch: buildBatch(records, { codec }),
    valueBytes: records.reduce((sum, { value }) => sum + value.length, 0),
  }
}
