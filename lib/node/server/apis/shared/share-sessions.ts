/** Validates and authorizes the parts that ShareFetch and ShareAcknowledge have in common. */
import { ApiError, errorCode, type ErrorName } from '../../../../common/errors.ts'
import type { TopicPartition } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import { acknowledgeTypes, maxReasonLength } from '../../../../common/share-groups.ts'
import type { PartitionAcknowledgements, SessionRequest } from '../../../broker/share/types.ts'
import type { Acknowledgement, Refusal } from '../../../coordinator/share/delivery/delivery-state.ts'
import type { RequestOf } from '../../../../protocol/schema.ts'
import type { shareAcknowledge } from '../../../../protocol/schemas/79-share-acknowledge.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { messageOf } from './error-messages.ts'
import { authorizeGroup } from './groups.ts'
import { requireMemberId, requireShareGroups } from './share-groups.ts'
import { findPartition, findTopic } from './topics.ts'

type Request = RequestOf<typeof shareAcknowledge>
type Batch = Request['topics'][number]['partitions'][number]['acknowledgementBatches'][number]

/** The maximum number of ranges with different acknowledgement types in one request. */
const maxAcknowledgements = 100_000
/** Sessions keep their group id in memory, so its length is limited. Longer ids cannot join a share group anyway. */
const maxGroupIdLength = 10_000

/** Returns NONE if the partition exists and the client may read it. */
export function accessError(
  { quorum }: Services,
  { topicId, partition }: TopicPartition,
  context: RequestContext,
): ErrorName {
  return findPartition(findTopic(quorum.image, { name: '', topicId }, true, context, 'read'), partition).error
}

/** Checks a request in Kafka's order, and parses its acknowledgements. Throws ApiError if it fails as a whole. */
export function sessionRequestOf(services: Services, request: Request, context: RequestContext): SessionRequest {
  const { groupId } = request
  requireShareGroups(services)
  if (groupId === null || groupId.length > maxGroupIdLength)
    throw new ApiError('INVALID_REQUEST', `GroupId must be set, and have at most ${maxGroupIdLength} characters.`)
  authorizeGroup(context, 'read', groupId)
  const memberId = requireMemberId(request.memberId)
  const acknowledgements: PartitionAcknowledgements[] = []
  let room = maxAcknowledgements
  for (const { topicId, partitions } of request.topics) {
    for (const { partitionIndex: partition, acknowledgementBatches: batches } of partitions) {
      if (batches.length === 0) continue
      const topicPartition = { topicId, partition }
      const error = accessError(services, topicPartition, context)
      const acks = parseBatches(batches, request.isRenewAck, room)
      if (!('error' in acks)) room -= acks.length
      const isDenied = error === 'UNKNOWN_TOPIC_ID' || (error !== 'NONE' && !('error' in acks))
      acknowledgements.push({ topicPartition, acks: isDenied ? { error, message: messageOf(error) } : acks })
    }
  }
  return { groupId, memberId, sessionEpoch: request.shareSessionEpoch, acknowledgements }
}

/** Converts batches, which have one type for all offsets or one for each offset, to ranges with a single type. */
function parseBatches(
  batches: readonly Batch[],
  mayRenew: boolean,
  room: number,
): readonly Acknowledgement[] | Refusal {
  const invalid = (message: string): Refusal => ({ error: 'INVALID_REQUEST', message })
  const acks: Acknowledgement[] = []
  for (const { firstOffset, lastOffset, acknowledgeTypes: codes, reason: fullReason, deliveryCount } of batches) {
    if (lastOffset < firstOffset || firstOffset < (acks.at(-1)?.lastOffset ?? 0))
      return invalid('The acknowledged offsets must be in ascending order.')
    if (codes.length !== 1 && codes.length !== lastOffset - firstOffset + 1)
      return invalid('A batch needs one acknowledgement type, or one for each offset.')
    const reason = fullReason?.slice(0, maxReasonLength)
    for (let [from, to] = [0, 1]; to <= codes.length; to++) {
      if (codes[to] === codes[from]) continue
      const type = acknowledgeTypes[codes[from] ?? -1]
      if (type === undefined) return invalid(`The acknowledgement type ${codes[from]} is unknown.`)
      if (type === 'renew' && !mayRenew) return invalid('A request that renews locks must set IsRenewAck.')
      if (acks.length >= room) return invalid(`A request may acknowledge at most ${maxAcknowledgements} ranges.`)
      acks.push({
        firstOffset: firstOffset + from,
        lastOffset: to === codes.length ? lastOffset : firstOffset + to - 1,
        type,
        reason,
        deliveryCount: deliveryCount < 0 ? undefined : deliveryCount,
      })
      from = to
    }
  }
  return acks
}

/** Groups the partitions of a response by topic. */
export function byTopic<P>(partitions: Iterable<readonly [TopicPartition, P]>): { topicId: string; partitions: P[] }[] {
  const topics = new Map<string, P[]>()
  for (const [{ topicId }, partition] of partitions) addTo(topics, topicId, partition)
  return Array.from(topics, ([topicId, ofTopic]) => ({ topicId, partitions: ofTopic }))
}

/** The value of `CurrentLeader` unless the error is caused by a leader change. */
export const noLeader = { leaderId: -1, leaderEpoch: -1 } as const

/** Builds the response to a request that fails as a whole. As in Kafka, session errors have no message. */
export function sessionFailure(error: ErrorName, message: string) {
  return {
    errorCode: errorCode(error),
    errorMessage: message === error ? null : message,
    responses: [],
    nodeEndpoints: [],
  }
}
