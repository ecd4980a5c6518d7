/** Decides the unit of a number that is written to a date or time column, if its record does not state the unit. */
import { dayMs } from '../../../../values/times.ts'
import { ConfigError } from '../../types.ts'
import type { TimeKind, UnitOf } from './times.ts'

/** The length of each unit in microseconds. Nanoseconds are represented as 0. */
const lengths = { days: 86_400_000_000n, seconds: 1_000_000n, milliseconds: 1000n, microseconds: 1n, nanoseconds: 0n }
type Unit = keyof typeof lengths
const names = Object.keys(lengths).join(', ')

/** Parses `time.units`. The default for time and timestamp columns has an empty key. Throws ConfigError. */
export function parseTimeUnits(entries: readonly string[]): ReadonlyMap<string, Unit> {
  return new Map(
    entries.map((entry) => {
      const colon = entry.lastIndexOf(':')
      const unit = entry.slice(colon + 1)
      if (!Object.hasOwn(lengths, unit)) throw new ConfigError(`time.units: "${unit}" is not one of ${names}.`)
      return [entry.slice(0, Math.max(0, colon)), unit as Unit]
    }),
  )
}

/** Returns the unit function of a column. It throws ConfigError for an ambiguous number, so that none is skipped. */
export function unitsOfColumn(
  units: ReadonlyMap<string, Unit>,
  table: string,
  column: string,
  warn: (text: string) => void,
): UnitOf {
  const own = units.get(`${table}.${column}`) ?? units.get(column)
  const reported = new Set<Unit>()
  return (count, kind) => {
    const configured = own ?? (kind === 'date' ? undefined : units.get(''))
    if (configured !== undefined || count === 0) return lengths[configured ?? 'seconds']
    const unit = onlyPlausibleUnit(Math.abs(count), kind)
    if (unit === undefined)
      throw new ConfigError(
        `The number ${count} for column ${column} of ${table} has no unit. Set time.units=${column}:UNIT, where UNIT is one of ${names}.`,
      )
    if (!reported.has(unit))
      warn(
        `numbers for column ${column} of ${table} have no unit, and were read as ${unit}: confirm or correct that with time.units=${column}:${unit}`,
      )
    reported.add(unit)
    return lengths[unit]
  }
}

/** Keeps sinks without `time.units` running for ordinary times, which are between 3 and 133 years away from 1970. */
function onlyPlausibleUnit(size: number, kind: TimeKind): Unit | undefined {
  if (kind === 'time') return size > dayMs && size <= dayMs * 1000 ? 'microseconds' : undefined
  if (kind === 'date' && (size < 4_000_000 || size === 2 ** 31 || size === 2 ** 31 - 1)) return 'days'
  if (size >= 9.2233720368e18 && size < 2 ** 63) return 'microseconds' // Debezium's infinite timestamps.
  // The date 9999-12-31, which often means "forever", is also a day of 1978 in the next smaller unit.
  if ([1, 1e3, 1e6].some((factor) => size >= 253_402_128_000 * factor && size < 253_402_387_200 * factor))
    return undefined
  const units = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'] as const
  return units.find((_, index) => size >= 1e8 * 1000 ** index && size < 4.2e9 * 1000 ** index)
}
