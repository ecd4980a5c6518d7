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
  return new Map([...jaasReadings(text)].map(([name, [value]]) => [name, value]))
}

/**
 * Like `jaasOptions`, but a value has a second reading if brokers up to 0.7.0 took its single quotes or an adjacent
 * comment for a part of it. Clients may still send such a password.
 */
export function jaasReadings(text: string): ReadonlyMap<string, readonly [string, ...string[]]> {
  const options = new Map<string, [string, ...string[]]>()
  for (const { 0: whole, 1: name = '', 2: value, index } of text.matchAll(element)) {
    if (value === undefined) continue
    const [literal = ''] = /^[^\s;"]+/.exec(text.slice(index + whole.length - value.length)) ?? []
    const isAmbiguous = literal.length >= value.length && literal !== unquote(value)
    options.set(unquote(name), isAmbiguous ? [unquote(value), literal] : [unquote(value)])
  }
  return options
}

function unquote(text: string): string {
  return /^(["'])(.*)\1$/s.exec(text)?.[2]?.replace(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? letter) ?? text
}

/** Quotes the value of an option. */
export function quoteJaas(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}
