/** Retention and compaction with several replicas. */
import t, { type Test } from 'tap'
import type { NodeId, TopicPartition } from '../../../../lib/common/ids.ts'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { until } from '../../../support/waiting.ts'
import { batchWith, someTime } from '../batches.ts'
import { type World, world } from '../broker-world.ts'
import { turns } from '../fixture.ts'
import { eagerCompaction } from '../plain-requests.ts'

const minute = 60_000

/** Builds a batch with a single record or tombstone for a key. */
function record(key: string, value: string | null, timestamp: number = someTime): Buffer {
  return batchWith([{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value), timestamp }])
}

/** Returns the offset, key and value of each record in a node's log. */
function content(w: World, id: NodeId, tp: TopicPartition): string[] {
  return w
    .log(id, tp)
    .batches.flatMap((batch) => readRecords(batch).map(({ offset, key, value }) => `${offset} ${key} ${value}`))
}

/** Advances the clock until a condition holds, yielding to the event loop so that background work can run. */
async function passes(w: World, what: string, isSo: () => boolean, stepMs = minute): Promise<void> {
  await until(what, async () => {
    if (isSo()) return true
    w.clock.advance(stepMs)
    await turns(20)
    return isSo()
  })
}

t.test('retention deletes old records on the leader, and followers adopt its log start offset', async (t) => {
  const w = await world(3, { cleanup: true })
  // A segment has room for two batches.
  const tp = await w.topic('t', { retentionMs: 10 * minute, segmentBytes: 150 })
  for (let i = 0; i < 5; i++) await w.produce(1, tp, record('k', `${i}`, w.clock.now()))
  t.strictSame(
    w.log(1, tp).segments.map(({ baseOffset }) => baseOffset),
    [0, 2, 4],
    'the configs of the topic limit segments',
  )
  w.clock.advance(8 * minute)
  await turns(20)
  await w.produce(1, tp, record('k', 'late', w.clock.now()))
  t.equal(w.log(1, tp).logStartOffset, 0)
  await passes(w, 'the log start of all rises', () => [1, 2, 3].every((id) => w.log(id, tp).logStartOffset === 4))
  t.strictSame(content(w, 2, tp), ['4 k 4', '5 k late'], 'a segment with a younger record stays whole')
  await passes(w, 'everything is deleted', () => [1, 2, 3].every((id) => w.log(id, tp).logStartOffset === 6))
  const { baseOffset } = await w.produce(1, tp, record('k', 'again', w.clock.now()))
  t.equal(baseOffset, 6)
  const forever = await w.topic('forever', { retentionMs: -1, retentionBytes: -1, segmentBytes: 150 })
  for (let i = 0; i < 5; i++) await w.produce(1, forever, record('k', `${i}`))
  for (let i = 0; i < 20; i++) {
    w.clock.advance(100 * minute)
    await turns(5)
  }
  t.equal(w.log(1, forever).logStartOffset, 0, 'no limits, no deletion')
})

t.test('segments without timestamps are also rolled after segment.ms', async (t) => {
  const w = await world(1, { cleanup: true })
  const tp = await w.topic('t', { retentionMs: 20 * minute, segmentMs: 10 * minute })
  for (let i = 0; i < 50; i++) {
    await w.produce(1, tp, record('k', `${i}`, -1))
    w.clock.advance(minute)
    await turns(20)
  }
  const { segments, logStartOffset } = w.log(1, tp)
  t.ok(segments.length > 1 && logStartOffset > 0, 'old records are deleted although there are always new ones')
})

