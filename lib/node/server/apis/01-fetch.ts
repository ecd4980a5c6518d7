/**
 * Fetch (1), versions 4–18.
 *
 * Serves only consumers. Replicas fetch over the peer listener, so a request with a replica id gets
 * NOT_LEADER_OR_FOLLOWER. As in Kafka, an unknown partition does not cut short the wait for other partitions, because
 * consumers of a deleted topic would otherwise fetch in a tight loop.
 *
 * v7: fetch sessions (KIP-227).
 * v11: fetching from followers (KIP-392).
 * v13: topics are identified by id.
 * v16: NOT_LEADER_OR_FOLLOWER includes the new leader (KIP-951).
 */
import { inspectionRack } from '../../../common/inspection.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { TopicId } from '../../../common/ids.ts'
import type { FetchPartition, FetchResult } from '../../broker/types.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { fetch } from '../../../protocol/schemas/01-fetch.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import type { FetchContext, ForgottenPartition, RequestedPartition } from './shared/fetch-sessions.ts'
import { LeaderHints } from './shared/leader-hints.ts'
import { findPartition, findTopic } from './shared/topics.ts'
import { partitionsPerSlice } from '../../broker/fetch/fetch.ts'

type Request = RequestOf<typeof fetch>
type Response = ResponseInput<typeof fetch>
type TopicResponse = Response['responses'][number]
type PartitionResponse = TopicResponse['partitions'][number]

/** Earlier versions also have a field for the new leader, but Kafka leaves it empty. */
const firstVersionWithLeaders = 16
const firstVersionFromFollowers = 11
/** Older versions get NOT_LEADER_OR_FOLLOWER, as in Kafka. */
const firstVersionWithStorageError = 6

/** The broker request for a session's partitions, with the errors of partitions that are missing from `image`. */
interface Plan {
  readonly image: MetadataImage
  /** The principal and host for which the topics were authorized. */
  readonly principal: string
  readonly host: string
  readonly partitions: readonly FetchPartition[]
  readonly topicIds: ReadonlySet<TopicId>
  /** The error of each partition, in session order. It is 'NONE' for partitions that are passed to the broker. */
  readonly errors: readonly ErrorName[]
}

export function fetchApi(services: Services): ApiHandler {
  const { broker, quorum, fetchSessions, clock, turns } = services
  const planOf = cachedPlanner(services)
  return defineApi({
    schema: fetch,
    waits: true,
    handle(request, context) {
      const { isolationLevel } = request
      if (isolationLevel !== 0 && isolationLevel !== 1) return errorResponse(request, 'UNKNOWN_SERVER_ERROR')
      const scope = fetchSessions.begin(
        {
          sessionId: request.sessionId,
          sessionEpoch: context.apiVersion >= 7 ? request.sessionEpoch : -1,
          usesTopicIds: context.apiVersion >= 13,
          partitions: requestedPartitions(request),
          forgotten: forgottenPartitions(request),
        },
        clock.monotonic(),
      )
      if (scope.kind === 'error')
        return { throttleTimeMs: 0, errorCode: errorCode(scope.error), sessionId: 0, responses: [] }
      const isReplica = Math.max(request.replicaId, request.replicaState.replicaId) >= 0
      if (isReplica || request.maxBytes < 0) {
        const error = isReplica ? 'NOT_LEADER_OR_FOLLOWER' : 'UNKNOWN_SERVER_ERROR'
        const partitionResponses = scope.partitions.map((requestedPartition) =>
          failure(requestedPartition, error, null),
        )
        return buildResponse(scope, partitionResponses, new LeaderHints(services), context)
      }
      // A request that lists partitions replaces the session's list, so a cached plan would rarely be reused.
      const plan =
        request.topics.length > 0
          ? planFetch(scope.partitions, quorum.image, context)
          : planOf(scope.partitions, context)
      if (plan.partitions.length === 0) return merge(scope, plan, [], new LeaderHints(services), context)
      if (context.client !== undefined && request.rackId !== inspectionRack)
        for (const topicId of plan.topicIds) services.topicUse.record(context.client, topicId, 'read')
      const pending = broker.fetch(
        {
          maxWaitMs: Math.max(0, request.maxWaitMs),
          minBytes: request.minBytes,
          maxBytes: Math.min(request.maxBytes, context.usage?.fetchBytes ?? Infinity),
          isolation: isolationLevel === 1 ? 'readCommitted' : 'readUncommitted',
          rack: request.rackId,
          fromFollower: context.apiVersion >= firstVersionFromFollowers,
          clientId: context.clientId,
          partitions: plan.partitions,
          memory: context.memory,
          allowsUnread: context.sendsFiles,
        },
        context.signal,
      )
      const respond = (results: readonly FetchResult[]): Response =>
        merge(scope, plan, results, new LeaderHints(services), context)
      if (plan.partitions.length <= partitionsPerSlice) return pending.map(respond)
      // The dispatcher encodes the result of a promise in slices.
      return pending.then(async (results) => turns.next(fetch.name).then(() => respond(results)))
    },
    errorResponse: errorResponse,
  })
}

/** The requests of an idle consumer change nothing in their session, so its plan can be reused. */
function cachedPlanner({
  quorum,
}: Services): (requested: readonly RequestedPartition[], context: RequestContext) => Plan {
  const plans = new WeakMap<readonly RequestedPartition[], Plan>()
  return (requested, context) => {
    const cachedPlan = plans.get(requested)
    if (
      cachedPlan?.image === quorum.image &&
      cachedPlan.principal === context.principal &&
      cachedPlan.host === context.host
    )
      return cachedPlan
    const plan = planFetch(requested, quorum.image, context)
    plans.set(requested, plan)
    return plan
  }
}

