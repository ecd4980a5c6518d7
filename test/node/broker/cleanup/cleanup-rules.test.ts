/**
 * Tests the retention and compaction rules: which segments are deleted, what is compacted, and what is left of a batch.
 */
import t from 'tap'
import type { Random } from '../../../../lib/common/deps.ts'
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { type CompactedLog, planCleaning } from '../../../../lib/node/broker/cleanup/cleaning-plan.ts'
import { KeyHash } from '../../../../lib/node/broker/cleanup/key-hash.ts'
import { minMapBytes, OffsetMap } from '../../../../lib/node/broker/cleanup/offset-map.ts'
import { planDeletion, type RetentionLimits } from '../../../../lib/node/broker/cleanup/retention-rules.ts'
import { cleanBatch, type CleaningRules, deleteHorizon } from '../../../../lib/node/broker/cleanup/rewrite-batch.ts'
import type { SectionJob } from '../../../../lib/node/broker/codecs/section-jobs.ts'
import { type BatchOptions, buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import { readRecords, recordsSection } from '../../../../lib/protocol/records/batch-reader.ts'
import { compress, loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import type { LogSegment } from '../../../../storage/types.ts'
import { range } from '../../../support/range.ts'
import { seeded } from '../../../support/seed.ts'

const now = 1_700_000_000_000
const random: Random = { below: (bound) => seeded(1).below(bound), uuid: () => '' }

/**
 * Builds segments of ten offsets each from pairs of a size and the age of the newest record in ms. An undefined age
 * means that the segment has no timestamps.
 */
function segments(...list: readonly (readonly [number, number | undefined])[]): LogSegment[] {
  return list.map(([sizeBytes, age], i) => {
    const timestamp = age === undefined ? -1 : now - age
    return {
      baseOffset: 10 * i,
      endOffset: sizeBytes === 0 ? 10 * i : 10 * i + 10,
      sizeBytes,
      firstTimestamp: timestamp,
      maxTimestamp: timestamp,
    }
  })
}

const unbounded: RetentionLimits = {
  retentionMs: -1,
  retentionBytes: -1,
  highWatermark: 1000,
  now,
  lastWritten: () => now,
}

t.test('retention deletes whole segments by age and size, below the high watermark', async (t) => {
  const three = segments([100, 3000], [100, 2000], [50, 1000])
  const table: readonly (readonly [string, LogSegment[], Partial<RetentionLimits>, number | undefined])[] = [
    ['nothing without bounds', three, {}, undefined],
    ['nothing that is just old enough', three, { retentionMs: 3000 }, undefined],
    ['the oldest by time', three, { retentionMs: 2999 }, 10],
    ['the active one too when it is over time', three, { retentionMs: 999 }, 30],
    ['nothing above the high watermark', three, { retentionMs: 999, highWatermark: 19 }, 10],
    [
      'a young segment keeps older ones after it',
      segments([100, 3000], [100, 0], [100, 3000], [1, 0]),
      { retentionMs: 1000 },
      10,
    ],
    [
      'a timestamp in the future keeps later segments',
      segments([100, -5000], [100, 3000], [1, 0]),
      { retentionMs: 1000 },
      undefined,
    ],
    ['not by size while the log without the oldest would be too small', three, { retentionBytes: 151 }, undefined],
    ['by size when the rest is as large as it may be', three, { retentionBytes: 150 }, 10],
    ['by size, all but the active one', three, { retentionBytes: 1 }, 20],
    ['everything for no bytes', three, { retentionBytes: 0 }, 30],
    ['by size and then by time', three, { retentionBytes: 150, retentionMs: 1500 }, 20],
    ['an empty active segment stays', segments([100, 3000], [0, undefined]), { retentionMs: 1 }, 10],
    ['nothing of an empty log', segments([0, undefined]), { retentionMs: 1, retentionBytes: 0 }, undefined],
    [
      'without timestamps, the time of the write counts',
      segments([100, undefined], [1, 0]),
      { retentionMs: 100, lastWritten: () => now - 101 },
      10,
    ],
    [
      'without timestamps, written recently',
      segments([100, undefined], [1, 0]),
      { retentionMs: 100, lastWritten: () => now - 100 },
      undefined,
    ],
  ]
  for (const [what, list, bounds, to] of table) {
    const deletion = planDeletion(list, { ...unbounded, ...bounds })
    t.equal(deletion?.to, to, what)
    t.equal(
      deletion?.includesActive ?? false,
      to === 10 * list.length && (list.at(-1)?.sizeBytes ?? 0) > 0,
      `${what}: includes the active segment`,
    )
  }
})

t.test('the compaction plan covers only the dirty segments that are eligible for compaction', async (t) => {
  const log: CompactedLog = {
    segments: segments([100, 4000], [100, 3000], [100, 2000], [100, 1000]),
    cleanedTo: 0,
    lastStableOffset: 40,
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
    minCleanableDirtyRatio: 0.5,
  }
  const plan = (change: Partial<CompactedLog>) => planCleaning({ ...log, ...change }, (ageMs) => now - ageMs)
  t.strictSame(plan({}), { from: 0, to: 30, dirtyRatio: 1, isNeeded: true }, 'everything below the active segment')
  t.strictSame(
    plan({ cleanedTo: 20 }),
    { from: 20, to: 30, dirtyRatio: 1 / 3, isNeeded: false },
    'the dirty ratio is too low',
  )
  t.strictSame(plan({ cleanedTo: 20, minCleanableDirtyRatio: 0.3 })?.isNeeded, true)
  t.strictSame(plan({ cleanedTo: 20, maxCompactionLagMs: 1999 })?.isNeeded, true, 'max.compaction.lag.ms is exceeded')
  t.strictSame(plan({ cleanedTo: 20, maxCompactionLagMs: 2000 })?.isNeeded, false)
  t.equal(plan({ cleanedTo: 30 }), undefined, 'everything is clean')
  t.equal(plan({ lastStableOffset: 29 })?.to, 20, 'only whole segments below the last stable offset')
  t.equal(plan({ lastStableOffset: 9 }), undefined)
  t.equal(plan({ minCompactionLagMs: 2500 })?.to, 20, 'min.compaction.lag.ms protects young segments')
  t.equal(plan({ minCompactionLagMs: 5000 }), undefined)
  t.equal(plan({ minCompactionLagMs: 2500, cleanedTo: 30 }), undefined, 'the age of clean segments does not matter')
  t.strictSame(
    plan({ cleanedTo: 15 }),
    { from: 15, to: 30, dirtyRatio: 2 / 3, isNeeded: true },
    'after a full map, the dirty range starts inside a segment',
  )
  t.equal(
    planCleaning({ ...log, segments: segments([100, 4000]) }, (ageMs) => now - ageMs),
    undefined,
    'only the active segment',
  )
})

t.test('the offset map returns the last offset of each key within its memory limit', async (t) => {
  const map = new OffsetMap(minMapBytes, new KeyHash(random))
  const key = (i: number) => Buffer.from(`key ${i}`)
  const model = new Map<number, number>()
  const { below } = seeded(7)
  let refused = 0
  for (let offset = 0; offset < 100_000; offset++) {
    const i = below(60_000)
    if (map.put(key(i), 0, key(i).length, offset)) model.set(i, offset)
    else refused++
  }
  t.ok(map.sizeBytes <= minMapBytes, 'the memory limit holds')
  t.ok(refused > 0 && map.size > (minMapBytes / 24) * 0.3, `${map.size} keys fit`)
  t.equal(map.size, model.size)
  const wrong = range(60_000).filter((i) => map.get(key(i), 0, key(i).length) !== (model.get(i) ?? -1))
  t.strictSame(wrong, [])
  const hash = new KeyHash(random)
  const seen = new Set<string>()
  for (let length = 0; length < 300; length++) {
    hash.hash(Buffer.alloc(300), 0, length)
    seen.add(hash.words.join())
  }
  t.equal(seen.size, 300, 'zeros of different lengths have different hashes')
})

/** Returns cleaning rules with the given last offset for each key. */
function rules(last: Readonly<Record<string, number>>, change: Partial<CleaningRules> = {}): CleaningRules {
  const lastOffsets = new Map(Object.entries(last))
  return {
    lastOffset: (bytes, at, length) => lastOffsets.get(Buffer.from(bytes).toString('utf8', at, at + length)) ?? -1,
    mapEnd: 1000,
    now,
    deleteRetentionMs: 500,
    mayDropTombstones: true,
    keepsEmpty: () => false,
    isAborted: () => false,
    unfinished: new Set(),
    maxSectionBytes: 1 << 20,
    codecLevel: undefined,
    ...change,
  }
}

function clean(batch: Buffer, by: CleaningRules): Buffer | undefined {
  const cleaning = cleanBatch(batch, by)
  let step = cleaning.next()
  while (step.done !== true) step = cleaning.next(step.value && runInline(step.value))
  return step.value
}

const runInline = (job: SectionJob): Buffer =>
  'batch' in job ? recordsSection(job.batch, job.maxBytes) : compress(job.codec, job.records, job.level)

/** Builds a batch with the keys a, b, a, c at offsets 100 to 103. The record for c is a tombstone. */
function abac(options: BatchOptions = {}): Buffer {
  const records = [
    ['a', '1'],
    ['b', '2'],
    ['a', '3'],
    ['c', null],
  ] as const
  return buildBatch(
    records.map(([key, value], i) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      timestamp: now + 1000 * i,
      headers: [{ key: 'h', value: Buffer.from(`${i}`) }],
    })),
    { baseOffset: 100, leaderEpoch: 5, ...options },
  )
}

