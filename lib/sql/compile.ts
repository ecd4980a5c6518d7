/** Compiles expressions into functions of a row. */
import { nearest } from '../common/nearest.ts'
import { aggregates } from './aggregates.ts'
import { functions, synonyms } from './functions.ts'
import { calculate, doubleOf, type Operator, rounded } from './numbers.ts'
import { type BinaryOperator, type Expression, SqlError } from './syntax.ts'
import { functionAlternative } from './unsupported.ts'
import { compare, dateOf, isContainer, isNumeric, numericOf, textOf, timeOf, type Value } from './values.ts'

/** A record as queries see it. */
export interface SqlRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly time: number
  readonly key: Value
  readonly value: Value
  readonly headers: { readonly [name: string]: Value }
}

/** The input of a compiled expression. */
export interface Row {
  /** One record, or two for a join. The second is null if a left join found no match. */
  readonly records: readonly (SqlRecord | null)[]
  /** The current array elements, if the query uses `unnest`. */
  readonly elements?: readonly Value[]
  /** In a grouped query, the values of the `group by` expressions followed by the aggregates. */
  readonly computed?: readonly Value[]
}

/** A compiled expression. */
export type Compute = (row: Row) => Value

/** Tracks whether a field was read and whether it ever had a value, in order to detect misspelled names. */
export interface FieldUse {
  isRead: boolean
  hasValue: boolean
}

/** The names and constructs that are available to an expression. */
export interface Scope {
  /** The names or aliases of the source topics. */
  readonly sources: readonly string[]
  readonly nowMs: number
  /** The fields that the query reads, keyed by name. */
  readonly fields: Map<string, FieldUse>
  /** The aliases of the `unnest` clauses in `from`, in the order of `Row.elements`. */
  readonly elements?: readonly string[]
  /**
   * Returns the index in `Row.elements` of an `unnest` call in the select list. Undefined where `unnest` is not
   * allowed.
   */
  readonly elementAt?: ((call: Expression) => number | undefined) | undefined
  /** Returns the index in `Row.computed` of a grouping key or aggregate, or undefined for any other expression. */
  readonly computedAt?: ((expression: Expression) => number | undefined) | undefined
}

/** The built-in columns. This is a Map because a plain object would also match a field named `constructor`. */
export const ownFields = new Map<string, (record: SqlRecord) => Value>([
  ['_key', ({ key }) => key],
  ['_value', ({ value }) => value],
  ['_time', ({ time }) => dateOf(time)],
  ['_partition', ({ partition }) => partition],
  ['_offset', ({ offset }) => offset],
  ['_headers', ({ headers }) => headers],
  ['_topic', ({ topic }) => topic],
])

/** Compiles an expression. Throws SqlError if it is invalid in this scope. */
export function compile(expression: Expression, scope: Scope): Compute {
  const computedIndex = scope.computedAt?.(expression)
  if (computedIndex !== undefined) return ({ computed }) => computed?.[computedIndex] ?? null
  const inner = (of: Expression): Compute => compile(of, scope)
  switch (expression.kind) {
    case 'value': {
      const { value } = expression
      return () => value
    }
    case 'duration':
      return () => expression.ms
    case 'path':
      return path(expression.parts, scope)
    case 'not': {
      const of = truth(inner(expression.of))
      return (row) => {
        const value = of(row)
        return value === null ? null : !value
      }
    }
    case 'negative': {
      const of = inner(expression.of)
      return (row) => {
        const value = numericOf(of(row))
        return value === null ? null : calculate('-', 0, value)
      }
    }
    case 'binary':
      checkTimes([expression.left, expression.right], scope)
      return binary(expression.operator, inner(expression.left), inner(expression.right), scope.nowMs)
    case 'isNull': {
      const of = inner(expression.of)
      return (row) => (of(row) === null) !== expression.isNot
    }
    case 'like':
      return like(expression, inner(expression.of), inner(expression.pattern))
    case 'in': {
      const [of, list] = [inner(expression.of), expression.list.map(inner)]
      return (row) => {
        const value = of(row)
        if (value === null) return null
        const values = list.map((item) => item(row))
        if (values.some((candidate) => compare(value, candidate, scope.nowMs) === 0)) return !expression.isNot
        return values.includes(null) ? null : expression.isNot
      }
    }
    case 'between': {
      checkTimes([expression.of, expression.low, expression.high], scope)
      const [of, low, high] = [inner(expression.of), inner(expression.low), inner(expression.high)]
      return (row) => {
        const value = of(row)
        const [above, below] = [compare(value, low(row), scope.nowMs), compare(value, high(row), scope.nowMs)]
        if ((above ?? 0) < 0 || (below ?? 0) > 0) return expression.isNot
        return above === null || below === null ? null : !expression.isNot
      }
    }
    case 'case':
      return branches(expression, scope)
    case 'cast':
      return cast(expression.type, inner(expression.of), scope.nowMs)
    case 'call':
      return call(expression, scope)
  }
}

