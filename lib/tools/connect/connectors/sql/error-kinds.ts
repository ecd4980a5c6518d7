/** Classifies database errors, based on the error codes in each database's manual. */

/**
 * The cause of an error. It is undefined for an unknown or permanent error, which must fail the task:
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
  // An exhausted sequence is not the fault of a record.
  [/^2200H/, undefined],
  // This includes errors raised by triggers, and keys that are too long for an index.
  [/^(22|23|44|P0001|54000|42804|42846)/, 'record'],
  [/^(42P01|42703|0A000|3F000)/, 'table'],
  // Connection errors, permissions, read-only servers, rolled-back transactions, full disks, shutdown and I/O errors.
  [/^(08|42501|25006|40|53|55|57|58)/, 'pause'],
]

/** MySQL and MariaDB error numbers. SQLSTATE is not used, because many errors have the generic state HY000. */
const mysql: ReadonlyMap<number, ErrorKind> = new Map([
  // 1242 comes from the guard subquery of `replace` in dialects.ts.
  ...[1062, 1169, 1242, 1586].map((code) => [code, 'unique'] as const),
  ...[1216, 1217, 1451, 1452].map((code) => [code, 'reference'] as const),
  // Null values, and missing defaults or partitions.
  ...[1048, 1263, 1364, 1526].map((code) => [code, 'record'] as const),
  // Values that are too large, or out of range.
  ...[1118, 1153, 1264, 1390, 1406, 1441, 1690, 3157].map((code) => [code, 'record'] as const),
  // Invalid numbers, times, enum labels, geometries and JSON.
  ...[1265, 1292, 1365, 1366, 1367, 1411, 1416, 3140, 3141].map((code) => [code, 'record'] as const),
  // Unsupported characters.
  ...[1267, 1270, 1271, 1300, 3854, 3988].map((code) => [code, 'record'] as const),
  // Triggers and check constraints.
  ...[1644, 3819, 4025].map((code) => [code, 'record'] as const),
  ...[1054, 1136, 1146, 1412, 1615].map((code) => [code, 'table'] as const),
  // Full disks, I/O errors, and exhausted memory, connections or prepared statements.
  ...[1021, 1026, 1030, 1037, 1040, 1041, 1114, 1135, 1203, 1226, 1461, 1637].map((code) => [code, 'pause'] as const),
  // Permissions, and servers that are read-only, shutting down or not part of their cluster.
  ...[1044, 1047, 1053, 1142, 1143, 1227, 1290, 1792, 1836].map((code) => [code, 'pause'] as const),
  // Locks, conflicts, timeouts and killed statements.
  ...[1020, 1180, 1205, 1206, 1213, 1317, 1927, 1969, 3024, 3101, 3572].map((code) => [code, 'pause'] as const),
])

/** SQLite's extended result codes, and its primary codes, which are their lowest byte. */
const sqlite: ReadonlyMap<number, ErrorKind> = new Map([
  // CONSTRAINT_PRIMARYKEY, CONSTRAINT_UNIQUE and CONSTRAINT_ROWID.
  ...[1555, 2067, 2579].map((code) => [code, 'unique'] as const),
  [787, 'reference'],
  // TOOBIG, MISMATCH, and every other CONSTRAINT, which includes triggers and the types of a STRICT table.
  ...[18, 19, 20].map((code) => [code, 'record'] as const),
  [17, 'table'],
  // BUSY, LOCKED, NOMEM, READONLY, IOERR, FULL and PROTOCOL.
  ...[5, 6, 7, 8, 10, 13, 15].map((code) => [code, 'pause'] as const),
])

/** SQLite has this one code for all invalid statements. Their messages never quote a record's values. */
const sqliteError = 1

/** The fields that the drivers add to their errors. `node:sqlite` has `errcode`, and `libsql` has `rawCode`. */
type DriverError = Readonly<
  Record<'code' | 'errno' | 'errcode' | 'rawCode' | 'routine' | 'severity' | 'sqlState' | 'fatal', unknown>
