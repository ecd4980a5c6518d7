/** Reads and writes the options of a login module in `sasl.jaas.config`. */

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

/** Parses the `name="value"` options. Text inside a quoted value is never mistaken for another option. */
export function jaasOptions(text: string): ReadonlyMap<string, string> {
  const options = text.matchAll(/(?<![^\s"])([^\s="]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s;"]+))/gs)
  const unescape = (value: string): string => value.replace(/\\(.)/gs, (_, letter: string) => escapes[letter] ?? letter)
  return new Map([...options].map(([, name = '', quoted, bare]) => [name, bare ?? unescape(quoted ?? '')]))
}

/** Quotes the value of an option. */
export function quoteJaas(value: string): string {
  return `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
}

/** Like `jaasOptions`, but also accepts the single quotes that hosted clusters use in their client configs. */
export function clientJaasOptions(text: string): ReadonlyMap<string, string> {
  const requote = (whole: string, inner: string | undefined): string =>
    inner === undefined ? whole : `"${inner.replace(/\\.|"/gs, (part) => (part === '"' ? '\\"' : part))}"`
  return jaasOptions(text.replace(/"(?:[^"\\]|\\.)*"|(?<==\s*)'((?:[^'\\]|\\.)*)'/gs, requote))
}
