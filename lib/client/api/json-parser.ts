/** The JSON parser of the codecs, which return plain numbers by default. */
import { warn } from '../../common/system-deps.ts'
import { type NumberRule, parseJson } from '../../values/json.ts'
import { fitsDouble } from '../../values/decimal.ts'
import { holdsDigits } from '../../values/scalars.ts'

/** Returns the parser of a codec. Unless `exact` is true, `rule` selects the numbers that are not rounded. */
export function jsonParser(exact: boolean | undefined, remedy: string, rule?: NumberRule): (text: string) => unknown {
  if (exact === true) return (text) => parseJson(text)
  let isSilent = exact === false
  const watched: NumberRule = (literal) => rule?.(literal) ?? (isRounded(literal) ? Number(literal) : undefined)
  const report = (literal: string): void => {
    if (isSilent || rule?.(literal) !== undefined) return
    isSilent = true
    warn(`A JSON number of ${literal.length} characters was rounded. To keep all digits, use ${remedy}.`)
  }
  return (text): unknown => (isSilent && rule === undefined ? JSON.parse(text) : parseJson(text, watched, report))
}

/** Other languages print doubles with more digits than they need, so only an integer must be written back the same. */
function isRounded(literal: string): boolean {
  return /^-?\d+$/.test(literal) ? !fitsDouble(literal) : !holdsDigits('double', literal)
}
