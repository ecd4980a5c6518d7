/** Chooses column types for record data, and maps them to each database's SQL types. */
import { JsonNumber } from '../../../../values/json.ts'
import { textTypes } from '../../../../values/types.ts'
import type { Data, Schema } from '../../types.ts'
import type { DatabaseKind } from './address.ts'
import { timeKind } from './times.ts'

/** The SQL name of each column type in each database. */
const sqlTypes = {
  boolean: { postgresql: 'boolean', mysql: 'boolean', sqlite: 'boolean' },
  smallint: { postgresql: 'smallint', mysql: 'smallint', sqlite: 'integer' },
  integer: { postgresql: 'integer', mysql: 'integer', sqlite: 'integer' },
  bigint: { postgresql: 'bigint', mysql: 'bigint', sqlite: 'integer' },
  real: { postgresql: 'real', mysql: 'float', sqlite: 'real' },
  double: { postgresql: 'double precision', mysql: 'double', sqlite: 'real' },
  decimal: { postgresql: 'numeric', mysql: 'decimal(65,30)', sqlite: 'text' },
  // SQLite's numeric columns keep only 15 digits.
  shortDecimal: { postgresql: 'numeric', mysql: 'decimal(65,30)', sqlite: 'numeric' },
  // The later values of a schemaless field can have any range and precision.
  fraction: { postgresql: 'numeric', mysql: 'double', sqlite: 'real' },
  text: { postgresql: 'text', mysql: 'longtext character set utf8mb4', sqlite: 'text' },
  bytes: { postgresql: 'bytea', mysql: 'longblob', sqlite: 'blob' },
  json: { postgresql: 'jsonb', mysql: 'json', sqlite: 'text' },
  uuid: { postgresql: 'uuid', mysql: 'char(36) character set ascii', sqlite: 'text' },
  date: { postgresql: 'date', mysql: 'date', sqlite: 'text' },
  time: { postgresql: 'time', mysql: 'time(6)', sqlite: 'text' },
  timestamp: { postgresql: 'timestamp', mysql: 'datetime(6)', sqlite: 'text' },
  timestamptz: { postgresql: 'timestamptz', mysql: 'datetime(6)', sqlite: 'text' },
} as const satisfies Readonly<Record<string, Readonly<Record<DatabaseKind, string>>>>

type ScalarType = keyof typeof sqlTypes
/** A column type that is independent of the database. Only PostgreSQL has native arrays. */
export type ColumnType = ScalarType | `${ScalarType}[]`

/** Returns a database's SQL name for a column type. */
export function sqlType(type: ColumnType, kind: DatabaseKind): string {
  if (isArray(type))
    return kind === 'postgresql' ? `${sqlTypes[type.slice(0, -2) as ScalarType][kind]}[]` : sqlTypes.json[kind]
  return sqlTypes[type][kind]
}

function isArray(type: ColumnType): type is `${ScalarType}[]` {
  return type.endsWith('[]')
}

const typesBySchema: Readonly<Record<string, ScalarType>> = {
  int8: 'smallint',
  int16: 'smallint',
  int32: 'integer',
  int64: 'bigint',
  float: 'real',
  double: 'double',
  boolean: 'boolean',
  string: 'text',
  bytes: 'bytes',
  'org.apache.kafka.connect.data.Decimal': 'decimal',
  'io.debezium.time.ZonedTimestamp': 'timestamptz',
  'io.debezium.data.Bits': 'text',
  'io.debezium.data.Json': 'json',
  'io.debezium.data.Uuid': 'uuid',
}

const typesByHeader = new Map<string, ScalarType>([
  ...(['decimal', 'double', 'bytes', 'json', 'uuid', 'date', 'time', 'timestamp', 'timestamptz'] as const).map(
    (type) => [type, type] as const,
  ),
  ...textTypes.map((type) => [type, 'text'] as const),
  ['bigint', 'bigint'],
  ['float', 'real'],
  ['number', 'fraction'],
])

/** Chooses the column type for a value. Returns undefined for a null without a schema, whose type is unknown. */
export function columnType(data: Data, schema: Schema | undefined): ColumnType | undefined {
  if (schema?.declared !== undefined) return typesByHeader.get(schema.declared) ?? columnType(data, undefined)
  const declared = schema && (timeKind(schema) ?? typesBySchema[schema.name ?? ''] ?? typesBySchema[schema.type])
  if (declared === 'decimal' && Number(schema?.parameters?.['connect.decimal.precision']) <= 15) return 'shortDecimal'
  if (declared !== undefined) return declared
  if (schema?.type === 'array') {
    const element = columnType(null, schema.items) ?? 'json'
    return element === 'json' || isArray(element) ? 'json' : `${element}[]`
  }
  if (typeof data === 'number') return Number.isInteger(data) && Math.abs(data) < 2 ** 63 ? 'bigint' : 'fraction'
  if (data instanceof JsonNumber) return 'decimal'
  if (typeof data === 'boolean') return 'boolean'
  if (typeof data === 'string') return 'text'
  if (typeof data === 'bigint') return BigInt.asIntN(64, data) === data ? 'bigint' : 'decimal'
  if (data instanceof Date) return 'timestamp'
  if (Buffer.isBuffer(data)) return 'bytes'
  return data === null && schema === undefined ? undefined : 'json'
}
