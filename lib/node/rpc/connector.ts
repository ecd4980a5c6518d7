/**
 * Opens sockets to other nodes. The timeout of an attempt starts after the DNS lookup, which has the resolver's own
 * timeouts. It doubles after each attempt that has timed out, so that slow links work without delaying fast ones.
 */
import { isIP, type LookupFunction, type Socket } from 'node:net'
import { type Address, formatAddress } from '../../common/address.ts'
import { backoffMs } from '../../common/backoff.ts'
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import type { PeerLimits } from './deps.ts'
import { HostLookup } from './host-lookup.ts'
import type { PeerTransport } from './transport.ts'
import type { DisconnectCause } from './types.ts'

/** The maximum number of addresses whose timeouts are counted. */
const maxAddresses = 1000

/** An attempt to connect, which lasts until the other node has responded. */
export interface ConnectAttempt {
  readonly socket: Socket
  /** Ends the attempt and its timeout. Must be called exactly once. */
  finish(outcome: 'succeeded' | 'failed'): void
}

/** Options of one attempt. */
export interface AttemptOptions {
  /** Called when the attempt has timed out. The caller must close the socket. */
  readonly onTimeout: (reason: string) => void
  /** A fixed timeout, instead of the one that grows. */
  readonly timeoutMs?: Millis | undefined
}

/** Opens the outgoing sockets of a node. */
export class Connector {
  readonly #limits: PeerLimits
  readonly #transport: PeerTransport
  readonly #clock: Clock
  readonly #hosts: HostLookup
  /** The number of attempts to each address that have timed out since the last success. */
  readonly #timeouts = new Map<string, number>()

  constructor(limits: PeerLimits, transport: PeerTransport, clock: Clock) {
    this.#limits = limits
    this.#transport = transport
    this.#clock = clock
    this.#hosts = new HostLookup(clock)
  }

  /** Starts connecting. */
  connect(address: Address, { onTimeout, ...options }: AttemptOptions): ConnectAttempt {
    const key = formatAddress(address)
    const earlier = this.#timeouts.get(key) ?? 0
    const { connectTimeoutMs: firstMs, maxConnectTimeoutMs } = this.#limits
    const timeoutMs = options.timeoutMs ?? backoffMs(earlier + 1, firstMs, Math.max(firstMs, maxConnectTimeoutMs))
    let timer: Timer | undefined
    let isFinished = false
    const startTimer = (): void => {
      if (isFinished) return
      timer = this.#clock.after(timeoutMs, () => {
        if (this.#timeouts.size >= maxAddresses) this.#timeouts.clear()
        this.#timeouts.set(key, earlier + 1)
        onTimeout(`no response within ${timeoutMs} ms`)
      })
    }
    const socket = this.#transport.connect({
      ...address,
      noDelay: true,
      lookup: this.#lookupThen(startTimer),
      // If a host name has two addresses, each gets half of the timeout. The Node.js default of 250 ms is too short on
      // a busy machine.
      autoSelectFamilyAttemptTimeout: Math.ceil(timeoutMs / 2),
    })
    if (isIP(address.host) !== 0) startTimer()
    const finish = (outcome: 'succeeded' | 'failed'): void => {
      isFinished = true
      timer?.cancel()
      if (outcome === 'succeeded') this.#timeouts.delete(key)
      else this.#transport.failed(address)
    }
    return { socket, finish }
  }

  /** Returns the lookup function for a socket, which calls `resolved` when the addresses are known. */
  #lookupThen(resolved: () => void): LookupFunction {
    return (host, options, callback) =>
      void this.#hosts.addressesOf(host, options).then(
        (addresses) => {
          resolved()
          if (options.all === true) callback(null, [...addresses])
          else callback(null, addresses[0]?.address ?? '', addresses[0]?.family)
        },
        (error: NodeJS.ErrnoException) => callback(error, []),
      )
  }
}

/** Classifies a socket error. A host name may have further addresses in a family that this machine cannot use. */
export function causeOf(error: Error): DisconnectCause {
  const errors: readonly NodeJS.ErrnoException[] = error instanceof AggregateError ? error.errors : [error]
  const tried = errors.filter(({ code }) => code !== 'EADDRNOTAVAIL' && code !== 'EAFNOSUPPORT')
  return tried.length > 0 && tried.every(({ code }) => code === 'ECONNREFUSED') ? 'portClosed' : 'unknown'
}
