/** Errors of the Kafka REST Proxy API (v2): `{"error_code": 40401, "message": "…"}`. */
import type { FailureStatus } from '../failure.ts'
import { failureOf, HttpFailure } from '../failure.ts'
import { isTransient } from '../../../client/errors.ts'

/** An error response with a REST Proxy error code. */
export class RestFailure extends HttpFailure {
  readonly code: number

  constructor(status: FailureStatus, code: number, message: string) {
    super(status, String(code), message)
    this.code = code
  }
}

/** The code of a request or a record for which the user lacks a permission. */
export const deniedCode = 40301

/** Returns the code for a Kafka error of a request or of a record. The code 50003 means that it is retriable. */
export function kafkaCode(error: unknown): number {
  if (failureOf(error)?.status === 403) return deniedCode
  return isTransient(error) ? 50003 : 50002
}

/** Converts an error to an error response. Returns undefined for an unexpected error, which indicates a bug. */
export function restFailureOf(error: unknown): RestFailure | undefined {
  if (error instanceof RestFailure) return error
  const failure = failureOf(error)
  if (failure === undefined) return undefined
  const { status, message } = failure
  if (failure.error === 'UNKNOWN_TOPIC_OR_PARTITION') return new RestFailure(404, 40401, 'Topic not found.')
  if (status === 403) return new RestFailure(403, deniedCode, message)
  return status < 500 ? new RestFailure(status, status, message) : new RestFailure(500, kafkaCode(error), message)
}
