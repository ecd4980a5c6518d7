/** The cleaner of every replica stops at the last stable offset, because an open transaction may still be aborted. */
import t from 'tap'
import { isControl } from '../../../../lib/common/record-batch.ts'
import type { Participation } from '../../../../lib/node/broker/transactions/types.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { batchWith, someTime } from '../batches.ts'
import { settled, world } from '../broker-world.ts'

const participation: Participation = {
  join: (_id, _producer, _epoch, partitions) => Promise.resolve(partitions.map(() => 'NONE')),
}
const producer = { producerId: 7, producerEpoch: 0 }
const balance = (value: string, key = 'alice') => [
  { key: Buffer.from(key), value: Buffer.from(value), timestamp: someTime },
]

for (const [outcome, survivor] of [
  ['abort', 'committed'],
  ['commit', 'pending'],
] as const) {
  t.test(`the committed value of a key is kept until the ${outcome} of a transaction that overwrites it`, async (t) => {
    const w = await world(3, { cleanup: true, participation })
    // Each batch gets a segment of its own.
    const config = { compacted: true, deletes: false, segmentBytes: 100, minCleanableDirtyRatio: 0 }
    const balances = await w.topic('balances', config)
    const valuesAfterCleaning = async (): Promise<readonly (readonly string[])[]> => {
      await w.produce(1, balances, batchWith(balance('0', 'bob')))
      await settled()
      w.clock.advance(60_000)
      for (let i = 0; i < 3; i++) await settled()
      return [1, 2, 3].map((id) =>
        w
          .log(id, balances)
          .batches.flatMap((batch) => (isControl(batch) ? [] : readRecords(batch)))
          .filter(({ key }) => String(key) === 'alice')
          .map(({ value }) => String(value)),
      )
    }
    const onAllReplicas = (...values: string[]): string[][] => [values, values, values]

    for (const value of ['outdated', 'committed']) await w.produce(1, balances, batchWith(balance(value)))
    await w.produce(1, balances, buildBatch(balance('pending'), { ...producer, baseSequence: 0, transactional: true }))
    t.strictSame(await valuesAfterCleaning(), onAllReplicas('committed', 'pending'))

    const marker = { ...producer, outcome, coordinatorEpoch: 0, transactionVersion: 1, partitions: [balances] }
    t.strictSame(await w.brokers.get(1)?.writeMarkers(marker), [{ topicPartition: balances, error: 'NONE' }])
    t.strictSame(await valuesAfterCleaning(), onAllReplicas(survivor))
  })
}