function errorResponse(request: Request, error: ErrorName): Response {
  const responses = request.topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => failure({ partition }, error, [])),
  }))
  return { throttleTimeMs: 0, errorCode: errorCode(error), sessionId: 0, responses }
}

function requestedPartitions(request: Request): readonly RequestedPartition[] {
  const requested: RequestedPartition[] = []
  for (const { topic, topicId, partitions } of request.topics) {
    for (const { partition, currentLeaderEpoch, fetchOffset, lastFetchedEpoch, partitionMaxBytes } of partitions) {
      requested.push({
        topic,
        topicId,
        partition,
        currentLeaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        maxBytes: partitionMaxBytes,
      })
    }
  }
  return requested
}

function forgottenPartitions(request: Request): readonly ForgottenPartition[] {
  return request.forgottenTopicsData.flatMap(({ topic, topicId, partitions }) =>
    partitions.map((partition) => ({ topic, topicId, partition })),
  )
}

function planFetch(requested: readonly RequestedPartition[], image: MetadataImage, context: RequestContext): Plan {
  const partitions: FetchPartition[] = []
  const errors: ErrorName[] = []
  const topicIds = new Set<TopicId>()
  for (const requestedPartition of requested) {
    const topic = findTopic(
      image,
      { name: requestedPartition.topic, topicId: requestedPartition.topicId },
      context.apiVersion >= 13,
      context,
      'read',
    )
    const { error } = findPartition(topic, requestedPartition.partition)
    errors.push(error)
    if (topic.found === undefined || error !== 'NONE') continue
    topicIds.add(topic.found.topicId)
    partitions.push({
      topicPartition: { topicId: topic.found.topicId, partition: requestedPartition.partition },
      currentLeaderEpoch: requestedPartition.currentLeaderEpoch,
      fetchOffset: requestedPartition.fetchOffset,
      lastFetchedEpoch: requestedPartition.lastFetchedEpoch,
      maxBytes: requestedPartition.maxBytes,
    })
  }
  const { principal, host } = context
  return { image, principal, host, partitions, topicIds, errors }
}

function merge(
  scope: Exclude<FetchContext, { kind: 'error' }>,
  plan: Plan,
  results: readonly FetchResult[],
  hints: LeaderHints,
  context: RequestContext,
): Response {
  const batches: Buffer[] = []
  for (const { records } of results) for (const batch of records) batches.push(batch)
  if (batches.length > 0) context.releaseWhenSent?.(batches)
  let resultIndex = 0
  const partitionResponses = scope.partitions.map((requestedPartition, i) => {
    const error = plan.errors[i] ?? 'UNKNOWN_SERVER_ERROR'
    const result = error === 'NONE' ? results[resultIndex++] : undefined
    return result === undefined ? failure(requestedPartition, error, []) : partitionResponse(result, hints, context)
  })
  return buildResponse(scope, partitionResponses, hints, context)
}

/** Groups the partitions by topic, keeping their order. An incremental response includes only changed partitions. */
function buildResponse(
  scope: Exclude<FetchContext, { kind: 'error' }>,
  partitionResponses: readonly PartitionResponse[],
  hints: LeaderHints,
  context: RequestContext,
): Response {
  const { session, kind, partitions } = scope
  const responses: { topic: string; topicId: string; partitions: PartitionResponse[] }[] = []
  let last: (typeof responses)[number] | undefined
  for (let i = 0; i < partitions.length; i++) {
    const requestedPartition = partitions[i] as RequestedPartition
    const response = partitionResponses[i] as PartitionResponse
    const isChanged = session?.update(requestedPartition, toPartitionUpdate(response)) ?? true
    if (kind === 'incremental' && !isChanged) continue
    if (last === undefined || last.topic !== requestedPartition.topic || last.topicId !== requestedPartition.topicId) {
      last = { topic: requestedPartition.topic, topicId: requestedPartition.topicId, partitions: [] }
      responses.push(last)
    }
    last.partitions.push(response)
  }
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    sessionId: session?.id ?? 0,
    responses,
    nodeEndpoints: hints.endpoints(context.listener),
  }
}

function toPartitionUpdate(response: PartitionResponse) {
  const { records } = response
  return {
    failed: response.errorCode !== 0,
    hasRecords: records !== null && records.length > 0,
    diverges: response.divergingEpoch !== undefined,
    preferredReadReplica: response.preferredReadReplica ?? -1,
    highWatermark: response.highWatermark,
    logStartOffset: response.logStartOffset ?? -1,
  }
}

function partitionResponse(result: FetchResult, hints: LeaderHints, context: RequestContext): PartitionResponse {
  const { topicPartition, abortedTransactions, divergingEpoch } = result
  const isTooNew = result.error === 'KAFKA_STORAGE_ERROR' && context.apiVersion < firstVersionWithStorageError
  const error = isTooNew ? 'NOT_LEADER_OR_FOLLOWER' : result.error
  const response: PartitionResponse = {
    partitionIndex: topicPartition.partition,
    errorCode: errorCode(error),
    highWatermark: result.highWatermark,
    lastStableOffset: result.lastStableOffset,
    logStartOffset: result.logStartOffset,
    divergingEpoch,
    abortedTransactions: abortedTransactions ?? null,
    preferredReadReplica: result.preferredReadReplica,
    records: result.records,
  }
  if (context.apiVersion < firstVersionWithLeaders) return response
  const leader = hints.leaderOf(topicPartition, error)
  return leader === undefined ? response : { ...response, currentLeader: leader }
}

function failure(
  { partition }: { readonly partition: number },
  error: ErrorName,
  abortedTransactions: [] | null,
): PartitionResponse {
  return {
    partitionIndex: partition,
    errorCode: errorCode(error),
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    abortedTransactions,
    preferredReadReplica: -1,
    records: [],
  }
}
