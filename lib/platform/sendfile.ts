/** The Linux system calls for zero-copy reads. This is the only file that uses the experimental module `node:ffi`. */
import { read } from 'node:fs'
import { blockingCall } from './watchdog/blocking-calls.ts'

interface Libc {
  sendfile(socket: number, file: number, position: Buffer, bytes: bigint): bigint
  mmap(address: bigint, bytes: bigint, protection: number, flags: number, file: number, position: bigint): bigint
  mincore(address: bigint, bytes: bigint, pages: Buffer): number
  munmap(address: bigint, bytes: bigint): number
}

interface Ffi {
  dlopen(path: null, definitions: object): { readonly functions: Libc }
}

const definitions = {
  sendfile: { arguments: ['i32', 'i32', 'pointer', 'u64'], return: 'i64' },
  mmap: { arguments: ['i64', 'u64', 'i32', 'i32', 'i32', 'i64'], return: 'i64' },
  mincore: { arguments: ['i64', 'u64', 'pointer'], return: 'i32' },
  munmap: { arguments: ['i64', 'u64'], return: 'i32' },
}
const [protectionNone, mapShared] = [0, 1]
const [smallestPageBytes, largestPageBytes] = [4 << 10, 64 << 10]

let libc: Libc | undefined

/** Loads the system calls. Returns undefined if they are available, and otherwise the reason why they are not. */
export function loadSendfile(): string | undefined {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch)) return 'they need Linux on x64 or arm64'
  try {
    const ffi = process.getBuiltinModule('node:ffi') as Ffi | undefined
    libc ??= ffi?.dlopen(null, definitions).functions
    return libc === undefined ? `Node.js ${process.versions.node} has no node:ffi; use Node.js 26.15` : undefined
  } catch (error) {
    return `node:ffi failed: ${String(error)}`
  }
}

/** Whether a range of a file is completely in the page cache. The result is false unless `loadSendfile` succeeded. */
export function isCached(file: number, position: number, bytes: number): boolean {
  if (libc === undefined) return false
  const start = position - (position % largestPageBytes)
  const length = position + bytes - start
  // The mapping is never accessed, so a shortened file cannot cause SIGBUS.
  const address = blockingCall(libc.mmap.bind(libc), 0n, BigInt(length), protectionNone, mapShared, file, BigInt(start))
  if (address === -1n) return false
  // With larger pages, the kernel overwrites only the first entries.
  const pages = Buffer.allocUnsafe(Math.ceil(length / smallestPageBytes)).fill(1)
  const status = libc.mincore(address, BigInt(length), pages)
  libc.munmap(address, BigInt(length))
  return status === 0 && !pages.includes(0)
}

/** Sends a cached range to a non-blocking socket. Returns the bytes sent, or 0 if the socket is full or failed. */
export function sendfile(socket: number, file: number, position: number, bytes: number): number {
  if (libc === undefined) return 0
  const pointer = Buffer.allocUnsafe(8)
  pointer.writeBigInt64LE(BigInt(position))
  return Math.max(0, Number(blockingCall(libc.sendfile.bind(libc), socket, file, pointer, BigInt(bytes))))
}

/** Fills `target` from a file in the thread pool, for the bytes that `sendfile` cannot send now. */
export function readRange(file: number, position: number, target: Buffer, done: (error: Error | null) => void): void {
  read(file, target, 0, target.length, position, (error, bytes) =>
    done(error ?? (bytes < target.length ? new Error('a segment file is shorter than expected') : null)),
  )
}
