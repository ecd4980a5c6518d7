/**
 * ShareFetch (78), versions 1–2 (KIP-932).
 *
 * Acknowledges records, and then acquires records from the partitions of the member's share session. `BatchSize` is
 * only a hint for how to cut the acquired ranges, and is ignored.
 *
 * v2: the record-limit acquire mode (KIP-1206), and the renewal of locks (KIP-1222).
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { type Millis, partitionKey, type TopicPartition } from '../../../common/ids.ts'
import { acquireModes, fetchConcurrency, shareSessionEpochs } from '../../../common/share-groups.ts'
import type { SessionResponse } from '../../broker/share/types.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { shareFetch } from '../../../protocol/schemas/78-share-fetch.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { accessError, byTopic, noLeader, sessionFailure, sessionRequestOf } from './shared/share-sessions.ts'
import { LeaderHints } from './shared/leader-hints.ts'
import { delay } from '../../../io/delay.ts'

type Response = ResponseInput<typeof shareFetch>
type PartitionResponse = Response['responses'][number]['partitions'][number]

/**
 * The time for which an outdated broker delays its errors. Java's consumer retries without a backoff, and asks the
 * broker with the fewest pending requests for metadata, which must not always be this one.
 */
const outdatedDelayMs: Millis = 100

export function shareFetchApi(services: Services): ApiHandler {
  const { broker, config } = services
  const brokerMaxBytes = Math.min(config['fetch.max.bytes'], config['samsa.fetch.response.bytes'])
  return defineApi({
    schema: shareFetch,
    waits: true,
    async handle(request, context) {
      const session = sessionRequestOf(services, request, context)
      validate(request)
      const added = request.topics.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex: partition }) => ({ topicId, partition })),
      )
      const result = await broker.share.fetch(
        {
          ...session,
          added,
          forgotten: request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
            partitions.map((partition) => ({ topicId, partition })),
          ),
          accessError: (topicPartition) => {
            const error = accessError(services, topicPartition, context)
            if (error === 'NONE' && context.client !== undefined)
              services.topicUse.record(context.client, topicPartition.topicId, 'read')
            return error
          },
          maxWaitMs: request.maxWaitMs,
          minBytes: request.minBytes,
          maxBytes: Math.min(request.maxBytes, brokerMaxBytes, context.usage?.fetchBytes ?? Infinity),
          maxRecords: request.maxRecords,
          memory: context.memory,
          isExact: request.shareAcquireMode === acquireModes.recordLimit,
          concurrency:
            (['shared', 'alone'] as const).find((name) => fetchConcurrency[name] === request.concurrency) ?? 'unknown',
        },
        context.signal,
      )
      context.releaseWhenSent?.(result.fetched.flatMap(({ records }) => records))
      const response = buildResponse(
        result,
        session.sessionEpoch === shareSessionEpochs.open ? added : [],
        new LeaderHints(services),
        context.listener,
      )
      if (services.isCutOff?.() === true && hasOnlyErrors(response))
        await delay(services.clock, Math.min(request.maxWaitMs, outdatedDelayMs))
      return response
    },
    errorResponse: (_request, error, message) => sessionFailure(error, message),
  })
}

function hasOnlyErrors({ responses }: Response): boolean {
  return responses.every(({ partitions }) => partitions.every((partition) => partition.errorCode !== 0))
}

function validate({
  isRenewAck,
  maxWaitMs,
  minBytes,
  maxBytes,
  maxRecords,
  shareAcquireMode,
}: RequestOf<typeof shareFetch>): void {
  if (isRenewAck && [maxWaitMs, minBytes, maxBytes, maxRecords].some((limit) => limit !== 0))
    throw new ApiError(
      'INVALID_REQUEST',
      'If IsRenewAck is set, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.',
    )
  if (shareAcquireMode !== acquireModes.batchOptimized && shareAcquireMode !== acquireModes.recordLimit)
    throw new ApiError('INVALID_REQUEST', `The acquire mode ${shareAcquireMode} is unknown.`)
}

/** Builds the response. A partition without records, an error or acknowledgements is omitted, unless it is `listed`. */
function buildResponse(
  result: SessionResponse,
  listed: readonly TopicPartition[],
  hints: LeaderHints,
  listener: string,
): Response {
  const responses = new Map<string, readonly [TopicPartition, PartitionResponse]>()
  const responseOf = (topicPartition: TopicPartition): PartitionResponse => {
    const key = partitionKey(topicPartition)
    const response = responses.get(key)?.[1] ?? {
      partitionIndex: topicPartition.partition,
      errorCode: 0,
      acknowledgeErrorCode: 0,
      currentLeader: noLeader,
      records: [],
      acquiredRecords: [],
    }
    responses.set(key, [topicPartition, response])
    return response
  }
  for (const topicPartition of listed) responseOf(topicPartition)
  for (const { topicPartition, error, records, acquired } of result.fetched) {
    const response = responseOf(topicPartition)
    response.errorCode = errorCode(error)
    response.currentLeader = hints.leaderOf(topicPartition, error) ?? noLeader
    response.records = records
    response.acquiredRecords = acquired
  }
  for (const { topicPartition, refusal } of result.acknowledged) {
    const response = responseOf(topicPartition)
    response.acknowledgeErrorCode = errorCode(refusal?.error ?? 'NONE')
    response.acknowledgeErrorMessage = refusal?.message ?? null
  }
  return {
    errorCode: 0,
    acquisitionLockTimeoutMs: result.lockDurationMs,
    hasSuspect: result.hasSuspect,
    responses: byTopic(responses.values()),
    nodeEndpoints: hints.endpoints(listener),
  }
}
