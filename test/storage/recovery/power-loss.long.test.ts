/**
 * Random power losses. Flushed data must survive, and each log must keep a prefix of its unflushed data or be marked as
 * damaged.
 */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { baseOffset, storedCrc } from '../../../lib/common/record-batch.ts'
import type { PartitionLog, Store } from '../../../storage/types.ts'
import { losePower, NotingDatabase, notingFolder, type Survival, syncedFile } from '../../support/power.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded, type Seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import {
  appendMetadata,
  copyRunningStore,
  keepingLogger,
  openTestStore,
  partition,
  small,
  tinyLimits,
  temporaryDirectory,
} from '../stores.ts'

const roundCount = rounds(30)
const logNumbers = [1, 2, 3]

/** The expected content of a log. */
interface Expected {
  /** The CRC of each batch, keyed by base offset. */
  crcs: Map<number, number>
  /** The state before the replacement in progress. */
  before: Map<number, number> | undefined
  end: number
  /** Everything below this offset is flushed. */
  flushed: number
}

interface Machine {
  readonly store: Store
  readonly directory: string
  readonly logs: readonly PartitionLog[]
  readonly expected: readonly Expected[]
}

async function start(directory: string, boot: string, flushesBeforeAck: boolean): Promise<Store> {
  return openTestStore(directory, {
    ...small,
    flushesBeforeAck,
    bootId: () => Promise.resolve(boot),
    logger: keepingLogger(),
    openIndex: async (open) => new NotingDatabase(await open(), directory),
    openJournal: (open) => notingFolder(open(), directory, 'journal'),
    openSegments: (open) => notingFolder(open(), directory, 'segments'),
    limits: tinyLimits,
  })
}

async function append({ logs, expected }: Machine, random: Seeded): Promise<void> {
  const at = random.below(logs.length)
  const [log, known] = [logs[at] as PartitionLog, expected[at] as Expected]
  const batch = tinyBatch({ base: log.logEndOffset, payload: Buffer.alloc(random.below(4000), random.below(256)) })
  known.crcs.set(baseOffset(batch), storedCrc(batch))
  await log.append([batch])
  known.end = log.logEndOffset
}

async function flush({ store, expected }: Machine): Promise<void> {
  const ends = expected.map(({ end }) => end)
  await store.logs.flush()
  for (const [at, known] of expected.entries()) known.flushed = ends[at] as number
}

async function cut({ logs, expected }: Machine, random: Seeded): Promise<void> {
  const at = random.below(logs.length)
  const [log, known] = [logs[at] as PartitionLog, expected[at] as Expected]
  const to = Math.max(log.logStartOffset, log.logEndOffset - random.below(20))
  await log.truncateTo(to)
  for (const offset of known.crcs.keys()) if (offset >= log.logEndOffset) known.crcs.delete(offset)
  known.end = log.logEndOffset
  known.flushed = Math.min(known.flushed, known.end)
}

/** Replaces batches with fewer, different batches, as compaction does. */
function compact({ logs, expected }: Machine, random: Seeded): Promise<void> {
  const at = random.below(logs.length)
  const [log, known] = [logs[at] as PartitionLog, expected[at] as Expected]
  const offsets = [...known.crcs.keys()]
  const old = offsets.slice(random.below(offsets.length + 1)).slice(0, random.below(40))
  const [from, to] = [old[0] ?? 0, (old.at(-1) ?? -1) + 1]
  if (from >= to) return Promise.resolve()
  const fresh = old
    .filter(() => random.below(3) > 0)
    .map((base) => tinyBatch({ base, payload: Buffer.alloc(random.below(20_000), random.below(256)) }))
  known.before = known.crcs
  const kept = [...known.crcs].filter(([offset]) => offset < from || offset >= to)
  known.crcs = new Map(
    [...kept, ...fresh.map((batch) => [baseOffset(batch), storedCrc(batch)] as const)].sort(([a], [b]) => a - b),
  )
  return log.replace(from, to, fresh).then(() => void (known.before = undefined))
}

