/** OffsetCommit and TxnOffsetCommit. Without a member, the group need not exist: the commit creates a simple group. */
import type { ErrorName } from '../../../../common/errors.ts'
import { type Millis, type Timestamp, type TopicId, zeroUuid } from '../../../../common/ids.ts'
import type {
  OffsetCommitPartition,
  OffsetCommitRequest,
  OffsetCommitResponse,
  TxnOffsetCommitRequest,
} from '../requests.ts'
import type { OffsetCommitRecord } from '../records.ts'
import type { Operation } from '../operation.ts'

/** First version of OffsetCommit with GROUP_ID_NOT_FOUND (KIP-848). */
const firstVersionOfMissingGroups = 9

/**
 * Offsets with an expiry time use an older format, which limits strings to 32,767 bytes (a character takes up to 3
 * bytes).
 */
const maxMetadataLengthWithExpiry = 10_922
/** Earlier versions of TxnOffsetCommit have neither STALE_MEMBER_EPOCH nor GROUP_ID_NOT_FOUND (KIP-1319). */
const firstTxnVersionWithGroupErrors = 6

/** OffsetCommit: stores each valid offset. */
export function commitOffsets(op: Operation, request: OffsetCommitRequest): OffsetCommitResponse {
  const error = check(op, request)
  if (error !== 'NONE') return { errors: request.offsets.map(() => error) }
  const expireTimestamp = expiryOf(request.retentionTimeMs, op.now.wallMs)
  const formatLimit = expireTimestamp === -1 ? Infinity : maxMetadataLengthWithExpiry
  return commitEach(op, request, formatLimit, (offset) =>
    op.apply(toOffsetRecord(op, request.groupId, offset, expireTimestamp)),
  )
}

/** TxnOffsetCommit: the offsets are pending until the producer's transaction ends. */
export function commitPendingOffsets(op: Operation, request: TxnOffsetCommitRequest): OffsetCommitResponse {
  const error = checkTransactional(op, request)
  if (error !== 'NONE') return { errors: request.offsets.map(() => error) }
  return commitEach(op, request, Infinity, (offset) =>
    op.applyPending(toOffsetRecord(op, request.groupId, offset, -1), request),
  )
}

function check(op: Operation, request: OffsetCommitRequest): ErrorName {
  const group = op.groups.get(request.groupId)
  if (group) return group.checkCommit({ isTransactional: false, ...request })
  if (request.generationIdOrMemberEpoch < 0) return 'NONE'
  return request.apiVersion >= firstVersionOfMissingGroups ? 'GROUP_ID_NOT_FOUND' : 'ILLEGAL_GENERATION'
}

function checkTransactional(op: Operation, request: TxnOffsetCommitRequest): ErrorName {
  const group = op.groups.get(request.groupId)
  if (!group && request.generationIdOrMemberEpoch < 0) return 'NONE'
  const error = group?.checkCommit({ ...request, isTransactional: true }) ?? 'GROUP_ID_NOT_FOUND'
  const isNewError = error === 'STALE_MEMBER_EPOCH' || group === undefined
  return isNewError && request.apiVersion < firstTxnVersionWithGroupErrors ? 'ILLEGAL_GENERATION' : error
}

function expiryOf(retentionMs: Millis, now: Timestamp): Timestamp {
  return retentionMs === -1 ? -1 : Math.min(now + retentionMs, Number.MAX_SAFE_INTEGER)
}

/** Commits the offsets whose metadata is within offset.metadata.max.bytes. As in Kafka, the limit counts characters. */
function commitEach(
  op: Operation,
  { groupId, offsets }: OffsetCommitRequest | TxnOffsetCommitRequest,
  formatLimit: number,
  commit: (offset: OffsetCommitPartition) => void,
): OffsetCommitResponse {
  const maxLength = Math.min(op.settingsOf(groupId).offsetMetadataMaxBytes, formatLimit)
  const errors = offsets.map((offset): ErrorName => {
    if ((offset.metadata ?? '').length > maxLength) return 'OFFSET_METADATA_TOO_LARGE'
    commit(offset)
    return 'NONE'
  })
  return { errors }
}

function toOffsetRecord(
  op: Operation,
  groupId: string,
  committed: OffsetCommitPartition,
  expireTimestamp: Timestamp,
): OffsetCommitRecord {
  const { topic, partition, offset, leaderEpoch } = committed
  const metadata = committed.metadata ?? ''
  const commitTimestamp = op.now.wallMs
  const commitEpoch = op.topics.leaderEpoch(topic, partition)
  // The format with an expiry time stores neither epochs nor the topic id. Omit them here too, so that the in-memory
  // state matches what the next coordinator loads.
  const rest =
    expireTimestamp === -1
      ? { leaderEpoch, topicId: resolveTopicId(op, committed), ...(commitEpoch === undefined ? {} : { commitEpoch }) }
      : { leaderEpoch: -1, topicId: zeroUuid }
  const value = { offset, metadata, commitTimestamp, expireTimestamp, ...rest }
  return { kind: 'offsetCommit', groupId, topic, partition, value }
}

function resolveTopicId(op: Operation, { topicId, topic }: OffsetCommitPartition): TopicId {
  return topicId === zeroUuid ? (op.topics.topicId(topic) ?? zeroUuid) : topicId
}