> &
  Error

function sqliteCodeOf(error: unknown): number | undefined {
  const { errcode, rawCode = errcode } = error as DriverError
  return typeof rawCode === 'number' ? rawCode : undefined
}

/** Creates the error with which SQLite reports a violated foreign key. */
export function foreignKeyError(): Error {
  return Object.assign(new Error('FOREIGN KEY constraint failed'), { errcode: 787 })
}

/** Classifies a database error by its code, because its message can quote a record's values. */
export function classifyError(error: unknown): ErrorKind {
  const { code, errno, message, routine, fatal } = error as DriverError
  if (isDisconnected(error)) return 'pause'
  // For a deferrable key, PostgreSQL uses the same code as for some temporary conditions.
  if (lacksUpsertKey(error) || isRefused(error)) return undefined
  const result = sqliteCodeOf(error)
  if (result === sqliteError) return /^no such (table|column)|has no column named/.test(message) ? 'table' : undefined
  if (result !== undefined) return sqlite.get(result) ?? sqlite.get(result & 0xff)
  if (typeof errno === 'number' && errno >= 1000) return mysql.get(errno) ?? (fatal === true ? 'pause' : undefined)
  // Close to a wraparound, PostgreSQL rejects all writes with the code of a value that is too large.
  if (routine === 'GetNewTransactionId' || routine === 'GetNewMultiXactId') return 'pause'
  // The parsers of some types, such as tsvector and jsonpath, report an invalid value as a syntax error.
  if (code === '42601' && /^(prssyntaxerror|gettoken_|makepol|parse_l|jsonpath_yyerror)/.test(String(routine)))
    return 'record'
  return typeof code === 'string' ? postgres.find(([pattern]) => pattern.test(code))?.[1] : undefined
}

/** Returns whether a server refuses the connection until its config or the connector's config changes. */
function isRefused(error: unknown): boolean {
  const { code, errno, message } = error as DriverError
  // PgBouncer reports all its errors as protocol violations, and most of them are temporary.
  if (code === '08P01')
    return /^unsupported .*startup parameter|authentication failed|^no such (user|database)/.test(message)
  // Wrong passwords, unknown databases, hosts without access, unsupported authentications, and locked accounts.
  return /^(28\w{3}|3D000)$/.test(String(code)) || [1045, 1049, 1130, 1251, 1862, 3118, 4151].includes(Number(errno))
}

/** Returns whether an error is temporary. A missing permission is not, because it may be intended. */
export function isTemporary(error: unknown): boolean {
  const { code, errno } = error as DriverError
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
  const { code, message, severity, sqlState, cause } = error as DriverError
  if (disconnectionCodes.test(String(code))) return !isRefused(error)
  // The message of a server or a converter can quote a record's values, and so can an error that explains it.
  if (cause instanceof Error) return isDisconnected(cause)
  if (error instanceof TypeError || error instanceof RangeError) return false
  const isFromServer = (severity ?? sqlState ?? sqliteCodeOf(error)) !== undefined
  return !isFromServer && disconnectionMessages.some((pattern) => pattern.test(String(message)))
}

/** Returns whether MySQL or MariaDB rejected a string because the column's character set cannot represent it. */
export function lacksCharacters(error: unknown): boolean {
  const { errno, message } = error as DriverError
  // Error 1366 also reports invalid numbers.
  return errno === 1366
    ? message.startsWith('Incorrect string value')
    : [1267, 1270, 1271, 3988].includes(Number(errno))
}

/** Returns whether PostgreSQL or SQLite rejected an upsert because the table has no suitable unique index. */
export function lacksUpsertKey(error: unknown): boolean {
  const { code, routine, message } = error as DriverError
  if (sqliteCodeOf(error) === sqliteError) return message.startsWith('ON CONFLICT clause does not match')
  return code === '42P10' || (code === '55000' && routine === 'ExecCheckIndexConstraints')
}