async function live(machine: Machine, random: Seeded): Promise<void> {
  const steps = 20 + random.below(300)
  for (let step = 0; step < steps; step++) {
    const dice = random.below(100)
    if (dice < 3) await flush(machine)
    else if (dice < 4) await cut(machine, random)
    else if (dice < 6) await compact(machine, random)
    else if (dice < 9)
      await machine.store.logs.saveHighWatermarks(
        machine.expected.map(({ end }, at) => ({
          topicPartition: partition(logNumbers[at] as number),
          highWatermark: end,
        })),
      )
    else if (dice < 20) await appendMetadata(machine.store, [{ epoch: 1, bytes: Buffer.alloc(random.below(3000), 1) }])
    else await append(machine, random)
  }
  if (random.below(2) === 0) return
  // Leave a replacement in progress when the power is lost.
  compact(machine, random).catch(() => undefined)
  for (let turns = random.below(60); turns > 0; turns--) await new Promise((resolve) => setImmediate(resolve))
}

/** Offsets and checksums of all batches; there may be gaps. */
async function contentOf(log: PartitionLog, to: number): Promise<(readonly [number, number])[]> {
  const { batches } = await log.read(0, { maxBytes: 1e9, endOffset: to, atLeastOne: true })
  return batches.map((batch) => [baseOffset(batch), storedCrc(batch)] as const)
}

/** Whether the log is still in its state from before the replacement in progress. */
function isAsBefore(found: readonly (readonly [number, number])[], { before }: Expected, upTo: number): boolean {
  return (
    before !== undefined && JSON.stringify(found) === JSON.stringify([...before].filter(([offset]) => offset < upTo))
  )
}

async function afterwards(
  t: Test,
  copy: string,
  before: Machine,
  survival: Survival,
  options: { readonly flushesBeforeAck: boolean; readonly random: Seeded },
): Promise<void> {
  const { flushesBeforeAck, random } = options
  const store = await start(copy, `boot ${random.below(1e9)}`, flushesBeforeAck)
  const logs = await Promise.all(
    before.store.logs.partitions().map((topicPartition) => store.logs.open(topicPartition)),
  )
  // The journal ends at the first hole in unflushed data, so even randomly lost pages do not corrupt any log.
  t.notOk(
    logs.some((log) => log.isDamaged),
    `logs are intact after "${survival}"`,
  )
  t.equal(store.keptLogs, flushesBeforeAck)
  t.strictSame(
    [store.metadata.lostEntries, store.metadata.endOffset],
    [false, before.store.metadata.endOffset],
    'every write of the metadata log is flushed',
  )
  for (const [at, log] of logs.entries()) {
    const known = before.expected[at] as Expected
    const { crcs, flushed, end } = known
    t.ok(
      log.logEndOffset >= flushed && log.logEndOffset <= end,
      `log ${at} ends at ${log.logEndOffset}: at least ${flushed}, where it was flushed, and at most ${end}`,
    )
    const upTo = log.logEndOffset
    const found = await contentOf(log, upTo)
    if (!isAsBefore(found, known, upTo))
      t.strictSame(
        found,
        [...crcs].filter(([offset]) => offset < upTo),
        `log ${at} has the written batches up to ${upTo}`,
      )
    t.strictSame(await store.logs.verify(log.topicPartition, () => undefined), [])
    await log.append([tinyBatch({ base: log.logEndOffset })])
  }
  await store.close()
}

const first = chooseSeed()
for (const flushesBeforeAck of [false, true]) {
  t.test(
    `flushed data survives ${roundCount} power losses (${flushesBeforeAck ? 'acknowledged after a flush' : 'acknowledged in the page cache'})`,
    async (t) => {
      for (let round = 0; round < roundCount; round++) {
        const random = seeded(first + round)
        await t.test(repeatRoundCommand(random.seed), async (t) => {
          const directory = join(temporaryDirectory(), 'data')
          const store = await start(directory, 'the first boot', flushesBeforeAck)
          const logs = await Promise.all(logNumbers.map((number) => store.logs.open(partition(number))))
          const machine = {
            store,
            directory,
            logs,
            expected: logs.map((): Expected => ({ crcs: new Map(), before: undefined, end: 0, flushed: 0 })),
          }
          await flush(machine)
          await live(machine, random)
          const copy = join(temporaryDirectory(), 'copy')
          copyRunningStore(directory, copy, () => copyFileSync(syncedFile(directory), syncedFile(copy)))
          const then = { ...machine, expected: machine.expected.map((known) => ({ ...known })) }
          await store.close()
          const survival = random.pick<Survival>(['nothing', 'beginning', 'beginning', 'scattered', 'everything'])
          t.comment(`${survival}: ${await losePower(copy, survival, random)} bytes lost`)
          await afterwards(t, copy, then, survival, { flushesBeforeAck, random })
        })
      }
    },
  )
}
