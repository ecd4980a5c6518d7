/** Serves Produce. Batches are validated and appended in call order, usually synchronously. Only the responses wait. */
import type { NodeId } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { LogStore } from '../../../../storage/types.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Partition } from '../partition.ts'
import type { TransactionJoins } from '../transactions/joins.ts'
import type { ProducePartition, ProduceRequest, ProduceResult } from '../types.ts'
import type { AppendPacer } from './append-pacer.ts'
import { singleBatch } from './batch-format.ts'
import { validateBatch } from './batch-validation.ts'
import { type BatchRejection, rejectBatch, rejectAtLog } from './batch-rejection.ts'
import { type Append, isTransactionalBatch, produceInTransaction } from './transactional-produce.ts'

/** Dependencies of Produce. */
export interface ProduceDeps {
  readonly nodeId: NodeId
  readonly replicas: LocalReplicas
  readonly logs: LogStore
  readonly clock: Clock
  readonly pacer: AppendPacer
  /** The maximum decompressed size of a batch's records, unless the topic's `max.message.bytes` is higher. */
  readonly maxSectionBytes: number
  readonly joins: TransactionJoins
}

/** Returns results in the order of the request's partitions. Rejects only on an internal bug. */
export async function produce(deps: ProduceDeps, request: ProduceRequest): Promise<ProduceResult[]> {
  const start: Append = (part, check) => deps.pacer.start(() => whenOpened(deps, request, part, check))
  if (!request.partitions.some((part) => isTransactionalBatch(part)))
    return await Promise.all(request.partitions.map((part) => start(part)))
  const rejectOne = (part: ProducePartition, rejection: BatchRejection): ProduceResult =>
    refused(part, rejection, undefined)
  const results = produceInTransaction(request, deps.joins, start, rejectOne)
  return 'refused' in results ? request.partitions.map((part) => rejectOne(part, results)) : await results
}

/** Appends once the log is open, which takes a moment for a newly created topic. Waiting requests keep their order. */
function whenOpened(
  deps: ProduceDeps,
  request: ProduceRequest,
  part: ProducePartition,
  check: Parameters<Append>[1],
): Promise<ProduceResult> {
  const partition = deps.replicas.get(part.topicPartition)
  if (partition?.isOpening !== true) return append(deps, request, part, check)
  return new Promise((resolve) => {
    partition.whenOpened(() => resolve(append(deps, request, part, check)))
  })
}

/**
 * Appends synchronously, and then waits as `acks` requires. The checks run in Kafka's order, so that a request with
 * several errors gets the same response as from Kafka. That is why the result of `find` is examined twice.
 */
async function append(
  deps: ProduceDeps,
  request: ProduceRequest,
  part: ProducePartition,
  check: Parameters<Append>[1],
): Promise<ProduceResult> {
  const { nodeId, replicas, logs, clock, maxSectionBytes } = deps
  const { acks } = request
  const partition = replicas.find(part.topicPartition, 'leader')
  if (partition === 'UNKNOWN_TOPIC_OR_PARTITION') return refused(part, rejectBatch(partition), undefined)
  const batch = singleBatch(part.records)
  if (!Buffer.isBuffer(batch)) return refused(part, batch, undefined)
  if (acks < -1 || acks > 1) return refused(part, rejectBatch('INVALID_REQUIRED_ACKS'), undefined)
  if (typeof partition === 'string') return refused(part, rejectBatch(partition), undefined)
  if (logs.state !== 'open') {
    const message = logs.state === 'full' ? `the disk of node ${nodeId} is full` : null
    return refused(part, rejectBatch('KAFKA_STORAGE_ERROR', message), partition)
  }
  // A node with a stalled disk gives up its leaderships, but cannot store the metadata that names the new leaders. It
  // therefore applies the stricter leadership check.
  const ackError = partition.servingError('leader', acks === -1 ? 'acksAll' : logs.isStalled ? 'wait' : 'now')
  if (ackError === 'NOT_ENOUGH_REPLICAS') return refused(part, rejectAtLog(ackError), partition)
  if (ackError !== 'NONE') return refused(part, rejectBatch(ackError), undefined)
  const valid = validateBatch(batch, partition.config, clock.now(), maxSectionBytes, partition.name)
  if (valid.refused !== undefined) return refused(part, valid, partition)
  const rejection = check?.()
  if (rejection !== undefined) return refused(part, rejection, partition)
  if (part.expectedOffset !== undefined && part.expectedOffset !== partition.log.logEndOffset)
    return refused(
      part,
      rejectBatch(
        'OFFSET_NOT_AVAILABLE',
        'another batch was appended first, so the log does not end at the expected offset',
      ),
      partition,
    )
  const appended = partition.append(valid.batch)
  if (appended.error !== 'NONE') return refused(part, rejectAtLog(appended.error), partition)
  const result: ProduceResult = {
    topicPartition: part.topicPartition,
    error: 'NONE',
    message: null,
    baseOffset: appended.baseOffset,
    logAppendTimeMs: appended.duplicateTimestamp === -1 ? valid.logAppendTimeMs : appended.duplicateTimestamp,
    logStartOffset: partition.log.logStartOffset,
    recordErrors: noErrors,
  }
  const stored = await partition.stored(appended)
  if (stored !== 'NONE') return refused(part, rejectBatch(stored), undefined)
  if (acks !== -1) return result
  const error = await partition.replicated(appended.endOffset, appended.leaderEpoch, request.timeoutMs)
  // The batch is in this log and may still be replicated, so the response includes its offset even with an error.
  return error === 'NONE' ? result : { ...result, error }
}

const noErrors: readonly never[] = []

function refused(part: ProducePartition, rejection: BatchRejection, partition: Partition | undefined): ProduceResult {
  return {
    topicPartition: part.topicPartition,
    error: rejection.refused,
    message: rejection.message,
    baseOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset: rejection.reachedLog && partition !== undefined ? partition.log.logStartOffset : -1,
    recordErrors: rejection.recordErrors,
  }
}
