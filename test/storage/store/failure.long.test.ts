/** Tests failed writes: a temporarily full disk, a permanent failure, and a killed process. */
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import t, { type Test } from 'tap'
import {
  baseOffset,
  batchHeaderBytes,
  nextOffset,
  partitionLeaderEpoch,
  producerId,
} from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { type Database, openMemory } from '../../../storage/leveldb/database.ts'
import { changedFile, wrapFolder } from '../../../storage/disk/folder.ts'
import { type PartitionLog, type Store, StorageError } from '../../../storage/types.ts'
import { assertRejects } from '../../support/assertions.ts'
import { startChild } from '../../support/children.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { until } from '../../support/waiting.ts'
import { Disk, type Faults, failing, failingFolder, MortalStore, noSpace, reserveOf } from '../failing-disk.ts'
import {
  appendMetadata,
  appendOne,
  immortal,
  openTestStore,
  partition,
  readAll,
  small,
  temporaryDirectory,
} from '../stores.ts'

// The timeout is long, because many processes are started and killed.
const seed = chooseSeed()

/** The record of a marker that aborts a transaction. */
const abort = buildMarker({ producerId: 0, producerEpoch: 0, coordinatorEpoch: 0, outcome: 'abort' }, 0).subarray(
  batchHeaderBytes,
)

/**
 * Returns all state that recovery must restore. The replay of a truncation may rebuild the producers from the log
 * start, so it may forget those whose records are all deleted.
 */
async function contentOf(log: PartitionLog, { wasTruncated = false } = {}) {
  const { logStartOffset, logEndOffset, sizeBytes, isDamaged, segments } = log
  const batches = (await batchesOf(log)).map((batch) => batch.toString('hex'))
  const present = new Set((await batchesOf(log)).map((batch) => producerId(batch)))
  const required = [...log.producers.all()].filter((state) => !wasTruncated || present.has(state.producerId))
  const producers = JSON.stringify(required.sort((a, b) => a.producerId - b.producerId))
  // The last epoch of an empty log does not matter.
  const epochs = batches.length === 0 ? [] : log.epochs.entries
  const transactions = [log.producers.firstOpenOffset, log.transactions.aborted, log.transactions.unreplicated]
  return { logStartOffset, logEndOffset, sizeBytes, isDamaged, segments, epochs, producers, transactions, batches }
}

/** Returns all batches. The log may end in a gap. */
async function batchesOf(log: PartitionLog): Promise<readonly Buffer[]> {
  return (await log.read(log.logStartOffset, { maxBytes: 1e9, endOffset: log.logEndOffset, atLeastOne: true })).batches
}

/** Removes batches without a producer, or changes their payload. */
async function compact(log: PartitionLog, random: Seeded): Promise<void> {
  const batches = (await batchesOf(log)).filter((batch) => nextOffset(batch) <= log.storedEndOffset)
  const first = random.below(batches.length + 1)
  const old = batches.slice(first, first + random.below(20))
  const [from, to] = [
    Math.max(log.logStartOffset, old[0] === undefined ? 0 : baseOffset(old[0])),
    Math.max(0, ...old.map((batch) => nextOffset(batch))),
  ]
  const left = old.filter((batch) => producerId(batch) >= 0 || random.below(2) === 0)
  const fresh = left.map((batch) =>
    producerId(batch) >= 0
      ? batch
      : tinyBatch({ base: baseOffset(batch), epoch: partitionLeaderEpoch(batch), payload: random.bytes(50) }),
  )
  if (from < to) await log.replace(from, to, fresh)
}

t.test('a successful append resolves before the failure of a later write truncates the log', async (t) => {
  let writesLeft = Infinity
  const store = await openTestStore(temporaryDirectory(), {
    openJournal: (open) =>
      wrapFolder(open(), (file) =>
        changedFile(file, {
          write(parts, offset, now) {
            if (writesLeft-- <= 0) throw noSpace
            return file.write(parts, offset, now)
          },
        }),
      ),
  })
  const log = await store.logs.open(partition(0))
  writesLeft = 1
  // This batch is too large to share a write with the next batch.
  const stored = appendOne(log, { payload: Buffer.alloc(1 << 20) }).then(() => log.logEndOffset)
  const failed = appendOne(log, {})
  t.equal(await stored, 2)
  await assertRejects(t, failed, { message: /no space/ })
  t.equal(log.logEndOffset, 1)
  await store.close()
})

