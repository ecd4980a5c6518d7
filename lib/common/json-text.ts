/** Splits JSON text into its elements without parsing them, so that their exact text is preserved. */

/**
 * Returns the source text of an array's elements, or of an object's alternating keys and values. The input must be a
 * valid JSON array or object. The result ends after `maxParts`.
 */
export function partsOf(json: string, maxParts = Infinity): readonly string[] {
  const parts: string[] = []
  for (let position = afterSeparators(json, json.search(/[[{]/) + 1); position < json.length - 1;) {
    const end = endOfValue(json, position)
    if (end === position || parts.length === maxParts) break
    parts.push(json.slice(position, end))
    position = afterSeparators(json, end)
  }
  return parts
}

/** Groups an object's names with their values. */
export function inPairs(parts: readonly string[]): string[][] {
  return parts.flatMap((_, index) => (index % 2 === 0 ? [parts.slice(index, index + 2)] : []))
}

function afterSeparators(json: string, start: number): number {
  let position = start
  while (isSeparator(json.charCodeAt(position))) position++
  return position
}

/** Returns whether a character is whitespace, a comma or a colon. */
function isSeparator(code: number): boolean {
  return code === 0x20 || code === 0x2c || code === 0x3a || (code >= 0x09 && code <= 0x0d)
}

/** Returns the end of the value at `start`, or `start` itself if the enclosing array or object ends there. */
function endOfValue(json: string, start: number): number {
  let depth = 0
  for (let position = start; position < json.length; position++) {
    const code = json.charCodeAt(position)
    if (code === 0x22) {
      position = endOfString(json, position)
      if (depth === 0) return position + 1
    } else if (code === 0x7b || code === 0x5b) depth++
    else if (code === 0x7d || code === 0x5d) {
      if (depth === 0) return position
      if (--depth === 0) return position + 1
    } else if (depth === 0 && isSeparator(code)) return position
  }
  return json.length
}

/** Returns the position of a string's closing quote. */
function endOfString(json: string, start: number): number {
  for (let position = start + 1; position < json.length; position++) {
    const code = json.charCodeAt(position)
    if (code === 0x22) return position
    if (code === 0x5c) position++
  }
  return json.length
}
