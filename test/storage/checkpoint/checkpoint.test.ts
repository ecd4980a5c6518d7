/** Checkpoints free disk space without losing data, even when they overlap with a full disk or a compaction. */
import t, { type Test } from 'tap'
import type { Clock } from '../../../lib/common/deps.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import type { Database, Operation } from '../../../storage/leveldb/database.ts'
import { type Deferred, deferred } from '../../../storage/deferred.ts'
import { table, tableKey } from '../../../storage/leveldb/keys.ts'
import { checkpointLog, logKey } from '../../../storage/checkpoint/log-checkpoint.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { pageKey } from '../../../storage/index/page-store.ts'
import type { PartitionLog, Store, StoreFormat } from '../../../storage/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { Disk, type Faults, noSpace, reserveOf, sound } from '../failing-disk.ts'
import { appendOne, drain, emptyPages, openTestStore, partition, readAll } from '../stores.ts'
import { recordOf } from '../../../storage/log/log-record.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'

/** Free space is polled often, but only the tests start checkpoints. */
const clock: Clock = {
  ...systemClock,
  after: (delayMs, callback) => systemClock.after(delayMs > 1000 ? 60_000 : Math.min(delayMs, 5), callback),
}

const checkpoint = ({ logs }: Store): Promise<void> => (logs as NodeLogStore).checkpoint()

interface Held {
  readonly begun: Deferred
  readonly released: Deferred
}

/** A disk that can be full, and whose index can pause one read and one write. */
class SlowDisk {
  readonly faults: Faults = { ...sound }
  readonly #disk: Disk
  readonly #format: StoreFormat
  #currentIndex: Database | undefined
  #heldRead: (Held & { readonly key: Buffer }) | undefined
  #heldWrite: (Held & { readonly type: Operation['type']; readonly key: Buffer }) | undefined

  constructor(disk: Disk, format: StoreFormat) {
    this.#format = format
    this.#disk = disk
  }

  /** Opens the store for the next process. The previous one counts as killed unless it closed its store. */
  open(): Promise<Store> {
    this.#currentIndex = undefined
    return openTestStore(undefined, {
      clock,
      format: this.#format,
      journalFileBytes: 64 << 10,
      reserve: reserveOf(() => this.faults.write === undefined),
      openIndex: async () => this.#holding(await this.#disk.openIndex()),
      openJournal: () => this.#disk.openJournal(this.faults),
      openSegments: () => this.#disk.openSegments(this.faults),
    })
  }

