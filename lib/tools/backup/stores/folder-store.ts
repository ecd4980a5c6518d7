/** A backup location in the file system. Only the owner may read it, because backups include credentials. */
import { open, readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { removePath, restrictToOwner, syncDirectory } from '../../../platform/files.ts'
import { isMissing, readFailure, writeFailure } from '../../common/failure.ts'
import type { ByteRange, ObjectStore, StoredObject } from './object-store.ts'
import { createDirectory, flushDescriptor, renameDurably } from '../../../platform/durable-files.ts'

/** Stores each object as a file. */
export class FolderStore implements ObjectStore {
  readonly location: string

  constructor(location: string) {
    this.location = location
  }

  async put(name: string, parts: readonly Buffer[]): Promise<void> {
    const path = resolve(this.location, name)
    const temporary = `${path}.tmp`
    try {
      await createFolder(dirname(path))
      await using file = await open(temporary, 'w', 0o600)
      const { bytesWritten } = await file.writev(parts)
      // A write that fills the disk is cut short without an error. Writing the remainder reports the error.
      if (bytesWritten < parts.reduce((sum, { length }) => sum + length, 0))
        await file.writeFile(Buffer.concat(parts).subarray(bytesWritten))
      await flushDescriptor(file.fd)
      await file.close()
      await renameDurably(temporary, path)
    } catch (error) {
      await removePath(temporary).catch(() => undefined)
      throw writeFailure(path, error)
    }
  }

  get(name: string, range?: ByteRange): Promise<Buffer | undefined> {
    const path = join(this.location, name)
    return unlessMissing(path, range === undefined ? readFile(path) : readRange(path, range))
  }

  async list(folder: string): Promise<readonly StoredObject[]> {
    const path = join(this.location, folder)
    const objects: StoredObject[] = []
    for (const name of (await unlessMissing(path, readdir(path))) ?? []) {
      const stats = await unlessMissing(path, stat(join(path, name)))
      // List again if a file has disappeared. It may be a lock that was renewed under a name that this listing lacks.
      if (stats === undefined && !(await readdir(path)).includes(name)) return this.list(folder)
      if (stats?.isFile() === true)
        objects.push({ name: `${folder}/${name}`, bytes: stats.size, modifiedAt: stats.mtimeMs })
    }
    return objects
  }

  async remove(name: string): Promise<void> {
    const path = join(this.location, name)
    try {
      await removePath(path, { force: true })
      await syncDirectory(dirname(path))
    } catch (error) {
      throw writeFailure(path, error)
    }
  }
}

async function createFolder(path: string): Promise<void> {
  const first = await createDirectory(path, 0o700)
  if (first !== undefined) await restrictToOwner(first)
}

async function readRange(path: string, { position, bytes }: ByteRange): Promise<Buffer> {
  await using file = await open(path)
  const buffer = Buffer.allocUnsafe(Math.min(bytes, (await file.stat()).size))
  let filled = 0
  for (let count = -1; count !== 0 && filled < buffer.length; filled += count)
    count = (await file.read(buffer, filled, buffer.length - filled, position + filled)).bytesRead
  return buffer.subarray(0, filled)
}

function unlessMissing<T>(path: string, reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (isMissing(error)) return undefined
    throw readFailure(path, error)
  })
}
