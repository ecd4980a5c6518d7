/** Infers DuckDB's types from all values of a topic. With a sample, a late 1.4 would be read as the integer 1. */
import { ExactNumber } from '../../../values/numbers.ts'
import { isoTimeOf } from '../../../sql/values.ts'
import { nanosOf } from '../../../values/times.ts'
import type { Value } from '../../../values/value.ts'
import { isCountedTime } from '../../../values/declared-number.ts'
import { quotedName } from './query-text.ts'

/** A type in the notation of DuckDB's `from_json`. */
export type Structure = string | readonly [Structure] | { readonly [name: string]: Structure }

type Kind =
  | 'boolean'
  | 'integer'
  | 'decimal'
  | 'double'
  | 'numeric text'
  | 'date'
  | 'time'
  | 'text'
  | 'array'
  | 'object'

/** An object with more fields than this is a map, and stays JSON. */
const maxFields = 1000
const maxDepth = 32
/** The numbers of digits that DuckDB's types always preserve. */
const digitsOf = { double: 15, bigint: 18, decimal: 38 } as const

const timeText = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?(Z|[+-]\d\d(:?\d\d)?)?)?)?$/

/** The type of one field, or of the whole value. */
export class ColumnType {
  readonly #kinds = new Set<Kind>()
  /** The fields by their name in the records. `name` differs if DuckDB could not tell two fields apart. */
  readonly #fields = new Map<string, { readonly name: string; readonly type: ColumnType }>()
  #element: ColumnType | undefined
  #digits = 0
  #scale = 0
  #hasNanos = false
  #isMap = false
  /** The declared types of the values that count units of time. */
  readonly #countTypes = new Set<string>()