/** Rejects a string that is compared with a time but is not one. `_time > '05:10'` would silently match nothing. */
function checkTimes(compared: readonly Expression[], { nowMs }: Scope): void {
  if (!compared.some(isTime)) return
  for (const operand of compared) {
    if (operand.kind !== 'value' || typeof operand.value !== 'string' || timeOf(operand.value, nowMs) !== null) continue
    const today = new Date(nowMs).toISOString().slice(0, 10)
    throw new SqlError(
      `"${operand.value}" is not a time: write '${today} 05:10', in UTC, or '10m' for 10 minutes ago.`,
      operand,
    )
  }
}

function isTime(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type === 'time'
  if (expression.kind === 'call') return expression.name === 'now' || expression.name === 'date_trunc'
  return expression.kind === 'path' && String(expression.parts.at(-1)).toLowerCase() === '_time'
}

/** Converts an expression to SQL's three-valued logic: true, false, or null for unknown. */
export function truth(of: Compute): (row: Row) => boolean | null {
  return (row) => {
    const value = of(row)
    if (typeof value === 'boolean' || value === null) return value
    return value === 'true' || (isNumeric(value) && doubleOf(value) !== 0)
  }
}

function path(parts: readonly (string | number)[], { sources, fields, elements = [] }: Scope): Compute {
  const [first = ''] = parts
  const element = elements.indexOf(String(first))
  const named = element < 0 && parts.length > 1 ? sources.indexOf(String(first)) : -1
  // A topic name takes precedence over a field name, but only if it qualifies a field.
  const from = element >= 0 || named >= 0 ? parts.slice(1) : parts
  const own = element >= 0 ? undefined : ownFields.get(String(from[0]).toLowerCase())
  const rest = own === undefined ? from : from.slice(1)
  const read = (record: SqlRecord | null | undefined): Value => {
    if (record === null || record === undefined) return null
    return field(own === undefined ? record.value : own(record), rest)
  }
  // In a join, an unqualified name refers to the first topic with that field.
  const compute: Compute =
    element >= 0
      ? (row) => field(row.elements?.[element] ?? null, from)
      : named >= 0
        ? ({ records }) => read(records[named])
        : ({ records }) => read(records[0]) ?? read(records[1])
  if (own !== undefined) return compute
  const name = parts.join('.')
  const use = fields.get(name) ?? { isRead: false, hasValue: false }
  fields.set(name, use)
  return (row) => {
    const value = compute(row)
    use.isRead = true
    if (value !== null) use.hasValue = true
    return value
  }
}

function field(value: Value, parts: readonly (string | number)[]): Value {
  let current: Value | undefined = value
  for (const part of parts) {
    if (!isContainer(current)) return null
    current = Object.hasOwn(current, part) ? (current as { readonly [name: string]: Value })[part] : undefined
    if (current === undefined) return null
  }
  return current
}

function binary(operator: BinaryOperator, left: Compute, right: Compute, nowMs: number): Compute {
  const compared = (test: (difference: number) => boolean): Compute => {
    return (row) => {
      const difference = compare(left(row), right(row), nowMs)
      return difference === null ? null : test(difference)
    }
  }
  const calculated = (arithmetic: Operator): Compute => {
    return (row) => {
      const [first, second] = [left(row), right(row)]
      const [a, b] = [numericOf(first), numericOf(second)]
      if (a === null || b === null) return null
      const result = calculate(arithmetic, a, b)
      if (typeof result === 'number' && !Number.isFinite(result)) return null
      // Adding a duration to a time, or subtracting it, yields a time.
      const isTime = first instanceof Date !== second instanceof Date && (operator === '+' || operator === '-')
      return isTime ? dateOf(doubleOf(result)) : result
    }
  }
  switch (operator) {
    case 'and':
    case 'or': {
      const [first, second] = [truth(left), truth(right)]
      const decisive = operator === 'or'
      return (row) => {
        const a = first(row)
        if (a === decisive) return decisive
        const b = second(row)
        return b === decisive ? decisive : a === null || b === null ? null : !decisive
      }
    }
    case '=':
    case '<>':
      return (row) => {
        const [a, b] = [left(row), right(row)]
        return a === null || b === null ? null : (compare(a, b, nowMs) === 0) === (operator === '=')
      }
    case '<':
      return compared((difference) => difference < 0)
    case '<=':
      return compared((difference) => difference <= 0)
    case '>':
      return compared((difference) => difference > 0)
    case '>=':
      return compared((difference) => difference >= 0)
    case '+':
    case '-':
    case '*':
    case '/':
    case '%':
      return calculated(operator)
    case '||':
      return (row) => {
        const [a, b] = [left(row), right(row)]
        return a === null || b === null ? null : textOf(a) + textOf(b)
      }
  }
}

