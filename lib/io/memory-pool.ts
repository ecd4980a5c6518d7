/**
 * A share of a node's memory that clients compete for. Two rules ensure that every live client progresses:
 *
 * - Reservations are granted in order of arrival while the pool is not full. The last one may exceed the limit, so no
 *   reservation is too large (as in KIP-72). An express queue takes turns with the normal one.
 * - While the pool is full, a client that holds memory must transfer data, or it is evicted.
 */
import { assert, AssertionError } from '../common/assert.ts'
import type { Clock, Timer } from '../common/deps.ts'
import type { Millis } from '../common/ids.ts'
import { Task } from './pass.ts'

/** The client on whose behalf memory is held. */
export interface MemoryHolder {
  /** Returns the bytes that the client has transferred so far, or undefined while the client waits for the node. */
  progress(): number | undefined
  /** Makes the holder release its memory, usually by closing its connection. It must not throw. */
  evict(): void
}

/** The default of `samsa.connection.stall.timeout.ms`. */
export const defaultStallMs: Millis = 3000
/** A client that transfers less than this during the stall timeout is stalled. */
const minProgressBytes = 4096
const checksPerTimeout = 6

/** The memory of one holder. Only its pool changes the fields. */
export class MemoryAccount {
  readonly holder: MemoryHolder
  bytes = 0
  /** The holder's progress when it last advanced, and the number of checks since then. */
  progress: number | undefined
  stalledChecks = 0

  constructor(holder: MemoryHolder) {
    this.holder = holder
  }
}

/** The accounts of one share. */
export class MemoryPool {
  readonly limitBytes: number
  /** The sum of all accounts. Invariant: 0 once all connections are closed. */
  usedBytes = 0
  evictions = 0
  readonly #clock: Clock
  readonly #stallMs: Millis
  readonly #holding = new Set<MemoryAccount>()
  readonly #queues = { normal: new Map<MemoryAccount, () => void>(), express: new Map<MemoryAccount, () => void>() }
  #wasExpress = false
  /** Memory may be released in the middle of a state change, so waiting holders continue at the end of the pass. */
  readonly #grant = new Task(this.#grantWaiting.bind(this))
  #check: Timer | undefined

  /** `clock` should count only the time in which the process ran. */
  constructor(limitBytes: number, clock: Clock, stallMs = defaultStallMs) {
    this.limitBytes = limitBytes
    this.#clock = clock
    this.#stallMs = stallMs
  }

  get waitingCount(): number {
    return this.#queues.normal.size + this.#queues.express.size
  }

  /** Whether a new reservation may be made now. Otherwise it must `wait`. */
  get hasRoom(): boolean {
    return this.usedBytes < this.limitBytes && this.waitingCount === 0
  }

  /** Sets the memory that an account holds. */
  set(account: MemoryAccount, bytes: number): void {
    if (bytes === account.bytes) return
    if (!(bytes >= 0)) throw new AssertionError('an account must not release more memory than it holds')
    this.usedBytes += bytes - account.bytes
    account.bytes = bytes
    if (bytes > 0) this.#holding.add(account)
    else {
      this.#holding.delete(account)
      account.progress = undefined
    }
    if (this.usedBytes >= this.limitBytes) this.#scheduleCheck()
    else if (this.waitingCount > 0) this.#grant.schedule()
  }

  /** Queues an account while the pool has no room. In its turn, `reserve` must call `set`, and must not throw. */
  wait(account: MemoryAccount, reserve: () => void, queue: 'normal' | 'express' = 'normal'): void {
    assert(!this.hasRoom, 'an account must not wait while there is room, because nothing would wake it')
    this.#queues[queue].set(account, reserve)
  }

  /** Removes an account from the queue. */
  cancel(account: MemoryAccount): void {
    this.#queues.normal.delete(account)
    this.#queues.express.delete(account)
  }

  #grantWaiting(): void {
    const { normal, express } = this.#queues
    while (this.usedBytes < this.limitBytes) {
      this.#wasExpress = normal.size === 0 || (express.size > 0 && !this.#wasExpress)
      const [next] = this.#wasExpress ? express : normal
      if (next === undefined) return
      const [account, reserve] = next
      this.cancel(account)
      reserve()
    }
  }

  #scheduleCheck(): void {
    this.#check ??= this.#clock.after(this.#stallMs / checksPerTimeout, () => {
      this.#check = undefined
      this.#evictStalled()
      if (!this.hasRoom) this.#scheduleCheck()
    })
  }

  #evictStalled(): void {
    for (const account of [...this.#holding]) {
      const progress = account.holder.progress()
      if (progress === undefined || progress >= (account.progress ?? -Infinity) + minProgressBytes) {
        account.progress = progress
        account.stalledChecks = 0
      } else if (++account.stalledChecks >= checksPerTimeout) {
        account.progress = undefined
        this.evictions++
        account.holder.evict()
      }
    }
  }
}
