/** Warns about options that have no effect. Rejecting them would break tests that have passed with earlier releases. */
import { warn } from '../../common/system-deps.ts'

/** Warns about each option of a call that has a value, but is not in `known`. */
export function warnOfUnknownOptions(call: string, options: object, known: readonly string[]): void {
  const advice = known.length === 0 ? 'It has no options.' : `Its options are ${known.join(', ')}.`
  for (const [name, value] of Object.entries(options))
    if (value !== undefined && !known.includes(name)) warn(`${call} ignores the option "${name}". ${advice}`)
}
