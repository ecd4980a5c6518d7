/** Fetch: records, limits and waits. */
import t from 'tap'
import { baseOffset } from '../../../../lib/common/record-batch.ts'
import type { FetchRequest, FetchResult } from '../../../../lib/node/broker/types.ts'
import type { TopicPartition } from '../../../../lib/common/ids.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { batchOf, batchOfSize } from '../batches.ts'
import { FetchWaits } from '../../../../lib/node/broker/fetch/fetch-wait.ts'
import { Partition } from '../../../../lib/node/broker/partition.ts'
import { type FetchOptions, type Fixture, heldBroker, loneDeps, plainConfig, turns, watched } from '../fixture.ts'
import { HeldLogs } from '../held-logs.ts'
import { plainFetch } from '../plain-requests.ts'

const bases = (result: FetchResult): number[] => result.records.map((batch) => baseOffset(batch))
const never = new AbortController().signal

/** Fetches several partitions starting at `offset`. */
function fetchMany(
  { broker }: Fixture<HeldLogs>,
  partitions: readonly (readonly [TopicPartition, number, number?])[],
  change: Partial<FetchRequest> = {},
): Promise<readonly FetchResult[]> {
  return broker.fetch(
    {
      ...plainFetch,
      maxBytes: 1_000_000,
      ...change,
      partitions: partitions.map(([topicPartition, fetchOffset, maxBytes = 1_000_000]) => ({
        topicPartition,
        fetchOffset,
        maxBytes,
        currentLeaderEpoch: -1,
        lastFetchedEpoch: -1,
      })),
    },
    never,
  )
}

for (const cached of [true, false]) {
  t.test(`fetches that read ${cached ? 'from memory' : 'from disk'}`, async (t) => {
    const f = await heldBroker()
    const { topic, produce, fetch, logs } = f
    logs.cached = cached
    const a = await topic('a')
    for (let i = 0; i < 5; i++) await produce(a, batchOf(2))
    const size = batchOf(2).length

    await t.test(
      'a fetch returns whole batches from the requested offset, or an error for an invalid offset',
      async (t) => {
        assertMatch(t, await fetch(a, 0), {
          error: 'NONE',
          highWatermark: 10,
          lastStableOffset: 10,
          logStartOffset: 0,
          abortedTransactions: undefined,
          preferredReadReplica: -1,
        })
        t.strictSame(bases(await fetch(a, 0)), [0, 2, 4, 6, 8])
        t.strictSame(bases(await fetch(a, 5)), [4, 6, 8], 'the batch with the offset is returned whole')
        t.strictSame(bases(await fetch(a, 10)), [])
        for (const offset of [11, 1000, -1, -2]) {
          assertMatch(t, await fetch(a, offset), {
            error: 'OFFSET_OUT_OF_RANGE',
            highWatermark: -1,
            lastStableOffset: -1,
            logStartOffset: -1,
            abortedTransactions: undefined,
            records: [],
          })
        }
        t.strictSame((await fetch(a, 0, { isolation: 'readCommitted' })).abortedTransactions, [])
        t.strictSame(
          (await fetch({ ...a, partition: 9 }, 0)).abortedTransactions,
          [],
          'empty, not null, for an unknown partition',
        )
      },
    )

    await t.test('a fetch respects its size limits, but returns at least one batch', async (t) => {
      t.strictSame(bases(await fetch(a, 0, { partitionMaxBytes: 1 })), [0], 'at least one batch')
      t.strictSame(bases(await fetch(a, 0, { maxBytes: 1 })), [0])
      t.strictSame(bases(await fetch(a, 0, { maxBytes: 0, partitionMaxBytes: 0 })), [0])
      t.strictSame(bases(await fetch(a, 0, { partitionMaxBytes: 2 * size })), [0, 2])
      assertMatch(t, await fetch(a, 0, { maxBytes: -1, partitionMaxBytes: -1 }), {
        error: 'UNKNOWN_SERVER_ERROR',
        highWatermark: -1,
      })
    })

    await t.test('the fetch size limit is shared by the partitions in request order', async (t) => {
      const b = await topic('b')
      for (let i = 0; i < 5; i++) await produce(b, batchOf(2))
      const answer = async (...args: Parameters<typeof fetchMany>): Promise<number[]> =>
        (await fetchMany(...args)).map((r) => r.records.length)
      t.strictSame(
        await answer(f, [
          [a, 0],
          [b, 0],
        ]),
        [5, 5],
      )
      t.strictSame(
        await answer(
          f,
          [
            [a, 0],
            [b, 0],
          ],
          { maxBytes: 7 * size },
        ),
        [5, 2],
      )
      t.strictSame(
        await answer(
          f,
          [
            [b, 0],
            [a, 0],
          ],
          { maxBytes: 1 },
        ),
        [1, 0],
        'only the first partition with records may exceed the limit',
      )
      t.strictSame(
        await answer(
          f,
          [
            [a, 10],
            [b, 0],
          ],
          { maxBytes: 1 },
        ),
        [0, 1],
      )
      t.strictSame(
        await answer(f, [
          [a, 0, 1],
          [b, 0, 1],
        ]),
        [1, 0],
      )
      t.strictSame(
        await answer(f, [
          [a, 0],
          [a, 8],
        ]),
        [5, 1],
        'the same partition twice',
      )
    })

    t.equal(logs.diskReads > 0, !cached)
  })
}

