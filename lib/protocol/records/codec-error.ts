/** The error type shared by all compression codecs. */

/** Why decompression failed: the codec is unknown or not loaded, the data is invalid, or the output is too large. */
export type CodecErrorKind = 'unknown' | 'garbage' | 'tooLarge'

/** The records of a batch cannot be decompressed. */
export class CodecError extends Error {
  override readonly name = 'CodecError'
  readonly kind: CodecErrorKind

  constructor(kind: CodecErrorKind, message: string, options?: ErrorOptions) {
    super(message, options)
    this.kind = kind
  }
}
