/**
 * Resolves the host names of other nodes. Every connection attempt asks the system's resolver, because addresses change
 * when containers restart. If the resolver is slow or unavailable, the attempt uses the previous result instead. An
 * outdated result is harmless, because the handshake verifies which node has been reached.
 */
import { lookup, type LookupAddress, type LookupOptions } from 'node:dns'
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'

/** How long an attempt waits for a new result if there is a previous one. */
const freshResultMs: Millis = 200
/** The maximum number of host names whose previous result is kept. */
const maxHosts = 1000

/** A DNS resolver that tolerates slow and failing name servers. */
export class HostLookup {
  readonly #clock: Clock
  readonly #previous = new Map<string, readonly LookupAddress[]>()
  /**
   * The lookups in progress. Connection attempts share them, because a lookup cannot be cancelled and occupies a thread
   * of the pool that also does file I/O.
   */
  readonly #running = new Map<string, Promise<readonly LookupAddress[]>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the addresses of the host. Rejects with the resolver's error. */
  addressesOf(host: string, options: LookupOptions): Promise<readonly LookupAddress[]> {
    const previous = this.#previous.get(host)
    const current = this.#running.get(host) ?? this.#start(host, options)
    if (previous === undefined) return current
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(freshResultMs, () => resolve(previous))
      void current
        .then(resolve, (error: NodeJS.ErrnoException) => (isUnknownHost(error) ? reject(error) : resolve(previous)))
        .finally(() => timer.cancel())
    })
  }

  #start(host: string, options: LookupOptions): Promise<readonly LookupAddress[]> {
    const running = new Promise<readonly LookupAddress[]>((resolve, reject) =>
      lookup(host, { ...options, all: true }, (error, addresses) => {
        if (error === null) {
          if (this.#previous.size >= maxHosts) this.#previous.clear()
          this.#previous.set(host, addresses)
          return resolve(addresses)
        }
        if (isUnknownHost(error)) this.#previous.delete(host)
        reject(error)
      }),
    ).finally(() => this.#running.delete(host))
    this.#running.set(host, running)
    return running
  }
}

/** Whether a name server has responded that the host does not exist, as opposed to not responding. */
function isUnknownHost({ code }: NodeJS.ErrnoException): boolean {
  return code === 'ENOTFOUND'
}
