/** Splits a query into tokens: words, quoted identifiers, strings, numbers, durations and operators. */
import { parseDurationMs } from '../common/time-text.ts'
import { SqlError, type Token } from './syntax.ts'
import { unsupportedOperators } from './unsupported.ts'

const patterns: readonly (readonly [Token['kind'] | 'space', RegExp])[] = [
  ['space', /(?:\s+|--[^\n]*|\/\*[^]*?\*\/)+/y],
  ['text', /'(?:[^']|'')*'/y],
  ['name', /"(?:[^"]|"")*"|`[^`]*`/y],
  ['duration', /\d+(?:\.\d+)?(?:ms|s|m|h|d)\b/y],
  ['number', /\d+(?:\.\d+)?(?:e[+-]?\d+)?|\.\d+/iy],
  ['word', /[\p{L}_][\p{L}\p{N}_]*/uy],
  ['sign', /<>|!=|<=|>=|\|\||::|[-+*/%=<>(),.[\];]/y],
]

/** Tokenizes a query. The last token is always `end`. Throws SqlError. */
export function tokensOf(query: string): readonly Token[] {
  const tokens: Token[] = []
  let position = 0
  while (position < query.length) {
    const start = position
    for (const [kind, pattern] of patterns) {
      pattern.lastIndex = position
      const match = pattern.exec(query)?.[0]
      if (match === undefined) continue
      position += match.length
      if (kind !== 'space') tokens.push({ kind, text: unquoted(kind, match), at: start, end: position })
      break
    }
    if (position === start) throw new SqlError(problemAt(query, position), { at: position, end: position + 1 })
  }
  tokens.push({ kind: 'end', text: '', at: query.length, end: query.length + 1 })
  return tokens
}

function unquoted(kind: Token['kind'], text: string): string {
  if (kind === 'text') return text.slice(1, -1).replaceAll("''", "'")
  return kind === 'name' ? text.slice(1, -1).replaceAll('""', '"') : text
}

function problemAt(query: string, position: number): string {
  const sign = query[position] ?? ''
  if (sign === "'") return 'Unterminated string: the closing single quote is missing.'
  if (sign === '"') return 'Unterminated identifier: the closing double quote is missing.'
  if ('‘’“”'.includes(sign)) return `Use straight quotes: 'text', "name".`
  const name = /^[@#$][\p{L}_][\p{L}\p{N}_]*/u.exec(query.slice(position))?.[0]
  if (name !== undefined) return `Write this name in double quotes: "${name}".`
  const [, explanation] = unsupportedOperators.find(([pattern]) => pattern.test(query.slice(position))) ?? []
  return explanation ?? `Unexpected character "${sign}".`
}

/** Returns the value of a duration token such as `10m` in milliseconds. */
export function durationOf(token: Token): number {
  return parseDurationMs(token.text) ?? 0
}