t.test('retention by size keeps at least retention.bytes, and never deletes above the high watermark', async (t) => {
  const w = await world(3, { cleanup: true })
  const tp = await w.topic('t', { retentionMs: -1, retentionBytes: 300, segmentBytes: 150 })
  w.cut(1, 2)
  w.cut(1, 3)
  const sent = Array.from({ length: 10 }, (_, i) => w.produce(1, tp, record('k', `${i}`)))
  await turns(20)
  w.clock.advance(10 * minute)
  await turns(20)
  t.equal(w.log(1, tp).logStartOffset, 0, 'uncommitted records are not deleted')
  w.heal()
  await until('all are committed', async () => {
    w.clock.advance(100)
    await turns(10)
    return w.log(2, tp).logEndOffset === 10 && w.log(3, tp).logEndOffset === 10
  })
  await Promise.allSettled(sent)
  await passes(w, 'the oldest records are deleted', () => w.log(1, tp).logStartOffset > 0)
  t.ok(
    w.log(1, tp).sizeBytes >= 300 && w.log(1, tp).sizeBytes < 300 + 2 * 150,
    `${w.log(1, tp).sizeBytes} bytes are left`,
  )
  await passes(w, 'the followers have the log start', () =>
    [2, 3].every((id) => w.log(id, tp).logStartOffset === w.log(1, tp).logStartOffset),
  )
})

t.test('all replicas compact, a new replica fetches what remains, and consumers read across gaps', async (t) => {
  const w = await world(3, { cleanup: true })
  const tp = await w.topic('c', { ...eagerCompaction, segmentBytes: 150, deleteRetentionMs: minute })
  for (let i = 0; i < 20; i++) await w.produce(1, tp, record(`k${i % 3}`, i === 17 ? null : `${i}`))
  await until('all hold it', async () => {
    await turns(5)
    return [2, 3].every((id) => w.log(id, tp).logEndOffset === 20)
  })
  w.fence(3)
  w.kill(3)
  // Offsets 18 and 19 are in the active segment and in the batch that marks the end of the cleaned range.
  const compacted = ['15 k0 15', '16 k1 16', '17 k2 null', '18 k0 18', '19 k1 19']
  await passes(w, 'both compact', () => [1, 2].every((id) => content(w, id, tp).length === compacted.length))
  t.strictSame([content(w, 1, tp), content(w, 2, tp)], [compacted, compacted])
  for (let i = 0; i < 10; i++) {
    w.clock.advance(10 * minute)
    await turns(20)
  }
  for (let i = 20; i < 24; i++) await w.produce(1, tp, record(`n${i}`, 'new'))
  for (let i = 0; i < 10; i++) {
    w.clock.advance(10 * minute)
    await turns(20)
  }
  t.ok(content(w, 1, tp).includes('17 k2 null'), 'a tombstone stays while a replica may lack it')
  // The node lost its data directory.
  w.logs.delete(3)
  await w.start(3)
  w.unfence(3)
  await passes(
    w,
    'node 3 is in sync again',
    () => w.log(3, tp).logEndOffset === 24 && w.partition(tp).isr.length === 3,
    100,
  )
  const latest = (id: NodeId): Map<string, string> =>
    new Map(content(w, id, tp).map((one) => [one.split(' ')[1] as string, one]))
  t.strictSame(latest(3), latest(1), 'both have the same last values')
  for (let i = 24; i < 28; i++) await w.produce(1, tp, record(`n${i}`, 'new'))
  const lacksTombstone = (id: NodeId): boolean => !content(w, id, tp).includes('17 k2 null')
  await passes(w, 'the tombstone is removed once all replicas have it', () => [1, 2].every(lacksTombstone))
  await passes(w, 'node 3 compacts for the first time', () => w.log(3, tp).cleanedTo > 17)
  t.notOk(lacksTombstone(3), 'the retention of a copied tombstone begins with that round')
  w.clock.advance(2 * 24 * 60 * minute)
  for (let i = 28; i < 32; i++) await w.produce(1, tp, record(`n${i}`, 'new'))
  await passes(w, 'a later round of node 3 removes the tombstone', () => lacksTombstone(3))
  for (const id of [1, 2, 3]) {
    const seen: number[] = []
    for (let at = 0; at < 32;) {
      const { error, records } = await w.fetch(id, tp, at)
      t.equal(error, 'NONE')
      if (records.length === 0) break
      for (const batch of records) seen.push(...readRecords(batch).map(({ offset }) => offset))
      at = recordBatch.nextOffset(records.at(-1) as Buffer)
    }
    t.strictSame(
      seen,
      content(w, id, tp).map((one) => Number(one.split(' ')[0])),
      `a consumer reads everything from node ${id}`,
    )
  }
})

