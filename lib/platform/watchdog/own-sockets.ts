/** Finds the sockets of this process in /proc, so that the event loop does not have to track them. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

/** A TCP socket. TLS makes no difference at this level. */
export interface OwnSocket {
  readonly descriptor: number
  readonly isListener: boolean
}

const listenState = '0A'

/** Returns the sockets with these local ports, in the order of their descriptors. */
export function socketsOnPorts(ports: readonly number[]): readonly OwnSocket[] {
  const states = new Map<string, string | undefined>()
  for (const table of ['/proc/self/net/tcp', '/proc/self/net/tcp6'].filter((path) => existsSync(path)))
    for (const line of readFileSync(table, 'latin1').split('\n')) {
      const { 1: local = '', 3: state, 9: inode = '' } = line.trim().split(/ +/)
      if (ports.includes(Number.parseInt(local.slice(-4), 16))) states.set(`socket:[${inode}]`, state)
    }
  return readdirSync('/proc/self/fd')
    .map(Number)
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
