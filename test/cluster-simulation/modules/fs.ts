/** Replaces node:fs with the disk of the simulated machine. Implements only the calls that Samsa makes. */
import type { Stats } from 'node:fs'
import { type GrowingFile, readParts } from '../../../storage/disk/folder.ts'
import { fileError } from '../world/disk.ts'
import { currentWorld } from '../world/world.ts'
import { currentDisk, later, syncFile, takeSpace } from './later.ts'

type Done<T = void> = (error: Error | null, result?: T) => void

interface OpenFile {
  readonly path: string
  /** Undefined for a directory. */
  readonly file: GrowingFile | undefined
}

/** Open files of all processes. */
const files = new Map<number, OpenFile>()
let lastDescriptor = 2

function opened(descriptor: number): { readonly path: string; readonly file: GrowingFile } {
  const { path, file } = files.get(descriptor) ?? {}
  if (path === undefined || file === undefined) throw new Error(`EBADF: bad file descriptor ${descriptor}`)
  return { path, file }
}

/** Allocates a file descriptor for a file or directory. */
export function describe(open: OpenFile): number {
  const descriptor = ++lastDescriptor
  files.set(descriptor, open)
  const forget = currentWorld().events.current.onEnd(() => {
    files.delete(descriptor)
    closers.delete(descriptor)
  })
  closers.set(descriptor, forget)
  return descriptor
}

const closers = new Map<number, () => void>()

export function openSync(path: string, flags: string): number {
  if (flags !== 'w+') return describe({ path, file: currentDisk().open(path, 'open') })
  takeSpace(path)
  return describe({ path, file: currentDisk().create(path) })
}

export function open(path: string, flags: string, done: Done<number>): void {
  callBack(
    later(() => openSync(path, flags)),
    done,
  )
}

export function close(descriptor: number, done: Done): void {
  closers.get(descriptor)?.()
  closers.delete(descriptor)
  files.delete(descriptor)
  currentWorld().events.after(currentDisk().delay(), () => done(null))
}

function callBack<T>(result: Promise<T>, done: Done<T>): void {
  result.then(
    (value) => done(null, value),
    (error: unknown) => done(error as Error),
  )
}

export function writevSync(descriptor: number, parts: readonly Buffer[], offset: number): number {
  const { path, file } = opened(descriptor)
  takeSpace(path)
  void file.write(parts, offset, true)
  return parts.reduce((sum, { length }) => sum + length, 0)
}

export function writev(descriptor: number, parts: readonly Buffer[], offset: number, done: Done<number>): void {
  currentDisk().beginWrite()
  callBack(
    later(() => writevSync(descriptor, parts, offset)),
    done,
  )
}

export function readSync(descriptor: number, target: Buffer, start: number, length: number, offset: number): number {
  return opened(descriptor).file.readSync(target.subarray(start, start + length), offset)
}

export function readv(descriptor: number, parts: readonly Buffer[], offset: number, done: Done<number>): void {
  callBack(
    later(() => readParts(opened(descriptor).file, parts, offset)),
    done,
  )
}

/** Used only by earlier releases. */
export function read(
  ...[descriptor, target, start, length, offset, done]: [...Parameters<typeof readSync>, done: Done<number>]
): void {
  readv(descriptor, [target.subarray(start, start + length)], offset, done)
}

/** Syncs at the start or at the end of the call, so data written during the call may or may not become durable. */
export function fdatasync(descriptor: number, done: Done): void {
  const { file } = opened(descriptor)
  const delayMs = currentDisk().flushDelay()
  const wait = (): Promise<void> => later(() => undefined, delayMs)
  const sync = (): Promise<void> => syncFile(file)
  callBack(currentWorld().random.below(4) > 0 ? wait().then(sync) : sync().finally(wait), done)
}

export function fsync(descriptor: number, done: Done): void {
  const open = files.get(descriptor)
  if (open === undefined || open.file !== undefined) fdatasync(descriptor, done)
  else callBack(later(currentDisk().beginDirectorySync(open.path), currentDisk().flushDelay()), done)
}

export function ftruncateSync(descriptor: number, size: number): void {
  opened(descriptor).file.truncate(size)
}

export function ftruncate(descriptor: number, size: number, done: Done): void {
  callBack(
    later(() => ftruncateSync(descriptor, size)),
    done,
  )
}

export function existsSync(path: string): boolean {
  return currentDisk().directories.has(path) || currentDisk().files.sizeOf(path) !== undefined
}

/** Simulated Linux system files, by path. */
const systemFiles: Readonly<Record<string, () => string>> = {
  '/proc/self/limits': () => 'Max open files            1048576              1048576              files\n',
  '/proc/sys/kernel/random/boot_id': () => {
    const { name, boot } = currentWorld().events.current.machine
    return `${name}-${boot}\n`
  },
}

export function readFileSync(path: string, encoding?: string): string | Buffer {
  const text = systemFiles[path]?.()
  if (text !== undefined) return text
  const file = currentDisk().open(path, 'open')
  const bytes = Buffer.alloc(currentDisk().files.sizeOf(path) ?? 0)
  file.readSync(bytes, 0)
  return encoding === undefined ? bytes : bytes.toString('latin1')
}

export function statSync(path: string): Pick<Stats, 'size' | 'ino' | 'birthtimeMs' | 'isDirectory'> {
  const size = currentDisk().files.sizeOf(path)
  if (size === undefined && !currentDisk().directories.has(path)) throw fileError('ENOENT', 'stat', path)
  return { size: size ?? 0, ino: 1, birthtimeMs: currentDisk().birthtimeMs, isDirectory: () => size === undefined }
}

export function accessSync(path: string): void {
  statSync(path)
}

export const constants = { R_OK: 4, W_OK: 2, X_OK: 1 }

/**
 * A stub for functions that the simulated nodes import, but that are called only on other systems or by CLI commands.
 */
export function notSimulated(): never {
  throw new Error('this call is not simulated')
}

export const truncateSync = notSimulated
export const readlinkSync = notSimulated
export const appendFileSync = notSimulated
