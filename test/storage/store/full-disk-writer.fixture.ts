/**
 * Performs all kinds of writes while the disk is intermittently full, and closes the store when stdin ends. After the
 * line "quiet" on stdin it only does background work, until the line "go". Prints all acknowledged writes: `batch <log>
 * <offset> <crc>`, `entry <offset> <text>`, and `start <log> <offset>` before it deletes records.
 */
import { createInterface } from 'node:readline'
import { baseOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import { type PartitionLog, StorageError } from '../../../storage/types.ts'
import { hurriedClock } from '../../support/clock.ts'
import { seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { appendMetadata, openTestStore, partition, small } from '../stores.ts'

const [, , directory = '', seedText = '0'] = process.argv
const random = seeded(Number(seedText))
const clock = hurriedClock(50)
const store = await openTestStore(directory, {
  ...small,
  checkpointBytes: 64 << 10,
  reserveBytes: 4 << 20,
  clock,
})
const logs = await Promise.all([0, 1, 2].map((n) => store.logs.open(partition(n))))
const say = (...words: (string | number)[]): void => void process.stdout.write(`${words.join(' ')}\n`)

async function append(n: number): Promise<void> {
  const log = logs[n] as PartitionLog
  const batch = tinyBatch({
    base: log.logEndOffset,
    payload: Buffer.alloc(random.below(1500), random.below(256)),
    producerId: n,
    producerEpoch: 0,
  })
  const [offset, crc] = [baseOffset(batch), storedCrc(batch)]
  await log.append([batch])
  say('batch', n, offset, crc)
}

/** Writes many small batches to a log and then deletes the log, which causes most of the background writes. */
async function churn(): Promise<void> {
  const name = partition(100 + random.below(5))
  const log = await store.logs.open(name)
  await Promise.all(Array.from({ length: 1500 }, () => log.append([tinyBatch({ base: log.logEndOffset })])))
  if (random.below(3) === 0) await log.truncateTo(random.below(log.logEndOffset))
  await store.logs.delete(name)
  await new Promise((resolve) => setTimeout(resolve, 200))
}

async function metadata(): Promise<void> {
  const [offset, text] = [store.metadata.endOffset, `e${random.below(1e9)}`]
  await appendMetadata(store, [{ epoch: 1, bytes: Buffer.from(text) }])
  say('entry', offset, text)
}

async function deleteRecords(): Promise<void> {
  const log = logs[1] as PartitionLog
  const to = log.logStartOffset + random.below(log.storedEndOffset - log.logStartOffset + 1)
  say('start', 1, to)
  await log.deleteTo(to)
}

/** Replaces batches with identical copies, like a compaction that removes nothing. */
async function compact(): Promise<void> {
  const log = logs[2] as PartitionLog
  const { batches, nextOffset } = await log.read(random.below(log.storedEndOffset + 1), {
    maxBytes: 20_000,
    endOffset: log.storedEndOffset,
    atLeastOne: false,
  })
  if (batches[0] !== undefined)
    await log.replace(
      baseOffset(batches[0]),
      nextOffset,
      batches.map((batch) => Buffer.from(batch)),
    )
}

const highWatermarks = (): Promise<void> =>
  store.logs.saveHighWatermarks(
    logs.map((log) => ({ topicPartition: log.topicPartition, highWatermark: log.storedEndOffset })),
  )

let ending = false
let isQuiet = false

/** Runs one of several concurrent writers. */
async function write(...ways: (() => Promise<void>)[]): Promise<void> {
  while (!ending) {
    try {
      if (!isQuiet) await random.pick(ways)()
    } catch (error) {
      const isExpected = error instanceof StorageError && (error.kind === 'full' || (ending && error.kind === 'closed'))
      if (!isExpected) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, random.below(3)))
  }
}

for (const n of [0, 1, 2]) void write(() => append(n))
void write(metadata)
void write(compact, deleteRecords)
void write(churn)
void write(highWatermarks, () => store.logs.flush())
createInterface({ input: process.stdin })
  .on('line', (line) => (isQuiet = line === 'quiet'))
  .on('close', () => {
    ending = true
    void store.close().then(() => process.exit(0))
  })