t.test('a fetch returns records only after they are written to the log', async (t) => {
  const { topic, produce, fetch, logs } = await heldBroker()
  const a = await topic('a')
  logs.held = true
  const first = produce(a, batchOf(1))
  const second = produce(a, batchOf(1))
  assertMatch(t, await fetch(a, 0), { error: 'NONE', highWatermark: 0, records: [] })
  assertMatch(
    t,
    await fetch(a, 2),
    { error: 'NONE', highWatermark: 0, records: [] },
    'an offset up to the end of the log is not out of range',
  )
  logs.release(1)
  await first
  assertMatch(t, await fetch(a, 0), { highWatermark: 1, records: { length: 1 } })
  logs.release()
  await second
  assertMatch(t, await fetch(a, 0), { highWatermark: 2, records: { length: 2 } })
})

t.test("a fetch validates the client's leader epoch and reports divergence", async (t) => {
  const { topic, produce, fetch, broker, quorum } = await heldBroker()
  const a = await topic('a')
  assertMatch(t, await fetch(a, 0, { currentLeaderEpoch: 3 }), { error: 'NONE' })
  assertMatch(t, await fetch(a, 0, { currentLeaderEpoch: 2 }), { error: 'FENCED_LEADER_EPOCH' })
  assertMatch(t, await fetch(a, 0, { currentLeaderEpoch: 4 }), { error: 'UNKNOWN_LEADER_EPOCH' })
  assertMatch(
    t,
    broker.endOffsetForEpoch(a, 3, -1),
    { error: 'NONE', leaderEpoch: 3, endOffset: 0 },
    'an epoch begins with the election, not with its first batch',
  )
  await produce(a, batchOf(2))
  const image = quorum.image.topicsByName.get('a')
  quorum.put({ ...image!, partitions: image!.partitions.map((p) => ({ ...p, leaderEpoch: 6 })) })
  assertMatch(t, broker.endOffsetForEpoch(a, 6, -1), { leaderEpoch: 6, endOffset: 2 })
  assertMatch(
    t,
    broker.endOffsetForEpoch(a, 4, -1),
    { leaderEpoch: 3, endOffset: 2 },
    'a new epoch ends the last one at once',
  )
  await produce(a, batchOf(3))
  assertMatch(t, broker.endOffsetForEpoch(a, 3, -1), { leaderEpoch: 3, endOffset: 2 })
  assertMatch(t, broker.endOffsetForEpoch(a, 5, 6), { leaderEpoch: 3, endOffset: 2 }, 'the largest epoch up to 5')
  assertMatch(t, broker.endOffsetForEpoch(a, 6, -1), { leaderEpoch: 6, endOffset: 5 })
  assertMatch(t, broker.endOffsetForEpoch(a, 2, -1), { leaderEpoch: 2, endOffset: 0 }, 'older than the log')
  assertMatch(
    t,
    broker.endOffsetForEpoch(a, 0, -1),
    { leaderEpoch: 0, endOffset: 5 },
    'epoch 0 of a client without epochs',
  )
  for (const unknown of [7, -1])
    assertMatch(t, broker.endOffsetForEpoch(a, unknown, -1), { error: 'NONE', leaderEpoch: -1, endOffset: -1 })
  assertMatch(t, broker.endOffsetForEpoch(a, 6, 7), { error: 'UNKNOWN_LEADER_EPOCH', leaderEpoch: -1, endOffset: -1 })
  assertMatch(t, broker.endOffsetForEpoch(a, 6, 3), { error: 'FENCED_LEADER_EPOCH' })

  assertMatch(t, await fetch(a, 2, { lastFetchedEpoch: 3 }), {
    error: 'NONE',
    divergingEpoch: undefined,
    records: { length: 1 },
  })
  assertMatch(
    t,
    await fetch(a, 4, { lastFetchedEpoch: 3, maxWaitMs: 500 }),
    { divergingEpoch: { epoch: 3, endOffset: 2 }, records: [] },
    'answered at once',
  )
  assertMatch(t, await fetch(a, 4, { lastFetchedEpoch: 5, maxWaitMs: 500 }), {
    divergingEpoch: { epoch: 3, endOffset: 2 },
  })
  assertMatch(t, await fetch(a, 4, { lastFetchedEpoch: 9 }), { error: 'OFFSET_OUT_OF_RANGE' })
})

