/** The errors of the registry's REST API, with Confluent's codes. */

const codes = {
  badRequest: 400,
  forbidden: 40301,
  noRoute: 404,
  methodNotAllowed: 405,
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  noSubjectConfig: 40408,
  noSubjectMode: 40409,
  /** Confluent's registry 8 responds with 40901, but its own Python client's tests expect 409. */
  incompatible: 409,
  invalidBody: 422,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  stillReferenced: 42206,
  idMismatch: 42207,
  invalidSubject: 42208,
  tooLarge: 42209,
  contextNotEmpty: 42211,
  storeFailed: 50001,
  unavailable: 50002,
} as const

/** An error response. The message is shown to the user. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError'
  readonly code: number

  constructor(kind: keyof typeof codes, message: string) {
    super(message)
    this.code = codes[kind]
  }

  /** The HTTP status, which is the first three digits of the code. */
  get status(): number {
    return Number(String(this.code).slice(0, 3))
  }
}
