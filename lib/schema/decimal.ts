/** Converts decimals between text and the two's complement bytes of their unscaled value. */

/** The maximum number of digits of a decimal, which bounds the cost of conversions. */
export const maxDecimalDigits = 1000

/** Formats a big-endian unscaled value, such as 1230 with scale 2 as "12.30". Returns undefined if it is too large. */
export function decimalText(bytes: Buffer, scale: number): string | undefined {
  if (bytes.length > maxDecimalDigits / 2 || Math.abs(scale) > maxDecimalDigits) return undefined
  const unscaled =
    bytes.length === 0
      ? 0
      : bytes.length <= 6
        ? bytes.readIntBE(0, bytes.length)
        : BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex')}`))
  if (scale <= 0) return unscaled === 0 ? '0' : `${unscaled}${'0'.repeat(-scale)}`
  const digits = String(unscaled < 0 ? -unscaled : unscaled).padStart(scale + 1, '0')
  return `${unscaled < 0 ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

/** A decimal number: `unscaled` × 10^−`scale`. */
export interface Decimal {
  readonly unscaled: bigint
  readonly scale: number
}

/** Parses a decimal number, which may have an exponent. Returns undefined if the text is not one. */
export function parseDecimal(text: string): Decimal | undefined {
  const match = text.length > maxDecimalDigits + 8 ? null : /^([+-]?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,3}))?$/.exec(text)
  if (match === null) return undefined
  const [, whole = '', fraction = '', exponent = '0'] = match
  return { unscaled: BigInt(whole + fraction), scale: fraction.length - Number(exponent) }
}

/** Returns the unscaled value at another scale, or undefined if digits would be lost. */
export function rescale({ unscaled, scale }: Decimal, target: number): bigint | undefined {
  if (target >= scale) return unscaled * 10n ** BigInt(target - scale)
  const divisor = 10n ** BigInt(scale - target)
  return unscaled % divisor === 0n ? unscaled / divisor : undefined
}

/** Returns the big-endian two's complement of a value, in at least `minBytes` bytes. */
export function twosComplement(value: bigint, minBytes = 1): Buffer {
  const bits = (value < 0n ? ~value : value).toString(2).length + 1
  const length = Math.max(minBytes, Math.ceil(bits / 8))
  const hex = BigInt.asUintN(length * 8, value).toString(16)
  return Buffer.from(hex.padStart(length * 2, '0'), 'hex')
}
