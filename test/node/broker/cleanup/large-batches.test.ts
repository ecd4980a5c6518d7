/** Compaction runs the codecs of large batches in the codec thread. */
import t from 'tap'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { CleaningRound } from '../../../../lib/node/broker/cleanup/cleaning-round.ts'
import { KeyHash } from '../../../../lib/node/broker/cleanup/key-hash.ts'
import { OffsetMap } from '../../../../lib/node/broker/cleanup/offset-map.ts'
import { Throttler } from '../../../../lib/node/broker/cleanup/throttler.ts'
import { CodecQueue, type CodecThread } from '../../../../lib/node/broker/codecs/codec-queue.ts'
import { JobThread } from '../../../../lib/platform/job-thread.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { CodecError } from '../../../../lib/protocol/records/codec-error.ts'
import { type CodecName, loadCodecs } from '../../../../lib/protocol/records/codecs.ts'
import { keepingLogger, openTestStore, partition, readAll } from '../../../storage/stores.ts'
import { batchWith, someTime } from '../batches.ts'
import { plainConfig } from '../fixture.ts'
import { Turns } from '../../../../lib/io/turns.ts'

await loadCodecs()
const thread: CodecThread = new JobThread('dist/lib/codec-thread.js')
// The thread does not keep the process alive.
const alive = setInterval(() => undefined, 1000)
t.teardown(() => clearInterval(alive))

/** Compacts a batch with the keys a, b, a. Returns the remaining records and the jobs of the thread. */
async function compact(codec: CodecName, value: Buffer, maxSectionBytes = 1 << 20) {
  const jobs: string[] = []
  const run: CodecThread['run'] = (request, transfer) => (jobs.push(request.job), thread.run(request, transfer))
  const codecs = new CodecQueue({ codecThread: { run }, clock: systemClock, logger: keepingLogger() })
  const store = await openTestStore(undefined)
  try {
    const log = await store.logs.open(partition(1))
    const records = ['a', 'b', 'a'].map((key) => ({ key: Buffer.from(key), value, timestamp: someTime }))
    await log.append([batchWith(records, { codec })])
    const target = { log, config: plainConfig, codecs, isUnchanged: () => true, isFullyReplicated: () => true }
    const plan = { from: 0, to: 3, dirtyRatio: 1, isNeeded: true }
    const map = new OffsetMap(0, new KeyHash(systemRandom))
    await new CleaningRound(
      target,
      plan,
      map,
      new Throttler({ clock: systemClock, turns: new Turns(systemClock) }, () => Infinity),
      0,
      maxSectionBytes,
    ).run()
    const left = (await readAll(log)).flatMap((batch) => readRecords(batch))
    return { jobs, left: left.map((record) => `${record.offset} ${record.key} ${record.value?.equals(value)}`) }
  } finally {
    await store.close()
  }
}

const large = Buffer.alloc(100_000, 'text')
const left = ['1 b true', '2 a true']

t.test('only large compressed batches use the thread, with the same result', async (t) => {
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    t.strictSame(await compact(codec, large), { jobs: ['decompress', 'decompress', 'compress'], left }, codec)
    t.strictSame(await compact(codec, Buffer.from('text')), { jobs: [], left }, codec)
  }
  t.strictSame(await compact('none', large), { jobs: [], left })
})

t.test('a batch that the thread cannot decompress fails with a CodecError, which the cleaner reports', async (t) => {
  const error: unknown = await compact('gzip', large, 200_000).catch((thrown: unknown) => thrown)
  t.strictSame(error instanceof CodecError && error.kind, 'tooLarge')
})
