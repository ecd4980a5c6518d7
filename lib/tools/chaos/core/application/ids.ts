/**
 * The ids of generated records. Each id contains a serial number of ten digits, so that it can be recognized in any
 * part of an output record, and otherwise keeps the form that it has in the sample.
 */
import type { Timestamp } from '../../../../common/ids.ts'

/** Serial numbers fit in a 32-bit integer, and are lower than the current Unix time, which records often contain. */
const [lowestSerial, serialCount] = [1_000_000_000, 700_000_000]

/**
 * Returns the first serial number of a run. Serial numbers are derived from the clock, at 100 per second, so that
 * separate runs do not overlap. A run that sends faster gets ahead of the clock, so `unused` is the first number that
 * the previous run did not use.
 */
export function firstSerial(now: Timestamp, unused: number | undefined): number {
  const byClock = lowestSerial + (Math.floor(now / 10) % serialCount)
  // Ignore `unused` if it is far ahead, which means that the clock-based numbers have wrapped around since.
  return unused !== undefined && unused > byClock && unused - byClock < serialCount / 2 ? unused : byClock
}

/** Returns an id in the form of `example`: a UUID stays a UUID, and `ORD-17` keeps its prefix. */
export function idLike(example: string, serial: number): string {
  const inCase = (text: string): string => (/[a-z]/.test(example) ? text : text.toUpperCase())
  // The letter separates the serial number from any digit before it.
  const ending = inCase(`a${serial}`)
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(example))
    return `${inCase(serial.toString(16))}${example.slice(8, -ending.length)}${ending}`
  // Other generated ids, such as ULIDs and MongoDB's object ids, have a fixed length.
  const [tail = ''] = /[\da-z]{16}$/i.exec(example) ?? []
  if (/\d/.test(tail) && /\D/.test(tail)) return `${example.slice(0, -ending.length)}${ending}`
  if (/\d/.test(example)) return example.replace(/\d+(?=\D*$)/, String(serial))
  return example === '' ? String(serial) : `${example}-${serial}`
}

/** Returns the numbers in a string that may be serial numbers. */
export function serialsIn(text: string): readonly number[] {
  return (text.match(/(?<!\d)\d{10}(?!\d)/g) ?? []).map(Number)
}
