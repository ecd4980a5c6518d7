/** Finds the partitions whose recent elections may have lost records. The times come from the metadata log. */
import type { Clock } from '../../../common/deps.ts'
import { type Millis, type Offset, partitionKey, type Timestamp } from '../../../common/ids.ts'
import type { Steps } from '../../../common/steps.ts'
import type { Turns } from '../../../io/turns.ts'
import { awaitsLossyElection, isLossyElection } from '../../metadata/record-loss.ts'
import type { Quorum } from '../../quorum/types.ts'

/** The time for which a loss is reported. */
const reportedMs: Millis = 24 * 3_600_000

/** A partition that may have lost acknowledged records. */
export interface PartitionLoss {
  readonly topic: string
  readonly partition: number
  readonly ageMs: Millis
}

interface LossDeps {
  readonly quorum: Pick<Quorum, 'image' | 'history'>
  readonly clock: Clock
  readonly turns: Turns
}

interface Candidate extends Omit<PartitionLoss, 'ageMs'> {
  readonly key: string
  /** Whether the election is still to come. */
  readonly isPending: boolean
}

/** The losses that one broker knows. It reads each entry of the log at most once, and only after a loss. */
export class RecentLosses {
  readonly #deps: LossDeps
  readonly #electedAt = new Map<string, Timestamp>()
  #readTo: Offset = 0
  #reading: Promise<void> | undefined

  constructor(deps: LossDeps) {
    this.#deps = deps
  }

  /** Returns the losses of the partitions that still exist. Throws StorageError. */
  async list(): Promise<readonly PartitionLoss[]> {
    const { clock, turns } = this.#deps
    const candidates = await turns.complete('recent losses', this.#candidates())
    if (candidates.length > 0) await (this.#reading ??= this.#readLog().finally(() => (this.#reading = undefined)))
    const now = clock.now()
    for (const [key, at] of this.#electedAt) if (now - at > reportedMs) this.#electedAt.delete(key)
    return candidates.flatMap(({ topic, partition, key, isPending }) => {
      const at = isPending ? now : this.#electedAt.get(key)
      return at === undefined ? [] : { topic, partition, ageMs: Math.max(0, Math.round(now - at)) }
    })
  }

  *#candidates(): Steps<readonly Candidate[]> {
    const candidates: Candidate[] = []
    for (const { topicId, name: topic, partitions } of this.#deps.quorum.image.topicsById.values()) {
      for (const image of partitions) {
        const [{ partition, lossEpoch }, isPending] = [image, awaitsLossyElection(image)]
        if (isPending || lossEpoch !== undefined)
          candidates.push({ topic, partition, key: partitionKey({ topicId, partition }), isPending })
      }
      yield
    }
    return candidates
  }

  async #readLog(): Promise<void> {
    for await (const { offset, timestamp, records } of this.#deps.quorum.history(this.#readTo)) {
      for (const record of records)
        if (record.type === 'partitionChange' && isLossyElection(record))
          this.#electedAt.set(partitionKey(record), timestamp)
      this.#readTo = offset + 1
    }
  }
}
