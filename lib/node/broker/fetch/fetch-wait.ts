/** A Fetch that waits for records. It costs nothing until one of its partitions changes. */
import { AssertionError } from '../../../common/assert.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import { Task } from '../../../io/pass.ts'
import type { Waitable } from './fetch-pass.ts'
import type { ReadListener } from './readers.ts'

/** The reason that a wait ended. */
export type WaitEnd =
  /** Enough bytes have arrived. */
  | 'filled'
  /** A partition changed in some other way, so it must be read again to see how much is available. */
  | 'changed'
  /** The wait timed out after some bytes had arrived. */
  | 'expired'
  /** The wait timed out and nothing had arrived. */
  | 'expiredUnchanged'
  /** The client has disconnected. */
  | 'abandoned'

/** A wait until the partitions have received another `missingBytes`. */
export interface WaitRequest {
  readonly partitions: readonly Waitable[]
  readonly committedOnly: boolean
  readonly missingBytes: number
  /** The time at which the wait expires, on the monotonic clock. */
  readonly deadline: Millis
  /** Called at the end of the pass in which the wait ends. */
  readonly done: (end: WaitEnd) => void
}

/** The waiting fetches of a broker. */
export class FetchWaits {
  readonly #clock: Clock
  readonly #byConnection = new WeakMap<AbortSignal, ConnectionWaits>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Starts a wait. `abandoned` is the abort signal of the client's connection, and also identifies that connection. */
  wait(request: WaitRequest, abandoned: AbortSignal, now: Millis): void {
    let connection = this.#byConnection.get(abandoned)
    if (connection === undefined)
      this.#byConnection.set(abandoned, (connection = new ConnectionWaits(this.#clock, abandoned)))
    const wait = new FetchWait(request, connection)
    if (connection.isAbandoned) return wait.end('abandoned')
    // A partition may have changed between the pass and now, when no listener was registered.
    for (const { partition, endOffset } of request.partitions)
      if ((request.committedOnly ? partition.lastStableOffset : partition.highWatermark) !== endOffset)
        return wait.end('changed')
    wait.start()
    connection.add(wait, now)
  }
}

/**
 * The waits of one connection. A consumer at the end of a log waits again after every batch, so its waits share one
 * abort listener, and one timer that keeps running between them.
 */
class ConnectionWaits {
  isAbandoned: boolean
  readonly #waits = new Set<FetchWait>()
  readonly #clock: Clock
  #timer: Timer | undefined
  #timerAt: Millis = Infinity

  constructor(clock: Clock, abandoned: AbortSignal) {
    this.#clock = clock
    this.isAbandoned = abandoned.aborted
    abandoned.addEventListener('abort', () => this.#abandon(), { once: true })
  }

  add(wait: FetchWait, now: Millis): void {
    this.#waits.add(wait)
    if (wait.deadline >= this.#timerAt) return
    this.#timer?.cancel()
    this.#timerAt = wait.deadline
    this.#timer = this.#clock.after(wait.deadline - now, () => this.#expire())
  }

  remove(wait: FetchWait, end: WaitEnd): void {
    this.#waits.delete(wait)
    if (end === 'filled' || this.#waits.size > 0) return
    this.#timer?.cancel()
    this.#timerAt = Infinity
  }

  #expire(): void {
    const now = Math.max(this.#timerAt, this.#clock.monotonic())
    this.#timerAt = Infinity
    for (const wait of [...this.#waits]) {
      if (wait.deadline <= now) wait.expire()
      else this.add(wait, now)
    }
  }

  #abandon(): void {
    this.isAbandoned = true
    this.#timer?.cancel()
    for (const wait of this.#waits) wait.end('abandoned')
  }
}

class FetchWait {
  readonly deadline: Millis
  readonly #request: WaitRequest
  readonly #connection: ConnectionWaits
  readonly #watched: PartitionWait[] = []
  #missingBytes: number
  #gained = false
  #ended = false

  constructor(request: WaitRequest, connection: ConnectionWaits) {
    this.deadline = request.deadline
    this.#request = request
    this.#connection = connection
    this.#missingBytes = request.missingBytes
  }

  start(): void {
    for (const waitable of this.#request.partitions) {
      const partitionWait = new PartitionWait(this, waitable, this.#request.committedOnly)
      this.#watched.push(partitionWait)
      partitionWait.start()
    }
  }

  gain(bytes: number): void {
    if (this.#ended) throw new AssertionError('a wait that has ended must not watch its partitions')
    this.#gained = true
    this.#missingBytes -= bytes
    if (this.#missingBytes <= 0) this.end('filled')
  }

  expire(): void {
    this.end(this.#gained ? 'expired' : 'expiredUnchanged')
  }

  end(end: WaitEnd): void {
    if (this.#ended) return
    this.#ended = true
    this.#connection.remove(this, end)
    for (const partitionWait of this.#watched) partitionWait.stop()
    // Defer the callback, because the partition is in the middle of a state change, and other partitions may change in
    // the same pass.
    new Task(() => this.#request.done(end)).schedule()
  }
}

/** Counts the new bytes in one partition, up to the space that is left for it in the response. */
class PartitionWait implements ReadListener {
  readonly committedOnly: boolean
  readonly #wait: FetchWait
  readonly #partition: Waitable['partition']
  #room: number

  constructor(wait: FetchWait, { partition, room }: Waitable, committedOnly: boolean) {
    this.#wait = wait
    this.#partition = partition
    this.#room = room
    this.committedOnly = committedOnly
  }

  start(): void {
    this.#partition.watch(this)
  }

  stop(): void {
    this.#partition.unwatch(this)
  }

  grown(bytes: number): void {
    const gained = Math.min(bytes, this.#room)
    this.#room -= gained
    this.#wait.gain(gained)
  }

  changed(): void {
    this.#wait.end('changed')
  }
}
