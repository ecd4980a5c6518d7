/**
 * The client's error classes. ClientError means that there was no valid response, and ResponseError means that a broker
 * responded with an error code.
 */
import type { AclOperation } from '../common/acls.ts'
import { errorCode, errorName, type ErrorName, isRetriable, messageOf } from '../common/errors.ts'
import { errorText, transactionErrorText } from './error-messages.ts'
import { type AclDenial, describeDenial } from './acl-denials.ts'
import type { TopicPartition } from './api/records.ts'
import type { Subject } from './subject.ts'

/** The base class of all errors that come from the cluster or from the connection to it. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  /** Kafka's name for the error, such as `TOPIC_ALREADY_EXISTS`. */
  readonly code: ErrorName | 'CLIENT_CLOSED'
  /** Whether the same call may succeed later. The client has already retried it for as long as its options allow. */
  readonly retriable: boolean

  constructor(code: ErrorName | 'CLIENT_CLOSED', retriable: boolean, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.retriable = retriable
  }

  /** Kafka's numeric error code, such as 36, or -1 if there is none. */
  get errorCode(): number {
    return this.code === 'CLIENT_CLOSED' ? -1 : errorCode(this.code)
  }
}

/**
 * The reason why a request failed without a valid response:
 * - `connect`: the connection could not be established.
 * - `closed`: the connection was closed before the response arrived.
 * - `timeout`: the response did not arrive in time.
 * - `unsupported`: the broker does not support the request.
 * - `corrupt`: the response or a record batch is invalid.
 * - `unreachable`: the broker cannot be reached at its advertised address.
 * - `handshake`: only one side uses TLS, or a certificate was rejected.
 * - `stopped`: this client was closed.
 */
export type ClientErrorKind =
  | 'connect'
  | 'closed'
  | 'timeout'
  | 'unsupported'
  | 'corrupt'
  | 'unreachable'
  | 'handshake'
  | 'stopped'

const codes: Readonly<Record<ClientErrorKind, KafkaError['code']>> = {
  connect: 'NETWORK_EXCEPTION',
  closed: 'NETWORK_EXCEPTION',
  unreachable: 'NETWORK_EXCEPTION',
  handshake: 'NETWORK_EXCEPTION',
  timeout: 'REQUEST_TIMED_OUT',
  unsupported: 'UNSUPPORTED_VERSION',
  corrupt: 'CORRUPT_MESSAGE',
  stopped: 'CLIENT_CLOSED',
}

const permanentKinds: ReadonlySet<ClientErrorKind> = new Set(['unsupported', 'corrupt', 'handshake', 'stopped'])

/** A request failed without a response. */
export class ClientError extends KafkaError {
  readonly kind: ClientErrorKind

  constructor(kind: ClientErrorKind, message: string, cause?: unknown) {
    super(codes[kind], !permanentKinds.has(kind), message, cause)
    this.kind = kind
  }
}

/** A broker responded with an error. */
export class ResponseError extends KafkaError {
  readonly error: ErrorName
  /** Address of the broker. */
  readonly broker: string
  /** The broker's error message, if it sent one. */
  readonly detail: string | null
  readonly about: Subject

