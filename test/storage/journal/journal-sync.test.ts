/** A journal sync covers every write that completed before it, and the directory entry of every new file. */
import t from 'tap'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { deferred } from '../../../storage/deferred.ts'
import { type Entry, entryKind, firstPosition } from '../../../storage/journal/entry.ts'
import { changedFile, type FileFolder, wrapFolder } from '../../../storage/disk/folder.ts'
import { Journal } from '../../../storage/journal/journal.ts'
import type { NodeLogStore } from '../../../storage/store/log-store.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { CachedDisk } from '../../support/page-cache.ts'
import { seeded } from '../../support/seed.ts'
import { appendOne, openTestStore, partition } from '../stores.ts'
import { DirectFiles } from '../../../storage/segment-files/direct-files.ts'
import { SegmentFolder } from '../../../storage/segment-files/segment-folder.ts'

const entry: Entry = { kind: entryKind.roll, log: 1, offset: 0, epoch: 0, value: Buffer.alloc(100) }

const openJournal = (folder: FileFolder, fileBytes: number): Promise<Journal> =>
  Journal.open({
    folder,
    direct: new DirectFiles(new SegmentFolder(folder)),
    clock: systemClock,
    fileBytes,
    bootId: undefined,
  })

/** A journal on a disk that loses unsynced pages and directory entries in a power loss. */
async function volatileJournal(fileBytes: number) {
  const disk = new CachedDisk(seeded(1))
  let syncedNames: readonly string[] = []
  let writable = Promise.resolve()
  const files = wrapFolder(disk, (file) =>
    changedFile(file, { write: (parts, offset) => writable.then(() => file.write(parts, offset, true)) }),
  )
  const syncNames = (): Promise<void> => Promise.resolve(void (syncedNames = disk.names))
  const journal = await openJournal({ ...files, sync: syncNames }, fileBytes)
  await journal.start(firstPosition)
  return {
    journal,
    /** Returns a function that lets the writes finish. */
    holdWrites(): () => void {
      const released = deferred()
      writable = released.promise
      return () => released.resolve()
    },
    /** Returns the ranges of positions that the next process finds. */
    async rangesAfterPowerLoss(): Promise<readonly (readonly number[])[]> {
      for (const name of disk.names) if (!syncedNames.includes(name)) await disk.remove(name)
      disk.losePower(0)
      return rangesOf(await openJournal(disk, fileBytes))
    },
  }
}

const rangesOf = ({ files }: Journal): readonly (readonly number[])[] => files.map(({ first, end }) => [first, end])

for (const files of [1, 2, 3]) {
  t.test(`new files survive a power loss after a sync: ${files}`, async (t) => {
    const machine = await volatileJournal(1)
    const { journal } = machine
    for (let i = 0; i < files; i++) {
      await journal.append([entry])
      await journal.sync()
    }
    t.equal(journal.files.length, files)
    t.strictSame(await machine.rangesAfterPowerLoss(), rangesOf(journal))
  })
}

t.test('a write that was in flight during a sync is covered by the next sync', async (t) => {
  const machine = await volatileJournal(1 << 20)
  const { journal } = machine
  await journal.append([entry])
  const endOfFirst = journal.end
  const release = machine.holdWrites()
  const writing = journal.append([entry])
  await journal.sync()
  t.equal(journal.synced, endOfFirst, 'the first sync does not claim the write in flight')
  release()
  await writing
  await journal.sync()
  t.equal(journal.synced, journal.end)
  t.strictSame(await machine.rangesAfterPowerLoss(), rangesOf(journal))
})

t.test('a store syncs every append within a second, even if nobody requests a flush', async (t) => {
  const clock = new SimulatedClock()
  const store = await openTestStore(undefined, { clock })
  t.teardown(() => store.close())
  const { journal } = store.logs as NodeLogStore
  const log = await store.logs.open(partition(1))
  for (let i = 0; i < 2; i++) {
    await appendOne(log)
    t.ok(journal.synced < journal.end, 'the append itself does not sync')
    await clock.pass(1000)
    t.equal(journal.synced, journal.end)
  }
})

t.test('a startup without space for a copy syncs the name of the file that a killed process has created', async (t) => {
  const disk = new CachedDisk(seeded(1))
  const killed = await openJournal(disk, 1 << 20)
  await killed.start(firstPosition)
  await killed.append([entry])
  const created = disk.names
  let syncedNames: readonly string[] = []
  const noSpace = () => Promise.reject(Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' }))
  const full = wrapFolder(disk, (file) => changedFile(file, { write: noSpace }))
  const restarted = await openJournal({ ...full, sync: async () => void (syncedNames = disk.names) }, 1 << 20)
  await restarted.secure(firstPosition)
  t.equal(created.length, 1)
  t.strictSame(syncedNames, created)
})
