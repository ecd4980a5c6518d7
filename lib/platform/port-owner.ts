/** Finds the process that uses a TCP port, for error messages. */
import { readdir, readFile, readlink } from 'node:fs/promises'

/** TCP_LISTEN in /proc/net/tcp. */
const listening = '0A'

/** A process that listens on a port. */
export interface PortOwner {
  readonly pid: number
  /** The start of its command line. */
  readonly command: string
}

/**
 * Looks up the owner of a port in /proc. Returns undefined on systems other than Linux, or without permission to see
 * the process.
 */
export async function ownerOfPort(port: number): Promise<PortOwner | undefined> {
  try {
    const inodes = new Set<string>()
    for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
      const text = await readFile(table, 'latin1').catch(() => '')
      for (const line of text.split('\n').slice(1)) {
        const [, local, , state, , , , , , inode] = line.trim().split(/\s+/)
        if (state === listening && inode !== undefined && Number.parseInt(local?.split(':')[1] ?? '', 16) === port)
          inodes.add(`socket:[${inode}]`)
      }
    }
    return inodes.size === 0 ? undefined : await holderOf(inodes)
  } catch {
    // Ignore the error, so that it does not hide the bind error that the caller is reporting.
    return undefined
  }
}

async function holderOf(inodes: ReadonlySet<string>): Promise<PortOwner | undefined> {
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid)) continue
    const handles = await readdir(`/proc/${pid}/fd`).catch(() => [])
    for (const handle of handles) {
      const target = await readlink(`/proc/${pid}/fd/${handle}`).catch(() => '')
      if (!inodes.has(target)) continue
      const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
      return { pid: Number(pid), command: command.replaceAll('\0', ' ').trim().slice(0, 80) }
    }
  }
  return undefined
}
