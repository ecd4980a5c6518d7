/**
 * Detects marker messages that a later message has overtaken. This happens when the sender retries after losing its
 * connection, and the first copy arrives afterwards. By then the producer may be in its next transaction, which has the
 * same epoch for older clients, and the stale markers would end it. Markers from older coordinators are detected by the
 * coordinator epoch instead.
 */
import type { NodeId, Timestamp } from '../../../common/ids.ts'

/** The sequence number that is sent with each marker message. */
export interface MessageNumber {
  readonly sender: NodeId
  /** The start time of the sender's process, which identifies its sequence of numbers. */
  readonly startedMs: Timestamp
  readonly number: number
}

/**
 * The maximum number of tracked processes. Every broker restart adds one. The oldest can be dropped, because no message
 * stays in flight while this many other processes send messages.
 */
const maxProcesses = 1000

/** Tracks the latest message numbers that a node has received from other nodes. */
export class MessageOrder {
  /** The latest message number of each process. Dead processes are kept, since their messages may be in flight. */
  readonly #newest = new Map<string, number>()

  /** Records a marker message. Returns false if it is stale, because its sender's next message has already arrived. */
  accepts({ sender, startedMs, number }: MessageNumber): boolean {
    const origin = `${sender}/${startedMs}`
    if (number < (this.#newest.get(origin) ?? 0)) return false
    this.#newest.delete(origin)
    this.#newest.set(origin, number)
    const [leastRecent = origin] = this.#newest.keys()
    if (this.#newest.size > maxProcesses) this.#newest.delete(leastRecent)
    return true
  }
}
