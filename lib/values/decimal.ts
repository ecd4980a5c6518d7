/** Converts decimals between text and the two's complement bytes of their unscaled value. */

/** The maximum number of digits of a decimal, which bounds the cost of conversions. */
export const maxDecimalDigits = 1000
/** Node.js reads and writes integers of up to this many bytes without a bigint, which is ten times faster. */
const shortBytes = 6

/** Formats a big-endian unscaled value, such as 1230 with scale 2 as "12.30". Returns undefined if it is too large. */
export function decimalText(bytes: Buffer, scale: number): string | undefined {
  if (bytes.length > maxDecimalDigits / 2 || Math.abs(scale) > maxDecimalDigits) return undefined
  const unscaled =
    bytes.length === 0
      ? 0
      : bytes.length <= shortBytes
        ? bytes.readIntBE(0, bytes.length)
        : BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex')}`))
  return scaledText(unscaled, scale)
}

/** Formats `unscaled` × 10^−`scale` without an exponent. */
export function scaledText(unscaled: number | bigint, scale: number): string {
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

/** Returns the number of bytes that hold a non-negative integer and a sign bit. */
export function signedLength(magnitude: bigint): number {
  return ((magnitude < 0x80000000n ? 32 - Math.clz32(Number(magnitude)) : magnitude.toString(2).length) >> 3) + 1
}

/** Returns the big-endian two's complement of a value, in at least `minBytes` bytes. */
export function twosComplement(value: bigint, minBytes = 1): Buffer {
  const length = Math.max(minBytes, signedLength(value < 0n ? ~value : value))
  if (length <= shortBytes) {
    const bytes = Buffer.allocUnsafe(length)
    bytes.writeIntBE(Number(value), 0, length)
    return bytes
  }
  const hex = BigInt.asUintN(length * 8, value).toString(16)
  return Buffer.from(hex.padStart(length * 2, '0'), 'hex')
}

/** Returns the significant digits of a decimal number and the exponent of the last one, or undefined for other text. */
export function significand(text: string): { readonly digits: string; readonly exponent: number } | undefined {
  const [, whole, fraction = '', exponent = '0'] = /^[+-]?(\d+)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? []
  if (whole === undefined) return undefined
  const all = (whole + fraction).replace(/^0+/, '')
  let end = all.length
  while (all[end - 1] === '0') end--
  return { digits: all.slice(0, end), exponent: end === 0 ? 0 : Number(exponent) - fraction.length + all.length - end }
}

/** Returns whether a decimal number has the same digits after a conversion to a double and back. */
export function fitsDouble(text: string): boolean {
  const printed = String(Number(text))
  return printed === text || significand(printed)?.digits === significand(text)?.digits
}
