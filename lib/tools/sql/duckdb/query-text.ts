/** Adapts the text of a query for DuckDB. */
import { SqlError } from '../../../sql/syntax.ts'

/** The schema whose tables hold only the latest record of each key. */
export const latestSchema = 'latest'

/** Quotes an identifier. */
export function quotedName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/** Blanks out comments and the contents of quotes, and keeps all positions. */
function codeOf(text: string): string {
  return text.replace(/\be'(?:[^'\\]|\\.)*'|'[^']*'|"[^"]*"|\$(\w*)\$[^]*?\$\1\$|--.*|\/\*[^]*?\*\//gi, (part) =>
    (/^[-/]/.test(part) ? ' ' : '"').repeat(part.length),
  )
}

const source = /\b((?:from|join)\s+)(table\s+)?([\w.-]+|(?="))/gi

const pitfalls: readonly (readonly [RegExp, string])[] = [
  [/(?<=[\w")\]])(?<!\barray)\[\s*0\s*\]/i, 'In DuckDB, the first element of an array is [1], and [0] is always null.'],
  [
    /(?<![\w.])\d+(\.\d+)?(ms|s|m|h|d)\b/,
    'DuckDB has no durations. Write "interval 10 minute", or limit the read with --since.',
  ],
]

/** Throws SqlError for syntax of the built-in dialect that DuckDB would accept with another meaning. */
export function rejectBuiltInDialect(text: string): void {
  const code = codeOf(text).replace(source, (part) => ' '.repeat(part.length))
  for (const [pattern, message] of pitfalls) {
    const match = pattern.exec(code)
    if (match !== null) throw new SqlError(message, { at: match.index, end: match.index + match[0].length })
  }
}

/** Quotes topic names such as page-views, and translates `from table TOPIC`. */
export function withTopicNames(text: string, topics: readonly string[]): string {
  let [result, copied] = ['', 0]
  for (const match of codeOf(text).matchAll(source)) {
    const [all, keyword = '', table, name = ''] = match
    result += text.slice(copied, match.index + keyword.length)
    result += (table === undefined ? '' : `${latestSchema}.`) + (topics.includes(name) ? quotedName(name) : name)
    copied = match.index + all.length
  }
  return result + text.slice(copied)
}

/** Whether a name occurs in a query, in any letter case. */
export function mentions(text: string, name: string): boolean {
  return new RegExp(`(?<!\\w)${name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}(?!\\w)`, 'i').test(text)
}