  constructor(error: ErrorName, broker: string, detail: string | null = null, about: Subject = {}) {
    const text = errorText(error, about)
    super(error, isRetriable(error), text === undefined ? detail || error : capitalized(text))
    this.error = error
    this.broker = broker
    this.detail = detail
    this.about = about
  }
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

/** Adds the topic or group name to a broker error that has neither. Other errors are returned unchanged. */
export function withResource(error: unknown, about: Subject): unknown {
  if (!(error instanceof ResponseError) || error.about.topic !== undefined || error.about.group !== undefined)
    return error
  return new ResponseError(error.error, error.broker, error.detail, { ...about, ...error.about })
}

/** Adds the attempted ACL operation to an authorization error. Other errors are returned unchanged. */
export function withOperation(operation: AclOperation, error: unknown): unknown {
  const needsOperation =
    error instanceof ResponseError &&
    error.error.endsWith('_AUTHORIZATION_FAILED') &&
    error.about.operation === undefined
  return needsOperation
    ? new ResponseError(error.error, error.broker, error.detail, { ...error.about, operation })
    : error
}

/** Creates a producer's error for an unknown topic, with advice on how to create the topic. */
export function missingTopic(topic: string, broker: string, createsTopics: boolean): ResponseError {
  const remedy = createsTopics
    ? 'create it, because automatic topic creation is disabled on the brokers'
    : 'create it, or set allowAutoTopicCreation'
  return new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', broker, `Topic "${topic}" does not exist: ${remedy}.`)
}

/** Details of a consumer that exceeded `maxPollIntervalMs`. */
export interface Overdue {
  readonly maxPollIntervalMs: number
  /** The first unprocessed record, or undefined if the application is not currently reading. */
  readonly inFlight: { readonly topic: string; readonly partition: number; readonly position: number } | undefined
}

/** Creates the error for a member that lost its partitions. Without `overdue`, the cause is an expired session. */
export function lostPartitions(groupId: string, overdue?: Overdue): ResponseError {
  const others =
    'Other members resume from the last committed offsets, so records that are still in flight cannot be committed.'
  if (overdue === undefined)
    return new ResponseError(
      'UNKNOWN_MEMBER_ID',
      '',
      `This member of group "${groupId}" lost its partitions. ${others}`,
    )
  const { maxPollIntervalMs, inFlight } = overdue
  const work =
    inFlight === undefined
      ? 'it did not request records'
      : `it was processing partition ${inFlight.partition} of "${inFlight.topic}" at offset ${inFlight.position} and did not request more records`
  return new ResponseError(
    'UNKNOWN_MEMBER_ID',
    '',
    `This consumer has left group "${groupId}": ${work} for ${maxPollIntervalMs} ms (maxPollIntervalMs). ${others} The consumer rejoins when the application requests the next record.`,
  )
}

const guardedByAcls: Readonly<Partial<Record<ErrorName, string>>> = {
  TOPIC_AUTHORIZATION_FAILED: 'this topic',
  GROUP_AUTHORIZATION_FAILED: 'this group',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'this transactional id',
  CLUSTER_AUTHORIZATION_FAILED: 'the cluster',
}

/** Describes an ACL denial. Returns undefined for other errors, and if the broker's own message is more specific. */
export function describeAclError(
  { error, detail, about }: ResponseError,
  topic?: string,
): Partial<AclDenial> | undefined {
  const denial = describeDenial(error, topic === undefined ? about : { topic, ...about })
  if (denial !== undefined) return denial
  const what = guardedByAcls[error]
  return what !== undefined && /^$|authorization failed\.?$/i.test(detail ?? '')
    ? { text: `This user is not authorized to perform this operation on ${what}.` }
    : undefined
}

/** How to recover from an error in a transaction. */
export type TransactionRemedy = 'abort' | 'close'

/** Errors caused by a rebalance, a transaction timeout or a failover, after which the next transaction may succeed. */
const failsOneTransaction: ReadonlySet<KafkaError['code']> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
  'FENCED_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
  'PRODUCER_FENCED',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_TXN_STATE',
  'TRANSACTION_ABORTABLE',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
])

/** Thrown when a transaction cannot continue. If it is `retriable`, the same work may succeed in a new transaction. */
export class TransactionError extends KafkaError {
  /**
   * `abort` means that you should abort the transaction and begin a new one. `close` means that you must close the
   * producer, because it can no longer run transactions.
   */
  readonly remedy: TransactionRemedy

  constructor(cause: KafkaError, remedy: TransactionRemedy) {
    const retriable = cause.retriable || (remedy === 'abort' && failsOneTransaction.has(cause.code))
    const message = cause.message === cause.code ? transactionErrorText(cause.code) : cause.message
    super(cause.code, retriable, message, cause)
    this.remedy = remedy
  }
}

/**
 * Thrown when a key, value or header cannot be decoded; `cause` is the codec's error. To continue, handle such records
 * with `onInvalid`, or `seek` past the record.
 */
