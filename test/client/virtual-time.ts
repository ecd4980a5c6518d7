/** A virtual network for client tests, which is fast, and deterministic for a seed. */
import { type Address, formatAddress } from '../../lib/common/address.ts'
import { FrameSplitter } from '../../lib/common/frame-splitter.ts'
import type { Random } from '../../lib/common/deps.ts'
import type { Channel, ChannelListener, Connect } from '../../lib/client/deps.ts'
import { correlationIdOf } from '../../lib/protocol/frames.ts'
import type { VirtualClock } from '../support/clock.ts'
import { seeded } from '../support/seed.ts'

/** Reproducible randomness. */
export function randomOf(seed: number): Random {
  const { below } = seeded(seed)
  return { below, uuid: () => `u${below(0x7fffffff)}`.padEnd(22, 'A') }
}

/** The server's side of a connection. */
export interface ServerSide {
  send(bytes: Buffer): void
  close(error?: Error): void
}

/** Called with every request frame, without its length. */
export type Server = (frame: Buffer, connection: ServerSide) => void

/** Connections to addresses without a server are refused. */
export class VirtualNetwork {
  readonly #clock: VirtualClock
  readonly servers = new Map<string, Server | 'silent'>()
  /** Addresses that accept no more bytes: the server hangs and the socket buffers are full. */
  readonly full = new Set<string>()
  /** Addresses of all opened connections. */
  readonly opened: string[] = []
  /** Correlation ids of requests in order of arrival. */
  readonly arrived: number[] = []

  constructor(clock: VirtualClock) {
    this.#clock = clock
  }

  readonly connect: Connect = (address: Address, listener: ChannelListener): Channel => {
    const name = formatAddress(address)
    const splitter = new FrameSplitter(1 << 30)
    let open = true
    const close = (error?: Error): void => {
      if (!open) return
      open = false
      this.#clock.after(1, () => listener.onClose(error))
    }
    this.#clock.after(1, () => {
      const server = this.servers.get(name)
      if (server === undefined)
        return close(Object.assign(new Error(`connect ECONNREFUSED ${name}`), { code: 'ECONNREFUSED' }))
      if (server === 'silent') return
      this.opened.push(name)
      listener.onConnect()
    })
    const side: ServerSide = {
      send: (bytes) => void this.#clock.after(1, () => open && listener.onData(bytes)),
      close,
    }
    return {
      write: (pieces, sent) => {
        const bytes = Buffer.concat(pieces)
        this.#clock.after(1, () => {
          if (this.full.has(name)) return
          sent?.()
          const server = this.servers.get(name)
          if (!open || typeof server !== 'function') return
          for (const frame of splitter.push(bytes)) {
            this.arrived.push(correlationIdOf(frame.subarray(4)))
            server(frame, side)
          }
        })
      },
      close: () => close(),
    }
  }
}
