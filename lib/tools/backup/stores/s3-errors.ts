/** Converts the errors of the AWS SDK to failures. */
import { messageOf } from '../../../common/errors.ts'
import { exit, Failure, systemCode } from '../../common/failure.ts'

/** The response that has caused an error. */
export interface ErrorResponse {
  readonly status: number
  readonly code: string
  /** The region of the bucket, if the store has named it. */
  readonly region: string | undefined
  /** Whether the request was rejected for its time, and the SDK has since adjusted its clock. */
  readonly isClockCorrected: boolean
}

interface SdkError extends Error {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: boolean }
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> }
}

/** The temporary errors with a status below 500. A wrong digest means that the upload was corrupted in transit. */
const temporaryCodes: readonly string[] = [
  ...['RequestTimeout', 'OperationAborted', 'ConditionalRequestConflict', 'BadDigest'],
  ...['Throttling', 'IDPCommunicationError'],
]
const expiryCodes: readonly string[] = ['ExpiredToken', 'ExpiredTokenException', 'TokenRefreshRequired']
const deniedCodes: readonly string[] = [...expiryCodes, 'InvalidToken', 'InvalidIdentityTokenException']

/** Returns the response of an error, or undefined if the store has not responded. */
export function responseOf(error: unknown): ErrorResponse | undefined {
  const { name: code, $metadata, $response } = error as SdkError
  const status = $metadata?.httpStatusCode
  if (status === undefined) return undefined
  const region = $response?.headers?.['x-amz-bucket-region']
  return { status, code, region, isClockCorrected: $metadata?.clockSkewCorrected === true }
}

/** Whether the store has rejected temporary credentials that were valid before. */
export function isTokenExpired(error: unknown): boolean {
  return expiryCodes.includes(responseOf(error)?.code ?? '')
}

/** Whether the same request may succeed later. `failure` is the result of `s3Failure` for `error`. */
export function isTemporary(error: unknown, failure: Failure): boolean {
  return failure.exitCode === exit.unreachable && !isUntrusted(error)
}

function isUntrusted(error: unknown): boolean {
  return /CERT|UNABLE_TO_VERIFY/.test(systemCode(error) ?? '')
}

/**
 * Returns a temporary failure if no source has supplied credentials, and otherwise undefined. The SDK reports a source
 * that is down like a missing one, so only the caller can know that there is a source.
 */
export function credentialsOutage(action: string, error: unknown): Failure | undefined {
  if (!messageOf(error).startsWith('Could not load credentials from any providers')) return undefined
  return new Failure(exit.unreachable, `${action}: the source of the AWS credentials has not supplied any.`, {
    advice: "Check the credentials agent of the container or machine, or the AWS profile's credential_process.",
  })
}

/** Describes why a request has failed. `action` is the beginning of the message. */
export function s3Failure(action: string, error: unknown): Failure {
  if (error instanceof Failure) return error
  const response = responseOf(error)
  if (response === undefined) return failureWithoutResponse(action, error)
  const { status, code, isClockCorrected } = response
  const message = `${action}: ${/^(Unknown|Error$|\d)/.test(code) ? 'unexpected response' : code} (HTTP ${status}).`
  // A response that reports success causes an error if it was cut off.
  if (status < 300 || status >= 500 || status === 429 || temporaryCodes.includes(code) || isClockCorrected)
    return new Failure(exit.unreachable, message, { detail: code })
  if (status === 301) return new Failure(exit.usage, message, { advice: 'Set AWS_REGION to the region of the bucket.' })
  const isDenied = status === 401 || status === 403 || deniedCodes.includes(code)
  return new Failure(isDenied ? exit.denied : status === 404 ? exit.notFound : exit.failed, message, {
    advice: messageOf(error).split('\n')[0],
    detail: code,
  })
}

function failureWithoutResponse(action: string, error: unknown): Failure {
  const message = `${action}: ${(messageOf(error) || String(systemCode(error))).replace(/\.$/, '')}.`
  const { name, syscall } = error as NodeJS.ErrnoException
  if (/^(Credentials|Token)ProviderError$/.test(name))
    return new Failure(exit.usage, message, {
      advice: 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, select a profile with AWS_PROFILE, or attach a role.',
    })
  if (isUntrusted(error))
    return new Failure(exit.unreachable, message, {
      advice: 'To trust a private CA, set AWS_CA_BUNDLE or NODE_EXTRA_CA_CERTS to the file with its certificate.',
    })
  // The SDK reads token files and checks the region only when it sends a request.
  const isMisconfigured = name === 'EndpointError' || syscall === 'open' || message.includes('Region not accepted')
  return new Failure(isMisconfigured ? exit.usage : exit.unreachable, message, { cause: error })
}