export class InvalidRecordError extends KafkaError implements TopicPartition {
  readonly topic: string
  readonly partition: number
  readonly offset: number

  constructor({ topic, partition }: TopicPartition, offset: number, cause: unknown) {
    const reason = messageOf(cause)
    super('INVALID_RECORD', false, `Record ${offset} of partition ${partition} of "${topic}": ${reason}`, cause)
    this.topic = topic
    this.partition = partition
    this.offset = offset
  }
}

/** Throws ResponseError unless the code is 0. `resource` is attached to authorization errors. */
export function checkCode(code: number, broker: string, detail: string | null = null, resource: Subject = {}): void {
  if (code !== 0) throw responseError(code, broker, detail, resource)
}

/** Creates the error for a non-zero code. `resource` is attached to authorization errors. */
export function responseError(code: number, broker: string, detail: string | null, resource: Subject): ResponseError {
  const error = errorName(code)
  return new ResponseError(error, broker, detail, error.endsWith('_AUTHORIZATION_FAILED') ? resource : {})
}

/** Whether the same request may succeed later. */
export function isTransient(error: unknown): boolean {
  return error instanceof KafkaError && error.retriable
}

/**
 * Like `isTransient`, but returns false for an unknown topic, which is probably a typo. Do not use it for a topic that
 * was just created, because some brokers may not have its metadata yet.
 */
export function shouldRetry(error: unknown): boolean {
  return (
    isTransient(error) &&
    !(
      error instanceof ResponseError &&
      (error.error === 'UNKNOWN_TOPIC_OR_PARTITION' || error.error === 'UNKNOWN_TOPIC_ID')
    )
  )
}

/** Explains why a connection failed. */
export function connectReason(error: unknown): string {
  if (error instanceof Error && error.message.includes('before secure TLS connection'))
    return 'it closed the connection during the TLS handshake; it may not use TLS'
  const code = errnoOf(error)
  if (code !== undefined && Object.hasOwn(reasons, code)) return reasons[code] as string
  return code ?? (error instanceof Error && error.message !== '' ? error.message : 'the connection was closed')
}

/** Describes a TLS handshake failure that a retry would not fix. Returns undefined for other errors. */
export function handshakeProblem(error: unknown): string | undefined {
  const code = errnoOf(error)
  if (code === undefined) return undefined
  if (Object.hasOwn(certificateProblems, code)) return certificateProblems[code]
  if (/^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/.test(code)) return 'it does not use TLS'
  if (/^ERR_SSL_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) return 'it requires a trusted client certificate'
  if (transientTlsErrors.test(code)) return undefined
  return code.startsWith('ERR_SSL_') ? (error as Error).message : undefined
}

/** TLS errors that come from corrupt bytes or from an overloaded peer, and not from the configuration. */
const transientTlsErrors = /BAD_RECORD_MAC|DECRYPTION_FAILED|INTERNAL_ERROR|UNEXPECTED_EOF/

const unknownAuthority = 'its certificate is signed by a CA that this client does not trust'

/** Descriptions of certificate errors, keyed by OpenSSL error code. */
const certificateProblems: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownAuthority,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  CERT_SIGNATURE_FAILURE: unknownAuthority,
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet; check the system clock',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not match the host name',
}

const reasons: Record<string, string> = {
  ECONNREFUSED: 'connection refused: nothing is listening on that port',
  ENOTFOUND: 'no such host name',
  EAI_AGAIN: 'the host name cannot be resolved at the moment',
  ETIMEDOUT: 'no response',
  EHOSTUNREACH: 'no route to that host',
  ENETUNREACH: 'no route to that network',
  ECONNRESET: 'the connection was reset',
  EPIPE: 'the connection was reset',
}

/** Returns the code of a system error, such as ECONNREFUSED. */
export function errnoOf(error: unknown): string | undefined {
  if (error instanceof AggregateError) return errnoOf(error.errors[0])
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return typeof error.code === 'string' ? error.code : undefined
}
