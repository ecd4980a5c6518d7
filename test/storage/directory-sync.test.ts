/** The files of a new store survive a power loss. A directory entry is durable only once its directory is synced. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { openTestStore, temporaryDirectory } from './stores.ts'

const skip = process.platform === 'win32' && 'Windows cannot sync a directory'

t.test('a new store syncs its directory, and the directories that were created for it', { skip }, async (t) => {
  /** The entries of each directory at the time of its last sync. */
  const synced = new Map<string, readonly string[]>()
  const { open } = fs.promises
  // The store opens a directory only to sync it.
  fs.promises.open = (path, ...rest) => {
    if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
      synced.set(String(path), fs.readdirSync(path).sort())
    return open(path, ...rest)
  }
  syncBuiltinESMExports()
  const home = temporaryDirectory()
  const store = await openTestStore(join(home, 'cluster', 'node'))
  t.teardown(() => store.close())
  t.strictSame(synced.get(join(home, 'cluster', 'node')), ['index', 'journal', 'samsa-format', 'segments'])
  t.strictSame(synced.get(join(home, 'cluster')), ['node'])
  t.strictSame(synced.get(home), ['cluster'])
})
