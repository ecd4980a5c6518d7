/** Logs why connections with other nodes fail, once for each address and reason. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import type { Ending } from './peer-connection.ts'
import { adviceFor } from './cluster-mismatch.ts'

/**
 * How long attempts to connect to an address must fail before that is a warning. Shorter outages are normal while nodes
 * start or restart.
 */
const warnAfterMs: Millis = 3000
/** The maximum number of addresses, and of reasons per address, that are remembered. */
const maxAddresses = 1000
const maxReasons = 100

interface FailingAddress {
  readonly nodeId: NodeId | undefined
  readonly sinceMs: Millis
  /** The levels and reasons that have been logged. */
  readonly logged: Set<string>
}

interface FailureFields {
  readonly address: string
  readonly reason: string
}

/** The log of failed connections. */
export class FailureLog {
  readonly #logger: Logger
  readonly #clock: Clock
  readonly #failing = new Map<string, FailingAddress>()

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger
    this.#clock = clock
  }

  /** Logs a failed attempt to connect. The node id is undefined or negative if only the address is known. */
  dialFailed(nodeId: NodeId | undefined, address: string, { reason, rejected }: Ending): void {
    const failing = this.#failingAddress(nodeId, address)
    const fields = { ...(nodeId === undefined ? {} : { peer: nodeId }), address, reason, ...adviceFor(rejected) }
    const isLasting = this.#clock.monotonic() - failing.sinceMs >= warnAfterMs
    // A node that is in its own bootstrap list connects to itself.
    if (rejected?.kind === 'self') this.#logOnce(failing, 'debug', fields, 'cannot connect to a peer')
    else if (rejected !== undefined) this.#logOnce(failing, 'warn', fields, 'peer handshake rejected')
    else this.#logOnce(failing, isLasting ? 'warn' : 'debug', fields, 'cannot connect to a peer')
  }

  /** Logs an accepted connection whose handshake has failed. Health checks and port scans are not warnings. */
  acceptFailed(address: string, { reason, rejected }: Ending): void {
    const failing = this.#failingAddress(undefined, address)
    if (rejected === undefined || rejected.kind === 'self')
      this.#logOnce(failing, 'debug', { address, reason }, 'cannot connect to a peer')
    else this.#logOnce(failing, 'warn', { address, reason, ...adviceFor(rejected) }, 'peer handshake rejected')
  }

  /** Forgets the failures of an address that has responded, so that its next outage is logged again. */
  reached(address: string): void {
    this.#failing.delete(address)
  }

  /** Clears the recorded failures of a node once it has connected again. */
  reconnected(nodeId: NodeId): void {
    for (const [address, failing] of this.#failing) if (failing.nodeId === nodeId) this.#failing.delete(address)
  }

  #failingAddress(nodeId: NodeId | undefined, address: string): FailingAddress {
    const known = this.#failing.get(address)
    if (this.#failing.size >= maxAddresses) this.#failing.clear()
    const { sinceMs = this.#clock.monotonic(), logged = new Set<string>() } = known ?? {}
    const failing = { nodeId: nodeId !== undefined && nodeId >= 0 ? nodeId : known?.nodeId, sinceMs, logged }
    this.#failing.set(address, failing)
    return failing
  }

  #logOnce({ logged }: FailingAddress, level: 'debug' | 'warn', fields: FailureFields, message: string): void {
    const key = `${level} ${fields.reason}`
    if (logged.has(key)) return
    if (logged.size >= maxReasons) logged.clear()
    logged.add(key)
    this.#logger[level](fields, message)
  }
}
