/**
 * Tracks the leader epochs of the records read from a partition. If two logs have the same epoch at an offset, they are
 * identical up to that offset, so the epochs show which of these records a new leader has (KIP-320).
 */
import { type LeaderEpoch, type Offset, type TopicId, zeroUuid } from '../../common/ids.ts'

/** The largest epoch in the leader's log that does not exceed the requested one, and its exclusive end offset. */
export interface EpochEnd {
  readonly epoch: LeaderEpoch
  readonly endOffset: Offset
}

interface Run {
  readonly epoch: LeaderEpoch
  readonly from: Offset
}

/** Maximum number of epochs to track. The oldest are evicted first. */
const maxRuns = 100

/** The leader epochs of one contiguous range of offsets. */
export class LeaderEpochs {
  /** The id of the topic that the records came from, or the zero UUID if it is unknown. */
  topicId: TopicId = zeroUuid
  /** Runs in offset order. Each run ends where the next one starts. */
  #runs: Run[] = []
  #end: Offset = -1

  /**
   * Creates the history for a committed offset. `epoch` belongs to the preceding record, and is -1 if it is unknown.
   */
  static committed(offset: Offset, epoch: LeaderEpoch, topicId: TopicId = zeroUuid): LeaderEpochs {
    const epochs = new LeaderEpochs()
    epochs.topicId = topicId
    if (epoch >= 0) epochs.add(epoch, offset - 1, offset)
    return epochs
  }

  /** The epoch of the record before `offset`; -1 if it is not known. */
  before(offset: Offset): LeaderEpoch {
    if (offset > this.#end) return -1
    for (let index = this.#runs.length - 1; index >= 0; index--) {
      const run = this.#runs[index] as Run
      if (run.from < offset) return run.epoch
    }
    return -1
  }

  /** Records that the range [from, to) was read in this epoch. A gap, as after a seek, discards the earlier history. */
  add(epoch: LeaderEpoch, from: Offset, to: Offset): void {
    if (from < this.#end) this.cut(from)
    if (from !== this.#end) this.#runs = []
    this.#end = to
    if (this.#runs.at(-1)?.epoch === epoch) return
    this.#runs.push({ epoch, from })
    if (this.#runs.length > maxRuns) this.#runs.shift()
  }

  /** Discards the history at and after `offset`. */
  cut(offset: Offset): void {
    this.#runs = this.#runs.filter(({ from }) => from < offset)
    this.#end = Math.min(this.#end, offset)
  }

  /**
   * Returns the highest offset, at most `offset`, up to which the leader's log may match the records that were read.
   * `end` is the leader's response for the epoch `before(offset)`.
   */
  sharedWith(end: EpochEnd, offset: Offset): Offset {
    const foreign = this.#runs.find(({ epoch }) => epoch > end.epoch)
    return Math.min(offset, end.endOffset, foreign?.from ?? Infinity)
  }
}
