/** Classifies database errors, based on the error codes in each database's manual. */

/**
 * The cause of an error, or undefined if it is unknown:
 * - `record`: the record's data is invalid for the table.
 * - `unique`: another row has the same unique value.
 * - `reference`: a foreign key constraint is violated.
 * - `table`: the table's definition has changed.
 * - `pause`: the server is temporarily rejecting all writes.
 */
export type ErrorKind = 'record' | 'unique' | 'reference' | 'table' | 'pause' | undefined

/** PostgreSQL's SQLSTATE codes, matched by prefix. */
const postgres: readonly (readonly [RegExp, ErrorKind])[] = [
  [/^(23505|23P01)/, 'unique'],
  [/^23503/, 'reference'],
  // This includes errors raised by triggers, and keys that are too long for an index.
  [/^(22|23|44|P0001|54000|42804|42846)/, 'record'],
  [/^(42P01|42703|0A000|3F000)/, 'table'],
  // Connection errors, permissions, read-only servers, rolled-back transactions, full disks, shutdown and I/O errors.
  [/^(08|28|42501|25006|40|53|55|57|58)/, 'pause'],
]

/** MySQL and MariaDB error numbers. SQLSTATE is not used, because many errors have the generic state HY000. */
const mysql: ReadonlyMap<number, ErrorKind> = new Map([
  // 1242 comes from the guard subquery of `replace` in dialects.ts.
  ...[1062, 1169, 1242, 1586].map((code) => [code, 'unique'] as const),
  ...[1216, 1217, 1451, 1452].map((code) => [code, 'reference'] as const),
  // 1265 unknown enum value, 1267 unsupported characters, 1364 no default, 1366 invalid string or number, 3819 and 4025
  // check constraint, 1644 trigger.
  ...[
    1048, 1153, 1264, 1265, 1267, 1292, 1364, 1366, 1367, 1390, 1406, 1411, 1416, 1644, 1690, 3140, 3819, 3988, 4025,
  ].map((code) => [code, 'record'] as const),
  ...[1054, 1136, 1146, 1412, 1615].map((code) => [code, 'table'] as const),
  // 1021 and 1114 disk full, 1044 to 1227 permissions, 1205 and 1213 locks, 1290 and 1792 read-only server,
  // 1226 and 1461 too many connections or prepared statements.
  ...[
    1021, 1026, 1030, 1040, 1041, 1044, 1045, 1053, 1114, 1142, 1143, 1203, 1205, 1213, 1226, 1227, 1290, 1461, 1792,
    1836,
  ].map((code) => [code, 'pause'] as const),
])

const sqlite: readonly (readonly [RegExp, ErrorKind])[] = [
  [/UNIQUE constraint failed/, 'unique'],
  [/FOREIGN KEY constraint failed/, 'reference'],
  [/constraint failed|datatype mismatch|too big/, 'record'],
  [/no such (table|column)|has no column/, 'table'],
  [/locked|disk is full|readonly|disk I\/O/, 'pause'],
]

/** Classifies a database error. */
export function classifyError(error: unknown): ErrorKind {
  const { code, errno, message, fatal } = error as Readonly<Record<'code' | 'errno' | 'message' | 'fatal', unknown>>
  const find = (list: typeof sqlite, text: string): ErrorKind => list.find(([pattern]) => pattern.test(text))?.[1]
  if (isDisconnected(error)) return 'pause'
  // For a deferrable key, PostgreSQL uses the same code as for some temporary conditions.
  if (lacksUpsertKey(error)) return undefined
  if (typeof errno === 'number' && errno >= 1000) return mysql.get(errno) ?? (fatal === true ? 'pause' : undefined)
  if (typeof code === 'string' && /^[\dA-Z]{5}$/.test(code)) return find(postgres, code)
  return find(sqlite, String(message))
}

/** Returns whether an error is temporary. A missing permission is not, because it may be intended. */
export function isTemporary(error: unknown): boolean {
  const { code, errno } = error as { readonly code?: unknown; readonly errno?: unknown }
  const isDenied = code === '42501' || [1044, 1142, 1143, 1227].includes(Number(errno))
  return !isDenied && classifyError(error) === 'pause'
}

/** The codes for a lost connection: PostgreSQL's SQLSTATE codes, the system's error codes, and the code of `mysql2`. */
const disconnectionCodes = /^(08\w{3}|57P0\d|E[A-Z]+|EAI_AGAIN|PROTOCOL_CONNECTION_LOST)$/

/** The messages of the drivers for a lost connection, which have no error code. */
const disconnectionMessages = [
  /[Cc]onnection (terminated|lost|ended)|closed state|not queryable|timeout expired/,
  // PostgreSQL responds to a TLS request with an error if it is shutting down or cannot fork. `pg` hides that error.
  /error establishing an SSL connection/,
  // During a TLS handshake, `mysql2` replaces the system's code with the code that an invalid certificate also has.
  /^(read|write) E[A-Z]+$|socket disconnected before secure TLS/,
]

/** Returns whether an error means that the connection is lost, or was interrupted before it was established. */
export function isDisconnected(error: unknown): boolean {
  const { code, message, severity, sqlState } = error as Readonly<Record<string, unknown>>
  if (disconnectionCodes.test(String(code))) return true
  // A server's message can quote a record's values, so only its code counts.
  const isFromServer = severity !== undefined || sqlState !== undefined
  return !isFromServer && disconnectionMessages.some((pattern) => pattern.test(String(message)))
}

/** Returns whether MySQL or MariaDB rejected a string because the column's character set cannot represent it. */
export function lacksCharacters(error: unknown): boolean {
  return /^(Incorrect string value|Illegal mix of collations|Conversion from collation)/.test((error as Error).message)
}

/** Returns whether PostgreSQL or SQLite rejected an upsert because the table has no suitable unique index. */
export function lacksUpsertKey(error: unknown): boolean {
  return /matching the ON CONFLICT|ON CONFLICT (clause does not match|does not support deferrable)/.test(
    (error as Error).message,
  )
}
