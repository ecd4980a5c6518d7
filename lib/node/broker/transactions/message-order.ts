/**
 * Tells messages with markers that were overtaken: the sender has repeated one after it lost the connection, and then
 * the first copy arrives. By now the producer may be in its next transaction, which has the same epoch with older
 * clients, and the old markers would end it. Those of older coordinators are known by the coordinator epoch.
 */
import type { NodeId, Timestamp } from '../../../common/ids.ts'

/** Sent with each message. */
export interface MessageNumber {
  readonly sender: NodeId
  /** When the sender's process began to count. */
  readonly startedMs: Timestamp
  readonly number: number
}

/** Every restart of a broker adds a process. No message stays in flight while this many others send theirs. */
const maxProcesses = 1000

/** What a node has received from the others. */
export class MessageOrder {
  /** The newest number of each process. Those of dead ones stay: their last messages may still be on the way. */
  readonly #newest = new Map<string, number>()

  /** Whether no later message of the process has arrived. */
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
