/**
 * Opens and migrates format-3.json, which has the gzipped files of a store that Samsa 0.3.0 wrote until it was killed.
 * Its logs have deleted, compacted, moved and truncated batches, and open and aborted transactions.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import type { Store } from '../../storage/types.ts'
import { drain, openTestStore, partition, readAll, temporaryDirectory } from './stores.ts'
import { inspectUnchanged } from './unchanged-files.ts'
import { unpackFiles } from '../support/packed-files.ts'

const fixture = JSON.parse(readFileSync('test/storage/format-3.json', 'utf8'))

async function describe(store: Store) {
  const logs = await Promise.all([1, 2, 3].map((n) => store.logs.open(partition(n))))
  return Promise.all(
    logs.map(async (log) => ({
      start: log.logStartOffset,
      end: log.logEndOffset,
      segments: log.segments.map(({ baseOffset }) => baseOffset),
      epochs: log.epochs.entries,
      firstOpenOffset: log.producers.firstOpenOffset ?? null,
      aborted: log.transactions.aborted,
      sha1: createHash('sha1')
        .update(Buffer.concat(await readAll(log)))
        .digest('hex'),
    })),
  )
}

t.test('a store of 0.3.0 keeps its format until it is upgraded, and its content afterwards', async (t) => {
  const directory = temporaryDirectory()
  unpackFiles(fixture.files, directory)
  const formatFile = join(directory, 'samsa-format')
  const { ino } = statSync(formatFile)
  const steps = [
    { name: 'before the upgrade', format: 3, folders: 0, upgrades: false, defersDrain: false },
    { name: 'upgraded, but not drained', format: 4, folders: 0, upgrades: true, defersDrain: true },
    { name: 'drained', format: 4, folders: 3, upgrades: false, defersDrain: false },
    { name: 'restarted', format: 4, folders: 3, upgrades: false, defersDrain: true },
  ]
  for (const { name, format, folders, upgrades, defersDrain } of steps) {
    const store = await openTestStore(directory, { defersDrain, bootId: async () => 'boot' })
    if (upgrades) await store.upgradeFormat()
    await drain(store)
    t.strictSame(await describe(store), fixture.logs, name)
    t.strictSame([store.keptLogs, store.layout().unmigratedBytes === 0], [true, folders > 0])
    await store.close()
    t.strictSame(
      [readFileSync(formatFile, 'utf8'), readdirSync(join(directory, 'segments')).length],
      [`${format}\n`, folders],
    )
  }
  t.equal(statSync(formatFile).ino, ino, 'the directory does not look copied')
})

t.test('a store of 0.3.0 can be inspected without a change', async (t) => {
  const directory = temporaryDirectory()
  unpackFiles(fixture.files, directory)
  t.strictSame(await inspectUnchanged(directory, describe), fixture.logs)
})
