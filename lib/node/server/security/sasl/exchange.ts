/**
 * Types shared by all SASL mechanisms. An exchange of messages ends with either an authenticated user or a rejection.
 */
import type { Timestamp } from '../../../../common/ids.ts'

/** The result of processing one client message. `expiresAt` is the time at which the client's token expires. */
export type SaslStep =
  | { readonly kind: 'continue'; readonly message: Buffer }
  | { readonly kind: 'done'; readonly message: Buffer; readonly user: string; readonly expiresAt?: Timestamp }
  | SaslFailure

/** A failed authentication. `why` is only for the log, because the client must not learn whether the user exists. */
export interface SaslFailure {
  readonly kind: 'refused'
  readonly user: string | undefined
  readonly why: string
  /** A message for the client that replaces the generic one. */
  readonly message?: string
  /** True if the credentials could not be checked, so the client must not be told that they are wrong. */
  readonly isRetriable?: true
}

/**
 * One authentication attempt, called with each client message in order. `signal` is aborted when the connection closes.
 */
export type SaslExchange = (message: Buffer, signal: AbortSignal) => SaslStep | Promise<SaslStep>

/** Creates the result of a failed authentication. */
export function rejected(user: string | undefined, why: string, message?: string): SaslFailure {
  return { kind: 'refused', user, why, ...(message === undefined ? {} : { message }) }
}
