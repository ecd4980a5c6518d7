/** Replaces node:fs/promises. */
import type { FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { fileError } from '../world/disk.ts'
import { currentWorld } from '../world/world.ts'
import { accessSync, describe, close as closeFile, notSimulated, readFileSync, statSync } from './fs.ts'
import { currentDisk, later, syncFile, takeSpace } from './later.ts'

export const stat = (path: string): Promise<ReturnType<typeof statSync>> => later(() => statSync(path))
export const access = (path: string): Promise<void> => later(() => accessSync(path))
export const readFile = (path: string, encoding?: string): Promise<string | Buffer> =>
  later(() => readFileSync(path, encoding))

export function mkdir(path: string, { recursive = false } = {}): Promise<void> {
  return later(() => {
    for (let at = path; !currentDisk().directories.has(at); at = dirname(at)) {
      if (currentWorld().losesDirectories) currentDisk().createDirectory(at)
      else currentDisk().directories.add(at)
      if (!recursive) return
    }
  })
}

export function readdir(path: string, options?: { readonly withFileTypes: true }): Promise<readonly unknown[]> {
  return later(() => {
    const { directories, files } = currentDisk()
    if (!directories.has(path)) throw fileError('ENOENT', 'scandir', path)
    const isHere = (each: string): boolean => each !== path && dirname(each) === path
    const found = [
      ...[...directories].filter(isHere).map((each) => ({ each, isFolder: true })),
      ...files.names.filter(isHere).map((each) => ({ each, isFolder: false })),
    ].map(({ each, isFolder }) => ({ name: each.slice(path.length + 1), isDirectory: () => isFolder }))
    return options === undefined ? found.map(({ name }) => name) : found
  })
}

type Content = string | Buffer | readonly Buffer[]

export async function writeFile(path: string, content: Content, options?: { readonly flush?: boolean }): Promise<void> {
  const parts =
    // These files only probe for free space. Their large content is skipped, because simulating it is slow.
    path.endsWith('.try') ? [] : typeof content === 'string' ? [Buffer.from(content)] : [content].flat()
  const file = await later(() => {
    takeSpace(path)
    const created = currentDisk().create(path)
    void created.write(parts, 0, true)
    return created
  })
  if (options?.flush !== true) return
  await syncFile(file)
  await later(() => undefined, currentDisk().flushDelay())
}

/** Renames a file without a delay, since no data is moved. */
export function rename(path: string, newPath: string): Promise<void> {
  const { files } = currentDisk()
  if (files.sizeOf(path) === undefined) return Promise.reject(fileError('ENOENT', 'rename', path))
  currentDisk().rename(path, newPath)
  return Promise.resolve()
}

export function rm(path: string, { force = false } = {}): Promise<void> {
  return later(() => {
    const { directories, files } = currentDisk()
    if (!force) statSync(path)
    const isBelow = (each: string): boolean => each === path || each.startsWith(`${path}/`)
    for (const each of files.names.filter(isBelow)) currentDisk().remove(each)
    for (const each of [...directories].filter(isBelow)) currentDisk().removeDirectory(each)
  })
}

export function unlink(path: string): Promise<void> {
  return later(() => {
    currentDisk().open(path, 'unlink')
    currentDisk().remove(path)
  })
}

export const statfs = (): Promise<{ readonly bavail: number; readonly bsize: number; readonly blocks: number }> =>
  later(() => ({ bavail: currentDisk().isFull ? 0 : 1 << 20, bsize: 4096, blocks: 1 << 21 }))

/** Opens a directory, so that it can be synced. */
export function open(path: string): Promise<Pick<FileHandle, 'fd' | 'sync' | 'close'>> {
  return later(() => {
    statSync(path)
    const fd = describe({ path, file: undefined })
    const sync = (): Promise<void> => later(currentDisk().beginDirectorySync(path), currentDisk().flushDelay())
    return { fd, sync, close: () => new Promise((resolve) => closeFile(fd, () => resolve())) }
  })
}

/** Always fails, because the simulated disk has no symbolic links. */
export const readlink = (path: string): Promise<string> =>
  later(() => {
    throw fileError('ENOENT', 'readlink', path)
  })

export const chmod = notSimulated
export const symlink = notSimulated