async function fullDisk(t: Test, which: 'journal' | 'index', writeAnyway: boolean): Promise<void> {
  const faults: Faults = { write: undefined, sync: undefined, writeAnyway }
  const directory = temporaryDirectory()
  let hasSpace = true
  const store = await openTestStore(directory, {
    ...small,
    reserve: reserveOf(() => hasSpace),
    openIndex: async (open) => (which === 'index' ? failing(await open(), faults) : open()),
    openJournal: (open) => (which === 'journal' ? failingFolder(open(), faults) : open()),
  })
  const log = await store.logs.open(partition(0))
  const producer = { producerId: 5, producerEpoch: 0 }
  for (let i = 0; i < 10; i++) await appendOne(log, { ...producer, sequence: i, payload: Buffer.alloc(500, i) })
  const changes: boolean[] = []
  store.logs.onFull((full) => changes.push(full))
  let waiting: Promise<void> | undefined
  faults.write = noSpace
  hasSpace = false

  if (which === 'journal') {
    const lost = [10, 11, 12].map((i) =>
      appendOne(log, { ...producer, epoch: 3, sequence: i, payload: Buffer.alloc(700, 99) }),
    )
    t.equal(log.logEndOffset, 13)
    for (const one of lost) await assertRejects(t, one, { message: /no space/ })
    t.equal(
      (await store.logs.open(partition(1)).catch((error: StorageError) => error)) instanceof StorageError,
      true,
      'no log is created',
    )
  } else {
    waiting = appendMetadata(store, [{ epoch: 1, bytes: Buffer.from('waited') }])
    await until('the disk is full', () => store.logs.state === 'full')
    t.equal(store.metadata.endOffset, 0)
  }
  t.equal(store.logs.state, 'full')
  t.strictSame(changes, [true])
  t.equal(log.logEndOffset, 10, 'the log ends where it is stored')
  t.equal(log.sizeBytes, 10 * 561)
  t.equal(log.epochs.latest, 0)
  t.equal(log.producers.get(5)?.batches.at(-1)?.lastSequence, 9)
  t.equal((await readAll(log)).length, 10, 'reads still work')
  await assertRejects(t, appendOne(log), { message: /no space/ })

  faults.write = undefined
  hasSpace = true
  await until('appends are accepted', () => store.logs.state === 'open')
  t.strictSame(changes, [true, false])
  await waiting
  await appendOne(log, { ...producer, epoch: 4, sequence: 10, payload: Buffer.alloc(300, 10) })
  await appendMetadata(store, [{ epoch: 2, bytes: Buffer.from('kept') }])
  await store.logs.open(partition(1))
  await store.close()

  const again = await openTestStore(directory, small)
  const reopened = await again.logs.open(partition(0))
  t.equal(reopened.logEndOffset, 11, 'rejected appends do not reappear')
  t.strictSame(
    reopened.epochs.entries.map((entry) => entry.epoch),
    [0, 4],
  )
  t.equal((await readAll(reopened)).at(-1)?.length, 361)
  t.equal(reopened.producers.get(5)?.batches.at(-1)?.lastSequence, 10)
  t.strictSame(
    (await again.metadata.read(0, 1000)).map((entry) => Buffer.from(entry.bytes).toString()),
    which === 'index' ? ['waited', 'kept'] : ['kept'],
  )
  await again.close()
}

for (const which of ['journal', 'index'] as const) {
  for (const writeAnyway of [false, true]) {
    t.test(
      `the store recovers from a full disk under ${which}${writeAnyway ? ', where the failed write still reaches the disk' : ''}`,
      (t) => fullDisk(t, which, writeAnyway),
    )
  }
}

t.test(
  'appends after a full disk survive a kill, even in a log that lost many batches and has been idle since',
  async (t) => {
    const faults: Faults = { write: undefined, sync: undefined, writeAnyway: false }
    const disk = await Disk.make()
    // A process that is killed closes nothing.
    const open = (): Promise<Store> =>
      openTestStore(undefined, {
        reserve: reserveOf(() => faults.write === undefined),
        openIndex: () => disk.openIndex(),
        openJournal: () => disk.openJournal(faults),
        openSegments: () => disk.openSegments(faults),
      })
    const store = await open()
    const [quiet, other] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
    await appendOne(quiet)
    faults.write = noSpace
    await Promise.allSettled(Array.from({ length: 20 }, () => appendOne(quiet)))
    faults.write = undefined
    await until('space is noticed', () => store.logs.state === 'open')
    await appendOne(other)
    await store.close()

    const next = await open()
    const log = await next.logs.open(partition(0))
    t.equal(log.logEndOffset, 1)
    for (let i = 0; i < 3; i++) await appendOne(log)
    const last = await open()
    t.equal((await last.logs.open(partition(0))).logEndOffset, 4)
    t.equal((await readAll(await last.logs.open(partition(0)))).length, 4)
  },
)

