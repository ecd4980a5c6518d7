/** The errors of the schema formats. */

/** A schema is invalid, or exceeds a limit. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError'
}

/** A value does not match its schema, or its bytes are corrupt. */
export class ValueError extends Error {
  override readonly name = 'ValueError'
}
