/**
 * The errors of requests to a schema registry. They have their own file, so that importing them does not load the
 * registry client.
 */
import { ClientError } from '../errors.ts'

/** A schema registry responded with an error. */
export class RegistryResponseError extends Error {
  override readonly name = 'RegistryResponseError'
  /** The HTTP status. */
  readonly status: number
  /** The registry's error code, such as 40401 for an unknown subject. */
  readonly code: number

  constructor(status: number, code: number, message: string) {
    super(message)
    this.status = status
    this.code = code
  }
}

/** Whether an error means that the brokers have no built-in registry, as with Apache Kafka. */
export function isWithoutRegistry(error: unknown): error is ClientError {
  return error instanceof ClientError && error.kind === 'unsupported'
}
