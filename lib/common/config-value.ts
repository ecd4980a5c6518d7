/** Converts human-readable config values such as `7d` and `1GiB` to the plain numbers that Kafka expects. */
import { parseDurationMs } from './time-text.ts'

/** Milliseconds per unit, keyed by the suffix of a config's name. */
const unitsMs = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 } as const

/** Converts a duration or size to a number in the config's unit. Any other value is returned unchanged. */
export function plainConfigValue(name: string, text: string): string {
  const unit = name.slice(name.lastIndexOf('.') + 1)
  const trimmed = text.trim()
  if (/^-?\d+$/.test(trimmed)) return text
  const number = Object.hasOwn(unitsMs, unit)
    ? (parseDurationMs(trimmed) ?? NaN) / unitsMs[unit as keyof typeof unitsMs]
    : unit === 'bytes'
      ? (byteNumber(trimmed) ?? NaN)
      : NaN
  // Leave fractions, such as 30m in a config measured in hours, unchanged so that validation rejects them.
  return Number.isSafeInteger(number) ? String(number) : text
}

/** Applies `plainConfigValue` to every config. Null values, which mean the default, are kept. */
export function plainConfigs<T extends string | null>(
  configs: Readonly<Record<string, T>>,
): Record<string, T | string> {
  const entries = Object.entries(configs)
  return Object.fromEntries(
    entries.map(([name, value]) => [name, value === null ? value : plainConfigValue(name, value)]),
  )
}

/**
 * Parses a size in decimal units (`500`, `500k`, `1.5M`, `2GB`) or binary units (`64KiB`, `1 GiB`). Returns undefined
 * if it is invalid.
 */
export function byteNumber(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i?))?b?$/i.exec(text.trim())
  const factor = (match?.[3] ?? '') === '' ? 1000 : 1024
  const power = ['', 'k', 'm', 'g', 't'].indexOf((match?.[2] ?? '').toLowerCase())
  const value = Math.round(Number(match?.[1]) * factor ** power)
  return Number.isSafeInteger(value) && value > 0 ? value : undefined
}
