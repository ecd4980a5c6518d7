/** The rules for TCP ports that differ between systems. */
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isLinux, isWindows } from './system.ts'

/**
 * Whether another program serves a port that this process was able to bind. macOS and Windows let a socket bind one
 * address while another program, such as Docker, listens on all addresses. The new socket would take over its clients.
 */
export function isServedByWildcard(host: string, port: number): Promise<boolean> {
  if (isLinux || port === 0) return Promise.resolve(false)
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: 500 })
    const end = (isServed: boolean): void => {
      socket.destroy()
      resolve(isServed)
    }
    socket.once('connect', () => end(true))
    socket.once('timeout', () => end(false))
    socket.once('error', () => end(false))
  })
}

/** The folder of this user's port reservations. It ignores TMPDIR, because ports belong to the whole machine. */
export const portFolder = isWindows ? join(tmpdir(), 'samsa-ports') : `/tmp/.samsa-ports-${process.getuid?.()}`

/** Explains why binding a port fails with EACCES. */
export const deniedPortReason = isWindows
  ? 'Windows has reserved it ("netsh interface ipv4 show excludedportrange tcp" lists such ports)'
  : 'ports below 1024 need special permissions'