  #holding(index: Database): Database {
    const holding: Database = {
      ...index,
      get: async (key) => {
        const held = this.#heldRead
        if (held?.key.equals(key) === true) {
          held.begun.resolve()
          await held.released.promise
        }
        return index.get(key)
      },
      write: async (operations, sync) => {
        // Block forever if this process has been killed, so that it writes nothing more.
        if (this.#currentIndex !== holding) await new Promise(() => undefined)
        const held = this.#heldWrite
        const isHeld = operations.some(({ type, key }) => type === held?.type && key.equals(held.key))
        await index.write(operations, sync)
        if (!isHeld) return
        held?.begun.resolve()
        await held?.released.promise
      },
    }
    return (this.#currentIndex = holding)
  }

  /** Pauses reads of this index page until `released` is resolved. */
  hold(log: number, firstOffset: number): Held {
    this.#heldRead = { key: pageKey(log, firstOffset), begun: deferred(), released: deferred() }
    return this.#heldRead
  }

  /** Writes or deletes this key on disk, but delays the completion until `released` is resolved. */
  holdWrite(type: Operation['type'], key: Buffer): Held {
    this.#heldWrite = { type, key, begun: deferred(), released: deferred() }
    return this.#heldWrite
  }

  /** Deletes log 1 and waits until `file`, which held part of it, can be deleted too. */
  async reclaim(store: Store, file: number): Promise<void> {
    const name = (await this.files())[file]
    await store.logs.delete(partition(1))
    await until('the file is deleted', async () => {
      await checkpoint(store)
      await drain(store)
      return !(await this.files()).includes(name)
    })
  }

  async files(): Promise<readonly (string | undefined)[]> {
    return (await this.#disk.journal.list()).map(({ name }) => name).sort()
  }

  async deletePage(log: number, firstOffset: number): Promise<void> {
    await this.#disk.index.write([{ type: 'del', key: pageKey(log, firstOffset) }], true)
  }
}

function inBothFormats(name: string, test: (t: Test, disk: SlowDisk) => Promise<void>): void {
  for (const format of [3, 4] as const)
    t.test(`format ${format}: ${name}`, async (t) => test(t, new SlowDisk(await Disk.make(), format)))
}

inBothFormats('a truncation during a checkpoint deletes the index page that the checkpoint saves', async (t, disk) => {
  const store = await disk.open()
  const log = await store.logs.open(partition(0))
  for (let i = 0; i < 140; i++) await appendOne(log)
  await log.truncateTo(135)
  const held = disk.holdWrite('put', pageKey(1, 128))
  const saving = checkpoint(store)
  await held.begun.promise
  const truncated = log.truncateTo(100)
  held.released.resolve()
  await Promise.all([saving, truncated])
  const batches = await readAll(log)
  await store.close()

  const reopened = await disk.open()
  const recovered = await reopened.logs.open(partition(0))
  t.strictSame([recovered.logEndOffset, recovered.isDamaged], [100, false])
  t.strictSame(await readAll(recovered), batches)
  await reopened.close()
})

t.test('batches that are removed during a checkpoint keep their file until a later checkpoint', async (t) => {
  const disk = new SlowDisk(await Disk.make(), 3)
  const store = await disk.open()
  const log = await store.logs.open(partition(0))
  for (let i = 0; i < 3; i++) await appendOne(log, { payload: Buffer.alloc(100_000) })
  await checkpoint(store)
  const { live, journal } = store.logs as NodeLogStore
  const [first] = journal.files
  // The only index write of a checkpoint without changed logs is its last one, which updates the manifest.
  const held = disk.holdWrite('put', tableKey(table.manifest))
  const saving = checkpoint(store)
  await held.begun.promise
  const truncating = log.truncateTo(0)
  held.released.resolve()
  await saving
  t.equal(live.uses(first), true, 'the index on disk still refers to the batches')
  await truncating
  await checkpoint(store)
  t.equal(live.uses(first), false)
  await store.close()
})

inBothFormats('epoch ids survive a kill before the next checkpoint, and after it', async (t, disk) => {
  const ids = [{ epoch: 0, id: 2 ** 47 }]
  const log = await (await disk.open()).logs.open(partition(0))
  log.setEpochIds(ids)
  await appendOne(log)
  t.strictSame((await (await disk.open()).logs.open(partition(0))).epochs.ids, ids, 'from the journal')
  const last = await disk.open()
  t.strictSame((await last.logs.open(partition(0))).epochs.ids, ids, 'from the index')
  await last.close()
})

for (const when of ['before', 'after'])
  inBothFormats(
    `acknowledged batches survive a kill after the disk fills up ${when} a checkpoint has encoded their log`,
    async (t, disk) => {
      const first = await disk.open()
      const old = await first.logs.open(partition(0))
      for (let i = 0; i < 130; i++) await appendOne(old)
      await first.close()

      const store = await disk.open()
      // A checkpoint encodes the logs in the order in which they have changed.
      if (when === 'after') await store.logs.open(partition(1))
      await (await store.logs.open(partition(0))).deleteTo(5)
      const log = await store.logs.open(partition(1))
      // The checkpoint reads this page to remove the deleted batches, unless the page is still cached.
      ;((await store.logs.open(partition(0))) as StoredLog).state.index.version++
      const held = disk.hold(1, 0)
      disk.faults.write = noSpace
      const lost = appendOne(log, { payload: Buffer.alloc(10_000) })
      const saving = checkpoint(store)
      await assertRejects(t, lost, { message: /no space/ })
      disk.faults.write = undefined
      await until('there is space', () => store.logs.state === 'open')
      held.released.resolve()
      await (when === 'after' ? assertRejects(t, saving, { kind: 'full' }) : saving)
      for (let i = 0; i < 3; i++) await appendOne(log)

      const next = await disk.open()
      t.equal((await next.logs.open(partition(1))).logEndOffset, 3, 'acknowledged batches survive a kill')
      await next.close()
    },
  )

inBothFormats(
  'a log stays intact if a write fails on a full disk after its batches have already been truncated',
  async (t, disk) => {
    const store = await disk.open()
    const [log, other] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
    disk.faults.write = noSpace
    await Promise.allSettled([appendOne(log, { payload: Buffer.alloc(10_000) }), log.truncateTo(0)])
    disk.faults.write = undefined
    await until('there is space', () => store.logs.state === 'open')
    for (let i = 0; i < 3; i++) await appendOne(log)
    for (let i = 0; i < 2; i++) await appendOne(other, { payload: Buffer.alloc(100_000) })
    await checkpoint(store)
    await disk.reclaim(store, 0)
    t.strictSame(await store.logs.verify(partition(0), () => undefined), [])
    await store.close()
  },
)

inBothFormats(
  'a log stays intact if a checkpoint removes batches below the log start offset while compaction is running',
  async (t, disk) => {
    const first = await disk.open()
    const [old, other] = [await first.logs.open(partition(0)), await first.logs.open(partition(1))]
    for (let i = 0; i < 340; i++) await appendOne(old)
    await appendOne(other, { payload: Buffer.alloc(100_000) })
    const batches = await readAll(old, 64, 1 << 20, 300)
    await first.close()

    const store = await disk.open()
    const log = await store.logs.open(partition(0))
    await log.deleteTo(64)
    const held = disk.hold(1, 128)
    const replacing = log.replace(64, 300, batches)
    await held.begun.promise
    await checkpoint(store)
    held.released.resolve()
    t.ok(await replacing)
    await checkpoint(store)
    await log.deleteTo(200)
    await checkpoint(store)
    await disk.reclaim(store, 0)
    t.strictSame(await store.logs.verify(partition(0), () => undefined), [])
    await store.close()
  },
)

inBothFormats('a corrupt log does not prevent reclaiming the disk space of other logs', async (t, disk) => {
  const first = await disk.open()
  const logs = await Promise.all([0, 1, 2].map((n) => first.logs.open(partition(n))))
  for (let i = 0; i < 130; i++) await appendOne(logs[0] as PartitionLog)
  await appendOne(logs[1] as PartitionLog, { payload: Buffer.alloc(100_000) })
  await appendOne(logs[2] as PartitionLog, { payload: Buffer.alloc(20_000) })
  await appendOne(logs[1] as PartitionLog, { payload: Buffer.alloc(100_000) })
  await first.close()
  await disk.deletePage(1, 128)

  const store = await disk.open()
  t.ok((await store.logs.open(partition(0))).isDamaged)
  await disk.reclaim(store, 1)
  t.strictSame(await store.logs.verify(partition(2), () => undefined), [])
  await store.close()
})

inBothFormats(
  'verification and truncation succeed while an index page below the log start is being deleted',
  async (t, disk) => {
    const store = await disk.open()
    const log = await store.logs.open(partition(0))
    for (let i = 0; i < 130; i++) await appendOne(log)
    await checkpoint(store)
    await log.deleteTo(128)
    const held = disk.holdWrite('del', pageKey(1, 0))
    // In format 3, the first checkpoint saves the log start, and a later one deletes the page.
    let isHeld = false
    void held.begun.promise.then(() => (isHeld = true))
    await until('the page is being deleted', () =>
      Promise.race([held.begun.promise, checkpoint(store)]).then(() => isHeld),
    )
    t.strictSame(await store.logs.verify(partition(0), () => undefined), [])
    await log.truncateTo(128)
    t.strictSame([log.logStartOffset, log.logEndOffset], [128, 128])
    held.released.resolve()
    await appendOne(log)
    await store.close()
    const next = await disk.open()
    t.equal((await readAll(await next.logs.open(partition(0)))).length, 1)
    await next.close()
  },
)

inBothFormats(
  'no batch is lost if an index page of a compacted log is truncated and appended to during a checkpoint',
  async (t, disk) => {
    const store = await disk.open()
    const log = await store.logs.open(partition(0))
    for (let i = 0; i < 300; i++) await appendOne(log)
    await checkpoint(store)
    t.ok(await log.replace(130, 250, []))
    const held = disk.holdWrite('put', pageKey(1, 128))
    const saving = checkpoint(store)
    await held.begun.promise
    await log.truncateTo(256)
    for (let i = 0; i < 130; i++) await appendOne(log)
    held.released.resolve()
    await saving
    await store.close()
    const next = await disk.open()
    const same = await next.logs.open(partition(0))
    t.notOk(same.isDamaged)
    t.equal((await readAll(same)).length, 130 + 6 + 130)
    await next.close()
  },
)

inBothFormats(
  'no data is lost when a log is compacted and reset while a checkpoint saves other logs',
  async (t, disk) => {
    const store = await disk.open()
    const log = await store.logs.open(partition(0))
    for (let i = 0; i < 10; i++) await appendOne(log)
    await checkpoint(store)
    // A checkpoint saves 200 logs at a time.
    await Promise.all(Array.from({ length: 200 }, (_, i) => store.logs.open(partition(1 + i))))
    for (let i = 0; i < 10; i++) await appendOne(log)
    const held = disk.holdWrite('put', logKey(2))
    const saving = checkpoint(store)
    await held.begun.promise
    t.ok(await log.replace(12, 15, []))
    await log.resetTo(0)
    held.released.resolve()
    await saving
    const next = await disk.open()
    t.ok(next.keptLogs, 'nothing is missing after a kill')
    await next.logs.open(partition(300))
    await next.close()
  },
)

inBothFormats('a journal file with compacted batches is deleted after their log is deleted', async (t, disk) => {
  const store = await disk.open()
  const log = await store.logs.open(partition(1))
  for (let i = 0; i < 10; i++) await appendOne(log)
  t.ok(await log.replace(2, 8, await readAll(log, 6, 1 << 20, 8)))
  for (let i = 0; i < 2; i++) await appendOne(log, { payload: Buffer.alloc(100_000) })
  const [compactedFile] = await disk.files()
  await disk.reclaim(store, 0)
  t.notOk((await disk.files()).includes(compactedFile), 'the first journal file is deleted')
  await store.close()
})

inBothFormats('a saved producer snapshot stays usable after a checkpoint fails to overwrite it', async (t, disk) => {
  const store = await disk.open()
  const [log, other] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
  await appendOne(log, { producerId: 7, producerEpoch: 0, sequence: 0 })
  const producer = log.producers.get(7)
  // Without its batch, the producer can only be restored from the snapshot at offset 1.
  await log.deleteTo(1)
  await checkpoint(store)
  await appendOne(log)
  await log.truncateTo(1)

  disk.faults.write = noSpace
  await assertRejects(t, Promise.all([appendOne(other), checkpoint(store)]), { message: /no space/ })
  disk.faults.write = undefined
  await until('there is space', () => store.logs.state === 'open')
  await appendOne(log, { producerId: 7, producerEpoch: 0, sequence: 1 })
  await log.truncateTo(1)
  assertMatch(t, log.producers.get(7), { ...producer })
  await store.close()
})

inBothFormats('a log keeps its records if its checkpoint fails and the next one succeeds', async (t, disk) => {
  const store = await disk.open()
  const [log, other] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
  await checkpoint(store)
  await appendOne(log)
  disk.faults.write = noSpace
  await assertRejects(t, Promise.all([appendOne(other), checkpoint(store)]), { message: /no space/ })
  disk.faults.write = undefined
  await until('there is space', () => store.logs.state === 'open')
  await appendOne(other)
  await store.close()
  const next = await disk.open()
  t.equal((await readAll(await next.logs.open(partition(0)))).length, 1)
  await next.close()
})

t.test('the next checkpoint writes the producer snapshot of a failed checkpoint', async (t) => {
  const state = new LogState(partition(0), 1, 0, await emptyPages())
  state.append(tinyBatch({ base: 0, producerId: 7, producerEpoch: 0, sequence: 0 }), 100)
  checkpointLog(state, 4, 64).failed()
  state.append(tinyBatch({ base: 1 }), 200)
  const snapshots = [...checkpointLog(state, 4, 64).operations].filter(
    ({ key }) => key[0] === table.producers.charCodeAt(0),
  )
  t.strictSame(
    snapshots.map(({ type, key }) => [type, key]),
    [['put', tableKey(table.producers, 1, 1)]],
  )
  t.strictSame(recordOf(state, 4).producersAt, [1])
})

t.test('a checkpoint after compaction does not save a producer snapshot for a log without producers', async (t) => {
  const state = new LogState(partition(0), 1, 0, await emptyPages())
  const kept = tinyBatch({ base: 1 })
  state.append(tinyBatch({ base: 0 }), 100)
  state.append(kept, 200)
  const compacted = new IndexPage(0)
  compacted.add(1, 2, 300, kept.length, 0, 0)
  state.replace(compacted)
  t.equal(state.sizeBytes, kept.length, 'the first batch is removed')
  checkpointLog(state, 4, 64).saved()
  // If a producer snapshot remained, a truncation would read batches to rebuild the producer states from it, which
  // blocks the event loop.
  t.strictSame(recordOf(state, 4).producersAt, [])
})
