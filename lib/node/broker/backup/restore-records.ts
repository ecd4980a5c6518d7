/** Appends the batches of a backup at their original offsets, which leaves gaps as compaction does. */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import type { Offset } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { buildMarker } from '../../../common/transaction-marker.ts'
import { splitBatches } from '../../../protocol/records/split.ts'
import type { LogStore } from '../../../../storage/types.ts'
import { raiseLogStart } from '../fetch/offsets.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import { batchFault, sizeOf } from '../replication/follower-append.ts'
import type { RestoreRequest } from '../types.ts'

interface RestoreDeps {
  readonly replicas: LocalReplicas
  readonly logs: Pick<LogStore, 'state'>
}

/** Offsets must stay far below 2^53, so that later appends still get exact numbers. */
const maxOffset = 2 ** 50
const { control, transactional } = recordBatch.batchFlags

/** Returns the log end offset once it is replicated. Throws ApiError. */
export async function restoreRecords({ replicas, logs }: RestoreDeps, request: RestoreRequest): Promise<Offset> {
  const received = validBatches(request)
  await replicas.opened(request)
  const partition = replicas.find(request, 'leader')
  if (typeof partition === 'string') throw new ApiError(partition)
  throwUnlessNone(logs.state === 'open' ? partition.servingError('leader', 'acksAll') : 'KAFKA_STORAGE_ERROR')
  const { log, leaderEpoch, config, name, replica } = partition
  // The error is retriable, because the config may not have reached this broker yet.
  if (config.restoreId !== request.restoreId || replica === undefined)
    throw new ApiError('LEADER_NOT_AVAILABLE', `${name} is not reserved for this restore`)
  if (log.logEndOffset < request.previousEndOffset)
    throw new ApiError('OFFSET_OUT_OF_RANGE', `${name} has lost restored records from offset ${log.logEndOffset} on`)
  const batches = received.filter((batch) => recordBatch.nextOffset(batch) > log.logEndOffset)
  if (batches[0] !== undefined && recordBatch.baseOffset(batches[0]) < log.logEndOffset)
    throw new ApiError('OFFSET_OUT_OF_RANGE', `${name} ends at offset ${log.logEndOffset}, which is inside a batch`)
  const last = batches.at(-1)
  const recordsEnd = last === undefined ? log.logEndOffset : recordBatch.nextOffset(last)
  if (recordsEnd < request.endOffset) {
    // Extend the log to `endOffset` with a transaction marker. All clients skip a marker at the end of a log, whereas
    // some would keep fetching an empty batch. It has no timestamp, so lookups by time and retention ignore it.
    const marker = buildMarker({ producerId: -1, producerEpoch: -1, coordinatorEpoch: 0, outcome: 'commit' }, -1)
    recordBatch.setBaseOffset(marker, request.endOffset - 1)
    batches.push(marker)
  }
  for (const batch of batches) recordBatch.setPartitionLeaderEpoch(batch, leaderEpoch)
  const endOffset = Math.max(recordsEnd, request.endOffset)
  if (batches.length > 0) throwUnlessNone(await replica.writes.append(batches, endOffset, sizeOf(batches)))
  throwUnlessNone(await partition.replicated(endOffset, leaderEpoch, request.timeoutMs))
  if (request.startOffset > 0) {
    throwUnlessNone(partition.servingError('leader', 'now', leaderEpoch))
    throwUnlessNone((await raiseLogStart(partition, request.startOffset, request.timeoutMs)).error)
  }
  return endOffset
}

function throwUnlessNone(error: ErrorName): void {
  if (error !== 'NONE') throw new ApiError(error)
}

/** Validates the batches as a follower does. The original cluster has already validated the records in them. */
function validBatches(request: RestoreRequest): readonly Buffer[] {
  const { batches, trailingBytes } = splitBatches(request.batches)
  if (trailingBytes > 0 || batches.some(({ length }) => length < recordBatch.batchHeaderBytes))
    throw new ApiError('INVALID_RECORD', 'a batch is incomplete')
  let end = 0
  for (const batch of batches) {
    const header = recordBatch.readHeader(batch)
    const fault = batchFault(batch, header)
    if (fault !== undefined) throw new ApiError('INVALID_RECORD', fault)
    if (header.baseOffset < end) throw new ApiError('INVALID_RECORD', 'the offsets of the batches do not increase')
    if (header.producerId !== -1 || (header.attributes & (control | transactional)) !== 0)
      throw new ApiError('INVALID_RECORD', 'a restored batch must not belong to a producer or a transaction')
    if (!Number.isSafeInteger(header.maxTimestamp) || header.maxTimestamp < -1)
      throw new ApiError('INVALID_RECORD', `the batch at offset ${header.baseOffset} has an invalid timestamp`)
    end = header.nextOffset
  }
  if (Math.max(end, request.endOffset) > maxOffset)
    throw new ApiError('INVALID_RECORD', `offsets above ${maxOffset} cannot be restored`)
  return batches
}
