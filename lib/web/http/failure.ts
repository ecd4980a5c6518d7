/** Errors of the JSON API: `{"error": "TOPIC_ALREADY_EXISTS", "message": "…"}` with a matching HTTP status. */
import { describeAclError, ResponseError, ClientError } from '../../client/errors.ts'
import { RegistryResponseError } from '../../client/schemas/errors.ts'
import type { ErrorName } from '../../common/errors.ts'
import { SandboxError } from '../../platform/sandbox.ts'
import { SchemaError, ValueError } from '../../schema/errors.ts'
import { SqlError } from '../../sql/syntax.ts'

/** The HTTP statuses of error responses. */
export type FailureStatus = 400 | 401 | 403 | 404 | 405 | 406 | 409 | 413 | 415 | 422 | 429 | 500 | 503 | 504

/** An error response. The message is shown to the user. */
export class HttpFailure extends Error {
  override readonly name = 'HttpFailure'
  readonly status: FailureStatus
  /** A Kafka error name, or a name in the same style. */
  readonly error: string

  constructor(status: FailureStatus, error: string, message: string) {
    super(message)
    this.status = status
    this.error = error
  }
}

const notFound: readonly ErrorName[] = [
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'GROUP_ID_NOT_FOUND',
  'BROKER_ID_NOT_REGISTERED',
]
const conflicts: readonly ErrorName[] = ['TOPIC_ALREADY_EXISTS', 'NON_EMPTY_GROUP', 'GROUP_SUBSCRIBED_TO_TOPIC']
const denied: readonly ErrorName[] = [
  'TOPIC_AUTHORIZATION_FAILED',
  'GROUP_AUTHORIZATION_FAILED',
  'CLUSTER_AUTHORIZATION_FAILED',
  'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
]
const unavailable: readonly ErrorName[] = [
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_CONTROLLER',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
]

/** Default messages for Kafka errors that have none. */
const texts: Readonly<Partial<Record<ErrorName, string>>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'The topic or partition does not exist.',
  GROUP_ID_NOT_FOUND: 'The group does not exist.',
  LEADER_NOT_AVAILABLE: 'The partition currently has no leader.',
  NOT_ENOUGH_REPLICAS: 'The partition has fewer in-sync replicas than min.insync.replicas.',
  REQUEST_TIMED_OUT: 'The cluster did not respond in time.',
}

function statusOf(error: ErrorName): FailureStatus {
  if (notFound.includes(error)) return 404
  if (conflicts.includes(error)) return 409
  if (denied.includes(error)) return 403
  if (unavailable.includes(error)) return 503
  if (error === 'REQUEST_TIMED_OUT') return 504
  return error === 'UNKNOWN_SERVER_ERROR' ? 500 : 400
}

/** The response to an unexpected error. */
export const unknownFailure = new HttpFailure(
  500,
  'UNKNOWN_SERVER_ERROR',
  "Internal error. See the node's log for details.",
)

/** Converts an error to an error response. Returns undefined for an unexpected error, which indicates a bug. */
export function failureOf(error: unknown): HttpFailure | undefined {
  if (error instanceof HttpFailure) return error
  if (error instanceof ResponseError) {
    const refusal = describeAclError(error)
    const message = refusal?.command === undefined ? refusal?.text : error.message
    const text = message ?? (error.detail || (texts[error.error] ?? error.error))
    return new HttpFailure(statusOf(error.error), error.error, text)
  }
  if (error instanceof ValueError || error instanceof SchemaError)
    return new HttpFailure(422, 'INVALID_RECORD', error.message)
  if (error instanceof SqlError) return new HttpFailure(400, 'INVALID_REQUEST', error.message)
  if (error instanceof SandboxError)
    return error.kind === 'limit'
      ? new HttpFailure(
          422,
          'LIMIT_EXCEEDED',
          `The request is too expensive: ${error.message}. Simplify its filter or schema, or use the command line, which has no such limit.`,
        )
      : new HttpFailure(503, 'BROKER_NOT_AVAILABLE', `The request cannot be served now: ${error.message}. Try again.`)
  if (error instanceof RegistryResponseError) {
    const status = ([403, 404, 422] as const).find((known) => known === error.status) ?? 503
    return new HttpFailure(status, status === 404 ? 'SCHEMA_NOT_FOUND' : 'SCHEMA_REGISTRY_ERROR', error.message)
  }
  if (error instanceof ClientError)
    return new HttpFailure(
      error.kind === 'timeout' ? 504 : 503,
      error.kind === 'timeout' ? 'REQUEST_TIMED_OUT' : 'BROKER_NOT_AVAILABLE',
      error.message,
    )
  return undefined
}
