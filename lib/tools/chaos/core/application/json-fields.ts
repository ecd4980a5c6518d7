/** Reads and replaces fields in JSON text without parsing it, so that numbers such as `10.50` keep their spelling. */
import { partsOf } from '../../../../common/json-text.ts'

/** Returns the start and the end of a field's value in valid JSON, or undefined if the field is missing. */
function spanOf(json: string, [name, ...rest]: readonly string[]): readonly [number, number] | undefined {
  if (name === undefined) return [0, json.length]
  const isObject = /^\s*\{/.test(json)
  if (!isObject && !/^\s*\[/.test(json)) return undefined
  const parts = partsOf(json)
  let position = json.search(/[[{]/) + 1
  for (const [index, part] of parts.entries()) {
    const start = json.indexOf(part, position)
    position = start + part.length
    const isWanted = isObject ? index % 2 === 1 && JSON.parse(parts[index - 1] ?? '') === name : String(index) === name
    const span = isWanted ? spanOf(part, rest) : undefined
    if (span !== undefined) return [start + span[0], start + span[1]]
  }
  return undefined
}

/** Returns a string field's value or a number field's source text. Returns undefined for anything else. */
export function fieldText(json: string, path: readonly string[]): string | undefined {
  const span = spanOf(json, path)
  const source = span === undefined ? '' : json.slice(...span)
  return source.startsWith('"') ? (JSON.parse(source) as string) : /^[-\d]/.test(source) ? source : undefined
}

/** Returns a function that replaces the value of a string or number field, and keeps its JSON type. */
export function fieldReplacer(json: string, path: readonly string[]): (text: string) => string {
  const [start, end] = spanOf(json, path) ?? [0, 0]
  return (text) => json.slice(0, start) + (json[start] === '"' ? JSON.stringify(text) : text) + json.slice(end)
}

/** Parses a JSON object or array. Returns undefined for any other text. */
export function parseDocument(text: string): object | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined
  try {
    return JSON.parse(text) as object
  } catch {
    return undefined
  }
}