const recordsOf = (batch: Buffer | undefined) =>
  batch &&
  readRecords(batch).map(
    ({ offset, timestamp, key, value, headers }) =>
      `${offset} ${timestamp - now} ${key} ${value} ${headers.map((h) => `${h.value}`)}`,
  )

t.test('cleaning a batch keeps the last record of each key and expires tombstones', async (t) => {
  await loadCodecs()
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
    const batch = abac({ codec, producerId: 9, producerEpoch: 2, baseSequence: 40 })
    const left = clean(batch, rules({ a: 102, b: 200, c: 103 })) as Buffer
    t.strictSame(
      recordsOf(left),
      ['102 2000 a 3 2', '103 3000 c null 3'],
      `${codec}: the last record of each key, with offset, timestamp and headers`,
    )
    t.equal(recordBatch.storedCrc(left), recordBatch.computedCrc(left))
    t.strictSame(
      [recordBatch.baseOffset(left), recordBatch.lastOffset(left), recordBatch.codecOf(left)],
      [100, 103, recordBatch.codecOf(batch)],
      'offsets and codec stay',
    )
    t.strictSame(
      [
        recordBatch.producerId(left),
        recordBatch.baseSequence(left),
        recordBatch.lastSequence(left),
        recordBatch.partitionLeaderEpoch(left),
      ],
      [9, 40, 43, 5],
    )
    t.equal(deleteHorizon(left), now + 500, 'a tombstone gets its delete horizon in the first round')
    t.equal(recordBatch.maxTimestamp(left), now + 3000)
    t.equal(clean(left, rules({ a: 102, c: 103 })), left, 'a second round changes nothing')
    t.equal(clean(left, rules({ a: 102, c: 103 }, { now: now + 499 })), left)
    t.strictSame(
      recordsOf(clean(left, rules({ a: 102, c: 103 }, { now: now + 500 }))),
      ['102 2000 a 3 2'],
      'until then',
    )
    t.equal(
      clean(left, rules({ a: 102, c: 103 }, { now: now + 500, mayDropTombstones: false })),
      left,
      'kept while a replica may lack it',
    )
  }
  const batch = abac()
  t.equal(clean(batch, rules({ a: 200, b: 200, c: 200 })), undefined, 'an empty batch is removed')
  t.equal(clean(batch, rules({ a: 200 }, { mapEnd: 100 })), batch, 'records outside the mapped range stay')
  const half = clean(batch, rules({ a: 102 }, { mapEnd: 102 })) as Buffer
  t.strictSame(
    recordsOf(half),
    ['101 1000 b 2 1', '102 2000 a 3 2', '103 3000 c null 3'],
    'the mapped range may end inside a batch',
  )
  t.equal(deleteHorizon(half), undefined, 'no delete horizon before the whole batch is mapped')
  const plain = buildBatch([{ key: Buffer.from('a'), value: Buffer.from('1'), timestamp: now }], { baseOffset: 100 })
  t.equal(clean(plain, rules({ a: 100 })), plain)
  t.equal(clean(plain, rules({})), plain, 'keys without records in the dirty range stay')
  t.equal(
    clean(buildBatch([{ value: Buffer.from('1'), timestamp: now }]), rules({})),
    undefined,
    'records without a key are removed',
  )
  const stamped = clean(abac({ logAppendTime: true }), rules({ a: 104, b: 101, c: 103 })) as Buffer
  t.strictSame(recordsOf(stamped), ['101 3000 b 2 1', '103 3000 c null 3'], 'LogAppendTime stays')
})

