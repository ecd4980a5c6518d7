/** Segments roll by Kafka's rules, have the right sizes, and survive a restart. */
import t from 'tap'
import { LogSegments } from '../../../storage/log/log-segments.ts'
import type { PartitionLog } from '../../../storage/types.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { openTestStore, partition, small, temporaryDirectory } from '../stores.ts'

const bases = (log: PartitionLog): number[] => log.segments.map((segment) => segment.baseOffset)

/** Appends a batch of 161 bytes. */
function add(log: PartitionLog, timestamp: number, base = log.logEndOffset): Promise<void> {
  return log.append([tinyBatch({ base, timestamp, payload: Buffer.alloc(100) })])
}

t.test('segments roll by size, by time and on request', async (t) => {
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, small)
  const log = await store.logs.open(partition(1))
  t.strictSame(log.segments, [{ baseOffset: 0, endOffset: 0, sizeBytes: 0, firstTimestamp: -1, maxTimestamp: -1 }])
  log.setSegmentLimits({ segmentBytes: 500, segmentMs: 1000 })
  for (let i = 0; i < 4; i++) await add(log, 100 - i)
  t.strictSame(
    log.segments,
    [
      { baseOffset: 0, endOffset: 3, sizeBytes: 483, firstTimestamp: 100, maxTimestamp: 100 },
      { baseOffset: 3, endOffset: 4, sizeBytes: 161, firstTimestamp: 97, maxTimestamp: 97 },
    ],
    'a batch that would exceed 500 bytes begins a new segment',
  )
  await add(log, 1097)
  t.strictSame(bases(log), [0, 3], 'a batch exactly segment.ms after the first one fits')
  await add(log, 1098)
  t.strictSame(bases(log), [0, 3, 5])
  await add(log, -1)
  t.strictSame(bases(log), [0, 3, 5], 'a batch without a timestamp fits')
  log.roll()
  log.roll()
  t.strictSame(bases(log), [0, 3, 5, 7], 'an empty segment does not roll')
  await log.append([tinyBatch({ base: 9, timestamp: 5, payload: Buffer.alloc(1000) })])
  t.strictSame(
    log.segments.at(-1),
    { baseOffset: 7, endOffset: 10, sizeBytes: 1061, firstTimestamp: 5, maxTimestamp: 5 },
    'a gap belongs to the segment of the next batch',
  )
  await add(log, 1)
  const expected = log.segments
  await store.close()
  const again = await openTestStore(directory, small)
  t.strictSame((await again.logs.open(partition(1))).segments, expected)
  await again.close()
})

t.test('segments are updated after a truncation, a deletion and a reset', async (t) => {
  const store = await openTestStore(undefined, small)
  const log = await store.logs.open(partition(1))
  log.setSegmentLimits({ segmentBytes: 400, segmentMs: 1e9 })
  for (let i = 0; i < 10; i++) await add(log, i)
  t.strictSame(bases(log), [0, 2, 4, 6, 8])
  await log.truncateTo(7)
  t.strictSame(log.segments.slice(2), [
    { baseOffset: 4, endOffset: 6, sizeBytes: 322, firstTimestamp: 4, maxTimestamp: 5 },
    { baseOffset: 6, endOffset: 7, sizeBytes: 161, firstTimestamp: 6, maxTimestamp: 6 },
  ])
  await log.truncateTo(6)
  t.strictSame(
    log.segments.at(-1),
    { baseOffset: 6, endOffset: 6, sizeBytes: 0, firstTimestamp: -1, maxTimestamp: -1 },
    'as in Kafka, a segment that begins there stays',
  )
  await log.deleteTo(3)
  t.strictSame(log.segments[0], { baseOffset: 3, endOffset: 4, sizeBytes: 161, firstTimestamp: 2, maxTimestamp: 3 })
  await log.deleteTo(6)
  t.strictSame(bases(log), [6])
  await add(log, 50)
  t.strictSame(log.segments, [{ baseOffset: 6, endOffset: 7, sizeBytes: 161, firstTimestamp: 50, maxTimestamp: 50 }])
  await log.resetTo(90)
  t.strictSame(log.segments, [{ baseOffset: 90, endOffset: 90, sizeBytes: 0, firstTimestamp: -1, maxTimestamp: -1 }])
  await store.close()
})

t.test('replacing batches during compaction updates segment sizes and merges empty segments', async (t) => {
  const store = await openTestStore(undefined, small)
  const log = await store.logs.open(partition(1))
  log.setSegmentLimits({ segmentBytes: 400, segmentMs: 1e9 })
  for (let i = 0; i < 9; i++) await add(log, i)
  await log.replace(0, 8, [
    tinyBatch({ base: 1, timestamp: 1, payload: Buffer.alloc(10) }),
    tinyBatch({ base: 6, timestamp: 6 }),
  ])
  t.strictSame(
    log.segments,
    [
      { baseOffset: 0, endOffset: 6, sizeBytes: 71, firstTimestamp: 0, maxTimestamp: 1 },
      { baseOffset: 6, endOffset: 8, sizeBytes: 61, firstTimestamp: 6, maxTimestamp: 6 },
      { baseOffset: 8, endOffset: 9, sizeBytes: 161, firstTimestamp: 8, maxTimestamp: 8 },
    ],
    'an empty segment is merged into the previous one',
  )
  t.equal(log.sizeBytes, 293)
  await store.close()
})

t.test('segment.ms counts from the first batch with a timestamp', (t) => {
  const segments = new LogSegments(0)
  const limits = { segmentBytes: 1e9, segmentMs: 1000 }
  segments.add(100, -1)
  t.notOk(segments.shouldRoll(1, 100, 5000, limits))
  segments.add(100, 5000)
  t.notOk(segments.shouldRoll(2, 100, 6000, limits))
  t.ok(segments.shouldRoll(2, 100, 6001, limits))
  t.end()
})

t.test('a segment spans at most 31 bits of offsets, as in Kafka', (t) => {
  const segments = new LogSegments(0)
  const limits = { segmentBytes: 1e9, segmentMs: 1e9 }
  segments.add(100, -1)
  t.notOk(segments.shouldRoll(0x7fffffff, 100, 5, limits))
  t.ok(segments.shouldRoll(0x80000000, 100, 5, limits))
  t.end()
})

// Each lookup may read index pages synchronously, which blocks the event loop.
t.test(
  'replacing batches during compaction recomputes the largest timestamp only for the affected segments',
  async (t) => {
    const segments = new LogSegments(0)
    for (const endOffset of [10, 20, 30]) {
      segments.add(100, 1000)
      segments.roll(endOffset)
    }
    const lookups: number[][] = []
    segments.replace(10, 20, 30, [{ offset: 10, bytes: 100 }], [{ offset: 10, bytes: 80 }], (from, to) => {
      lookups.push([from, to])
      return 1000
    })
    t.strictSame(lookups, [[10, 20]])
  },
)