type Like = Expression & { readonly kind: 'like' }

function like({ isNot, ignoresCase }: Like, of: Compute, pattern: Compute): Compute {
  let cachedPattern = ''
  let expression = /^$/
  return (row) => {
    const [value, patternValue] = [of(row), pattern(row)]
    if (value === null || patternValue === null) return null
    const text = textOf(patternValue)
    if (text !== cachedPattern) {
      cachedPattern = text
      const source = text
        .replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
        .replaceAll('%', '[^]*')
        .replaceAll('_', '[^]')
      expression = new RegExp(`^${source}$`, ignoresCase ? 'iu' : 'u')
    }
    return expression.test(textOf(value)) !== isNot
  }
}

function branches(expression: Expression & { readonly kind: 'case' }, scope: Scope): Compute {
  const of = expression.of && compile(expression.of, scope)
  const all = expression.branches.map(({ when, then }) => {
    const condition = compile(when, scope)
    const isMet =
      of === undefined ? truth(condition) : (row: Row) => compare(of(row), condition(row), scope.nowMs) === 0
    return { isMet, then: compile(then, scope) }
  })
  const otherwise = expression.otherwise === undefined ? () => null : compile(expression.otherwise, scope)
  return (row) => (all.find(({ isMet }) => isMet(row) === true)?.then ?? otherwise)(row)
}

function cast(type: (Expression & { readonly kind: 'cast' })['type'], of: Compute, nowMs: number): Compute {
  return (row) => {
    const value = of(row)
    if (value === null) return null
    switch (type) {
      case 'text':
        return textOf(value)
      case 'number':
        return numericOf(value)
      case 'int': {
        const number = numericOf(value)
        return number === null ? null : rounded(number, 'trunc')
      }
      case 'boolean':
        return truth(() => value)(row)
      case 'time':
        return timeOf(value, nowMs)
    }
  }
}

/** The names of the window functions. */
export const windowNames = ['tumble', 'hop', 'session']

function call(expression: Expression & { readonly kind: 'call' }, scope: Scope): Compute {
  const { name, args } = expression
  if (name === 'unnest') {
    const elementIndex = scope.elementAt?.(expression)
    if (elementIndex !== undefined) return ({ elements }) => elements?.[elementIndex] ?? null
    throw new SqlError(
      '"unnest" cannot be used here: write "from TOPIC, unnest(items) as item", and refer to item.',
      expression,
    )
  }
  const definition = functions[synonyms[name] ?? name]
  if (definition === undefined) {
    if (windowNames.includes(name))
      throw new SqlError(`"${name}" is a window function: it must also appear in "group by".`, expression)
    if (name in aggregates)
      throw new SqlError(`"${name}" is an aggregate function and cannot be used here.`, expression)
    const names = [...Object.keys(functions), ...Object.keys(aggregates), ...windowNames, 'unnest']
    const alternative = functionAlternative(name)
    if (alternative !== undefined) throw new SqlError(`"${name}(…)" is not supported. ${alternative}`, expression)
    // Allow only one edit for short names, because two edits can turn almost any short name into another.
    const similar = nearest(name, names, name.length <= 4 ? 1 : undefined)
    const hint =
      similar === undefined ? `The available functions are ${names.join(', ')}.` : `Did you mean "${similar}"?`
    throw new SqlError(`There is no function "${name}". ${hint}`, expression)
  }
  const [min, max] = definition.args
  if (args.length < min || args.length > max) throw new SqlError(`"${name}" takes ${countText(min, max)}.`, expression)
  const fault = definition.fault?.(args.map((arg) => (arg.kind === 'value' ? arg.value : undefined)))
  if (fault !== undefined) throw new SqlError(fault, expression)
  const values = args.map((arg) => compile(arg, scope))
  return (row) =>
    definition.of(
      values.map((compute) => compute(row)),
      scope.nowMs,
    )
}

function countText(min: number, max: number): string {
  if (max === 0) return 'no arguments'
  const range = min === max ? String(min) : max === Infinity ? `at least ${min}` : `${min} to ${max}`
  return `${range} argument${range === '1' ? '' : 's'}`
}
