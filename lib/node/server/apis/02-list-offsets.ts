/**
 * ListOffsets (2), versions 1–11.
 *
 * Timestamp -1 finds the latest offset, and -2 the earliest. Negative timestamps that the request's version does not
 * define get UNSUPPORTED_VERSION. Until a new leader knows its high watermark, it returns OFFSET_NOT_AVAILABLE
 * (KIP-207), or LEADER_NOT_AVAILABLE before v5. Only the leader serves the request, except for debugging clients
 * (replica id -2). A partition that is listed twice gets a single INVALID_REQUEST.
 *
 * Unlike in Kafka, a former leader asks its successor for the earliest or latest offset, if the client names no epoch.
 *
 * v7: timestamp -3 finds the record with the highest timestamp (KIP-734).
 * v8: timestamp -4 finds the earliest local offset.
 * v9: timestamp -5 finds the latest tiered offset.
 * v11: timestamp -6 finds the earliest offset that is pending upload.
 */
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import { repeatedIn } from '../../../common/lists.ts'
import type { OffsetResult } from '../../broker/types.ts'
import { listOffsets } from '../../../protocol/schemas/02-list-offsets.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { findPartition, findTopic } from './shared/topics.ts'
import { respondInSlices } from './shared/in-slices.ts'
import { searchBytes, specialTimestamps } from '../../broker/fetch/offsets.ts'

/** The first version that supports each special timestamp, indexed by the negated timestamp. */
const sinceVersion: readonly number[] = [0, 1, 1, 7, 8, 9, 11]

/** Isolation levels by their code in the protocol. */
const isolationLevels = ['readUncommitted', 'readCommitted'] as const

/** The replica id that Kafka's debugging tools use to query any replica. */
const debuggingReplicaId = -2

/** First version with OFFSET_NOT_AVAILABLE. */
const firstVersionWithOffsetNotAvailable = 5

function readsRecords({ timestamp }: { readonly timestamp: number }): boolean {
  return timestamp !== specialTimestamps.earliest && timestamp !== specialTimestamps.latest
}

export function listOffsetsApi({ broker, quorum, turns, lookUpAtSuccessor }: Services): ApiHandler {
  return defineApi({
    schema: listOffsets,
    async handle(request, context) {
      const isolation = isolationLevels[request.isolationLevel]
      if (isolation === undefined) throw new ApiError('UNKNOWN_SERVER_ERROR')
      const fromFollower = request.replicaId === debuggingReplicaId
      if (request.topics.some(({ partitions }) => partitions.some(readsRecords)))
        await context.memory?.reserve(searchBytes)
      const responses = await respondInSlices(turns, listOffsets, request.topics, ({ name, partitions }) => {
        const topic = findTopic(quorum.image, { name, topicId: '' }, false, context, 'describe')
        const repeated = repeatedIn(partitions.map(({ partitionIndex }) => partitionIndex))
        const others = partitions.filter(({ partitionIndex }) => !repeated.has(partitionIndex))
        const respond = async (partition: number | (typeof others)[number]) => {
          if (typeof partition === 'number') return failure(partition, 'INVALID_REQUEST')
          const { partitionIndex, currentLeaderEpoch, timestamp } = partition
          const { error } = findPartition(topic, partitionIndex)
          if (topic.found === undefined || error !== 'NONE') return failure(partitionIndex, error)
          if (timestamp < 0 && !(context.apiVersion >= (sinceVersion[-timestamp] ?? Infinity)))
            return failure(partitionIndex, 'UNSUPPORTED_VERSION')
          const topicPartition = { topicId: topic.found.topicId, partition: partitionIndex }
          const result = await broker.listOffset(
            topicPartition,
            timestamp,
            currentLeaderEpoch,
            isolation,
            fromFollower,
            context.signal,
          )
          const hasMoved = result.error === 'NOT_LEADER_OR_FOLLOWER' && currentLeaderEpoch === -1 && !fromFollower
          const relayed =
            hasMoved && !readsRecords(partition)
              ? await lookUpAtSuccessor?.({ ...topicPartition, timestamp, isolation })
              : undefined
          return partitionResponse(partitionIndex, relayed ?? result, context.apiVersion)
        }
        return { partitions: [...repeated, ...others], respond }
      })
      return { topics: request.topics.map(({ name }, index) => ({ name, partitions: responses[index] ?? [] })) }
    },
    errorResponse(request, error) {
      return {
        topics: request.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => failure(partitionIndex, error)),
        })),
      }
    },
  })
}

function partitionResponse(
  partitionIndex: number,
  { error, timestamp, offset, leaderEpoch }: OffsetResult,
  apiVersion: number,
) {
  const isTooNew = error === 'OFFSET_NOT_AVAILABLE' && apiVersion < firstVersionWithOffsetNotAvailable
  return {
    partitionIndex,
    errorCode: errorCode(isTooNew ? 'LEADER_NOT_AVAILABLE' : error),
    timestamp,
    offset,
    leaderEpoch,
  }
}

function failure(partitionIndex: number, error: ErrorName) {
  return { partitionIndex, errorCode: errorCode(error), timestamp: -1, offset: -1, leaderEpoch: -1 }
}
