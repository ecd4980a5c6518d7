/** Finds the sockets of this process in /proc, so that the event loop does not have to track them. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

/** A TCP socket. TLS makes no difference at this level. */
export interface OwnSocket {
  readonly descriptor: number
  readonly isListener: boolean
}

const listenState = '0A'

/** The descriptor after the standard streams. */
export const firstFreeDescriptor = 3

/** Returns the sockets in the order of their descriptors. The standard streams are omitted. */
export function ownSockets(): readonly OwnSocket[] {
  const states = new Map<string, string | undefined>()
  for (const table of ['/proc/self/net/tcp', '/proc/self/net/tcp6'].filter((path) => existsSync(path)))
    for (const line of readFileSync(table, 'latin1').split('\n')) {
      const { 3: state, 9: inode = '' } = line.trim().split(/ +/)
      states.set(`socket:[${inode}]`, state)
    }
  return readdirSync('/proc/self/fd')
    .map(Number)
    .filter((descriptor) => descriptor >= firstFreeDescriptor)
    .sort((a, b) => a - b)
    .flatMap((descriptor) => {
      const state = states.get(targetOf(descriptor))
      return state === undefined ? [] : { descriptor, isListener: state === listenState }
    })
}

function targetOf(descriptor: number): string {
  try {
    return readlinkSync(`/proc/self/fd/${descriptor}`)
  } catch {
    // The listing includes its own descriptor, and the thread pool may have closed a file since.
    return ''
  }
}
