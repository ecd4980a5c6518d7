/**
 * Verification reports every corrupt batch and index page with its offsets, and nothing for an intact log that is in
 * use.
 */
import { closeSync, openSync, readdirSync, truncateSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type Database, openMemory } from '../../../storage/leveldb/database.ts'
import { headerBytes } from '../../../storage/journal/entry.ts'
import { DiskFolder } from '../../../storage/disk/disk-folder.ts'
import { fileHeaderBytes } from '../../../storage/journal/journal-file.ts'
import { keyPart, table, tableRange } from '../../../storage/leveldb/keys.ts'
import { encodeValue, decodeValue } from '../../../storage/leveldb/value-codec.ts'
import { unpackPage } from '../../../storage/index/index-page.ts'
import type { LogFault } from '../../../storage/corruption.ts'
import type { Store } from '../../../storage/types.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { appendOne, immortal, openTestStore, partition, temporaryDirectory } from '../stores.ts'

interface Opened {
  readonly store: Store
  /** Directory of the journal. */
  readonly journal: string
  readonly index: Database
}

/** Creates a log whose batches are all on disk. The default of 400 batches takes four index pages. */
async function opened(batches = 400): Promise<Opened> {
  const [journal, index] = [temporaryDirectory(), immortal(await openMemory())]
  const open = (): Promise<Store> =>
    openTestStore(undefined, { openIndex: () => Promise.resolve(index), openJournal: () => new DiskFolder(journal) })
  const first = await open()
  const log = await first.logs.open(partition(1))
  for (let i = 0; i < batches; i++) await appendOne(log, { payload: Buffer.alloc(100, i) })
  // Saves all index pages.
  await first.close()
  return { store: await open(), journal, index }
}

/** Returns the position of a batch in the journal's only file. */
async function offsetInFile(it: Opened, offset: number): Promise<number> {
  const { key, value } = await pageAt(it, Math.floor(offset / 128) * 128)
  const page = unpackPage(decodeValue(key, value, 'a page'))
  const first = Number(readdirSync(it.journal)[0]?.slice(0, 16))
  return fileHeaderBytes + (page.positions[page.find(offset)] as number) - first + headerBytes
}

async function pageAt({ index }: Opened, offset: number): Promise<{ readonly key: Buffer; readonly value: Buffer }> {
  for await (const pairs of index.scan(tableRange(table.page), false))
    for (const [key, value] of pairs) if (keyPart(key, 1) === offset) return { key, value }
  throw new Error(`no page at ${offset}`)
}

async function faultsOf({ store }: Opened): Promise<readonly LogFault[]> {
  let read = 0
  const faults = await store.logs.verify(partition(1), (bytes) => {
    if (bytes < read) throw new Error('progress decreases')
    read = bytes
  })
  if (read < 100 * 161) throw new Error(`only ${read} bytes were read`)
  return faults
}

t.test('verification reports nothing for an intact log, even during appends and compaction', async (t) => {
  const it = await opened()
  t.strictSame(await faultsOf(it), [])
  const log = await it.store.logs.open(partition(1))
  const verified = Promise.all([faultsOf(it), faultsOf(it)])
  const slice = await log.read(100, { maxBytes: 1e6, endOffset: 300, atLeastOne: true })
  const replaced = log.replace(
    100,
    300,
    slice.batches.filter((_, i) => i % 3 === 0),
  )
  for (let i = 0; i < 50; i++) await appendOne(log)
  t.equal(await replaced, true)
  await log.truncateTo(440)
  await log.deleteTo(50)
  t.strictSame(await verified, [[], []])
  t.strictSame(await faultsOf(it), [])
  assertMatch(t, await it.store.logs.verify(partition(9), () => undefined), [{ fault: 'there is no such log' }])
})

t.test('verification reports a batch with a flipped bit, and a missing batch', async (t) => {
  const it = await opened()
  const path = join(it.journal, readdirSync(it.journal)[0] as string)
  const file = openSync(path, 'r+')
  writeSync(file, Buffer.from([255]), 0, 1, (await offsetInFile(it, 7)) + 150)
  closeSync(file)
  truncateSync(path, (await offsetInFile(it, 383)) + 100)
  const missing = Array.from({ length: 17 }, (_, i) => ({ from: 383 + i, to: 384 + i, fault: 'the batch is missing' }))
  t.strictSame(await faultsOf(it), [{ from: 7, to: 8, fault: 'the checksum does not match' }, ...missing])
})