t.test('a broker with stale metadata keeps tombstones when it compacts a log', async (t) => {
  const w = await world(3, { cleanup: true })
  const tp = await w.topic('c', { ...eagerCompaction, segmentBytes: 150, deleteRetentionMs: minute })
  const writes = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await w.produce(1, tp, record('k', `${i}`))
    await turns(20)
  }
  await w.produce(1, tp, record('gone', 'value'))
  await writes(4)
  w.deafen(2)
  w.sessionsOver.add(2)
  w.fence(3)
  w.kill(3)
  await w.produce(1, tp, record('gone', null))
  const tombstone = '5 gone null'
  for (let i = 0; i < 5; i++) {
    await writes(4)
    w.clock.advance(10 * minute)
    await turns(20)
  }
  t.strictSame(
    content(w, 2, tp).filter((one) => one.includes('gone')),
    [tombstone],
    'it compacts, with node 3 still in the ISR it knows',
  )
  w.sessionsOver.delete(2)
  w.hears(2)
  w.lead(tp, 2)
  await w.start(3)
  w.unfence(3)
  await passes(w, 'node 3 is in sync', () => w.partition(tp).isr.includes(3), 100)
  await passes(w, 'node 3 has the tombstone', () => !content(w, 3, tp).includes('0 gone value'))
})

t.test('a truncation lowers the cleaned offset to the new log end', async (t) => {
  const w = await world(3, { cleanup: true })
  const tp = await w.topic('c', { compacted: true, deletes: false, segmentBytes: 150 })
  for (let i = 0; i < 10; i++) await w.produce(1, tp, record('k', `${i}`))
  await passes(w, 'compacted', () => w.log(1, tp).cleanedTo > 0)
  const { cleanedTo } = w.log(1, tp)
  t.ok(cleanedTo <= 10)
  await w.log(1, tp).truncateTo(1)
  t.ok(w.log(1, tp).cleanedTo <= w.log(1, tp).logEndOffset, 'clean end')
})

t.test(
  'truncated records do not reappear when compaction has removed the records around a leader epoch change',
  async (t) => {
    const w = await world(3, { cleanup: true })
    const tp = await w.topic('c', { compacted: true, deletes: false, segmentBytes: 150, minCleanableDirtyRatio: 0.01 })
    for (let i = 0; i < 4; i++) await w.produce(1, tp, record(`old${i}`, `${i}`))
    await until('all hold it', async () => {
      await turns(5)
      return [2, 3].every((id) => w.log(id, tp).logEndOffset === 4)
    })
    w.cut(1, 2)
    w.cut(1, 3)
    const lost = Promise.allSettled(
      Array.from({ length: 3 }, (_, i) => w.produce(1, tp, record(`lost${i}`, 'never committed'))),
    )
    await turns(20)
    t.equal(w.log(1, tp).logEndOffset, 7)
    w.fence(1)
    w.kill(1)
    await lost
    w.heal()
    for (let i = 0; i < 8; i++) await w.produce(2, tp, record('k', `${i}`))
    w.fence(3)
    w.kill(3)
    await passes(w, 'node 2 compacts its first records', () => content(w, 2, tp).length < 8)
    w.logs.delete(3)
    await w.start(3)
    w.unfence(3)
    await passes(
      w,
      'node 3 has the remaining records',
      () => w.log(3, tp).logEndOffset === 12 && w.partition(tp).isr.includes(3),
      100,
    )
    w.fence(2)
    w.kill(2)
    await turns(20)
    t.equal(w.partition(tp).leader, 3)
    await w.start(1)
    w.unfence(1)
    await passes(w, 'node 1 is in sync', () => w.log(1, tp).logEndOffset === 12 && w.partition(tp).isr.includes(1), 100)
    t.strictSame(
      content(w, 1, tp).filter((one) => one.includes('lost')),
      [],
    )
    t.strictSame(content(w, 1, tp), content(w, 3, tp))
  },
)

