/** The arithmetic operators, for numbers, times and dates. */
import { calculate, doubleOf, type Operator } from './numbers.ts'
import type { Scope } from './rows.ts'
import { type Expression, expressionsIn } from './syntax.ts'
import { CalendarDate, isoTimeOf, nanosOf, textOf, timeAt, type Value } from './values.ts'
import { conversions, reporter } from './warnings.ts'

const dayMs = 86_400_000

/** Whether an expression contains a duration such as `10m`, other than inside a date that it computes. */
export function hasDuration(expression: Expression): boolean {
  const parts = expressionsIn(expression)
  const inDates = new Set(expressionsIn(parts.filter((part) => part.kind === 'cast' && part.type === 'date')))
  return parts.some((part) => part.kind === 'duration' && !inDates.has(part))
}

/** Whether a time has no time of day. */
function isDate(time: Value): boolean {
  return textOf(time).length === '2026-12-18'.length
}

/** Returns the function of an operator for operands that are not null. Dates count in days, and times in ms. */
export function arithmetic(
  operator: Operator,
  { left, right }: { readonly left: Expression; readonly right: Expression },
  { observations, nowMs, isNextToDuration = false }: Scope,
): (first: Value, second: Value) => Value {
  const to = conversions(observations, `"${operator}"`, nowMs)
  const undefinedFor = reporter(
    observations,
    `"${operator}" has no result for {n} pair{|s} of values, such as {value}.`,
  )
  const [isLeftDuration, isRightDuration] = [hasDuration(left), hasDuration(right)]
  const isAdditive = operator === '+' || operator === '-'
  return (first, second) => {
    const [start, end] = [isoTimeOf(first), isoTimeOf(second)]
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
