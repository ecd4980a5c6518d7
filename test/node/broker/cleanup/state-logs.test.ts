/** Tests that the logs of the coordinators and of the registry shrink to their live state within one segment. */
import t from 'tap'
import { cleanBatch, deleteHorizon } from '../../../../lib/node/broker/cleanup/rewrite-batch.ts'
import { isStateTopic, planStateCleaning } from '../../../../lib/node/broker/cleanup/state-logs.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { range } from '../../../support/range.ts'
import { createTopic, readPartition, writeBatches } from '../../../support/topics.ts'
import { until } from '../../../support/waiting.ts'
import { testNode } from '../../server/node.ts'

t.test('a state log keeps the last record of each key, and its recent history', async (t) => {
  const names = ['__consumer_offsets', '__transaction_state', '__share_group_state', '_schemas']
  t.strictSame([...names, 'orders'].filter(isStateTopic), names)
  const wire = await (await testNode(t, { 'log.cleaner.backoff.ms': '20' })).wire()
  await createTopic(wire, '_schemas', 1, { 'cleanup.policy': 'compact' })
  const record = (key: number) => ({ timestamp: Date.now(), key: Buffer.of(key), value: Buffer.alloc(1000) })
  await writeBatches(wire, '_schemas', 0, buildBatch([record(99)]))
  for (const _ of range(100)) await writeBatches(wire, '_schemas', 0, buildBatch(range(20).map(record)))
  const offsets = await until('the log is compacted', async () => {
    const records = (await readPartition(wire, '_schemas', 0)).flatMap((batch) => readRecords(batch))
    return records.length < 700 && records.map(({ offset }) => offset)
  })
  t.strictSame([offsets[0], ...offsets.slice(-100)], [0, ...range(100).map((index) => 1901 + index)])
})

t.test('a round is due in proportion to the live state, and respects the configs and open transactions', async (t) => {
  const log = {
    segments: [{ baseOffset: 0, endOffset: 8192, sizeBytes: 8 << 20 }],
    ...{ cleanedTo: 0, lastStableOffset: 8192, minCompactionLagMs: 0, minCleanableDirtyRatio: 0.5 },
  }
  const endOf = (change: object, cleanMegabytes = 0, now = 0) =>
    planStateCleaning({ ...log, ...change }, { cleanBytes: cleanMegabytes << 20, at: 0 }, now)?.to
  t.strictSame([endOf({}), endOf({ lastStableOffset: 50 }), endOf({ minCompactionLagMs: 1 })], [8064, 50, undefined])
  t.strictSame(
    [endOf({}, 6), endOf({ cleanedTo: 6144 }, 6, 3_600_000), endOf({}, 8, 3_600_000)],
    [undefined, 8064, undefined],
  )
})

t.test('a marker expires after the shorter of the two retention times', async (t) => {
  const marker = buildBatch([{ timestamp: 1, key: Buffer.alloc(4), value: Buffer.alloc(6) }])
  marker.writeInt16BE(48, 21)
  const horizonOf = (markerRetentionMs?: number) => {
    const steps = cleanBatch(marker, {
      mapEnd: 9,
      now: 0,
      deleteRetentionMs: 50,
      markerRetentionMs,
      unfinished: new Set(),
    })
    let step = steps.next()
    while (!step.done) step = steps.next(step.value.records ?? marker.subarray(61))
    return deleteHorizon(step.value)
  }
  t.strictSame([undefined, 10, 90].map(horizonOf), [50, 10, 50])
})
