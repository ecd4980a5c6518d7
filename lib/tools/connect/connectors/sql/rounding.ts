/** Detects values that a column accepts but cannot store exactly. Databases round such values without an error. */
import { fitsDouble, significand } from '../../../../values/decimal.ts'
import type { DatabaseKind } from './address.ts'

/** Returns a test for whether a column rounds a parameter, or undefined if its type never rounds. */
export function roundingTest(kind: DatabaseKind, type: string): ((value: string) => boolean) | undefined {
  const exceedsDouble = (value: string): boolean => value.length > 15 && !fitsDouble(value)
  if (kind === 'sqlite') {
    if (/char|clob|text|blob|^$/.test(type)) return undefined
    const isInt64 = (value: string): boolean =>
      /^-?\d+$/.test(value) && BigInt.asIntN(64, BigInt(value)) === BigInt(value)
    return /real|floa|doub/.test(type) ? exceedsDouble : (value) => exceedsDouble(value) && !isInt64(value)
  }
  const scale = /^(?:numeric|decimal)\(\d+,(-?\d+)\)/.exec(type)?.[1]
  if (scale !== undefined)
    return (value) => {
      if (value.length - value.indexOf('.') - 1 <= Number(scale) && !/e/i.test(value)) return false
      const { digits = '', exponent = 0 } = significand(value) ?? {}
      return digits !== '' && -exponent > Number(scale)
    }
  if (type.startsWith('double')) return exceedsDouble
  if (/^(real|float)/.test(type))
    return (value) => {
      const { length } = significand(value)?.digits ?? ''
      return length > 6 && Number(Math.fround(Number(value)).toPrecision(Math.min(length, 100))) !== Number(value)
    }
  const [isTime, digits = kind === 'mysql' ? '0' : '6'] = /^(?:timestamp|datetime|time)(?:\((\d)\))?/.exec(type) ?? []
  const tooFine = new RegExp(`\\.\\d{${digits}}0*[1-9]`)
  return isTime === undefined || digits === '6' ? undefined : (value) => tooFine.test(value)
}