  /** Widens the type for a value. Returns whether DuckDB must read `normalized(value)` instead of the original JSON. */
  add(value: Value, depth = 0): boolean {
    if (value === null) return false
    const kind = this.#kindOf(value)
    this.#kinds.add(kind)
    if (kind !== 'array' && kind !== 'object') return value instanceof ExactNumber
    this.#isMap ||= depth > maxDepth
    let isChanged = false
    if (this.#isMap) return isChanged
    if (Array.isArray(value)) {
      for (const element of value as readonly Value[])
        if ((this.#element ??= new ColumnType()).add(element, depth + 1)) isChanged = true
      return isChanged
    }
    const members = value as Readonly<Record<string, Value>>
    for (const name in members) {
      const field = this.#fields.get(name) ?? this.#addField(name)
      if (field === undefined) break
      if (field.type.add(members[name] ?? null, depth + 1) || field.name !== name) isChanged = true
    }
    return isChanged
  }

  #addField(given: string): { readonly name: string; readonly type: ColumnType } | undefined {
    this.#isMap ||= this.#fields.size >= maxFields
    if (this.#isMap) return undefined
    const taken = new Set(Array.from(this.#fields.values(), ({ name }) => name.toLowerCase())).add('')
    let name = given
    for (let suffix = 1; taken.has(name.toLowerCase()); suffix++) name = `${given}_${suffix}`
    return this.#fields.set(given, { name, type: new ColumnType() }).get(given)
  }

  #kindOf(value: Value): Kind {
    if (typeof value === 'number') return Number.isSafeInteger(value) ? 'integer' : 'double'
    if (typeof value === 'boolean') return 'boolean'
    if (value instanceof ExactNumber) {
      if (isCountedTime(value)) this.#countTypes.add(value.type)
      this.#digits = Math.max(this.#digits, String(value.unscaled).replace('-', '').length - value.scale)
      this.#scale = Math.max(this.#scale, value.scale)
      return value.scale === 0 ? 'integer' : 'decimal'
    }
    if (typeof value !== 'string' && !(value instanceof Date)) return Array.isArray(value) ? 'array' : 'object'
    if (this.#kinds.has('text')) return 'text'
    const text = typeof value === 'string' ? value : value.toISOString()
    const time = timeText.test(text) ? isoTimeOf(value) : null
    if (time !== null) {
      this.#hasNanos ||= nanosOf(time) % 1000 !== 0
      return text.includes(':') ? 'time' : 'date'
    }
    const [, whole, fraction = ''] = /^-?(\d+)(?:\.(\d+))?$/.exec(text) ?? []
    if (whole === undefined) return 'text'
    this.#digits = Math.max(this.#digits, whole.length)
    this.#scale = Math.max(this.#scale, fraction.length)
    return 'numeric text'
  }

  /** Returns a value with the field names that DuckDB uses. */
  normalized(value: Value): Value {
    if (Array.isArray(value)) return value.map((element: Value) => this.#element?.normalized(element) ?? element)
    if (value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
    return Object.fromEntries(
      Object.entries(value as Readonly<Record<string, Value>>).map(([given, member]) => {
        const field = this.#fields.get(given)
        return [field?.name ?? given, field?.type.normalized(member) ?? member]
      }),
    )
  }

  /** Returns the fields that contain counts of time units, with the expressions that convert them to times. */
  timeFields(prefix = ''): readonly (readonly [name: string, expression: string])[] {
    return [...this.#fields.values()].flatMap(({ name, type }) => {
      const expression = this.#isMap ? undefined : type.#asTimes(prefix + quotedName(name))
      return expression === undefined ? [] : [[quotedName(name), expression] as const]
    })
  }

  #asTimes(value: string): string | undefined {
    const fields = this.#isOnly('object') ? this.timeFields(`${value}.`) : []
    if (fields.length > 0)
      return `if(${value} is null, null, struct_update(${value}, ${fields.map((field) => field.join(' := ')).join()}))`
    const [[kind, unit] = [], another] = Array.from(this.#countTypes, (type) => type.split(':'))
    if (kind === undefined || another !== undefined) return undefined
    const micros = `(${value}${unit === 'ms' ? ' * 1000' : unit === 'ns' ? ' // 1000' : ''})::bigint`
    if (kind === 'time') return `make_timestamp(${micros})::time`
    // PostgreSQL's infinite values are the only ones beyond DuckDB's range.
    const time = kind === 'date' ? `date '1970-01-01' + ${value}::int` : `make_timestamptz(${micros})`
    const limit = kind === 'date' ? '2147483647' : '9223372036825200000'
    return `case when abs(${kind === 'date' ? value : micros}) < ${limit} then ${time} when ${value} > 0 then 'infinity' when ${value} < 0 then '-infinity' end`
  }

  #isOnly(...kinds: readonly Kind[]): boolean {
    return [...this.#kinds].every((kind) => kinds.includes(kind))
  }

  /** Returns the type. `warn` is called with the path of each field that cannot be represented as it is. */
  structure(warn: (path: readonly string[], problem: string) => void, path: readonly string[] = []): Structure {
    if (this.#kinds.size === 0) return 'VARCHAR'
    if (this.#isMap) {
      warn(path, 'has too many fields or levels, and is read as JSON.')
      return 'JSON'
    }
    if (this.#isOnly('array')) return [this.#element?.structure(warn, path) ?? 'VARCHAR']
    if (!this.#isOnly('object')) return this.#scalarType((problem) => warn(path, problem))
    const fields = Array.from(this.#fields, ([given, { name, type }]) => {
      if (name !== given) warn([...path, given], `is named "${name}", because DuckDB ignores the letter case of names.`)
      return [name, type.structure(warn, [...path, name])] as const
    })
    return fields.length === 0 ? 'JSON' : Object.fromEntries(fields)
  }

  #scalarType(warn: (problem: string) => void): string {
    if (this.#isOnly('boolean')) return 'BOOLEAN'
    if (this.#isOnly('date')) return 'DATE'
    if (this.#isOnly('date', 'time')) {
      if (this.#hasNanos) warn('has times with nanoseconds, of which DuckDB keeps the microseconds.')
      return 'TIMESTAMPTZ'
    }
    if (this.#isOnly('text', 'numeric text')) return 'VARCHAR'
    if (!this.#isOnly('integer', 'decimal', 'double', 'numeric text')) {
      warn(`has values of different types (${[...this.#kinds].sort().join(', ')}), and is read as text.`)
      return 'VARCHAR'
    }
    const digits = Math.max(this.#digits, this.#kinds.has('integer') ? digitsOf.double + 1 : 0) + this.#scale
    if (!this.#kinds.has('double') && digits <= digitsOf.decimal)
      return this.#scale > 0
        ? `DECIMAL(${digitsOf.decimal},${this.#scale})`
        : digits > digitsOf.bigint
          ? 'HUGEINT'
          : 'BIGINT'
    if (this.#digits + this.#scale > digitsOf.double)
      warn('is read as a double, which rounds its numbers of more than 15 digits.')
    return 'DOUBLE'
  }
}
