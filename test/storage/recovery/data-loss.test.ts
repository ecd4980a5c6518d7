/** Tests the detection of lost writes at startup: after a clean shutdown, a kill, and a restart of the machine. */
import { appendFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import type { StoreOptions } from '../../../storage/open.ts'
import type { Store } from '../../../storage/types.ts'
import { appendOne, copyStore, openTestStore, partition, temporaryDirectory } from '../stores.ts'

const [monday, tuesday] = ['0d0c1c3e-6a7f-4a0e-9f5e-3c5a2f1b7a10', '7e2b9d64-1c58-4b7d-8a59-b0f1d2c3e4f5']

const root = temporaryDirectory()
let directories = 0
const newDirectory = (): string => join(root, String(directories++))

const opened = (directory: string, bootId: string | undefined, options: Partial<StoreOptions> = {}): Promise<Store> =>
  openTestStore(directory, { bootId: () => Promise.resolve(bootId), ...options })

/**
 * Creates a store with one record and does not close it, as after a kill or a power loss that came after all writes.
 */
async function killed(bootId: string | undefined, options: Partial<StoreOptions> = {}): Promise<string> {
  const [directory, copy] = [newDirectory(), newDirectory()]
  const store = await opened(directory, bootId, options)
  await appendOne(await store.logs.open(partition(0)))
  copyStore(directory, copy)
  await store.close()
  return copy
}

async function keeps(
  directory: string,
  bootId: string | undefined,
  options: Partial<StoreOptions> = {},
): Promise<boolean> {
  const store = await opened(directory, bootId, options)
  await store.close()
  return store.keptLogs
}

t.test('a clean shutdown is not reported as data loss, even if the machine reboots', async (t) => {
  const directory = newDirectory()
  t.ok(await keeps(directory, monday), 'a new store has lost nothing')
  t.ok(await keeps(directory, tuesday))
  t.ok(await keeps(directory, undefined))
  t.ok((await openTestStore(undefined)).keptLogs, 'in memory')
})

t.test('a power loss soon after startup is detected, even if the previous shutdown was clean', async (t) => {
  const [directory, copy] = [newDirectory(), newDirectory()]
  const first = await opened(directory, monday)
  await first.logs.open(partition(0))
  await first.close()
  const store = await opened(directory, monday)
  await appendOne(await store.logs.open(partition(0)))
  copyStore(directory, copy)
  await store.close()
  // The second process has not synced its journal file.
  rmSync(join(copy, 'journal', readdirSync(join(copy, 'journal')).sort().at(-1) ?? ''))
  t.notOk(await keeps(copy, tuesday))
})

t.test('possible data loss is reported after a kill and a reboot, but not after a kill alone', async (t) => {
  t.ok(await keeps(await killed(monday), monday))
  t.notOk(await keeps(await killed(monday), tuesday))
  t.notOk(await keeps(await killed(undefined), undefined), 'the boot id is unknown')
})

t.test('no loss is reported if the last process flushed before acknowledging', async (t) => {
  t.ok(
    await keeps(await killed(monday, { flushesBeforeAck: true }), tuesday),
    'also if the next process does not flush',
  )
  const before = await killed(monday)
  t.notOk(await keeps(before, tuesday, { flushesBeforeAck: true }), 'only the next process flushes')
})

t.test('data loss is reported at every startup until `lossReported` is called', async (t) => {
  const directory = await killed(monday)
  for (const start of ['the first', 'after a clean shutdown', 'another'])
    t.notOk(await keeps(directory, tuesday), start)
  const store = await opened(directory, tuesday)
  await store.lossReported()
  await store.close()
  t.notOk(store.keptLogs, 'the current process still reports it')
  t.ok(await keeps(directory, tuesday))
})

t.test('a loss is still reported if the process is killed before reporting it', async (t) => {
  const [directory, copy] = [await killed(monday), newDirectory()]
  const store = await opened(directory, tuesday)
  copyStore(directory, copy)
  await store.close()
  t.notOk(await keeps(copy, tuesday), 'though the machine has not restarted since')
})

t.test(
  'after a torn write is discarded at startup, new writes at the same position still need their own flush',
  async (t) => {
    const directory = await killed(monday)
    const [file = ''] = readdirSync(join(directory, 'journal'))
    appendFileSync(join(directory, 'journal', file), Buffer.alloc(10_000))
    const store = await opened(directory, tuesday, { flushesBeforeAck: true })
    const { journal } = store.logs as NodeLogStore
    t.ok(journal.synced <= journal.end)
    await store.close()
  },
)
