/** Parses the numbers, sizes and durations that users write in flags and files. */
import { byteNumber } from '../../common/config-value.ts'
import { parseDurationMs } from '../../common/time-text.ts'

/** Thrown for a string that cannot be parsed. The message describes the expected format. */
export class InvalidValue extends Error {
  override readonly name = 'InvalidValue'
  // Commander uses these fields to recognize a usage error.
  readonly code = 'commander.invalidArgument'
  readonly exitCode = 1
}

/**
 * Parses a `.ms` or `.bytes` config value that has a unit, and returns undefined for any other. Throws InvalidValue.
 */
export function configNumber(name: string, text: string): number | undefined {
  const isPlain = /^-?\d+$/.test(text)
  if (!isPlain && name.endsWith('.ms')) return durationMs(text)
  if (!isPlain && name.endsWith('.bytes')) return byteCount(text)
  return undefined
}

/** Parses a whole number from `min` to `max`. */
export function integer(min: number, max = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (/^-?\d+$/.test(text) && value >= min && value <= max) return value
    throw new InvalidValue(
      max === Number.MAX_SAFE_INTEGER
        ? `Expected a whole number of at least ${min}.`
        : `Expected a whole number from ${min} to ${max}.`,
    )
  }
}

/** Parses a number greater than 0. */
export function positiveNumber(text: string): number {
  const value = Number(text)
  if (text.trim() !== '' && value > 0 && value < Infinity) return value
  throw new InvalidValue('Expected a number greater than 0.')
}

/** Parses a number of bytes: `500`, `500k`, `1.5M`, `2GB` in powers of ten, `64KiB`, `1 GiB` in powers of two. */
export function byteCount(text: string): number {
  const value = byteNumber(text)
  if (value === undefined) throw new InvalidValue('Expected a number of bytes, such as 500k or 10M.')
  return value
}

/** Parses a duration into milliseconds. Accepts a unit suffix (`90s`, `10m`, `2h`, `3d`) or ISO 8601 (`P1DT2H`). */
export function durationMs(text: string): number {
  const value = parseDurationMs(text)
  if (value === undefined) throw new InvalidValue('Expected a duration, such as 90s, 10m, 2h, 3d or PT10M.')
  return value
}
