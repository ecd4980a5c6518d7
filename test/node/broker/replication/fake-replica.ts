/** A replica without a log or a core, for tests of the replication service. */
import { release, retain, takeBuffer } from '../../../../lib/common/buffer-pool.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'

/** The size of each batch, which is large enough for the buffer pool. */
export const batchBytes = 16_384

/** The position of a follower that has all records below `fetchOffset`, and knows the leader's initial offsets. */
export const at = (fetchOffset, fields = {}) => ({
  ...{ leaderEpoch: 1, partitionEpoch: 1, fetchOffset, lastFetchedEpoch: 1, heldEndOffset: fetchOffset },
  ...{ highWatermark: 0, logStartOffset: 0, ...fields },
})

/** Returns the number of references to a pooled buffer, which is released afterwards. */
export function drainReferences(buffer): number {
  for (let count = 0; ; count++) {
    try {
      release(buffer)
    } catch {
      return count
    }
  }
}

/** A replica whose batches have one record each. Disk reads stay in flight until the test settles them. */
export class FakeReplica {
  readonly topicName = 'orders'
  readonly topicPartition
  readonly state = { highWatermark: 0, log: { logStartOffset: 0, storedEndOffset: 0 } }
  readonly batches = []
  readonly reads = []
  readonly applied = []
  /** The position that the follower has last reported. */
  reported = undefined
  isCached = true
  allowsStreams = true
  acceptsPushes = true
  /** Fields that override the default fields of each response. */
  result = {}
  /** The result of `nextFetch`. */
  next = undefined

  constructor(partition = 0, records = 0) {
    this.topicPartition = { topicId: 'AAAAAAAAAAAAAAAAAAAAAg', partition }
    while (this.batches.length < records) this.store()
  }

  store() {
    const batch = takeBuffer(batchBytes)
    tinyBatch({ base: this.state.log.storedEndOffset++, epoch: 1, payload: new Uint8Array(batchBytes - 61) }).copy(
      batch,
    )
    this.batches.push(batch)
    return batch
  }

  updateFollower = (_from, _brokerEpoch, position) => void (this.reported = position)
  mayStream = () => this.allowsStreams
  followerHolds = () => undefined
  maxBytesFrom = () => Infinity
  nextFetch = () => this.next
  applyResponse = ({ result }) => void this.applied.push(result.endOffset)

  pendingResponse(_from, _brokerEpoch, position) {
    const { highWatermark, log } = this.state
    const result = {
      kind: 'records',
      endOffset: log.storedEndOffset,
      highWatermark,
      logStartOffset: log.logStartOffset,
    }
    const isKnown = position.highWatermark >= highWatermark && position.logStartOffset >= log.logStartOffset
    const hasNews = !isKnown || position.fetchOffset < log.storedEndOffset || 'kind' in this.result
    return hasNews ? { ...result, ...this.result } : undefined
  }

  readCached(from, limits) {
    return this.isCached ? this.slice(from, limits) : undefined
  }

  read(from, limits) {
    return new Promise((resolve, reject) =>
      this.reads.push({ finish: (slice = this.slice(from, limits)) => resolve(slice), reject }),
    )
  }

  slice(from, { maxBytes, endOffset, atLeastOne }) {
    const count = Math.max(Math.floor(maxBytes / batchBytes), atLeastOne ? 1 : 0)
    const batches = this.batches.slice(from, Math.min(endOffset, from + count))
    batches.forEach(retain)
    return { batches, sizeBytes: batches.length * batchBytes, nextOffset: from + batches.length }
  }
}