t.test('a delayed fetch completes when minBytes is reached, maxWaitMs expires or it is aborted', async (t) => {
  const f = await heldBroker()
  const { topic, produce, fetch, broker, clock, logs } = f
  const a = await topic('a')
  const b = await topic('b')
  const size = batchOf(2).length
  await produce(a, batchOf(2))

  const waiting = async (offset: number, options: FetchOptions): Promise<ReturnType<typeof watched<FetchResult>>> => {
    const fetched = watched(fetch(a, offset, { maxWaitMs: 500, ...options }))
    await turns()
    t.equal(fetched.result(), undefined, `waits at ${offset} for ${options.minBytes ?? 1}`)
    return fetched
  }

  assertMatch(t, await fetch(a, 0, { maxWaitMs: 500 }), { records: { length: 1 } }, 'there are enough bytes')
  assertMatch(t, await fetch(a, 2, { maxWaitMs: 500, minBytes: 0 }), { records: [] }, 'minBytes is 0')
  assertMatch(t, await fetch(a, 2, { maxWaitMs: 0 }), { records: [] }, 'maxWaitMs is 0')
  assertMatch(t, await fetch(a, 99, { maxWaitMs: 500 }), { error: 'OFFSET_OUT_OF_RANGE' }, 'an error')
  assertMatch(
    t,
    await fetchMany(
      f,
      [
        [b, 0],
        [a, 99],
      ],
      { maxWaitMs: 500 },
    ),
    [{ error: 'NONE' }, { error: 'OFFSET_OUT_OF_RANGE' }],
    'an error in another partition',
  )
  t.strictSame(await fetchMany(f, [], { maxWaitMs: 500 }), [], 'no partitions')

  const expires = await waiting(2, {})
  clock.advance(499)
  await turns()
  t.equal(expires.result(), undefined)
  clock.advance(1)
  await turns()
  assertMatch(t, expires.result(), { error: 'NONE', records: [], highWatermark: 2 })

  const woken = await waiting(2, {})
  await produce(a, batchOf(2))
  await turns()
  t.strictSame(bases(woken.result()!), [2])

  assertMatch(
    t,
    await fetch(a, 0, { maxWaitMs: 500, minBytes: size + 5, partitionMaxBytes: size + 9 }),
    { records: { length: 1 } },
    'records beyond the partition limit count',
  )
  const committed = await waiting(4, { isolation: 'readCommitted' })
  await produce(a, batchOf(2))
  await turns()
  t.strictSame(bases(committed.result()!), [4])
  await broker.deleteRecords(a, 2, 1000)

  const hungry = await waiting(2, { minBytes: 4 * size })
  await produce(a, batchOf(2))
  await turns()
  t.equal(hungry.result(), undefined, 'three of four batches')
  await produce(a, batchOf(2))
  await turns()
  t.strictSame(bases(hungry.result()!), [2, 4, 6, 8])

  const partly = await waiting(10, { minBytes: 100_000 })
  await produce(a, batchOf(2))
  clock.advance(500)
  await turns()
  t.strictSame(bases(partly.result()!), [10], 'the available records at the deadline')

  const limited = await waiting(12, { minBytes: 3 * size, partitionMaxBytes: size })
  for (let i = 0; i < 5; i++) await produce(a, batchOf(2))
  await turns()
  t.equal(limited.result(), undefined, 'new records beyond the partition limit do not count')
  clock.advance(500)
  await turns()
  t.strictSame(bases(limited.result()!), [12])

  const either = watched(
    fetchMany(
      f,
      [
        [a, 22],
        [b, 0],
      ],
      { maxWaitMs: 500 },
    ),
  )
  await turns()
  t.equal(either.result(), undefined)
  await produce(b, batchOf(1))
  await turns()
  t.strictSame(
    either.result()?.map((r) => r.records.length),
    [0, 1],
  )

  const abandoned = new AbortController()
  const leaving = await waiting(22, { abandoned: abandoned.signal })
  const timers = clock.timers
  abandoned.abort()
  await turns()
  t.ok(leaving.result())
  t.equal(clock.timers, timers - 1, 'no timer is left')
  t.ok(await fetch(a, 22, { maxWaitMs: 500, abandoned: abandoned.signal }))

  logs.cached = false
  const racing = watched(fetch(a, 22, { maxWaitMs: 500, minBytes: size }))
  await produce(a, batchOf(2))
  await turns()
  t.strictSame(bases(racing.result()!), [22])
})

