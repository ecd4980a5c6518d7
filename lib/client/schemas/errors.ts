/** The error for a rejected request to a schema registry. It is separate, so that error handlers load little code. */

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
