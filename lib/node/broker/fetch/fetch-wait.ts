/** A Fetch that waits for records. It costs nothing until one of its partitions changes. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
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

/** Waits up to `waitMs` until the partitions have received another `missingBytes`. */
export function waitForBytes(
  clock: Clock,
  partitions: readonly Waitable[],
  committedOnly: boolean,
  missingBytes: number,
  waitMs: Millis,
  abandoned: AbortSignal,
): Promise<WaitEnd> {
  return new Promise((resolve) => {
    if (abandoned.aborted) resolve('abandoned')
    // A partition may have changed between the pass and now, when no listener was registered.
    else if (partitions.some((waitable) => endOf(waitable, committedOnly) !== waitable.endOffset)) resolve('changed')
    else new FetchWait(partitions, committedOnly, missingBytes, abandoned, resolve).start(clock, waitMs)
  })
}

function endOf({ partition }: Waitable, committedOnly: boolean): number {
  return committedOnly ? partition.lastStableOffset : partition.highWatermark
}

class FetchWait {
  readonly #watched: PartitionWait[]
  readonly #abandoned: AbortSignal
  readonly #resolve: (end: WaitEnd) => void
  readonly #onAbandoned = (): void => this.end('abandoned')
  #missingBytes: number
  #gained = false
  #timer: Timer | undefined
  #ended = false

  constructor(
    partitions: readonly Waitable[],
    committedOnly: boolean,
    missingBytes: number,
    abandoned: AbortSignal,
    resolve: (end: WaitEnd) => void,
  ) {
    this.#missingBytes = missingBytes
    this.#abandoned = abandoned
    this.#resolve = resolve
    this.#watched = partitions.map((waitable) => new PartitionWait(this, waitable, committedOnly))
  }

  start(clock: Clock, waitMs: Millis): void {
    for (const partitionWait of this.#watched) partitionWait.start()
    this.#abandoned.addEventListener('abort', this.#onAbandoned)
    this.#timer = clock.after(waitMs, () => this.end(this.#gained ? 'expired' : 'expiredUnchanged'))
  }

  gain(bytes: number): void {
    this.#gained = true
    this.#missingBytes -= bytes
    if (this.#missingBytes <= 0) this.end('filled')
  }

  end(end: WaitEnd): void {
    if (this.#ended) return
    this.#ended = true
    this.#timer?.cancel()
    this.#abandoned.removeEventListener('abort', this.#onAbandoned)
    for (const partitionWait of this.#watched) partitionWait.stop()
    this.#resolve(end)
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