t.test('a sequential consumer gets records that were read ahead, if it fetches only one partition', async (t) => {
  const f = await heldBroker()
  const [a, b] = [await f.topic('a'), await f.topic('b')]
  for (let i = 0; i < 6; i++) await f.produce(a, batchOf(1))
  f.logs.cached = false
  const fetchInTurn = async (...others: (readonly [TopicPartition, number])[]) => {
    const results = []
    for (const offset of [0, 1, 2]) {
      const before = f.logs.diskReads
      const [result] = await fetchMany(f, [[a, offset, batchOf(1).length], ...others])
      results.push({ bases: bases(result), reads: f.logs.diskReads - before })
    }
    return results
  }
  const expected = (...reads: number[]) => reads.map((count, offset) => ({ bases: [offset], reads: count }))
  t.strictSame(await fetchInTurn([b, 0]), expected(1, 1, 1))
  t.strictSame(await fetchInTurn(), expected(1, 2, 1))
})

t.test('a completed delayed fetch removes its callbacks', async (t) => {
  const clock = new SimulatedClock()
  const logs = new HeldLogs()
  const partition = new Partition({ topicId: 'id', partition: 0 }, 'a', plainConfig, loneDeps(clock, logs))
  partition.online(await logs.open(partition.topicPartition))
  const watching = new Set<object>()
  partition.watch = (reader) => void watching.add(reader)
  partition.unwatch = (reader) => void watching.delete(reader)
  const now = clock.monotonic()
  const request = { partitions: [{ partition, endOffset: 0, room: 10 }], committedOnly: false, missingBytes: 1 }
  const wait = new Promise((done) => new FetchWaits(clock).wait({ ...request, deadline: now + 500, done }, never, now))
  t.equal(watching.size, 1)
  clock.advance(500)
  t.equal(await wait, 'expiredUnchanged')
  t.equal(watching.size, 0)
})

t.test('records that arrive during a disk read complete a delayed fetch', async (t) => {
  const f = await heldBroker()
  const { topic, produce, logs, fetch } = f
  const a = await topic('a')
  const b = await topic('b')
  await produce(b, batchOf(1))
  logs.cached = false
  const wanted = batchOf(1).length + 1
  const answer = watched(
    fetchMany(
      f,
      [
        [a, 0],
        [b, 0],
      ],
      { maxWaitMs: 500, minBytes: wanted },
    ),
  )
  logs.held = true
  const produced = produce(a, batchOf(1))
  logs.release()
  await produced
  await turns(10)
  t.strictSame(
    answer.result()?.map((r) => r.records.length),
    [1, 1],
  )
  t.ok(await fetch(a, 0))
})

t.test('a fetch stops waiting on a leader change, a raised log start or a partition deletion', async (t) => {
  const { topic, produce, fetch, quorum, broker } = await heldBroker()
  const a = await topic('a', 1, {}, { replicas: [1, 2] })
  await produce(a, batchOf(2))
  const idle = watched(fetch(a, 2, { maxWaitMs: 500 }))
  await turns()
  await broker.deleteRecords(a, 1, 1000)
  await turns()
  t.equal(idle.result(), undefined, 'a log start below the fetch offset does not matter')
  const image = quorum.image.topicsByName.get('a')!
  quorum.put({ ...image, partitions: image.partitions.map((p) => ({ ...p, leader: 2, leaderEpoch: 9 })) })
  await turns()
  assertMatch(t, idle.result(), { error: 'NOT_LEADER_OR_FOLLOWER' })
  const b = await topic('b')
  const gone = watched(fetch(b, 0, { maxWaitMs: 500 }))
  await turns()
  quorum.remove(quorum.image.topicsByName.get('b')!)
  await turns()
  assertMatch(t, gone.result(), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

t.test('a corrupt log causes a fetch error only for its own partition', async (t) => {
  const f = await heldBroker()
  const { topic, produce, logs } = f
  const a = await topic('a')
  const b = await topic('b')
  await produce(a, batchOf(1))
  await produce(b, batchOf(1))
  logs.cached = false
  logs.log(a).broken = true
  const answer = await fetchMany(
    f,
    [
      [a, 0],
      [b, 0],
    ],
    { maxWaitMs: 500 },
  )
  assertMatch(t, answer, [
    { error: 'KAFKA_STORAGE_ERROR', records: [] },
    { error: 'NONE', records: { length: 1 } },
  ])
})

t.test('fetch.max.bytes limits every request', async (t) => {
  const { topic, produce, fetch } = await heldBroker()
  const a = await topic('a', 1, { maxMessageBytes: 60_000_000 })
  await produce(a, batchOfSize(40_000_000))
  await produce(a, batchOfSize(40_000_000))
  const huge = 2 ** 31 - 1
  assertMatch(t, await fetch(a, 0, { maxBytes: huge, partitionMaxBytes: huge, minBytes: huge, maxWaitMs: 500 }), {
    records: { length: 1 },
  })
})
