/** The request with which a replica asks any other replica, leader or follower, for batches that it cannot read. */
import type { WantedRange } from '../../../../storage/corruption.ts'
import { isCorruption, type PartitionLog } from '../../../../storage/types.ts'
import { unpooled } from '../../../common/buffer-pool.ts'
import { isOtherHistory } from '../../../common/epoch-ids.ts'
import type { Offset } from '../../../common/ids.ts'
import { bool, message, sint32, sint64, text } from '../../../common/message.ts'
import { messageCodec } from '../../rpc/message-codec.ts'

/** A partition and a `WantedRange`. */
export const requestCodec = messageCodec(
  message({
    topicId: [1, text],
    partition: [2, sint32],
    from: [3, sint64],
    to: [4, sint64],
    epoch: [5, sint32],
    epochId: [6, sint64],
    previousEpoch: [7, sint32],
  }),
)

/** The batches are the attachments. `isSound` means that the sender's log is open, and has no known defect. */
export const responseCodec = messageCodec(message({ isSound: [1, bool] }))

/** Responses share a connection with heartbeats, so they are smaller than replication responses. */
const readBytes = 256 << 10
const readBatches = 1024

/** Returns the first intact batches of a range, provided that the log has the same history there as the requester's. */
export async function copiesIn(log: PartitionLog, wanted: WantedRange): Promise<readonly Buffer[]> {
  const end = Math.min(wanted.to, commonEnd(log, wanted))
  if (wanted.from >= end || wanted.from < log.logStartOffset) return []
  const batches = await readIntact(log, wanted.from, end)
  // The log may have been truncated during the read.
  return batches !== undefined && commonEnd(log, wanted) >= end ? batches : []
}

function commonEnd(log: PartitionLog, { from, epoch, epochId, previousEpoch }: WantedRange): Offset {
  const { epochs, storedEndOffset } = log
  const own = epochs.recordsEndFor(epoch, storedEndOffset)
  if (own?.epoch !== epoch || isOtherHistory(epochs.ids, epoch, epochId)) return -1
  const previousEnd = epochs.endOffsetFor(previousEpoch, storedEndOffset)?.endOffset ?? Infinity
  return previousEnd < from ? -1 : Math.min(own.endOffset, storedEndOffset)
}

/** Reads some batches into unpooled buffers. Returns undefined if the first one is corrupt. Throws StorageError. */
export async function readIntact(
  log: PartitionLog,
  from: Offset,
  endOffset: Offset,
): Promise<readonly Buffer[] | undefined> {
  // An unreadable sector fails a whole read, so the second attempt reads only one batch.
  for (const maxBytes of [readBytes, 0]) {
    try {
      const { batches } = await log.read(from, { maxBytes, maxStoredBatches: readBatches, endOffset, atLeastOne: true })
      return batches.map(unpooled)
    } catch (error) {
      if (!isCorruption(error)) throw error
    }
  }
  return undefined
}