t.test('empty batches and transaction markers are kept only as long as they are needed', async (t) => {
  const empty = clean(
    abac({ producerId: 9, producerEpoch: 2, baseSequence: 40, codec: 'gzip' }),
    rules({ a: 200, b: 200, c: 200 }, { keepsEmpty: () => true }),
  ) as Buffer
  t.strictSame(
    [empty.length, recordBatch.recordCount(empty), recordBatch.baseOffset(empty), recordBatch.lastOffset(empty)],
    [61, 0, 100, 103],
    'the last batch of a producer stays, without records',
  )
  t.strictSame(
    [
      recordBatch.producerId(empty),
      recordBatch.lastSequence(empty),
      recordBatch.maxTimestamp(empty),
      recordBatch.codecOf(empty),
    ],
    [9, 43, now + 3000, 0],
  )
  t.equal(recordBatch.storedCrc(empty), recordBatch.computedCrc(empty))
  t.strictSame(readRecords(empty), [])
  t.equal(clean(empty, rules({}, { keepsEmpty: () => true })), empty)
  t.equal(clean(empty, rules({})), undefined, 'removed once its producer has written another')
  const data = abac({ transactional: true, producerId: 9, producerEpoch: 2, baseSequence: 40 })
  const marker = buildBatch([{ key: Buffer.from([0, 0, 0, 1]), value: Buffer.alloc(6), timestamp: now }], {
    baseOffset: 104,
    transactional: true,
    control: true,
    producerId: 9,
    producerEpoch: 2,
  })
  const kept = rules({ a: 102, b: 101, c: 200 })
  clean(data, kept)
  t.equal(clean(marker, kept), marker, 'a marker stays while records of its transaction do')
  const gone = rules({ a: 200, b: 200, c: 200 })
  clean(data, gone)
  const waiting = clean(marker, gone) as Buffer
  t.equal(deleteHorizon(waiting), now + 500, 'then it stays as long as a tombstone')
  t.strictSame(recordsOf(waiting), recordsOf(marker))
  t.equal(clean(waiting, rules({}, { now: now + 499 })), waiting)
  t.equal(clean(waiting, rules({}, { now: now + 500 })), undefined)
})
