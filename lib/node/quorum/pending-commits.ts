/**
 * Tracks callers that wait for their entries to be committed. An entry is committed when the high watermark passes it
 * and it still has the epoch in which it was proposed.
 */
import type { Epoch, Offset } from '../../common/ids.ts'
import { LeadershipLostError } from './replica-types.ts'

interface Wait {
  readonly endOffset: Offset
  readonly epoch: Epoch
  resolve(): void
  reject(error: Error): void
}

/** The state of the log. */
export interface LogView {
  readonly highWatermark: Offset
  /** The epoch that this replica leads, if it does. */
  readonly leaderEpoch: Epoch | undefined
  epochAt(offset: Offset): Epoch
}

/** The pending commits of one replica. */
export class PendingCommits {
  #waits: Wait[] = []

  /** Resolves when everything below `endOffset` is committed, but perhaps not replayed yet. */
  committed(endOffset: Offset, epoch: Epoch, log: LogView): Promise<void> {
    return new Promise((resolve, reject) => {
      const wait = { endOffset, epoch, resolve, reject }
      if (!settled(wait, log)) this.#waits.push(wait)
    })
  }

  /** Resolves or rejects pending waits after a high watermark or leadership change. */
  update(log: LogView): void {
    if (this.#waits.length > 0) this.#waits = this.#waits.filter((wait) => !settled(wait, log))
  }

  /** Rejects all waits. */
  close(error: Error): void {
    for (const { reject } of this.#waits.splice(0)) reject(error)
  }
}

function settled({ endOffset, epoch, resolve, reject }: Wait, log: LogView): boolean {
  if (endOffset <= log.highWatermark && log.epochAt(endOffset - 1) === epoch) resolve()
  else if (log.leaderEpoch !== epoch)
    reject(
      new LeadershipLostError(
        `leadership of epoch ${epoch} ended before entry ${endOffset - 1} was known to be committed`,
      ),
    )
  else return false
  return true
}
