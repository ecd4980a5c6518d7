/**
 * DescribeShareGroupOffsets (90), versions 0–1 (KIP-932).
 *
 * Returns the start offsets of share groups. On request, Samsa adds counts and the delivery activity as tagged fields.
 *
 * v1: the lag (KIP-1226).
 */
import type { ErrorName } from '../../../common/errors.ts'
import { partitionKey, type TopicId, zeroUuid } from '../../../common/ids.ts'
import type { DeliveryActivity } from '../../../common/share-groups.ts'
import type { SharePartitionOffsets } from '../../broker/share/types.ts'
import { noState } from '../../coordinator/share/state/share-state.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { describeShareGroupOffsets } from '../../../protocol/schemas/90-describe-share-group-offsets.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { authorizeGroup, catchApiError, withNames } from './shared/groups.ts'
import { respondInSlices } from './shared/in-slices.ts'
import { errorFields, requireShareGroups } from './shared/share-groups.ts'
import { findTopic } from './shared/topics.ts'

type RequestedGroup = RequestOf<typeof describeShareGroupOffsets>['groups'][number]
type GroupResponse = ResponseInput<typeof describeShareGroupOffsets>['groups'][number]

export function describeShareGroupOffsetsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeShareGroupOffsets,
    async handle(request, context) {
      requireShareGroups(services)
      const groups = request.groups.map((group) =>
        catchApiError(
          () => describeGroup(services, { ...group, includeCounts: request.includeCounts }, context),
          ({ error, message }) => failure(group, error, message),
        ),
      )
      return { groups: await Promise.all(groups) }
    },
    errorResponse: (request, error, message) => ({
      groups: request.groups.map((group) => failure(group, error, message)),
    }),
  })
}

/** These values are the defaults of the tagged fields, which are therefore omitted. */
const noCounts = { deadLettered: -1, discarded: -1, expired: -1 } as const

async function describeGroup(
  services: Services,
  { groupId, topics, includeCounts }: RequestedGroup & { readonly includeCounts: boolean },
  context: RequestContext,
): Promise<GroupResponse> {
  const { broker, quorum, turns } = services
  authorizeGroup(context, 'describe', groupId)
  const { statePartitions = [], addedPartitions = [] } =
    topics === null ? await broker.share.groups.partitionsOf(groupId) : {}
  const added = new Set(
    addedPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => partitionKey({ topicId, partition })),
    ),
  )
  const all = withNames(statePartitions, quorum.image)
  const requested: readonly { readonly topicName: string; readonly partitions: readonly number[] }[] =
    topics ?? all.filter(({ topicName: name }) => authorize(context, 'describe', { type: 'topic', name }))
  const topicIds: TopicId[] = []
  const responses = await respondInSlices(turns, describeShareGroupOffsets, requested, ({ topicName, partitions }) => {
    const { found: topic, error: topicError } = findTopic(
      quorum.image,
      { name: topicName, topicId: zeroUuid },
      false,
      context,
      'describe',
    )
    // As in Kafka, a partition that does not exist has no offset, which is not an error.
    const missing: SharePartitionOffsets = {
      error: topicError === 'TOPIC_AUTHORIZATION_FAILED' ? topicError : 'NONE',
      state: noState,
      lag: -1,
    }
    const mayRead =
      topic !== undefined && includeCounts && authorize(context, 'read', { type: 'topic', name: topicName })
    const topicId = topic?.topicId ?? zeroUuid
    topicIds.push(topicId)
    const respond = async (partition: number) => {
      const key = { topicId, partition }
      const { error, state, lag, activity } =
        topic?.partitions[partition] === undefined
          ? missing
          : await broker.share.groups.describeOffsets(groupId, key, added.has(partitionKey(key)) ? 0 : -1)
      const own = includeCounts
        ? { activity: activity === undefined ? [] : [mayRead ? activity : withoutReasons(activity)] }
        : noCounts
      return { ...state, ...own, partitionIndex: partition, lag, ...errorFields(error) }
    }
    return { partitions: [...new Set(partitions)], respond }
  })
  const described = requested.map(({ topicName }, index) => ({
    topicName,
    topicId: topicIds[index] ?? zeroUuid,
    partitions: responses[index] ?? [],
  }))
  const hiddenTopics = includeCounts && topics === null ? all.length - requested.length : 0
  return { groupId, topics: described, errorCode: 0, hiddenTopics }
}

/** The reason for a failure may quote the record, so only clients that may read the topic receive it. */
function withoutReasons(activity: DeliveryActivity): DeliveryActivity {
  return { ...activity, failures: activity.failures.map((attempt) => ({ ...attempt, reason: null })) }
}

function failure({ groupId }: RequestedGroup, error: ErrorName, message: string): GroupResponse {
  return { groupId, topics: [], ...errorFields(error, message) }
}
