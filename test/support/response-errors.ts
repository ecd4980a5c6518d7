/**
 * The errors that Kafka 4.3 returns, by API. Clients may treat an error as fatal if it is not listed, or if it is newer
 * than the request version. Tests check every response that they decode against this list.
 */
import { type ErrorName, errorName } from '../../lib/common/errors.ts'
import { decodeResponse } from '../../lib/protocol/frames.ts'
import type { ApiSchema, ResponseOf } from '../../lib/protocol/schema.ts'
import { Violation } from './violation.ts'

type Since = `${ErrorName}@${number}`
type Before = `${ErrorName}<${number}`

const coordinator = ['COORDINATOR_NOT_AVAILABLE', 'NOT_COORDINATOR'] as const
const loading = [...coordinator, 'COORDINATOR_LOAD_IN_PROGRESS'] as const
const leader = ['UNKNOWN_TOPIC_OR_PARTITION', 'NOT_LEADER_OR_FOLLOWER', 'KAFKA_STORAGE_ERROR'] as const
/** Errors for requests that brokers forward to the controller. */
const controller = ['NOT_CONTROLLER', 'REQUEST_TIMED_OUT', 'INVALID_REQUEST'] as const
const members = ['INVALID_GROUP_ID', 'UNKNOWN_MEMBER_ID'] as const
/** Errors for requests that belong to a producer's transaction. */
const transactions = [
  'INVALID_REQUEST',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_PRODUCER_EPOCH<2',
  'PRODUCER_FENCED@2',
  'INVALID_TXN_STATE',
  'CONCURRENT_TRANSACTIONS',
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
] as const

const shareGroups = [
  ...loading,
  'INVALID_REQUEST',
  'UNSUPPORTED_VERSION',
  'INVALID_GROUP_ID',
  'GROUP_ID_NOT_FOUND',
] as const
const shareState = [
  ...loading,
  'INVALID_REQUEST',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'FENCED_LEADER_EPOCH',
  'FENCED_STATE_EPOCH',
  'UNSUPPORTED_VERSION',
] as const
const shareSessions = [
  ...leader,
  'UNKNOWN_TOPIC_ID',
  'INVALID_REQUEST',
  'UNSUPPORTED_VERSION',
  'COORDINATOR_NOT_AVAILABLE',
  'INVALID_RECORD_STATE',
  'SHARE_SESSION_NOT_FOUND',
  'INVALID_SHARE_SESSION_EPOCH',
] as const

/**
 * `X@5` allows X in version 5 and later, and `X<5` before version 5. NONE and UNKNOWN_SERVER_ERROR are always allowed.
 */
