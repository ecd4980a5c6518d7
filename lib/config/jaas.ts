/** Reads and writes the options of a login module in `sasl.jaas.config`. */

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

const blockComment = String.raw`/\*(?:(?!\*/).)*\*/`
const blanks = String.raw`(?:\s|${blockComment})*`
const quoted = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`
const word = String.raw`(?:(?!/[*/])[^\s=";])+`
/** Unlike in Kafka, a value without quotes may contain slashes and other symbols, because existing passwords do. */
const bareValue = String.raw`(?:(?!${blockComment})[^\s;"])+`
/** A comment, or a word with an optional value. As in Kafka, a single slash starts a comment too. */
const element = new RegExp(
  String.raw`${blockComment}|/\*.*|/[^\n]*|(${quoted}|${word})(?:${blanks}=${blanks}(${quoted}|${bareValue}))?`,
  'gs',
)

/** Parses the `name="value"` options. Text in a comment or a quoted value is never mistaken for another option. */
export function jaasOptions(text: string): ReadonlyMap<string, string> {
  return new Map(
    [...text.matchAll(element)].flatMap(([, name = '', value]) =>
      value === undefined ? [] : [[unquote(name), unquote(value)]],
    ),
  )
}

function unquote(text: string): string {
  return /^(["'])(.*)\1$/s.exec(text)?.[2]?.replace(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? letter) ?? text
}

/** Quotes the value of an option. */
export function quoteJaas(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}
