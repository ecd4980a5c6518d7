/** Tests that large codec jobs leave the event loop, with the same results and the same order of appends. */
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { computedCrc, maxTimestamp, storedCrc } from '../../../../lib/common/record-batch.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { CodecQueue, type CodecThread } from '../../../../lib/node/broker/codecs/codec-queue.ts'
import { FairQueue } from '../../../../lib/node/broker/codecs/fair-queue.ts'
import { JobThread } from '../../../../lib/platform/job-thread.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { type CodecName, compress, loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchWith, someTime, withSection } from '../batches.ts'
import { heldBroker, silent, topicImage } from '../fixture.ts'

await loadCodecs()
const file = 'dist/lib/codec-thread.js'
const realThread: CodecThread = new JobThread(file)
const codecs = ['gzip', 'snappy', 'lz4', 'zstd'] as const
const value = Buffer.alloc(100_000, 'text')
const large = (codec: CodecName): Buffer =>
  batchWith(
    [0, 1, 2].map((ms) => ({ value, timestamp: someTime + ms })),
    { codec },
  )
const second = { offset: 1, timestamp: someTime + 1 }

/** Creates a broker with the real thread. `jobs` lists the jobs that the thread has completed. */
async function threadedBroker() {
  const jobs: string[] = []
  const run: CodecThread['run'] = async (request, transfer) => {
    const response = await realThread.run(request, transfer)
    jobs.push(request.job)
    return response
  }
  return { ...(await heldBroker({ codecThread: { run } })), jobs }
}

t.test('only large batches are validated and searched in the thread', async (t) => {
  const { topic, produce, broker, jobs } = await threadedBroker()
  for (const codec of codecs) {
    const a = await topic(codec)
    assertMatch(t, await produce(a, large(codec)), { error: 'NONE', baseOffset: 0 })
    assertMatch(t, await broker.listOffset(a, someTime + 1, -1, 'readUncommitted'), second)
    assertMatch(t, await produce(a, batchOf(10, { codec }, someTime + 5)), { baseOffset: 3 })
    assertMatch(t, await broker.listOffset(a, someTime + 5, -1, 'readUncommitted'), { offset: 3 })
    assertMatch(t, await produce(a, large('none')), { baseOffset: 13 })
    t.strictSame(jobs.splice(0), ['validate', 'firstRecord'], codec)
  }
})

t.test('a large batch delays only the later batches of its own connection', async (t) => {
  const { topic, produce } = await threadedBroker()
  const a = await topic('a')
  const [heavy, light] = [{ connection: {} }, { connection: {} }]
  const results = [large('gzip'), batchOf(1), large('zstd')].map((batch) => produce(a, batch, heavy))
  results.push(produce(a, batchOf(1), light))
  t.strictSame(
    (await Promise.all(results)).map(({ baseOffset }) => baseOffset),
    [1, 4, 5, 0],
  )
})

t.test('a batch is rejected if the leader changes during its validation', async (t) => {
  const { topic, produce, quorum, logs } = await threadedBroker()
  const a = await topic('a')
  const result = produce(a, large('gzip'))
  quorum.put(topicImage('a', 1, { leader: 2, replicas: [1, 2], isr: [1, 2], leaderEpoch: 4, partitionEpoch: 1 }))
  assertMatch(t, await result, { error: 'NOT_LEADER_OR_FOLLOWER' })
  t.equal(logs.log(a).logEndOffset, 0)
})

t.test("the time in the thread and in later turns counts against the client's quota", async (t) => {
  const run: CodecThread['run'] = async (...job) => ({ ...(await realThread.run(...job)), ms: 40 })
  const { topic, produce, clock } = await heldBroker({ codecThread: { run } })
  const a = await topic('a')
  const times: number[] = []
  let now = 0
  // The clock advances only in an attempt to append, which reads the wall clock once.
  clock.monotonic = () => now
  clock.now = () => someTime + now++
  await produce(a, large('gzip'), { usage: { addWork: (ms) => times.push(ms) } })
  t.strictSame(times, [1, 40, 1])
})

t.test('the thread rejects invalid batches', async (t) => {
  const { topic, produce, jobs } = await threadedBroker()
  const a = await topic('a', 1, { compacted: true })
  const bomb = withSection(large('gzip'), compress('gzip', Buffer.alloc(9 << 20)))
  assertMatch(t, await produce(a, bomb), { error: 'MESSAGE_TOO_LARGE' })
  assertMatch(t, await produce(a, withSection(large('gzip'), value)), { error: 'UNKNOWN_SERVER_ERROR' })
  assertMatch(t, await produce(a, large('gzip')), { error: 'INVALID_RECORD', message: /^3 invalid records/ })
  t.equal(jobs.length, 3)
})

t.test('a batch is recompressed in the thread, and gets the time of its append', async (t) => {
  const { topic, produce, fetch, clock, jobs } = await threadedBroker()
  const a = await topic('a', 1, { codec: 'zstd', timestamps: 'LogAppendTime' })
  const result = produce(a, large('none'))
  clock.now = () => someTime + 77
  assertMatch(t, await result, { error: 'NONE', logAppendTimeMs: someTime + 77 })
  const [batch] = (await fetch(a, 0)).records
  t.ok(batch.length < 1000)
  t.strictSame([jobs, maxTimestamp(batch), storedCrc(batch)], [['validate'], someTime + 77, computedCrc(batch)])
  t.strictSame(
    readRecords(batch).map((record) => record.value?.equals(value)),
    [true, true, true],
  )
})

t.test('an idle thread restarts, and a missing thread is replaced by the event loop with one warning', async (t) => {
  for (const [path, expected] of [
    [file, 0],
    ['dist/missing.js', 1],
    ['bin/runtime/node-version.cjs', 1],
  ] as const) {
    let warnings = 0
    const logger = { ...silent, warn: () => void warnings++ }
    const queue = new CodecQueue({ codecThread: new JobThread(path, 1), clock: systemClock, logger })
    for (const codec of codecs) {
      t.strictSame(await queue.run(queue, 'firstRecord', large(codec), second), second)
      // Timers fire in order, so the idle timeout has passed afterwards.
      await sleep(5)
    }
    t.equal(warnings, expected, path)
  }
})

t.test('connections get the same time in the thread, regardless of the size of their jobs', async (t) => {
  const owners = [8, 2, 0.25].map((jobMs) => ({ jobMs, usedMs: 0 }))
  const queue = new FairQueue<(typeof owners)[number]>()
  for (const owner of owners) for (let job = 0; job < 1000; job++) queue.add(owner, owner)
  for (let job = 0; job < 10 + 40 + 320; job++) {
    const owner = queue.take() ?? owners[0]
    owner.usedMs += owner.jobMs
    queue.charge(owner, owner.jobMs)
  }
  t.strictSame(
    owners.map(({ usedMs }) => usedMs),
    [80, 80, 80],
  )
})
