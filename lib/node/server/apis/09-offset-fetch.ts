/**
 * OffsetFetch (9), versions 1–10.
 *
 * Topics that are requested by name may have been deleted. A group error comes without topics, except in v1, which
 * repeats it for each partition. As in Kafka, COORDINATOR_NOT_AVAILABLE becomes NOT_COORDINATOR, because Java consumers
 * before 3.9 fail on the former and retry the latter.
 *
 * v2: a null topic list requests all topics, and the response has a top-level error.
 * v7: `requireStable` is supported.
 * v8: a request can include several groups.
 * v9: the member id and epoch are validated.
 * v10: topics are identified by id, and unknown ids get UNKNOWN_TOPIC_ID.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { OffsetFetchResponse } from '../../coordinator/groups/requests.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { offsetFetch } from '../../../protocol/schemas/09-offset-fetch.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'
import { findTopic } from './shared/topics.ts'
import { mapInSlices } from './shared/in-slices.ts'

type Request = RequestOf<typeof offsetFetch>
type Response = ResponseInput<typeof offsetFetch>
type GroupRequest = Request['groups'][number]
type GroupResponse = NonNullable<Response['groups']>[number]
type TopicResponse = NonNullable<GroupResponse['topics']>[number]

const firstVersionWithGroupError = 2
const firstVersionWithGroups = 8
const firstVersionWithTopicIds = 10

export function offsetFetchApi(services: Services): ApiHandler {
  return defineApi({
    schema: offsetFetch,
    async handle(request, context) {
      const groups = await mapInSlices(services.turns, offsetFetch, toGroupRequests(request, context), (group) =>
        fetchOffsets(services, group, request, context),
      )
      return buildResponse(groups, context)
    },
    errorResponse: (request, error, _message, context) =>
      buildResponse(
        toGroupRequests(request, context).map((group) => failure(group, error, context)),
        context,
      ),
  })
}

/** Returns one request per group, converting the single group of older versions to the same form. */
function toGroupRequests(
  { groupId, topics, groups }: Request,
  { apiVersion }: RequestContext,
): readonly GroupRequest[] {
  if (apiVersion >= firstVersionWithGroups) return groups
  return [
    { groupId, memberId: null, memberEpoch: -1, topics: topics?.map((topic) => ({ ...topic, topicId: '' })) ?? null },
  ]
}

function buildResponse(groups: readonly GroupResponse[], { apiVersion }: RequestContext): Response {
  if (apiVersion >= firstVersionWithGroups) return { groups }
  const [only] = groups
  const topics = only?.topics?.map(({ name, partitions }) => ({ name: name ?? '', partitions: partitions ?? [] }))
  return { topics: topics ?? [], errorCode: only?.errorCode ?? 0 }
}

async function fetchOffsets(
  { broker, quorum, random }: Services,
  group: GroupRequest,
  { requireStable, includeHidden }: Request,
  context: RequestContext,
): Promise<GroupResponse> {
  const { groupId, memberId, memberEpoch } = group
  return catchApiError(
    async () => {
      authorizeGroup(context, 'describe', groupId)
      const { known: resolved, unknown } = resolveTopics(group, quorum.image, context)
      const topics = resolved?.map(({ name, partitionIndexes }) => ({ topic: name, partitions: partitionIndexes }))
      const fetch = { kind: 'offsetFetch', groupId, memberId, memberEpoch, topics, requireStable } as const
      const fetched = await broker.groups.handle('offsetFetch', fetch, callerOf(context, random), context.signal)
      if (fetched.error !== 'NONE') return failure(group, fetched.error, context)
      // A request for all topics has not been authorized per topic yet.
      const visible = fetched.topics.filter(({ topic: name }) =>
        authorize(context, 'describe', { type: 'topic', name }),
      )
      const response = {
        groupId,
        topics: [...topicResponses(visible, quorum.image, context), ...unknown],
        errorCode: 0,
      }
      return includeHidden ? { ...response, hiddenTopics: fetched.topics.length - visible.length } : response
    },
    ({ error }) => failure(group, error, context),
  )
}

/**
 * Resolves the requested topics to names (undefined means all topics). Unknown ids and topics that the principal may
 * not describe get errors.
 */
function resolveTopics({ topics }: GroupRequest, image: MetadataImage, context: RequestContext) {
  if (topics === null) return { known: undefined, unknown: [] }
  const resolved: { readonly name: string; readonly partitionIndexes: readonly number[] }[] = []
  const unknown: TopicResponse[] = []
  for (const { name, topicId, partitionIndexes } of topics) {
    const byId = context.apiVersion >= firstVersionWithTopicIds
    const topic = findTopic(image, { name, topicId }, byId, context, 'describe')
    // A topic that is requested by name may have been deleted and still have offsets.
    if (topic.found !== undefined || (!byId && topic.error === 'UNKNOWN_TOPIC_OR_PARTITION'))
      resolved.push({ name: topic.found?.name ?? name, partitionIndexes })
    else
      unknown.push({
        name,
        topicId,
        partitions: partitionIndexes.map((partitionIndex) => partitionError(partitionIndex, topic.error)),
      })
  }
  return { known: resolved, unknown }
}

/** Converts the fetched offsets. Versions with topic ids cannot return the offsets of deleted topics. */
function topicResponses(
  topics: OffsetFetchResponse['topics'],
  image: MetadataImage,
  context: RequestContext,
): TopicResponse[] {
  const { apiVersion } = context
  return topics.flatMap(({ topic, partitions }) => {
    const topicId = image.topicsByName.get(topic)?.topicId
    if (apiVersion >= firstVersionWithTopicIds && topicId === undefined) return []
    const responses = partitions.map(({ partition, offset, leaderEpoch, metadata, error }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      metadata,
      errorCode: errorCode(error),
    }))
    return [{ name: topic, ...(topicId === undefined ? {} : { topicId }), partitions: responses }]
  })
}

function failure({ groupId, topics }: GroupRequest, cause: ErrorName, { apiVersion }: RequestContext): GroupResponse {
  const error = cause === 'COORDINATOR_NOT_AVAILABLE' ? 'NOT_COORDINATOR' : cause
  if (apiVersion >= firstVersionWithGroupError) return { groupId, topics: [], errorCode: errorCode(error) }
  const failed = topics?.map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((index) => partitionError(index, error)),
  }))
  return { groupId, topics: failed ?? [] }
}

function partitionError(partitionIndex: number, error: ErrorName) {
  return { partitionIndex, committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode: errorCode(error) }
}
