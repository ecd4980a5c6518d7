/**
 * Produce (0), versions 3–13.
 *
 * The append is queued before `handle` returns, so that pipelined requests keep their order. With acks=0 there is no
 * response, and an error closes the connection.
 *
 * v7: batches may use zstd (KIP-110).
 * v10: NOT_LEADER_OR_FOLLOWER includes the new leader (KIP-951).
 * v13: topics are identified by id.
 */
import { isRejectionReason } from '../../../common/client-rejections.ts'
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import { batchHeaderBytes, codecOf, currentMagic, magic } from '../../../common/record-batch.ts'
import type { ProducePartition, ProduceResult } from '../../broker/types.ts'
import { produce } from '../../../protocol/schemas/00-produce.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import type { ClientEntry } from '../monitoring/client-table.ts'
import { LeaderHints } from './shared/leader-hints.ts'
import { mayUseTransaction } from './shared/transactions.ts'
import { WritableTopics } from './shared/writable-topics.ts'

type Request = RequestOf<typeof produce>
type Response = ResponseInput<typeof produce>
type PartitionResponse = Response['responses'][number]['partitionResponses'][number]

/** The only client id that Kafka lets write to internal topics, for repairs. */
const adminClientId = '__admin_client'

const none: readonly never[] = []

/** A partition in the response: an error, or the index of the broker's result. */
interface Slot {
  readonly index: number
  readonly error: ErrorName
  /** The index in the request to the broker, or -1 if there is an error. */
  readonly at: number
}

interface Plan {
  readonly partitions: ProducePartition[]
  readonly topics: { readonly name: string; readonly topicId: string; readonly slots: Slot[] }[]
}

export function produceApi(services: Services): ApiHandler {
  const { broker, quorum } = services
  const topics = new WritableTopics(quorum)
  return defineApi({
    schema: produce,
    overlaps: true,
    releasesRequest: true,
    handle(request, context) {
      const { acks, timeoutMs, transactionalId } = request
      if (transactionalId !== null && !mayUseTransaction(context, 'write', transactionalId)) {
        if (acks === 0) return 'close'
        throw new ApiError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
      }
      const plan = planProduce(request, topics, context)
      const pending = broker.produce({
        acks,
        timeoutMs,
        transactionalId,
        joinMode: context.apiVersion >= 12 ? 'add' : 'verify',
        knowsAbortable: context.apiVersion >= 11,
        usage: context.usage,
        connection: context.signal,
        partitions: plan.partitions,
      })
      return pending.map(buildResponse.bind(undefined, request, plan, services, context))
    },
    errorResponse(request, error) {
      return {
        responses: request.topicData.map(({ name, topicId, partitionData }) => ({
          name,
          topicId,
          partitionResponses: partitionData.map(({ index }) => failure(index, error)),
        })),
      }
    },
  })
}

function planProduce(request: Request, topics: WritableTopics, context: RequestContext): Plan {
  const plan: Plan = { partitions: [], topics: [] }
  for (const topicData of request.topicData) {
    const { name, topicId, partitionData } = topicData
    const topic = topics.find(topicData, context.apiVersion >= 13, context)
    const slots: Slot[] = []
    /** The position of each partition in the request to the broker. */
    const positions = partitionData.length > 1 ? new Map<number, number>() : undefined
    for (const { index, records } of partitionData) {
      if (typeof topic === 'string') {
        slots.push({ index, error: topic, at: -1 })
      } else if (topic.image.partitions[index] === undefined) {
        slots.push({ index, error: 'UNKNOWN_TOPIC_OR_PARTITION', at: -1 })
      } else if (topic.isInternal && context.clientId !== adminClientId) {
        slots.push({ index, error: 'INVALID_TOPIC_EXCEPTION', at: -1 })
      } else if (records === null) {
        // Kafka sends no response at all if the records are null. Samsa returns an error instead.
        slots.push({ index, error: 'INVALID_RECORD', at: -1 })
      } else if (context.apiVersion < 7 && isZstd(records)) {
        slots.push({ index, error: 'UNSUPPORTED_COMPRESSION_TYPE', at: -1 })
      } else {
        const part: ProducePartition = { topicPartition: { topicId: topic.image.topicId, partition: index }, records }
        // If a partition is listed twice, only the last entry is used, as in Kafka.
        const at = positions?.get(index) ?? plan.partitions.length
        if (at === plan.partitions.length) slots.push({ index, error: 'NONE', at })
        plan.partitions[at] = part
        positions?.set(index, at)
      }
    }
    if (slots.length > 0) plan.topics.push({ name, topicId, slots })
  }
  return plan
}

