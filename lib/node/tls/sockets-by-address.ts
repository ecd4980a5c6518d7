/** Groups open connections by client address, so that a flood from one address does not lock out other clients. */
import type { Socket } from 'node:net'

/** A set of sockets, grouped by remote address. Closed sockets are removed automatically. */
export class SocketsByAddress {
  /** The sockets of each address, in the order of arrival. */
  readonly #groups = new Map<string, Set<Socket>>()

  add(socket: Socket): void {
    const address = addressOf(socket)
    const group = this.#groups.get(address)
    if (group === undefined) this.#groups.set(address, new Set([socket]))
    else group.add(socket)
    socket.once('close', () => this.delete(socket))
  }

  delete(socket: Socket): void {
    const address = addressOf(socket)
    const group = this.#groups.get(address)
    if (group?.delete(socket) === true && group.size === 0) this.#groups.delete(address)
  }

  /** Returns the oldest connection of the address that has the most connections. */
  oldestOfBusiestAddress(): Socket | undefined {
    let most: ReadonlySet<Socket> = new Set()
    for (const group of this.#groups.values()) if (group.size > most.size) most = group
    const [oldest] = most
    return oldest
  }

  /** Removes and returns the newest connection of the next address in round-robin order. */
  takeNewest(): Socket | undefined {
    const [next] = this.#groups
    if (next === undefined) return undefined
    const [address, group] = next
    const newest = [...group].at(-1)
    this.#groups.delete(address)
    if (newest !== undefined) group.delete(newest)
    if (group.size > 0) this.#groups.set(address, group)
    return newest
  }
}

/** Node.js caches the address, so it is still available after the socket has closed. */
const addressOf = (socket: Socket): string => socket.remoteAddress ?? ''
