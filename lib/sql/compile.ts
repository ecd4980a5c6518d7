/** Compiles expressions into functions of a row. */
import { nearest } from '../common/nearest.ts'
import { aggregates } from './aggregates.ts'
import { arithmetic, convertsUnits, hasDuration } from './arithmetic.ts'
import { compare } from './comparison.ts'
import { functions, synonyms } from './functions.ts'
import { calculate, rounded } from '../values/numbers.ts'
import { compilePath } from './paths.ts'
import type { Compute, Row, Scope } from './rows.ts'
import { type CastType, type Expression, SqlError } from './syntax.ts'
import { functionAlternative } from './unsupported.ts'
import { CalendarDate } from '../values/times.ts'
import { textOf, timeOf } from './values.ts'
import type { Value } from '../values/value.ts'
import { conversions, remoteTimeCheck, reporter, textOrderCheck } from './warnings.ts'

/** Compiles an expression. Throws SqlError if it is invalid in this scope. */
export function compile(expression: Expression, scope: Scope): Compute {
  const computedIndex = scope.computedAt?.(expression, scope)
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
      return compilePath(expression.parts, scope)
    case 'not': {
      const of = condition(expression.of, scope)
      return (row) => {
        const value = of(row)
        return value === null ? null : !value
      }
    }
    case 'negative': {
      const of = inner(expression.of)
      const { number } = conversions(scope.observations, '"-"', scope.nowMs)
      return (row) => {
        const value = number(of(row))
        return value === null ? null : calculate('-', 0, value)
      }
    }
    case 'binary':
      return binary(expression, scope)
    case 'isNull': {
      const of = compileCopy(expression.of, scope)
      return (row) => (of(row) === null) !== expression.isNot
    }
    case 'like':
      return like(expression, inner(expression.of), inner(expression.pattern))
    case 'in':
      return among(expression, scope)
    case 'between':
      return between(expression, scope)
    case 'case':
      return branches(expression, scope)
    case 'cast':
      return cast(expression.type, inner(expression.of), scope)
    case 'call':
      return call(expression, scope)
  }
}

/** Compiles an expression whose value is only passed on or tested for null. Throws SqlError. */
export function compileCopy(expression: Expression, scope: Scope): Compute {
  return compile(expression, expression.kind === 'path' ? { ...scope, isCopied: true } : scope)
}

/** Rejects a string that is compared with a time but is not one. `_time > '05:10'` would silently match nothing. */
function checkTimes(compared: readonly Expression[], { nowMs }: Scope): void {
  if (!compared.some(isTime)) return
  for (const operand of compared) {
    if (operand.kind !== 'value' || typeof operand.value !== 'string' || timeOf(operand.value, nowMs) !== null) continue
    if (Number.isNaN(nowMs))
      throw new SqlError(`"${operand.value}" is not an absolute time, such as '2026-12-18 10:00'.`, operand)
    const today = new Date(nowMs).toISOString().slice(0, 10)
    throw new SqlError(
      `"${operand.value}" is not a time: write '${today} 05:10', in UTC, or '10m' for 10 minutes ago.`,
      operand,
    )
  }
}

function isTime(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type === 'time' || expression.type === 'date'
  if (expression.kind === 'call') return ['now', 'date_trunc', 'parse_timestamp'].includes(expression.name)
  return expression.kind === 'path' && String(expression.parts.at(-1)).toLowerCase() === '_time'
}

/** Compiles a condition in SQL's three-valued logic: true, false, or null for unknown. */
export function condition(expression: Expression, scope: Scope): (row: Row) => boolean | null {
  const of = compile(expression, scope)
  const { boolean } = conversions(scope.observations, 'a condition', scope.nowMs)
  return (row) => boolean(of(row))
}

/** Returns a comparison that reports the values that it cannot compare. */
function comparer(subject: string, { observations, nowMs }: Scope): (left: Value, right: Value) => number | null {
  const report = reporter(
    observations,
    `${subject} could not compare {n} pair{|s} of values of different types, such as {value}.`,
  )
  const isOrder = /^"([<>]=?|between)"$/.test(subject)
  const check = (isOrder ? textOrderCheck : remoteTimeCheck)(observations, subject)
  return (left, right) => {
    check(left, right)
    return left === null || right === null ? null : (compare(left, right, nowMs) ?? report([left, right]))
  }
}

function operandScope(expression: Expression, scope: Scope): Scope {
  if (!hasDuration(expression)) return scope
  return { ...scope, isNextToDuration: true, convertsUnits: scope.convertsUnits === true || convertsUnits(expression) }
}

