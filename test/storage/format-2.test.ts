/**
 * Tests the upgrade from format 2. `format-2.json` contains all database keys and values of two stores that version
 * 0.1.0 wrote. One store was closed, and the other was copied while it was open.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import type { Clock } from '../../lib/common/deps.ts'
import { baseOffset } from '../../lib/common/record-batch.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import { type Database, openLevel } from '../../storage/leveldb/database.ts'
import type { StoreOptions } from '../../storage/open.ts'
import { type Store, StorageError } from '../../storage/types.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { until } from '../support/waiting.ts'
import { drain, immortal, openTestStore, partition, readAll, temporaryDirectory } from './stores.ts'
import { reserveOf } from './failing-disk.ts'

type Pairs = readonly (readonly [string, string])[]
type OldStore = Readonly<Record<'index' | 'batches', Pairs>> & { readonly witness: string }

const stores = JSON.parse(readFileSync('test/storage/format-2.json', 'utf8')) as Record<'closed' | 'killed', OldStore>
const bootId = '0d0c1c3e-6a7f-4a0e-9f5e-3c5a2f1b7a10'

const quick: Clock = {
  ...systemClock,
  after: (delayMs, callback) => systemClock.after(Math.min(delayMs, 5), callback),
}

const sizes = {
  writeBufferBytes: 1 << 20,
  blockCacheBytes: 1 << 20,
  blockBytes: 4096,
  maxFileBytes: 1 << 20,
  maxOpenFiles: 74,
}

/** Creates a data directory that contains the given store. */
async function directoryWith({ witness, ...databases }: OldStore): Promise<string> {
  const directory = join(temporaryDirectory(), 'node')
  mkdirSync(directory)
  for (const [name, pairs] of Object.entries(databases)) {
    const database = await openLevel(join(directory, name), true, sizes)
    const buffers = pairs.map(([key, value]) => [Buffer.from(key, 'base64'), Buffer.from(value, 'base64')] as const)
    await database.write(
      buffers.map(([key, value]) => ({ type: 'put', key, value })),
      true,
    )
    await database.close()
  }
  writeFileSync(join(directory, 'samsa-witness'), Buffer.from(witness, 'base64'))
  writeFileSync(join(directory, 'samsa-format'), '2\n')
  return directory
}

const open = (directory: string, options: Partial<StoreOptions> = {}): Promise<Store> =>
  openTestStore(directory, { bootId: () => Promise.resolve(bootId), clock: quick, ...options })

async function check(t: Test, store: Store): Promise<void> {
  const [first, second] = [await store.logs.open(partition(0)), await store.logs.open(partition(1))]
  t.strictSame([first.logStartOffset, first.logEndOffset], [7, 20])
  t.equal(first.producers.get(5)?.batches.at(-1)?.lastSequence, 19)
  t.strictSame(
    (await readAll(first)).map((batch) => baseOffset(batch)),
    [7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19],
  )
  t.strictSame(
    (await readAll(second)).map((batch) => baseOffset(batch)),
    [0, 1, 2, 4, 6, 8, 9, 10],
  )
  t.equal(second.epochs.latest, 2)
  t.equal(store.logs.savedHighWatermark(partition(1)), 9)
  t.strictSame(store.logs.partitions().length, 2, 'the third log was deleted')
  t.strictSame(Buffer.from((await store.metadata.read(0, 1000))[0]?.bytes ?? []).toString(), 'metadata')
  t.equal(store.identity?.clusterId, 'c')
  for (const { topicPartition } of [first, second])
    t.strictSame(await store.logs.verify(topicPartition, () => undefined), [])
}

for (const [state, content] of Object.entries(stores)) {
  t.test(`a format 2 store that was ${state} is upgraded without losing data`, async (t) => {
    const directory = await directoryWith(content)
    const store = await open(directory)
    t.ok(store.keptLogs)
    await check(t, store)
    await until('the old batches are in the journal', () => !readdirSync(directory).includes('batches'))
    await check(t, store)
    await store.close()
    const again = await open(directory)
    t.ok(again.keptLogs)
    await check(t, again)
    await again.close()
  })
}

t.test('batches of format 2 move to segment files when the upgrade is finalized', async (t) => {
  const directory = await directoryWith(stores.killed)
  let free = 0
  const store = await openTestStore(directory, { reserve: { ...reserveOf(() => true), freeBytes: async () => free } })
  await assertRejects(t, store.upgradeFormat(), { kind: 'full' })
  free = 1e9
  await store.upgradeFormat()
  await drain(store)
  t.notOk(existsSync(join(directory, 'batches')))
  await store.close()
  const again = await open(directory)
  await check(t, again)
  await again.close()
})

/** Fails all writes after the first `count`, to simulate a killed process. */
function writing(count: number, index: Database): Database {
  let left = count
  return {
    ...immortal(index),
    write: (operations, sync) =>
      left-- > 0 ? index.write(operations, sync) : Promise.reject(new StorageError('io', 'killed')),
    close: () => index.close(),
  }
}

t.test('the upgrade completes after the process is killed at any write', async (t) => {
  for (let writes = 0, isDone = false; !isDone; writes++) {
    const directory = await directoryWith(stores.killed)
    const failing = { openIndex: async (plain: () => Promise<Database>) => writing(writes, await plain()) }
    const store = await open(directory, { ...failing, onFailure: () => undefined }).catch((error: unknown) => {
      assertMatch(t, error, { message: 'killed' })
      return undefined
    })
    isDone = store !== undefined
    await store?.close().catch(() => undefined)
    const next = await open(directory)
    await check(t, next)
    await next.close()
  }
})

t.test('an interrupted deletion of the old batches is completed at the next startup', async (t) => {
  const directory = await directoryWith(stores.closed)
  const store = await open(directory)
  await until('they are deleted', () => !existsSync(join(directory, 'samsa-witness')))
  await store.close()
  mkdirSync(join(directory, 'batches.deleted'))
  const next = await open(directory)
  await check(t, next)
  t.notOk(existsSync(join(directory, 'batches.deleted')))
  await next.close()
})