t.test('verification reports corrupt, missing and outdated index pages', async (t) => {
  const it = await opened()
  const { key, value } = await pageAt(it, 128)
  const write = (changed: Buffer): Promise<void> => it.index.write([{ type: 'put', key, value: changed }], true)
  const flipped = Buffer.from(value)
  flipped[20] = (flipped[20] as number) ^ 1
  await write(flipped)
  assertMatch(t, await faultsOf(it), [{ from: 128, to: 256, fault: /index page 128 of log 1 is damaged/ }])
  await it.index.write([{ type: 'del', key }], true)
  assertMatch(t, await faultsOf(it), [{ from: 128, to: 256, fault: /is missing/ }])
  const page = unpackPage(decodeValue(key, value, 'a page'))
  await write(encodeValue(key, page.slice(0, 100).pack()))
  assertMatch(t, await faultsOf(it), [{ from: 128, to: 256, fault: 'index page 128 of log 1 is outdated' }])
  const moved = page.slice(0, page.count)
  moved.sizes[9] = 160
  moved.sizes[10] = 162
  await write(encodeValue(key, moved.pack()))
  assertMatch(t, await faultsOf(it), [
    { from: 137, to: 138, fault: 'the batch header does not match the index' },
    { from: 138, to: 139, fault: 'the batch header does not match the index' },
  ])
  await write(value)
  t.strictSame(await faultsOf(it), [])
})

t.test('a read that needs a missing index page marks the log as damaged, and never skips its batches', async (t) => {
  const it = await opened()
  await it.store.close()
  await it.index.write([{ type: 'del', key: (await pageAt(it, 128)).key }], true)
  const store = await openTestStore(undefined, {
    openIndex: () => Promise.resolve(it.index),
    openJournal: () => new DiskFolder(it.journal),
  })
  const log = await store.logs.open(partition(1))
  const limits = { maxBytes: 1e9, endOffset: log.logEndOffset, atLeastOne: true }
  t.equal((await log.read(0, limits)).nextOffset, 128)
  await assertRejects(t, log.read(128, limits), { kind: 'corrupt' })
  t.equal(log.isDamaged, true)
  t.strictSame(await store.logs.verify(partition(1), () => undefined), [
    { from: 128, to: 256, fault: 'batches that were stored are missing' },
  ])
})

t.test('verification reports an index page with the expected number of batches but a different size', async (t) => {
  const it = await opened()
  const { key, value } = await pageAt(it, 128)
  const page = unpackPage(decodeValue(key, value, 'a page'))
  page.sizes[9] = 160
  await it.index.write([{ type: 'put', key, value: encodeValue(key, page.pack()) }], true)
  t.strictSame(await faultsOf(it), [{ from: 128, to: 256, fault: 'index page 128 of log 1 is outdated' }])
})

t.test('verification reports an index page that lists a journal entry twice', async (t) => {
  const it = await opened()
  const { key, value } = await pageAt(it, 128)
  const page = unpackPage(decodeValue(key, value, 'a page'))
  const position = page.positions[9] as number
  page.positions[10] = position
  await it.index.write([{ type: 'put', key, value: encodeValue(key, page.pack()) }], true)
  t.strictSame(await faultsOf(it), [
    { from: 138, to: 139, fault: `the index has journal entry ${position} twice` },
    { from: 138, to: 139, fault: 'the batch header does not match the index' },
  ])
})

t.test('a log in which a truncation found corruption is still marked as corrupt after a restart', async (t) => {
  const it = await opened()
  const file = openSync(join(it.journal, readdirSync(it.journal)[0] as string), 'r+')
  writeSync(file, Buffer.from([255]), 0, 1, (await offsetInFile(it, 7)) + 150)
  closeSync(file)
  // The truncation reads all batches to rebuild the producer state, which a startup does not do.
  const log = await it.store.logs.open(partition(1))
  await appendOne(log, { producerId: 7, producerEpoch: 0, sequence: 0 })
  log.replicated(401)
  await log.truncateTo(400)
  t.ok(log.isDamaged)
  await it.store.close()
  const store = await openTestStore(undefined, {
    openIndex: () => Promise.resolve(it.index),
    openJournal: () => new DiskFolder(it.journal),
  })
  t.ok((await store.logs.open(partition(1))).isDamaged)
  t.strictSame(await store.logs.verify(partition(1), () => undefined), [
    { from: 7, to: 8, fault: 'batches that were stored are missing' },
  ])
})

t.test('verification stops after 1,000 faults, at the end of the current index page', async (t) => {
  const it = await opened(1100)
  truncateSync(join(it.journal, readdirSync(it.journal)[0] as string), await offsetInFile(it, 0))
  const faults = await it.store.logs.verify(partition(1), () => undefined)
  t.equal(faults.length, 8 * 128)
})

t.test('verification stops when the log is deleted', async (t) => {
  const { store } = await opened()
  let pages = 0
  let deleted: Promise<void> | undefined
  const faults = await store.logs.verify(partition(1), () => {
    pages++
    deleted ??= store.logs.delete(partition(1))
  })
  await deleted
  t.strictSame({ faults, pages }, { faults: [], pages: 1 })
})