function among(expression: Expression & { readonly kind: 'in' }, scope: Scope): Compute {
  const inner = (of: Expression): Compute => compile(of, operandScope(expression, scope))
  const [of, list, difference] = [inner(expression.of), expression.list.map(inner), comparer('"in"', scope)]
  return (row) => {
    const value = of(row)
    if (value === null) return null
    const values = list.map((item) => item(row))
    if (values.some((candidate) => difference(value, candidate) === 0)) return !expression.isNot
    return values.includes(null) ? null : expression.isNot
  }
}

function between(expression: Expression & { readonly kind: 'between' }, scope: Scope): Compute {
  checkTimes([expression.of, expression.low, expression.high], scope)
  const inner = (of: Expression): Compute => compile(of, operandScope(expression, scope))
  const [of, low, high] = [inner(expression.of), inner(expression.low), inner(expression.high)]
  const difference = comparer('"between"', scope)
  return (row) => {
    const value = of(row)
    const [above, below] = [difference(value, low(row)), difference(value, high(row))]
    if ((above ?? 0) < 0 || (below ?? 0) > 0) return expression.isNot
    return above === null || below === null ? null : !expression.isNot
  }
}

const inequalities = {
  '<': (difference: number) => difference < 0,
  '<=': (difference: number) => difference <= 0,
  '>': (difference: number) => difference > 0,
  '>=': (difference: number) => difference >= 0,
} as const

function binary(expression: Expression & { readonly kind: 'binary' }, scope: Scope): Compute {
  const { operator } = expression
  if (operator === 'and' || operator === 'or') {
    const [first, second] = [condition(expression.left, scope), condition(expression.right, scope)]
    const decisive = operator === 'or'
    return (row) => {
      const a = first(row)
      if (a === decisive) return decisive
      const b = second(row)
      return b === decisive ? decisive : a === null || b === null ? null : !decisive
    }
  }
  if (operator !== '||') checkTimes([expression.left, expression.right], scope)
  const inner = operandScope(expression, scope)
  const [left, right] = [compile(expression.left, inner), compile(expression.right, inner)]
  const unlessNull =
    (apply: (a: Value, b: Value) => Value): Compute =>
    (row) => {
      const a = left(row)
      const b = right(row)
      return a === null || b === null ? null : apply(a, b)
    }
  const differenceOf = comparer(`"${operator}"`, scope)
  switch (operator) {
    case '=':
    case '<>':
      return unlessNull((a, b) => (differenceOf(a, b) === 0) === (operator === '='))
    case '<':
    case '<=':
    case '>':
    case '>=':
      return unlessNull((a, b) => {
        const difference = differenceOf(a, b)
        return difference === null ? null : inequalities[operator](difference)
      })
    case '||':
      return unlessNull((a, b) =>
        Array.isArray(a) && Array.isArray(b) ? (a.concat(b) as Value) : textOf(a) + textOf(b),
      )
    default:
      return unlessNull(arithmetic(operator, expression, scope, inner))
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
    if (of === undefined) return { isMet: condition(when, scope), then: compile(then, scope) }
    const [candidate, difference] = [compile(when, scope), comparer('"case"', scope)]
    return { isMet: (row: Row) => difference(of(row), candidate(row)) === 0, then: compile(then, scope) }
  })
  const otherwise = expression.otherwise === undefined ? () => null : compile(expression.otherwise, scope)
  return (row) => (all.find(({ isMet }) => isMet(row) === true)?.then ?? otherwise)(row)
}

function cast(type: CastType, of: Compute, { observations, nowMs }: Scope): Compute {
  const to = conversions(observations, `::${type}`, nowMs)
  return (row) => {
    const value = of(row)
    if (value === null) return null
    switch (type) {
      case 'text':
        return textOf(value)
      case 'number':
        return to.number(value)
      case 'int': {
        const number = to.number(value)
        return number === null ? null : rounded(number, 'trunc')
      }
      case 'boolean':
        return to.boolean(value)
      case 'time':
        return to.time(value)
      case 'date': {
        const time = to.time(value)
        return time && new CalendarDate(new Date(time.getTime()).setUTCHours(0, 0, 0, 0))
      }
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
  const definition = name in Object.prototype ? undefined : functions[synonyms[name] ?? name]
  if (definition === undefined) {
    if (windowNames.includes(name))
      throw new SqlError(`"${name}" is a window function: it must also appear in "group by".`, expression)
    if (Object.hasOwn(aggregates, name))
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
  const { observations, nowMs } = scope
  const context = {
    ...conversions(observations, `${name}()`, nowMs),
    nowMs,
    compare: comparer(`${name}()`, scope),
    invalid: reporter(observations, `${name}() returned null for {n} invalid argument{|s}, such as {value}.`),
  }
  return (row) =>
    definition.of(
      values.map((compute) => compute(row)),
      context,
    )
}

function countText(min: number, max: number): string {
  if (max === 0) return 'no arguments'
  const range = min === max ? String(min) : max === Infinity ? `at least ${min}` : `${min} to ${max}`
  return `${range} argument${range === '1' ? '' : 's'}`
}
