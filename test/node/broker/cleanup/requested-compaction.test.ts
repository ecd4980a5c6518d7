/** A replica compacts its log when the repair of another replica needs that. */
import t from 'tap'
import { requestCodec, responseCodec } from '../../../../lib/node/broker/corruption/batch-copies.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { batchWith } from '../batches.ts'
import { settled, world } from '../broker-world.ts'

/** Writes three values of one key, asks for their batches, and lets the cleaner run. */
async function ask(config: object, purgedTo: number) {
  const w = await world(3, { cleanup: true })
  const topic = await w.topic('users', config)
  for (const value of ['a', 'b', 'c'])
    await w.produce(1, topic, batchWith([{ key: Buffer.from('key'), value: Buffer.from(value) }]))
  const log = w.log(1, topic)
  const wanted = { from: 0, to: 1, epoch: log.epochs.latest, epochId: 0, previousEpoch: -1, purgedTo }
  const request = { header: requestCodec.encode({ ...topic, ...wanted }), attachments: [] }
  const { header, attachments } = await w.brokers.get(1).logRepairs.respond(request)
  w.clock.advance(60_000)
  await settled()
  await settled()
  return {
    copies: attachments.length,
    statesCompaction: responseCodec.decode(header).compaction !== undefined,
    values: log.batches.flatMap((batch) => readRecords(batch)).map(({ value }) => String(value)),
  }
}

const compacted = { compacted: true, deletes: false }

t.test('a replica compacts its active segment up to the offset to which the requester has purged', async (t) => {
  t.strictSame(await ask(compacted, 2), { copies: 1, statesCompaction: true, values: ['b', 'c'] })
})

t.test(
  'a replica does not compact for a requester that has purged nothing, or beyond its committed records',
  async (t) => {
    for (const purgedTo of [0, 4]) t.strictSame((await ask(compacted, purgedTo)).values, ['a', 'b', 'c'])
  },
)

t.test('a topic that is not compacted neither states a compaction nor starts one', async (t) => {
  t.strictSame(await ask({}, 2), { copies: 1, statesCompaction: false, values: ['a', 'b', 'c'] })
})
