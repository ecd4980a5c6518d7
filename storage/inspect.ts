/**
 * Opens the store of a stopped node without changing its directory. The store is recovered or converted as in any
 * startup, so an inspection sees what the node would serve. Changes to the journal and the segment files stay in
 * memory. LevelDB cannot open a database read-only, so it gets a copy in a temporary directory.
 */
import { constants, existsSync } from 'node:fs'
import { access, copyFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { formatFile } from './disk/data-directory.ts'
import { DiskFolder } from './disk/disk-folder.ts'
import { type FileFolder, MemoryFolder } from './disk/folder.ts'
import { OverlayFolder } from './disk/overlay-folder.ts'
import { storageError } from './leveldb/database.ts'
import { openStore, type StoreOptions } from './open.ts'
import { StorageError, type Store } from './types.ts'

/** A store whose changes are discarded when it is closed. */
export interface InspectedStore {
  readonly store: Store
  close(): Promise<void>
}

/** Opens a store for inspection. @throws {StorageError} like `openStore` */
export async function inspectStore(
  directory: string,
  options: Pick<StoreOptions, 'clock' | 'logger'>,
): Promise<InspectedStore> {
  const overlay = (name: string) => (): FileFolder => {
    const path = join(directory, name)
    return existsSync(path) ? new OverlayFolder(new DiskFolder(path, 'r')) : new MemoryFolder()
  }
  const shadow = await mkdtemp(join(tmpdir(), 'samsa-inspect-')).catch((error: unknown) => {
    throw storageError(error, 'creating a temporary directory (set TMPDIR to a writable one)')
  })
  const removeShadow = (): Promise<void> => rm(shadow, { recursive: true, force: true, maxRetries: 3 })
  try {
    for (const name of [formatFile, 'samsa-witness']) await copyIfPresent(join(directory, name), join(shadow, name))
    for (const name of ['index', 'batches']) await mirrorDatabase(resolve(directory, name), join(shadow, name))
    const store = await openStore({
      ...options,
      directory: shadow,
      defersDrain: true,
      freesSpace: false,
      onFailure: () => undefined,
      openJournal: overlay('journal'),
      openSegments: overlay('segments'),
    })
    return { store, close: () => store.close().finally(removeShadow) }
  } catch (error) {
    await removeShadow()
    const { kind, message } = storageError(error, `reading ${directory}`)
    throw new StorageError(kind, message.replaceAll(shadow, directory), { cause: error })
  }
}

/** Makes a copy of a LevelDB database that can be opened for writing. It links to the old tables, which are large. */
async function mirrorDatabase(original: string, copy: string): Promise<void> {
  if (!existsSync(original)) return
  await mkdir(copy)
  const names = await readdir(original)
  // A crash may leave tables whose numbers LevelDB will reuse, so it would write through a link to such a table. Their
  // numbers are above the number of the oldest write-ahead log.
  const oldestLog = Math.min(...names.filter((name) => name.endsWith('.log')).map((name) => parseInt(name)))
  for (const name of names) {
    const [from, to] = [join(original, name), join(copy, name)]
    if (name === 'LOCK') await shareLock(from, to)
    else if (name.endsWith('.ldb') && oldestLog < Infinity && parseInt(name) < oldestLog)
      await symlink(from, to).catch(() => copyIfPresent(from, to))
    else await copyIfPresent(from, to)
  }
}

/**
 * Makes the copy use the lock of the original, so that a running node is detected and no node can start. Locking does
 * not change the file, but needs write permission, so a read-only directory is inspected without the lock.
 */
async function shareLock(lock: string, link: string): Promise<void> {
  const isWritable = await access(lock, constants.W_OK).then(
    () => true,
    () => false,
  )
  if (!isWritable) return
  // Windows may forbid the link, but it does not let anyone read a lock file that is in use.
  await symlink(lock, link).catch(() =>
    copyFile(lock, link).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EBUSY') throw new StorageError('locked', `another process is using ${lock}`)
    }),
  )
}

/** Copies the content of a file, but not its permissions. A running node may have deleted the file. */
async function copyIfPresent(from: string, to: string): Promise<void> {
  const content = await readFile(from).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (content !== undefined) await writeFile(to, content)
}
