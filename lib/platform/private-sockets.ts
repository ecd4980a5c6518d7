/**
 * Named local sockets that only this user can use: Unix sockets in a private directory, or named pipes on Windows.
 * Other users can open a named pipe only for reading, so its server must not write before it has read a request.
 */
import { lstatSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { isWindows } from './system.ts'

/**
 * Returns the directory that has an entry for each socket. It does not depend on TMPDIR, which differs between shells
 * and can exceed the 104 bytes that macOS allows for the path of a socket.
 */
function socketDirectory(): string {
  return isWindows ? join(userInfo().homedir, 'AppData', 'Local', 'samsa') : `/tmp/samsa-${process.getuid?.()}`
}

/** Whether the directory exists, and no other user could have created or changed it. */
function isPrivate(directory: string): boolean {
  const stats = lstatSync(directory, { throwIfNoEntry: false })
  if (stats?.isDirectory() !== true) return false
  return isWindows || (stats.uid === process.getuid?.() && (stats.mode & 0o077) === 0)
}

/** Returns the address to connect to, or undefined if this user has no sockets. */
export function socketAddress(name: string): string | undefined {
  if (isWindows) return `\\\\.\\pipe\\samsa-${name}`
  return isPrivate(socketDirectory()) ? join(socketDirectory(), name) : undefined
}

/** Adds a socket to the list, and returns the address to listen on. Throws if there is no private directory. */
export function registerSocket(name: string): string {
  const directory = socketDirectory()
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const address = socketAddress(name)
  if (address === undefined) throw new Error(`${directory} must be a directory that only this user can access`)
  // Named pipes cannot be listed reliably, so an empty file stands for each one.
  if (isWindows) writeFileSync(join(directory, name), '')
  else unregisterSocket(name)
  return address
}

/** Removes a socket from the list. */
export function unregisterSocket(name: string): void {
  try {
    rmSync(join(socketDirectory(), name), { force: true })
  } catch {
    // A leftover entry is harmless, because nothing listens on it.
  }
}

/** Removes a socket in the background if nothing listens on it. */
export function unregisterIfAbandoned(name: string): void {
  const address = socketAddress(name)
  if (address === undefined) return
  const socket = connect(address, () => socket.destroy()).unref()
  socket.on('error', ({ code }: NodeJS.ErrnoException) => {
    if (code === 'ECONNREFUSED' || code === 'ENOENT') unregisterSocket(name)
  })
}

/** Lists the names of this user's sockets, including the sockets of killed processes. */
export function socketNames(): readonly string[] {
  return isPrivate(socketDirectory()) ? readdirSync(socketDirectory()) : []
}
