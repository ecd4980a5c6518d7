/** The column types of random histories with their extreme values, and the converters that carry them. */
import { types } from '../postgres-types.ts'

const extremes: Readonly<Record<string, readonly string[]>> = {
  bigint: ['9223372036854775807'],
  real: ['1e-45', '16777216'],
  'double precision': ['5e-324', '1.7976931348623157e308', '0.30000000000000004', '123456789012345680000'],
  numeric: ['1e300', '1e-300'],
  'numeric(10,2)': ['-1.28', '-0.01'],
  'numeric(5,-2)': ['0'],
  'numeric(38,18)': ['1234.123456789012345678', '-0.000000000000000001'],
  money: ['-12.50', '92233720368547758.07', '-92233720368547758.08'],
  text: ['{"a": 1}', 'AAAA', '\\x00', 'line\nbreak\t', '\uFEFFmark'],
  date: ['1970-01-20', '4713-01-01 BC', '5874897-12-31'],
  time: ['00:01:10', '00:00:00.000001'],
  timetz: ['12:00+15:59:59'],
  timestamp: ['1970-01-01 00:00:01', '1985-06-01', '4713-01-01 BC', '294276-12-31 23:59:59.999999'],
  'timestamp(3)': ['1970-01-20', '1985-06-01', '294276-12-31 23:59:59.999'],
  timestamptz: ['0001-01-01 00:00Z BC', '4713-01-01 00:00Z BC', '294276-12-31 23:59:59.999999Z'],
  interval: ['178000000 years', '-1 mon +1 day -00:00:00.000001', '2562047788:00:54.775807'],
  'bit(64)': ['1'.repeat(64), '0'.repeat(64)],
  int8multirange: ['{[1,9223372036854775807)}'],
  nummultirange: ['{[1.50,2)}'],
  datemultirange: ['{[2026-01-02,infinity)}'],
  tsmultirange: ['{[2026-01-02,)}'],
  tstzmultirange: ['{[2026-01-02 00:00Z,)}'],
  jsonpath: ['$.a[*] ? (@ > 1)'],
  pg_snapshot: ['10:20:10,14'],
  txid_snapshot: ['10:20:'],
  xid: ['4294967295'],
  xid8: ['18446744073709551615'],
  cid: ['7'],
  tid: ['(4294967295,65535)'],
  regclass: ['pg_class'],
  regtype: ['integer'],
  int2vector: ['1 2'],
  oidvector: ['1 2'],
  'integer[]': ['[0:1]={1,2}'],
  'box[]': ['{(1,1),(0,0);(2,2),(0,0)}'],
  'date[]': ['{{1970-01-02},{2026-01-02}}', '{2026-01-02}'],
  'numeric(10,2)[]': ['{{1.5},{-2}}', '{1.5}'],
  'bytea[]': ['{{"\\\\x00"},{"\\\\xff"}}'],
  'timestamp[]': ['{{"1970-01-01 00:00:01"}}'],
}

/** A type with its values as text. */
export type TypeValues = readonly [type: string, values: readonly string[]]

const samples = new Map(types.map(([type, ...values]) => [type, values]))

/** All types. */
export const allTypes: readonly TypeValues[] = [...new Set([...samples.keys(), ...Object.keys(extremes)])].map(
  (type) => [type, [...(samples.get(type) ?? []), ...(extremes[type] ?? [])]],
)

const both = (name: string, options = {}) =>
  Object.fromEntries(
    ['key', 'value'].flatMap((part) => [
      [`${part}.converter`, name],
      ...Object.entries(options).map(([key, value]) => [`${part}.converter.${key}`, value]),
    ]),
  )

/**
 * The converter settings. `rejects` matches "TYPE VALUE" for the values that a format cannot represent, and that are
 * therefore bad records. A sink reads the output of StringConverter with the default converter.
 */
export const converters = [
  { name: 'default', config: {} },
  { name: 'JSON with schemas', config: both('JsonConverter') },
  { name: 'plain JSON', config: both('JsonConverter', { 'schemas.enable': 'false' }) },
  { name: 'numeric JSON', config: both('JsonConverter', { 'schemas.enable': 'false', 'decimal.format': 'numeric' }) },
  { name: 'strings', config: both('StringConverter'), sinkConfig: {} },
  { name: 'Avro', config: both('AvroConverter'), rejects: /\] {{|\) NaN|^timestamp 294276/ },
  { name: 'Protobuf', config: both('ProtobufConverter'), rejects: /\] {{|\) NaN|^timestamp 294276|\] .*,NULL/ },
  {
    name: 'JSON Schema',
    config: both('JsonSchemaConverter'),
    rejects: /\] {{|\) NaN|^(real|double precision) (NaN|-?Inf)/,
  },
]
