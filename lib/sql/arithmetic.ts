/** The arithmetic operators, for numbers, times and dates. */
import { calculate, doubleOf, ExactNumber, type Numeric, type Operator } from '../values/numbers.ts'
import type { Scope } from './rows.ts'
import { type Expression, expressionsIn } from './syntax.ts'
import { CalendarDate, dayMs, nanosOf, timeAt } from '../values/times.ts'
import { isoTimeOf, textOf } from './values.ts'
import type { Value } from '../values/value.ts'
import { conversions, reporter } from './warnings.ts'
import { type CountedTime, declared, isCountedTime } from '../values/declared-number.ts'

/** Whether an expression contains a duration such as `10m`, other than inside a date that it computes. */
export function hasDuration(expression: Expression): boolean {
  const parts = expressionsIn(expression)
  const inDates = new Set(expressionsIn(parts.filter((part) => part.kind === 'cast' && part.type === 'date')))
  return parts.some((part) => part.kind === 'duration' && !inDates.has(part))
}

/** Whether an expression converts a number to another unit of time, as in `micros / 1000` or `days * 1d`. */
export function convertsUnits(expression: Expression): boolean {
  return expressionsIn(expression).some((part) => {
    if (part.kind !== 'binary' || (part.operator !== '*' && part.operator !== '/')) return false
    const sides = [part.left, part.right]
    if (sides.some((side) => side.kind === 'value' && (Number(side.value) % 1000 === 0 || side.value === 0.001)))
      return true
    return part.operator === '*' && sides.some(hasDuration) && sides.some(({ kind }) => kind === 'binary')
  })
}

/** Moves a count of units by nanoseconds. The result is a count too if it is a whole number of the same units. */
function moved(count: CountedTime, nanos: Numeric): Value | undefined {
  const total = calculate('+', count, calculate('/', nanos, Number(count.unit)))
  const result = total instanceof ExactNumber ? declared(count.type, total.toJSON()) : undefined
  return isCountedTime(result) ? result : undefined
}

/** Whether a time has no time of day. */
function isDate(time: Value): boolean {
  return textOf(time).length === '2026-12-18'.length
}

type Operands = { readonly left: Expression; readonly right: Expression }
type Apply = (first: Value, second: Value) => Value

/**
 * Returns the function of an operator for operands that are not null. A count of units is a time next to a duration or
 * to a time of another kind, and otherwise a number.
 */
export function arithmetic(operator: Operator, operands: Operands, scope: Scope, operandScope: Scope): Apply {
  const apply = onTimesAndNumbers(operator, operands, scope)
  if (operator !== '+' && operator !== '-') return apply
  const inMs = operandScope.isNextToDuration === true && operandScope.convertsUnits !== true
  const [isLeftDuration, isRightDuration] = [operands.left, operands.right].map((side) => inMs && hasDuration(side))
  const { time } = conversions(scope.observations, `"${operator}"`, scope.nowMs)
  const asTimes: Apply = (...both) => {
    const [a = null, b = null] = both.map((value) => (isCountedTime(value) ? time(value) : value))
    return a === null || b === null ? null : apply(a, b)
  }
  return (first, second) => {
    const count = isCountedTime(first) ? first : isCountedTime(second) ? second : undefined
    if (count === undefined) return apply(first, second)
    const other = count === first ? second : first
    if (isCountedTime(other)) return (inMs || other.unit !== count.unit ? asTimes : apply)(first, second)
    if (isoTimeOf(other) !== null) return asTimes(first, second)
    const isDuration = (count === first ? isRightDuration : isLeftDuration) === true
    // A plain number could be a time in the same unit, unless it is added to a date or is small for a day number.
    const isDistance =
      typeof other === 'number' && (isDuration || (count.type === 'date:days' && (operator === '+' || other < 10_000)))
    if (!isDistance || (count !== first && operator === '-')) return apply(first, second)
    const nanos = calculate('*', operator === '-' ? -other : other, isDuration ? 1e6 : Number(count.unit))
    return moved(count, nanos) ?? (isDuration ? asTimes : apply)(first, second)
  }
}

/** Dates count in days, and times in milliseconds. */
function onTimesAndNumbers(
  operator: Operator,
  { left, right }: Operands,
  { observations, nowMs, isNextToDuration = false }: Scope,
): Apply {
  const to = conversions(observations, `"${operator}"`, nowMs)
  const undefinedFor = reporter(
    observations,
    `"${operator}" has no result for {n} pair{|s} of values, such as {value}.`,
  )
  const [isLeftDuration, isRightDuration] = [hasDuration(left), hasDuration(right)]
  const isAdditive = operator === '+' || operator === '-'
  return (first, second) => {
    const start = isoTimeOf(first)
    const end = isoTimeOf(second)
    if (start !== null && end !== null && operator === '-') {
      const ms = start.getTime() - end.getTime() + (nanosOf(start) - nanosOf(end)) / 1e6
      return !isNextToDuration && ms % dayMs === 0 && isDate(first) && isDate(second) ? ms / dayMs : ms
    }
    const [a, b] = [to.number(start ?? first), to.number(end ?? second)]
    if (a === null || b === null) return null
    const time = start ?? end
    if (time === null || !isAdditive || (start !== null && end !== null)) {
      const result = calculate(operator, a, b)
      return typeof result === 'number' && !Number.isFinite(result) ? undefinedFor([first, second]) : result
    }
    const inDays = start === null ? !isLeftDuration && isDate(second) : !isRightDuration && isDate(first)
    const unit = inDays ? dayMs : 1
    const ms = doubleOf(
      calculate(operator, start?.getTime() ?? doubleOf(a) * unit, end?.getTime() ?? doubleOf(b) * unit),
    )
    const result = timeAt(ms, nanosOf(time)) ?? undefinedFor([first, second])
    return result !== null && inDays && ms % dayMs === 0 ? new CalendarDate(ms) : result
  }
}