/** Returns false for a full disk and throws any other error. */
function isFull(error: unknown): false {
  if (error instanceof StorageError && error.kind === 'full') return false
  throw error
}

t.test('every startup restores the logs after random full disks and kills', async (t) => {
  const random = seeded(seed)
  for (let round = 0; round < 10; round++) {
    const mortal = await MortalStore.make({ ...small, checkpointBytes: 2000 })
    const { faults } = mortal
    let store = await mortal.open()
    let epoch = 0
    for (let life = 0; life < 6; life++) {
      const logs = [
        await store.logs.open(partition(0)),
        await store.logs.open(partition(1)),
        await store.logs.open(partition(2)),
      ]
      const histories = logs.map(() => ({ wasTruncated: false }))
      for (let step = random.below(12); step > 0; step--) {
        const fault = random.below(4) === 0 ? faults[random.below(3) === 0 ? 'index' : 'journal'] : undefined
        if (fault !== undefined) Object.assign(fault, { write: noSpace, writeAnyway: random.below(2) === 0 })
        const pending: Promise<unknown>[] = fault === faults.index ? [appendMetadata(store, [])] : []
        for (let many = random.below(6) + 1; many > 0; many--) {
          const log = logs[random.below(3)] as PartitionLog
          const what = random.below(23)
          const producer = random.below(2) === 0 ? {} : { producerId: random.below(3), producerEpoch: epoch }
          const payload = random.bytes(random.below(300))
          const ends = random.below(4) === 0
          const transaction = ends ? { attributes: 48, payload: abort } : { attributes: 16, payload }
          if (what >= 22) pending.push(log.append([tinyBatch({ base: log.logEndOffset + random.below(4), epoch })]))
          else if (what >= 21) log.roll()
          else if (what >= 20) pending.push(compact(log, random))
          else if (what < 16)
            pending.push(
              appendOne(log, { epoch, payload, ...('producerId' in producer ? transaction : {}), ...producer }),
            )
          else if (what < 18)
            pending.push(log.truncateTo(log.logStartOffset + random.below(log.logEndOffset - log.logStartOffset + 1)))
          else if (what < 19)
            pending.push(log.deleteTo(log.logStartOffset + random.below(log.storedEndOffset - log.logStartOffset + 1)))
          else pending.push(log.resetTo(random.below(1000)))
          if (what >= 16 && what < 20) epoch++
          if (what >= 16 && what < 18) histories[logs.indexOf(log)].wasTruncated = true
        }
        let isSettled = false
        void Promise.allSettled(pending).then(() => (isSettled = true))
        // Index writes wait until there is space.
        if (fault !== undefined) await until('the disk is full', () => isSettled || store.logs.state === 'full')
        if (fault !== undefined) fault.write = undefined
        await until('all is settled', () => isSettled)
        await until('there is space', () => store.logs.state === 'open')
      }
      // Background writes that began on the full disk may fail only now.
      await until('all is flushed', () => store.logs.flush().then(() => true, isFull))
      const before = await Promise.all(logs.map((log, n) => contentOf(log, histories[n])))
      if (random.below(3) === 0) await store.close()
      store = await mortal.open()
      const after = await Promise.all(
        [0, 1, 2].map(async (n) => contentOf(await store.logs.open(partition(n)), histories[n])),
      )
      if (!t.strictSame(after, before, `round ${round}, life ${life}`)) return
    }
  }
})

t.test('a truncation restores the producer state while a snapshot is still being saved', async (t) => {
  let release: (() => void) | undefined
  let isHeld = false
  const index = await openMemory()
  const held: Database = {
    ...immortal(index),
    async write(operations, sync) {
      if (isHeld) await new Promise<void>((resolve) => (release = resolve))
      await index.write(operations, sync)
    },
  }
  const store = await openTestStore(undefined, { checkpointBytes: 1000, openIndex: () => Promise.resolve(held) })
  const log = await store.logs.open(partition(0))
  const from = (sequence: number, bytes: number): Promise<void> =>
    appendOne(log, { producerId: 5, producerEpoch: 0, sequence, payload: Buffer.alloc(bytes) })
  isHeld = true
  await from(0, 2000)
  await until('the index is written', () => release !== undefined)
  await from(1, 10)
  const cut = log.truncateTo(1)
  t.equal(log.logEndOffset, 1)
  t.equal(log.producers.get(5)?.batches.at(-1)?.lastSequence, 0)
  isHeld = false
  release?.()
  await cut
  await from(1, 10)
  await log.truncateTo(1)
  t.equal(log.producers.get(5)?.batches.at(-1)?.lastSequence, 0)
  await store.close()
})

