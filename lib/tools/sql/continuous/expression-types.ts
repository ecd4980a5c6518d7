/** Derives the types of a query's output from its expressions, where a value alone does not show its type. */
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { typeOfPath } from '../../../sql/field-uses.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { type Expression, type Query, sourcesOf } from '../../../sql/syntax.ts'
import { ExactNumber } from '../../../values/numbers.ts'
import { type DeclaredType, isTextType } from '../../../values/types.ts'
import { isContainer, jsonOrText, longNumbers, type Value } from '../../../values/value.ts'
import type { About } from '../../streams/core/graph.ts'

type Path = Expression & { readonly kind: 'path' }

/** The header in which a record of a repartition topic names the types of the fields that it was computed from. */
const fieldsHeader = '__samsa.fields'

/** The headers of the records in internal topics, whose values carry their own types. */
export const noHeaders: About['headers'] = []

/** The aggregates that return one of their arguments. */
const selecting: ReadonlySet<string> = new Set(['min', 'max', 'first', 'last'])

/** Returns the field whose value an expression returns unchanged. */
function originOf(expression: Expression | undefined): Path | undefined {
  if (expression?.kind === 'path') return expression
  return expression?.kind === 'call' && selecting.has(expression.name) ? originOf(expression.args[0]) : undefined
}

/** Returns all fields whose value an expression may return unchanged. */
function possibleOrigins(expression: Expression | undefined): readonly Path[] {
  if (expression?.kind === 'path') return [expression]
  if (expression?.kind === 'case')
    return [...expression.branches.map(({ then }) => then), expression.otherwise].flatMap(possibleOrigins)
  if (expression?.kind !== 'call') return []
  if (expression.name === 'coalesce') return expression.args.flatMap(possibleOrigins)
  return selecting.has(expression.name) || expression.name === 'nullif' ? possibleOrigins(expression.args[0]) : []
}

function readMember(value: Value, parts: Path['parts']): Value {
  let member = value
  for (const part of parts) member = isContainer(member) ? ((member as Record<string, Value>)[part] ?? null) : null
  return member
}

const nameOf = ({ parts }: Path): string => parts.join('.')

/** The types of one query. A group has no records, so it gets the types that its latest input has carried. */
export class ExpressionTypes {
  readonly #sources: readonly string[]
  /** The fields that a grouped query may return unchanged. */
  readonly #origins: readonly Path[]
  /** Whether the long runs of digits in a field are JSON numbers. The first one decides, as it does in the sink. */
  readonly #isNumber = new Map<string, boolean>()
  readonly #received = new Map<string, DeclaredType>()
  #sent = { types: [] as readonly (DeclaredType | undefined)[], headers: noHeaders }
  #lastHeader = ''

  constructor(query: Query) {
    this.#sources = sourcesOf(query).map(({ name }) => name)
    this.#origins = [...query.items.map(({ of }) => of), ...query.groupBy].flatMap(possibleOrigins)
  }

  /** Returns the type of an expression's value in a row or a group. */
  of(expression: Expression, value: Value, row: Row): DeclaredType | undefined {
    const path = originOf(expression)
    // The result of "coalesce" or "case" may come from another operand, so it keeps only a type that any text can have.
    if (path === undefined)
      return typeof value === 'string'
        ? possibleOrigins(expression)
            .map((origin) => this.of(origin, null, row))
            .find(isTextType)
        : undefined
    const { records } = row
    if (records.length > 0) return this.#ofField(path, records, value)
    const type = this.#received.size === 0 ? undefined : this.#received.get(nameOf(path))
    // With the type of bits, the sink would spell the values in an existing text column differently.
    if (typeof type === 'string' && type.startsWith('bits:')) return undefined
    // The group may still hold a value from before its field had this type.
    return typeof value === 'number' && type === 'bigint' ? undefined : type
  }

  /** Returns the headers that carry a row's types to its group. */
  headersFor({ records }: Row): About['headers'] {
    const types = this.#origins.map((path) => this.#ofField(path, records))
    if (types.every((type, index) => type === this.#sent.types[index])) return this.#sent.headers
    const named = this.#origins.flatMap((path, index) =>
      types[index] === undefined ? [] : [[nameOf(path), types[index]]],
    )
    this.#sent = { types, headers: named.length === 0 ? noHeaders : [[fieldsHeader, JSON.stringify(named)]] }
    return this.#sent.headers
  }

  /** Learns the types from the headers of a group's input. */
  receive({ headers }: About): void {
    const header = headers.length === 0 ? undefined : headers.find(([name]) => name === fieldsHeader)?.[1]?.toString()
    if (header === undefined || header === this.#lastHeader) return
    this.#lastHeader = header
    for (const [name, type] of jsonOrText(header) as readonly (readonly [string, string])[])
      this.#received.set(name, type)
  }

  #ofField(path: Path, records: Row['records'], value?: Value): DeclaredType | undefined {
    const { parts } = path
    const named = parts.length > 1 ? this.#sources.indexOf(String(parts[0])) : -1
    const has = (record: SqlRecord | null): boolean => {
      const own = record?.value ?? null
      return isContainer(own) && Object.hasOwn(own, parts[0] ?? '')
    }
    const side = named >= 0 || records.length === 1 ? Math.max(0, named) : Math.max(0, records.findIndex(has))
    const record = records[side]
    if (record === undefined || record === null) return undefined
    const type = typeOfPath(path, this.#sources, side, record.types)
    if (type !== undefined) return type
    const member = parts.slice(named < 0 ? 0 : 1)
    const own = value ?? readMember(record.value, member)
    if (typeof own !== 'string' || own.length < 16 || own.length > 20 || !/^-?\d+$/.test(own)) return undefined
    if (record instanceof FetchedRecord && !this.#isNumber.has(nameOf(path)))
      this.#isNumber.set(nameOf(path), readMember(record.read(longNumbers), member) instanceof ExactNumber)
    return this.#isNumber.get(nameOf(path)) === true && BigInt.asIntN(64, BigInt(own)) === BigInt(own)
      ? 'bigint'
      : undefined
  }
}