/** Whether the first batch is compressed with zstd. */
function isZstd(records: Buffer): boolean {
  return records.length >= batchHeaderBytes && magic(records) === currentMagic && codecOf(records) === 4
}

function buildResponse(
  request: Request,
  plan: Plan,
  responder: Services,
  context: RequestContext,
  results: readonly ProduceResult[],
): Response | 'none' | 'close' {
  if (context.client !== undefined) recordOutcome(context.client, request, plan, responder, results)
  if (request.acks === 0) {
    const failed =
      results.some(({ error }) => error !== 'NONE') || plan.topics.some(({ slots }) => slots.some(({ at }) => at < 0))
    return failed ? 'close' : 'none'
  }
  let hints: LeaderHints | undefined
  const responses: Response['responses'][number][] = []
  for (const { name, topicId, slots } of plan.topics) {
    const partitionResponses: PartitionResponse[] = []
    for (const { index, error, at } of slots) {
      const result = results[at]
      if (result === undefined) partitionResponses.push(failure(index, error))
      else if (result.error !== 'NONE')
        partitionResponses.push(rejection(result, (hints ??= new LeaderHints(responder))))
      else {
        const { baseOffset, logAppendTimeMs, logStartOffset } = result
        partitionResponses.push({
          index,
          errorCode: 0,
          baseOffset,
          logAppendTimeMs,
          logStartOffset,
          recordErrors: none,
        })
      }
    }
    responses.push({ name, topicId, partitionResponses })
  }
  return { responses, nodeEndpoints: hints?.endpoints(context.listener) ?? none }
}

/** Records the client's use of each topic, and the first rejection in it. A rejected write counts as a use too. */
function recordOutcome(
  client: ClientEntry,
  { acks }: Request,
  plan: Plan,
  { clients, topicUse }: Services,
  results: readonly ProduceResult[],
): void {
  client.acks = acks
  for (const { name, topicId, slots } of plan.topics) {
    let [isUsed, isRejected] = [false, false]
    for (const { error, at } of slots) {
      const result = results[at]
      if (result !== undefined && !isUsed) topicUse.record(client, result.topicPartition.topicId, 'written')
      isUsed ||= result !== undefined
      const reason = result?.error ?? error
      // The audit log records the denials, with their operation.
      if (reason === 'NONE' || isRejected || reason === 'TOPIC_AUTHORIZATION_FAILED' || !isRejectionReason(reason))
        continue
      clients.reject(client, { reason, api: produce.name, resourceType: 'topic', resourceName: name || topicId })
      isRejected = true
    }
  }
}

function rejection(result: ProduceResult, hints: LeaderHints): PartitionResponse {
  const { topicPartition, error, message, baseOffset, logAppendTimeMs, logStartOffset, recordErrors } = result
  const response: PartitionResponse = {
    index: topicPartition.partition,
    errorCode: errorCode(error),
    baseOffset,
    logAppendTimeMs,
    logStartOffset,
    recordErrors: recordErrors.map(({ batchIndex, message: text }) => ({ batchIndex, batchIndexErrorMessage: text })),
    errorMessage: message,
  }
  const leader = hints.leaderOf(topicPartition, error)
  return leader === undefined ? response : { ...response, currentLeader: leader }
}

function failure(index: number, error: ErrorName): PartitionResponse {
  return {
    index,
    errorCode: errorCode(error),
    baseOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset: -1,
    recordErrors: [],
    errorMessage: null,
  }
}
