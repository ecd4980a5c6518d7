/** The scrubber on a real store, with a clock that jumps to each of its timers. */
import t from 'tap'
import { Scrubber } from '../../../lib/node/broker/corruption/scrubber.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { appendOne, openTestStore, partition, temporaryDirectory } from '../../storage/stores.ts'
import { range } from '../../support/range.ts'

const options = { bytesPerSecond: 10_000, intervalMs: 86_400_000 }
/** Enough for several passes and the days between them. */
const mostSteps = 5000

async function open(directory: string, turns = { hasBacklog: false }) {
  const store = await openTestStore(directory)
  const logs = await Promise.all(range(2).map((index) => store.logs.open(partition(index))))
  for (const log of logs) while (log.logEndOffset < 8) await appendOne(log, { payload: Buffer.alloc(400_000) })
  let [now, timer, onTimer] = [0, undefined, () => undefined]
  const after = (delayMs, run) => ((timer = { delayMs, run }), onTimer(), { cancel() {} })
  const clock = { now: () => now, monotonic: () => now, after }
  const partitions = () => logs.map((log, index) => ({ topicPartition: partition(index), replica: { log } }))
  const scrubber = new Scrubber(options, {
    logs: store.logs,
    partitions,
    logRepairs: { corrupt: [] },
    clock,
    turns,
    logger: silentLogger,
  })
  let steps = 0
  const step = () => {
    if (++steps > mostSteps) throw new Error(`the scrubber has not reached the expected state in ${mostSteps} steps`)
    return new Promise((resolve) => ((onTimer = resolve), (now += timer.delayMs), timer.run()))
  }
  /** Returns the bytes per second of the rest of the pass. */
  const finish = async (): Promise<number> => {
    const startedAt = now + timer.delayMs
    while (scrubber.describe().lastPassAgeMs === null) await step()
    return Math.round((1000 * scrubber.describe().verifiedBytes) / (now - startedAt))
  }
  return { store, clock, scrubber, step, finish, sizeBytes: logs[0].sizeBytes + logs[1].sizeBytes }
}

t.test(
  'a pass reads every batch once at the configured rate, and the next one starts after the interval',
  async (t) => {
    const { store, clock, scrubber, step, finish, sizeBytes } = await open(temporaryDirectory())
    t.strictSame([await finish(), scrubber.describe().verifiedBytes], [options.bytesPerSecond, sizeBytes])
    const endedAt = clock.now()
    while (scrubber.describe().verifiedBytes === sizeBytes) await step()
    t.equal(Math.round(clock.now() - endedAt), options.intervalMs)
    await store.close()
  },
)

t.test('the scrubber slows down while clients are waiting', async (t) => {
  const { store, finish } = await open(temporaryDirectory(), { hasBacklog: true })
  t.ok((await finish()) < options.bytesPerSecond / 2)
  await store.close()
})

t.test('a pass continues after a restart', async (t) => {
  const directory = temporaryDirectory()
  const first = await open(directory)
  while (first.scrubber.describe().verifiedBytes < 0.6 * first.sizeBytes) await first.step()
  await first.store.close()
  const second = await open(directory)
  await second.finish()
  t.equal(second.scrubber.describe().verifiedBytes, first.sizeBytes - first.scrubber.describe().verifiedBytes)
  await second.store.close()
})