const known: Readonly<Record<number, readonly (ErrorName | Since | Before)[]>> = {
  0: [
    ...leader,
    'UNKNOWN_TOPIC_ID@13',
    'CORRUPT_MESSAGE',
    'INVALID_RECORD',
    'INVALID_TIMESTAMP',
    'MESSAGE_TOO_LARGE',
    'UNSUPPORTED_COMPRESSION_TYPE<7',
    'INVALID_REQUIRED_ACKS',
    'INVALID_TOPIC_EXCEPTION',
    'NOT_ENOUGH_REPLICAS',
    'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    'REQUEST_TIMED_OUT',
    'INVALID_PRODUCER_EPOCH',
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  ],
  1: [
    'UNKNOWN_TOPIC_OR_PARTITION',
    'NOT_LEADER_OR_FOLLOWER',
    'OFFSET_OUT_OF_RANGE',
    'KAFKA_STORAGE_ERROR@6',
    'FETCH_SESSION_ID_NOT_FOUND@7',
    'INVALID_FETCH_SESSION_EPOCH@7',
    'FETCH_SESSION_TOPIC_ID_ERROR@7',
    'FENCED_LEADER_EPOCH@9',
    'UNKNOWN_LEADER_EPOCH@9',
    'UNKNOWN_TOPIC_ID@13',
  ],
  2: [
    ...leader,
    'INVALID_REQUEST',
    'UNSUPPORTED_VERSION',
    'LEADER_NOT_AVAILABLE<5',
    'OFFSET_NOT_AVAILABLE@5',
    'FENCED_LEADER_EPOCH@4',
    'UNKNOWN_LEADER_EPOCH@4',
  ],
  3: [
    'UNKNOWN_TOPIC_OR_PARTITION',
    'LEADER_NOT_AVAILABLE',
    'REPLICA_NOT_AVAILABLE<1',
    'LISTENER_NOT_FOUND@6',
    'INVALID_TOPIC_EXCEPTION',
    'INVALID_REPLICATION_FACTOR',
    'INVALID_REQUEST@10',
    'UNKNOWN_TOPIC_ID@12',
  ],
  8: [
    ...loading,
    ...members,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'UNKNOWN_TOPIC_ID@10',
    'ILLEGAL_GENERATION',
    'REBALANCE_IN_PROGRESS',
    'OFFSET_METADATA_TOO_LARGE',
    'FENCED_INSTANCE_ID@7',
    'GROUP_ID_NOT_FOUND@9',
    'STALE_MEMBER_EPOCH@9',
    'UNSUPPORTED_VERSION<9',
  ],
  // Java consumers before 3.9 treat COORDINATOR_NOT_AVAILABLE as fatal.
  9: [
    'NOT_COORDINATOR',
    'COORDINATOR_LOAD_IN_PROGRESS',
    'UNKNOWN_TOPIC_ID@10',
    'UNSTABLE_OFFSET_COMMIT@7',
    'UNKNOWN_MEMBER_ID@9',
    'STALE_MEMBER_EPOCH@9',
    'ILLEGAL_GENERATION@9',
  ],
  10: ['COORDINATOR_NOT_AVAILABLE', 'INVALID_REQUEST@1', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED@1'],
  11: [
    ...loading,
    ...members,
    'INCONSISTENT_GROUP_PROTOCOL',
    'INVALID_SESSION_TIMEOUT',
    'REBALANCE_IN_PROGRESS',
    'GROUP_MAX_SIZE_REACHED',
    'MEMBER_ID_REQUIRED@4',
    'FENCED_INSTANCE_ID@5',
  ],
  // sarama ends its session on COORDINATOR_LOAD_IN_PROGRESS.
  12: [...coordinator, ...members, 'ILLEGAL_GENERATION', 'REBALANCE_IN_PROGRESS', 'FENCED_INSTANCE_ID@3'],
  13: [...loading, ...members, 'FENCED_INSTANCE_ID@3'],
  // Java consumers treat COORDINATOR_LOAD_IN_PROGRESS as fatal.
  14: [
    ...coordinator,
    ...members,
    'ILLEGAL_GENERATION',
    'REBALANCE_IN_PROGRESS',
    'FENCED_INSTANCE_ID@3',
    'INCONSISTENT_GROUP_PROTOCOL@5',
  ],
  15: [...loading, 'INVALID_GROUP_ID', 'GROUP_ID_NOT_FOUND@6'],
  16: [...loading],
  17: ['ILLEGAL_SASL_STATE', 'UNSUPPORTED_SASL_MECHANISM'],
  18: ['UNSUPPORTED_VERSION', 'INVALID_REQUEST@3'],
  19: [
    ...controller,
    'TOPIC_ALREADY_EXISTS',
    'INVALID_TOPIC_EXCEPTION',
    'INVALID_PARTITIONS',
    'INVALID_REPLICATION_FACTOR',
    'INVALID_REPLICA_ASSIGNMENT',
    'INVALID_CONFIG',
    'POLICY_VIOLATION',
    'THROTTLING_QUOTA_EXCEEDED@6',
  ],
  20: [
    ...controller,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'TOPIC_DELETION_DISABLED@3',
    'UNKNOWN_TOPIC_ID@6',
    'THROTTLING_QUOTA_EXCEEDED@5',
  ],
  21: [...leader, 'OFFSET_OUT_OF_RANGE', 'POLICY_VIOLATION', 'INVALID_TOPIC_EXCEPTION', 'REQUEST_TIMED_OUT'],
  22: [
    'COORDINATOR_LOAD_IN_PROGRESS',
    'INVALID_REQUEST',
    'INVALID_TRANSACTION_TIMEOUT',
    'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'COORDINATOR_NOT_AVAILABLE',
    'NOT_COORDINATOR',
    'CONCURRENT_TRANSACTIONS',
    'INVALID_PRODUCER_EPOCH<4',
    'PRODUCER_FENCED@4',
  ],
  23: [...leader, 'FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH'],
  24: [
    ...loading,
    ...transactions,
    'OPERATION_NOT_ATTEMPTED',
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'TRANSACTION_ABORTABLE@4',
  ],
  25: [...loading, ...transactions, 'GROUP_AUTHORIZATION_FAILED'],
  26: [...loading, ...transactions],
  27: [...leader, 'NOT_ENOUGH_REPLICAS', 'INVALID_PRODUCER_EPOCH', 'TRANSACTION_COORDINATOR_FENCED'],
  28: [
    ...loading,
    ...members,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'ILLEGAL_GENERATION',
    'FENCED_INSTANCE_ID@3',
    'UNKNOWN_TOPIC_ID@6',
    'OFFSET_METADATA_TOO_LARGE',
    'INVALID_PRODUCER_ID_MAPPING',
    'INVALID_PRODUCER_EPOCH',
    'PRODUCER_FENCED',
    'INVALID_TXN_STATE',
    'CONCURRENT_TRANSACTIONS',
    'TRANSACTION_ABORTABLE@4',
  ],
  29: ['SECURITY_DISABLED', 'INVALID_REQUEST'],
  30: [...controller, 'SECURITY_DISABLED', 'INVALID_REQUEST', 'UNSUPPORTED_VERSION'],
  31: [...controller, 'SECURITY_DISABLED', 'INVALID_REQUEST', 'UNSUPPORTED_VERSION'],
  32: ['INVALID_REQUEST', 'INVALID_TOPIC_EXCEPTION', 'UNKNOWN_TOPIC_OR_PARTITION'],
  33: [...controller, 'INVALID_CONFIG', 'INVALID_TOPIC_EXCEPTION', 'UNKNOWN_TOPIC_OR_PARTITION'],
  34: ['LOG_DIR_NOT_FOUND', 'UNKNOWN_TOPIC_OR_PARTITION', 'REPLICA_NOT_AVAILABLE'],
  35: ['KAFKA_STORAGE_ERROR'],
  36: ['ILLEGAL_SASL_STATE', 'SASL_AUTHENTICATION_FAILED'],
  37: [
    ...controller,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'INVALID_PARTITIONS',
    'INVALID_REPLICA_ASSIGNMENT',
    'POLICY_VIOLATION',
    'THROTTLING_QUOTA_EXCEEDED@3',
  ],
  42: [...loading, 'INVALID_GROUP_ID', 'GROUP_ID_NOT_FOUND', 'NON_EMPTY_GROUP'],
  43: [
    ...controller,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'ELECTION_NOT_NEEDED',
    'PREFERRED_LEADER_NOT_AVAILABLE',
    'ELIGIBLE_LEADERS_NOT_AVAILABLE',
  ],
  44: [...controller, 'INVALID_CONFIG', 'INVALID_TOPIC_EXCEPTION', 'UNKNOWN_TOPIC_OR_PARTITION'],
  45: [
    ...controller,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'INVALID_REPLICA_ASSIGNMENT',
    'INVALID_REPLICATION_FACTOR@1',
    'NO_REASSIGNMENT_IN_PROGRESS',
  ],
  46: [...controller],
  47: [
    ...loading,
    'INVALID_GROUP_ID',
    'GROUP_ID_NOT_FOUND',
    'NON_EMPTY_GROUP',
    'GROUP_SUBSCRIBED_TO_TOPIC',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ],
  48: ['INVALID_REQUEST', 'UNSUPPORTED_VERSION'],
  49: [...controller, 'INVALID_REQUEST', 'UNSUPPORTED_VERSION'],
  50: ['RESOURCE_NOT_FOUND', 'DUPLICATE_RESOURCE'],
  51: [
    ...controller,
    'RESOURCE_NOT_FOUND',
    'DUPLICATE_RESOURCE',
    'UNACCEPTABLE_CREDENTIAL',
    'UNSUPPORTED_SASL_MECHANISM',
    'UNSUPPORTED_VERSION',
  ],
  55: ['NOT_LEADER_OR_FOLLOWER', ...controller, 'UNKNOWN_TOPIC_OR_PARTITION'],
  57: [...controller, 'INVALID_UPDATE_VERSION', 'FEATURE_UPDATE_FAILED'],
  60: ['MISMATCHED_ENDPOINT_TYPE@1', 'UNSUPPORTED_ENDPOINT_TYPE@1'],
  61: [...leader, 'INVALID_TOPIC_EXCEPTION'],
  64: [...controller, 'BROKER_ID_NOT_REGISTERED'],
  65: [...loading, 'INVALID_REQUEST', 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'TRANSACTIONAL_ID_NOT_FOUND'],
  66: ['COORDINATOR_LOAD_IN_PROGRESS', 'INVALID_REGULAR_EXPRESSION@2'],
  68: [
    ...loading,
    'INVALID_REQUEST',
    'UNSUPPORTED_VERSION',
    'UNKNOWN_MEMBER_ID',
    'FENCED_MEMBER_EPOCH',
    'FENCED_INSTANCE_ID',
    'UNRELEASED_INSTANCE_ID',
    'UNSUPPORTED_ASSIGNOR',
    'GROUP_ID_NOT_FOUND',
    'GROUP_MAX_SIZE_REACHED',
    'INVALID_REGULAR_EXPRESSION@1',
  ],
  69: [...loading, 'INVALID_GROUP_ID', 'GROUP_ID_NOT_FOUND', 'UNSUPPORTED_VERSION'],
  74: ['UNSUPPORTED_VERSION'],
  75: ['INVALID_REQUEST', 'INVALID_TOPIC_EXCEPTION', 'UNKNOWN_TOPIC_OR_PARTITION'],
  76: [...shareGroups, 'UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'GROUP_MAX_SIZE_REACHED'],
  77: [...shareGroups],
  78: [...shareSessions, 'SHARE_SESSION_LIMIT_REACHED'],
  79: [...shareSessions],
  80: [...controller, 'INCONSISTENT_CLUSTER_ID', 'DUPLICATE_VOTER', 'UNSUPPORTED_VERSION'],
  81: [...controller, 'INCONSISTENT_CLUSTER_ID', 'VOTER_NOT_FOUND', 'UNSUPPORTED_VERSION'],
  ...Object.fromEntries([83, 84, 85, 86, 87].map((key) => [key, shareState])),
  88: [
    ...loading,
    'INVALID_REQUEST',
    'UNSUPPORTED_VERSION',
    'UNKNOWN_MEMBER_ID',
    'FENCED_MEMBER_EPOCH',
    'FENCED_INSTANCE_ID',
    'UNRELEASED_INSTANCE_ID',
    'GROUP_ID_NOT_FOUND',
    'GROUP_MAX_SIZE_REACHED',
    'STREAMS_INVALID_TOPOLOGY',
  ],
  89: [...loading, 'INVALID_GROUP_ID', 'GROUP_ID_NOT_FOUND'],
  90: [...shareGroups, ...shareState],
  91: [...shareGroups, ...shareState, 'NON_EMPTY_GROUP'],
  92: [...shareGroups, ...shareState, 'NON_EMPTY_GROUP'],
  93: ['UNSUPPORTED_VERSION'],
}

/** API keys at or above this value are specific to Samsa. */
const firstOwnKey = 10_000

/** Decodes a response. Throws a Violation if it contains an error that clients do not expect from this API. */
export function decodeKnown<A extends ApiSchema>(api: A, version: number, frame: Buffer): ResponseOf<A> {
  const response = decodeResponse(api, version, frame)
  const unknown = api.key >= firstOwnKey ? [] : errorsIn(response).filter((each) => !isKnown(api.key, version, each))
  if (unknown.length > 0) throw new Violation('known errors', `${api.name} ${version} returned ${unknown.join(', ')}`)
  return response
}

function isKnown(key: number, version: number, error: ErrorName): boolean {
  if (error === 'NONE' || error === 'UNKNOWN_SERVER_ERROR' || error.endsWith('_AUTHORIZATION_FAILED')) return true
  return (known[key] ?? []).some((entry) => {
    const [name, since = '0'] = entry.split('@')
    const [bare, before = 'Infinity'] = (name ?? '').split('<')
    return bare === error && version >= Number(since) && version < Number(before)
  })
}

/** The names of all error codes in a response. */
export function errorsIn(response: unknown): ErrorName[] {
  const errors: ErrorName[] = []
  collectErrors(response, errors)
  return errors
}

/** Appends to one array, because tests poll responses that describe 10,000 partitions. */
function collectErrors(part: unknown, errors: ErrorName[]): void {
  if (typeof part !== 'object' || part === null || Buffer.isBuffer(part)) return
  if (Array.isArray(part)) {
    for (const element of part) collectErrors(element, errors)
    return
  }
  for (const name in part) {
    if (name === 'errorCode') errors.push(errorName(part[name] as number))
    else collectErrors(part[name], errors)
  }
}
