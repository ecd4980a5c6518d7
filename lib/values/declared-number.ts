/** Numbers whose meaning is not in their JSON, but in a record's type header or in an annotation of its schema. */
import { ExactNumber, type Numeric } from './numbers.ts'
import { type Decimal, decimalText, parseDecimal } from './decimal.ts'
import { isSpecialFloat, parseBase64 } from './scalars.ts'

/** The length in nanoseconds of the unit of each type that counts time since the Unix epoch, or since midnight. */
const units = new Map([
  ['date:days', 86_400_000_000_000n],
  ...['time', 'timestamp'].flatMap((kind) =>
    ['ns', 'us', 'ms'].map((unit, index) => [`${kind}:${unit}`, 1000n ** BigInt(index)] as const),
  ),
])

/**
 * A decimal, or a time that is stored as a count of units. It prints and groups as its plain JSON does, so records with
 * and without a declared type have the same keys, and a query can still use a time as a number.
 */
export class DeclaredNumber extends ExactNumber {
  readonly type: string
  /** The value as it is read without its type. */
  readonly plain: string | number
  /** The length of a time's unit in nanoseconds, or undefined for a decimal. */
  readonly unit: bigint | undefined

  constructor(type: string, plain: string | number, decimal: Decimal, text: string) {
    super(decimal, text)
    this.type = type
    this.plain = plain
    this.unit = units.get(type)
  }

  override toJSON(): string | number {
    return typeof this.plain === 'number' ? this.plain : this.toString()
  }
}

/** A time that is stored as a count of units. */
export type CountedTime = DeclaredNumber & { readonly unit: bigint }

/** Whether a value is a time that is stored as a count of units. */
export function isCountedTime(value: unknown): value is CountedTime {
  return value instanceof DeclaredNumber && value.unit !== undefined
}

/** Gives a JSON scalar its declared type. A scalar that does not have the form of that type is returned unchanged. */
export function declared(type: string, plain: string | number): string | Numeric {
  const isDecimal = type.startsWith('decimal')
  if ((isDecimal || type === 'float' || type === 'double') && isSpecialFloat(plain)) return Number(plain)
  if (!isDecimal && !units.has(type)) return plain
  const bytes = type.startsWith('decimal:') && typeof plain === 'string' ? parseBase64(plain) : undefined
  const text = (bytes && decimalText(bytes, Number(type.slice('decimal:'.length)))) ?? String(plain)
  const decimal = parseDecimal(text)
  return decimal === undefined || (!isDecimal && decimal.scale > 0)
    ? plain
    : new DeclaredNumber(type, plain, decimal, text)
}
