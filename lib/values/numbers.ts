/** Exact arithmetic for decimals and 64-bit integers. Other numbers are doubles, as in JSON. */
import { type Decimal, parseDecimal, rescale, scaledText } from './decimal.ts'

/** The number of significant digits that every double preserves. */
const doubleDigits = 15
/** A quotient is exact if it has at most this many more decimal places than its dividend. */
const quotientPlaces = 20

/** A decimal or a 64-bit integer. */
export class ExactNumber implements Decimal {
  readonly unscaled: bigint
  readonly scale: number
  /** The text of a record's field. Undefined for the result of a calculation. */
  readonly #text: string | undefined

  constructor({ unscaled, scale }: Decimal, text?: string) {
    this.unscaled = scale < 0 ? unscaled * 10n ** BigInt(-scale) : unscaled
    this.scale = Math.max(0, scale)
    this.#text = text
  }

  /** Whether the number is the result of a calculation, and not a record's field. */
  get isCalculated(): boolean {
    return this.#text === undefined
  }

  toString(): string {
    return this.#text ?? scaledText(this.unscaled, this.scale)
  }

  /** Returns the text without trailing zeros, which is the same for equal numbers. */
  shortest(): string {
    const text = scaledText(this.unscaled, this.scale)
    return this.scale === 0 ? text : text.replace(/\.?0+$/, '')
  }

  /**
   * Returns a record's field as its original string. A calculated result becomes a JSON number, or a string if it has
   * more digits than a double preserves.
   */
  toJSON(): string | number {
    if (this.#text !== undefined) return this.#text
    const isShort = this.shortest().replace(/^[-0.]+|\./g, '').length <= doubleDigits
    return isShort ? Number(this.toString()) : this.toString()
  }
}

/** A double or an exact number. */
export type Numeric = number | ExactNumber

/** Parses a number exactly. Returns undefined if the text is not a decimal number. */
export function parseExact(text: string): ExactNumber | undefined {
  const decimal = parseDecimal(text)
  return decimal && new ExactNumber(decimal, text)
}

/** Converts a number to the nearest double. */
export function doubleOf(value: Numeric): number {
  return typeof value === 'number' ? value : Number(value.toString())
}

/** Returns the unscaled values of two numbers at a common scale. A double counts as the decimal that it prints as. */
function aligned(left: Numeric, right: Numeric): readonly [bigint, bigint, scale: number] | undefined {
  const a = typeof left === 'number' ? parseDecimal(String(left)) : left
  const b = typeof right === 'number' ? parseDecimal(String(right)) : right
  if (a === undefined || b === undefined) return undefined
  if (a.scale === b.scale && a.scale >= 0) return [a.unscaled, b.unscaled, a.scale]
  const scale = Math.max(a.scale, b.scale, 0)
  return [rescale(a, scale) as bigint, rescale(b, scale) as bigint, scale]
}

/** Compares two numbers. As in PostgreSQL, NaN equals itself and is greater than all other numbers. */
export function compareNumbers(left: Numeric, right: Numeric): number {
  const exact = typeof left === 'number' && typeof right === 'number' ? undefined : aligned(left, right)
  const a = exact?.[0] ?? doubleOf(left)
  const b = exact?.[1] ?? doubleOf(right)
  return a < b ? -1 : a > b ? 1 : Number(Number.isNaN(a)) - Number(Number.isNaN(b))
}

/** An arithmetic operator. */
export type Operator = '+' | '-' | '*' | '/' | '%'

const onDoubles: Readonly<Record<Operator, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
}

/**
 * Applies an operator. The result is an ExactNumber if either operand is one, or if two safe integers give a result
 * beyond the safe range. A quotient with too many decimal places, such as 1/3, is always a double.
 */
export function calculate(operator: Operator, left: Numeric, right: Numeric): Numeric {
  const approximate = onDoubles[operator]
  if (typeof left === 'number' && typeof right === 'number') {
    const result = approximate(left, right)
    const overflows =
      Math.abs(result) > Number.MAX_SAFE_INTEGER && Number.isSafeInteger(left) && Number.isSafeInteger(right)
    if (!overflows) return result
  }
  const exact = exactResult(operator, left, right)
  return exact === undefined ? approximate(doubleOf(left), doubleOf(right)) : new ExactNumber(exact)
}

function exactResult(operator: Operator, left: Numeric, right: Numeric): Decimal | undefined {
  const operands = aligned(left, right)
  if (operands === undefined) return undefined
  const [a, b, scale] = operands
  const scaleOf = (value: Numeric): number => aligned(value, 0)?.[2] ?? 0
  if (operator === '+' || operator === '-') return { unscaled: operator === '+' ? a + b : a - b, scale }
  if (operator === '*') {
    const places = scaleOf(left) + scaleOf(right)
    return { unscaled: rescale({ unscaled: a * b, scale: 2 * scale }, places) as bigint, scale: places }
  }
  if (b === 0n) return undefined
  if (operator === '%') return { unscaled: a % b, scale }
  for (let places = scaleOf(left), last = places + quotientPlaces; places <= last; places++) {
    const dividend = a * 10n ** BigInt(places)
    if (dividend % b === 0n) return { unscaled: dividend / b, scale: places }
  }
  return undefined
}

/** A way to drop digits. `round` rounds halves away from zero. */
export type Rounding = 'floor' | 'ceil' | 'trunc' | 'round'

/** Rounds a number to a number of decimal places. A double is rounded as it prints, so 2.675 becomes 2.68. */
export function rounded(value: Numeric, rounding: Rounding, places = 0): Numeric {
  const [unscaled, , scale = 0] = aligned(value, 0) ?? []
  if (unscaled === undefined || places >= scale) return value
  const kept = Math.max(places, -400)
  const divisor = 10n ** BigInt(scale - kept)
  const rest = unscaled % divisor
  const sign = rest < 0n ? -1n : 1n
  const isAway = { floor: rest < 0n, ceil: rest > 0n, trunc: false, round: 2n * rest * sign >= divisor }[rounding]
  const result = new ExactNumber({ unscaled: unscaled / divisor + (isAway ? sign : 0n), scale: kept })
  return typeof value === 'number' ? doubleOf(result) : result
}