t.test('a failed sync, or a write error other than a full disk, stops the store', async (t) => {
  for (const what of ['journal', 'index', 'sync'] as const) {
    const faults: Faults = { write: undefined, sync: undefined, writeAnyway: true }
    const failures: StorageError[] = []
    const store = await openTestStore(temporaryDirectory(), {
      ...small,
      onFailure: (error) => failures.push(error),
      openIndex: async (open) => (what === 'index' ? failing(await open(), faults) : open()),
      openJournal: (open) => (what === 'index' ? open() : failingFolder(open(), faults)),
    })
    const log = await store.logs.open(partition(0))
    await appendOne(log)
    const broken = new StorageError('io', 'Input/output error')
    if (what === 'sync') faults.sync = broken
    else faults.write = broken
    const writing =
      what === 'journal'
        ? appendOne(log)
        : what === 'sync'
          ? store.logs.flush()
          : appendMetadata(store, [{ epoch: 1, bytes: Buffer.alloc(1) }])
    await assertRejects(t, writing, { message: /Input\/output error/ })
    t.equal(failures.length, 1, `${what}: the failure is reported once`)
    t.equal(store.logs.state, 'failed')
    faults.write = undefined
    faults.sync = undefined
    await assertRejects(t, appendOne(log), { message: /Input\/output error/ }, 'all writes are rejected')
    await assertRejects(t, appendMetadata(store, [{ epoch: 1, bytes: Buffer.alloc(1) }]), {
      message: /Input\/output error/,
    })
    await store.close().catch(() => undefined)
  }
})

async function checkKilled(t: Test, directory: string, acknowledged: ReadonlyMap<string, number>): Promise<void> {
  const store = await openTestStore(directory, small)
  t.notOk(store.closedCleanly)
  for (const [n, end] of acknowledged) {
    if (n === 'm') {
      t.ok(store.metadata.endOffset >= end, `metadata to ${end}`)
      continue
    }
    const log: PartitionLog = await store.logs.open(partition(Number(n)))
    t.ok(log.logEndOffset >= end, `log ${n}: ${log.logEndOffset} is ${end} or above`)
    for (const [base, batch] of (await readAll(log, 0, 100_000)).entries()) {
      if (batch.readDoubleBE(61) !== base || batch.at(-1) !== (batch.length > 69 ? base % 251 : batch.at(-1)))
        t.fail(`batch ${base} of log ${n}`)
    }
    if (log.logEndOffset > 0)
      t.equal(log.producers.get(Number(n))?.batches.at(-1)?.lastOffset, log.logEndOffset - 1, 'producers')
    await log.append([
      tinyBatch({
        base: log.logEndOffset,
        producerId: Number(n),
        producerEpoch: 0,
        sequence: log.logEndOffset,
        payload: filler(log.logEndOffset),
      }),
    ])
  }
  const churn = await store.logs.open(partition(50))
  await readAll(churn)
  await appendOne(churn)
  await store.close()
}

function filler(base: number): Buffer {
  const payload = Buffer.alloc(20, base % 251)
  payload.writeDoubleBE(base, 0)
  return payload
}

t.test('acknowledged appends survive when the process is killed during writes', async (t) => {
  const directory = temporaryDirectory()
  mkdirSync(directory, { recursive: true })
  const random = seeded(seed)
  const acknowledged = new Map<string, number>()
  for (let round = 0; round < 4; round++) {
    const child = await startChild(process.execPath, [
      resolve('dist-test/storage/store/writer.fixture.js'),
      directory,
      String(seed + round),
    ])
    const lines = 200 + random.below(3_000)
    await until('writes', () => child.stdout().split('\n').length > lines || child.ending() !== undefined)
    child.process.kill('SIGKILL')
    await child.ended
    t.equal(child.stderr(), '')
    for (const line of child.stdout().split('\n').slice(0, -1)) {
      const [name, end] = line.split(' ') as [string, string]
      acknowledged.set(name, Math.max(acknowledged.get(name) ?? 0, Number(end)))
    }
    await checkKilled(t, directory, acknowledged)
  }
  t.comment(`acknowledged and read again: ${JSON.stringify([...acknowledged])}`)
})