/**
 * Makes the replicas diverge: stops nodes 2 and 3, lets node 1 compact away records that are superseded by records that
 * only it has, and then stops node 1.
 */
async function fallenApart(
  t: Test,
): Promise<{ readonly w: World; readonly tp: TopicPartition; readonly leaves: (id: NodeId) => void }> {
  const w = await world(3, { cleanup: true })
  const tp = await w.topic('c', {
    compacted: true,
    deletes: false,
    minInSyncReplicas: 1,
    segmentBytes: 200,
    minCleanableDirtyRatio: 0.01,
  })
  const writes = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await w.produce(1, tp, record('k', `${w.log(1, tp).logEndOffset}`))
    await turns(20)
  }
  const leaves = (id: NodeId): void => {
    w.fence(id)
    w.kill(id)
  }
  await w.produce(1, tp, record('a', 'v'))
  await w.produce(1, tp, record('b', 'v'))
  await writes(3)
  leaves(3)
  await writes(5)
  leaves(2)
  await writes(8)
  await passes(w, 'node 1 compacts records that are obsolete only there', () => content(w, 1, tp).length < 7)
  t.equal(
    w.log(1, tp).batches.filter((batch) => recordBatch.baseOffset(batch) >= 2 && recordBatch.nextOffset(batch) <= 10)
      .length,
    0,
    'more records than either log had',
  )
  leaves(1)
  return { w, tp, leaves }
}

t.test(
  'after an unclean election, a replica discards its log if it was compacted using records that the new leader lacks',
  async (t) => {
    const { w, tp, leaves } = await fallenApart(t)
    await w.start(2)
    w.lead(tp, 2, { isr: [2] })
    await turns(20)
    const left = content(w, 2, tp).at(-1)
    t.equal(left, '9 k 9')
    await w.start(1)
    w.unfence(1)
    await passes(w, 'node 1 is in sync', () => w.partition(tp).isr.includes(1), 100)
    t.equal(content(w, 1, tp).at(-1), left, 'node 1 has the record again that it had compacted away')
    leaves(2)
    await turns(20)
    t.equal(w.partition(tp).leader, 1)
    t.equal(content(w, 1, tp).at(-1), left, 'a clean election loses nothing')
  },
)

t.test(
  "a follower catches up when compaction has removed the records at the end of the leader's truncated log",
  async (t) => {
    const { w, tp } = await fallenApart(t)
    // This simulates a power loss.
    await w.log(1, tp).truncateTo(10)
    t.strictSame([w.log(1, tp).logEndOffset, w.log(1, tp).lastBatchEnd], [10, 2], 'the log ends in a gap')
    await w.start(1)
    w.lead(tp, 1, { isr: [1] })
    await turns(20)
    const { records } = await w.fetch(1, tp, 2)
    t.strictSame(
      records.map((batch) => [recordBatch.nextOffset(batch), recordBatch.recordCount(batch)]),
      [[10, 0]],
      'a consumer reaches the end, too',
    )
    t.strictSame((await w.fetch(1, tp, 10)).records, [])
    t.equal(w.log(3, tp).logEndOffset, 5)
    await w.start(3)
    w.unfence(3)
    await passes(w, 'node 3 is in sync without new records', () => w.partition(tp).isr.includes(3), 100)
    t.equal(w.log(3, tp).logEndOffset, 10)
    w.logs.delete(2)
    await w.start(2)
    w.unfence(2)
    await passes(w, 'node 2 is in sync, after a start without data', () => w.partition(tp).isr.includes(2), 100)
    t.strictSame(content(w, 2, tp), ['0 a v', '1 b v'])
    const { baseOffset } = await w.produce(1, tp, record('k', 'new'))
    t.equal(baseOffset, 10)
    await passes(
      w,
      'the next record reaches all nodes',
      () => [2, 3].every((id) => content(w, id, tp).at(-1) === '10 k new'),
      100,
    )
  },
)
